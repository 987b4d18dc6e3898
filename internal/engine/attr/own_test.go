package attr

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// A daemon restart must be invisible to agents: the promoted database keeps its promotion score and stays promoted.
func TestOwn_RestoresAttributesAfterDaemonRestart(t *testing.T) {
	document := func(attributes string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib><status><node_state id="3" crmd="online" incarnation="8">` + attributes + `</node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	const score = `<transient_attributes id="3"><instance_attributes id="status-3"><nvpair id="s" name="master-db" ` +
		`value="100"/></instance_attributes></transient_attributes>`
	var before Own
	before.Document(document(score), "3", "8")
	after := RestoreOwn(before.Sets())
	restored := after.Document(document(""), "3", "8")
	if restored == nil || restored.FindElement("node_state[@id='3']//nvpair[@name='master-db'][@value='100']") == nil {
		t.Fatalf("Document() after the restart = %v, want the promotion score restored", restored)
	}
	if restored := after.Document(document(""), "3", "8"); restored != nil {
		t.Error("Document() restored an attribute that was removed after the restart")
	}
}

// After a partition, a node gets back exactly the attributes that it had when the partition ended.
func TestOwn_RestoresAttributesAfterPartition(t *testing.T) {
	var own Own
	step := func(crmd, life, present string, names ...string) string {
		t.Helper()
		var pairs strings.Builder
		for _, n := range names {
			fmt.Fprintf(&pairs, `<nvpair id="status-3-%s" name="%s" value="1"/>`, n, n)
		}
		doc, err := cib.Parse([]byte(`<cib><configuration/><status><node_state id="1" crmd="online" incarnation="9"/><node_state id="3" crmd="` + crmd +
			`" incarnation="` + life + `"><transient_attributes id="3"><instance_attributes id="status-3">` + pairs.String() +
			`</instance_attributes></transient_attributes></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		restored := own.Document(doc, "3", present)
		if restored == nil {
			return ""
		}
		changed, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(restored))}}}, "")
		if err != nil {
			t.Fatal(err)
		}
		var now []string
		for _, pair := range changed.Find("status").FindElements("node_state[@id='3']/transient_attributes/instance_attributes/nvpair") {
			now = append(now, pair.SelectAttrValue("name", ""))
		}
		return strings.Join(now, " ")
	}
	for i, s := range []struct {
		crmd, life, present, has, want string
	}{
		{"online", "7-1", "7-1", "#feature-set old line", ""},
		{"online", "7-1", "7-1", "#feature-set line shutdown", ""},       // the attribute "old" was removed
		{"online", "7-1", "7-1", "#feature-set line alone shutdown", ""}, // "alone" was set during the partition
		{"offline", "7-1", "7-3", "", ""},                                // the CIB of the other partition
		{"online", "7-1", "7-3", "", ""},                                 // a late write from when this node was the DC
		{"online", "7-3", "7-3", "#feature-set line", "#feature-set line alone"},
		{"online", "7-3", "7-3", "#feature-set", ""}, // removed after rejoining
		{"online", "7-5", "7-5", "#feature-set", ""},
	} {
		if got := step(s.crmd, s.life, s.present, strings.Fields(s.has)...); got != s.want {
			t.Errorf("step %d: attributes after restoring = %q, want %q", i, got, s.want)
		}
	}
}

// All members see a private attribute of a remote node. The member that currently holds the connection owns it.
func TestPrivate_RemoteNodeOwnership(t *testing.T) {
	one, two := "1", "2"
	var a, b Private
	a.SetRemote("r1", "lsn", &one)
	b.ReplaceRemote(a.OwnedRemote())
	if got := b.Remote()["r1"]["lsn"]; got != "1" || len(b.OwnedRemote()) > 0 {
		t.Fatalf("second member: lsn = %q and owns %v, want 1 and nothing", got, b.OwnedRemote())
	}
	b.SetRemote("r1", "lsn", &two) // the connection has moved to b
	a.ReplaceRemote(b.OwnedRemote())
	if got := a.Remote()["r1"]["lsn"]; got != "2" || len(a.OwnedRemote()) > 0 {
		t.Fatalf("first member: lsn = %q and owns %v, want 2 and nothing", got, a.OwnedRemote())
	}
	b.ForgetRemote("r1")
	if a.ReplaceRemote(b.OwnedRemote()); len(a.Remote()["r1"]) > 0 {
		t.Errorf("attributes after ForgetRemote = %v, want none", a.Remote()["r1"])
	}
}
