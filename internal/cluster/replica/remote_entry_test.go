package replica

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
)

func TestApplyChange_KeepsEntryOfConfiguredRemoteNode(t *testing.T) {
	const (
		entry      = `<node id="r" type="remote" uname="r"/>`
		connection = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/>`
	)
	configuration := func(nodes, resources string) string {
		return `<configuration><crm_config/><nodes>` + nodes + `</nodes><resources>` + resources +
			`</resources><constraints/></configuration>`
	}
	for _, c := range []struct {
		name, nodes, pushed string
		want                bool
	}{
		{"the connection stays", entry, connection + `<primitive id="new" class="ocf" provider="pacemaker" type="Dummy"/>`, true},
		{"nothing else changes", entry, connection, true},
		{"the connection is removed too", entry, "", false},
		{"the node was never connected", "", connection, false},
	} {
		doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0">` + configuration(c.nodes, connection) +
			`<status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		push := txn.Request{Ops: []cib.Op{{Kind: cib.Replace, XML: configuration("", c.pushed)}}}
		next, err := applyChange(doc, push, time.Unix(0, 0))
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if got := remotenode.Registered(next, "r"); got != c.want {
			t.Errorf("%s: r is registered = %t, want %t", c.name, got, c.want)
		}
	}
}
