package connection

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/wire"
)

func TestRestoreRequest_AsksForFailuresOnlyAfterPause(t *testing.T) {
	for _, c := range []struct {
		name, operation, inherited, fenced, want string
	}{
		{"a restart of the router", ophistory.Monitor, "r1", "0", "failure,monitor,parameters"},
		{"likewise, without a probe", ophistory.Start, "r1", "0", "failure,monitor,parameters"},
		{"a fencing that the daemon has survived", ophistory.Monitor, "r1", "1000", "parameters"},
		{"a reconnection after a loss", ophistory.Start, "r2", "0", "parameters"},
	} {
		doc, err := cib.Parse([]byte(`<cib have-quorum="1"><status><node_state id="r1" remote_node="true" node_fenced="` + c.fenced + `"/></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		k := newFixture(t)
		k.core.Document(begin, doc)
		k.core.MemberLost(begin)
		k.core.Inherit([]string{c.inherited})
		k.manage(c.operation)
		k.expect(k.core.Dialed(begin, 1, nil), "send 1 register")
		k.reply(1, 0, wire.Uptime, "3600", wire.RemoteProgress, "ab-6")
		if got := k.core.withRestoreRequest(k.core.links["r1"], op(ophistory.Monitor, 0)).Attr(lrm.RestoreAttr); got != c.want {
			t.Errorf("%s: the probe requests %q, want %q", c.name, got, c.want)
		}
	}
}
