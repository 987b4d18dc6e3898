package replication

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/replication/replicationtest"
)

func TestRead_PgBouncerProblems(t *testing.T) {
	for _, c := range []struct {
		parameter, problem string
		// orders has the first action, the second action and the symmetry of each order constraint.
		orders []string
		want   string // a part of the problems' text, or "" for no problem
	}{
		{"", "outdated", nil, ""},
		{"app", "", []string{"promote start false", "demote stop false"}, ""},
		{"app", "app:6432: connection refused", []string{"demote stop false"}, "from n2: app:6432: connection refused"},
		{"app", "", []string{"promote start false"}, "pcs constraint order demote db-clone then stop ip kind=Optional"},
		{"app", "", []string{"demote stop false", "promote start true"}, "constraint promote again with symmetrical=false"},
	} {
		cluster := replicationtest.Healthy()
		cluster.Params = append(cluster.Params, "pgbouncer="+c.parameter)
		cluster.Nodes[1].Status.PgBouncerProblem = c.problem
		doc := cluster.CIB()
		doc.Section("resources").AddChild(
			cib.NewElement("primitive", "id", "ip", "class", "ocf", "provider", "heartbeat", "type", "IPaddr2"))
		doc.Section("constraints").AddChild(cib.NewElement("rsc_colocation", "id", "with", "rsc", "ip",
			"with-rsc", "db-clone", "with-rsc-role", "Promoted", "score", "INFINITY"))
		for _, order := range c.orders {
			words := strings.Fields(order)
			doc.Section("constraints").AddChild(cib.NewElement("rsc_order", "id", words[0], "first", "db-clone", "then", "ip",
				"first-action", words[0], "then-action", words[1], "symmetrical", words[2]))
		}
		m, err := model.Unpack(doc, 1)
		if err != nil {
			t.Fatal(err)
		}
		d, got := Read(m)[0], ""
		for _, p := range d.Problems {
			got += p.Text() + ". " + p.Advice()
		}
		if !d.CanFailOver || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: CanFailOver = %v, and the problems are %q", c, d.CanFailOver, got)
		}
	}
}

func TestRead_NamesUnresumedPgBouncer(t *testing.T) {
	cluster := replicationtest.Healthy()
	cluster.Params = append(cluster.Params, "pgbouncer=app")
	cluster.Nodes[1].Status.Unresumed = "app:6432"
	m, err := model.Unpack(cluster.CIB(), 1)
	if err != nil {
		t.Fatal(err)
	}
	problems := Read(m)[0].Problems
	if len(problems) != 1 || !strings.Contains(problems[0].Text(), "n2 has failed to resume app:6432") {
		t.Errorf("the problems are %+v, want only the pause", problems)
	}
}
