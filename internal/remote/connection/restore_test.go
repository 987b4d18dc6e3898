package connection

import (
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestMayRestoreHistory_OnlyAfterBriefInterruption(t *testing.T) {
	for _, c := range []struct {
		name, fenced string
		absence      time.Duration
		want         bool
	}{
		{"a restart of the router", "0", time.Second, true},
		{"a fencing that the daemon has survived", "1000", time.Second, false},
		{"a long absence", "0", time.Hour, false},
	} {
		doc, err := cib.Parse([]byte(`<cib><status><node_state id="r1" remote_node="true" node_fenced="` + c.fenced + `"/></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		core := New()
		core.Document(begin, doc)
		core.MemberLost(begin)
		if got := core.mayRestoreHistory(begin.Add(c.absence), &link{node: "r1"}); got != c.want {
			t.Errorf("%s: mayRestoreHistory() = %t, want %t", c.name, got, c.want)
		}
	}
}
