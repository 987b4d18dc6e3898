package replication

import (
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/replication/replicationtest"
)

func TestRead_WitnessProblems(t *testing.T) {
	for _, c := range []struct {
		problem     postgresql.WitnessProblem
		nonce       postgresql.Nonce
		lacksVote   bool
		canFailOver bool
		want        string // a part of the problem's text, or "" for no problem
	}{
		{"", "1-a-b", false, true, ""},
		{postgresql.WitnessCannotStore, "1-a-b", false, false, "cannot store the database's nonce (why), so neither node"},
		{postgresql.WitnessLost, "1-a-b", false, false, "has lost the database's nonce"},
		{postgresql.WitnessStale, "1-a-b", false, false, "has an outdated nonce"},
		{postgresql.WitnessUnsupported, "1-a-b", false, false, "does not store nonces"},
		{postgresql.WitnessUnreachable, "1-a-b", false, true, "commits would wait if the standby were lost"},
		{postgresql.WitnessUnreachable, "1-a-b", true, false, ""},
		{postgresql.WitnessUnreachable, "", false, true, ""},
		{postgresql.WitnessUnsupported, "", false, true, ""},
		{postgresql.WitnessCannotStore, "", false, true, "a takeover waits for fencing"},
	} {
		pair := replicationtest.Healthy()
		pair.Nodes, pair.Record.Standbys, pair.Record.Nonce = pair.Nodes[:2], []string{"n2"}, c.nonce
		pair.Nodes[0].Status.Witness, pair.Nodes[0].Status.WitnessReason = c.problem, "why"
		pair.Nodes[1].Status.LacksVote = c.lacksVote
		m, err := model.Unpack(pair.CIB(), 1)
		if err != nil {
			t.Fatal(err)
		}
		d, got := Read(m)[0], ""
		for _, p := range d.Problems {
			got += p.Text() + ". " + p.Advice()
		}
		if d.CanFailOver != c.canFailOver || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: CanFailOver = %v, and the problems are %q", c, d.CanFailOver, got)
		}
	}
}
