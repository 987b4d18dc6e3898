package decisions_test

import (
	"strings"
	"testing"

	"gpcs/internal/admin/fix"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/replication/replicationtest"
)

// explanations returns the output of "pcs why" for a resource or node, and the problems of the cluster with their fixes.
func explanations(t *testing.T, doc *cib.Document, id string) (why, problems string) {
	t.Helper()
	with := decisions.Context{Apply: fix.ApplyStep}
	chain, err := decisions.Why(doc, with, id, now)
	if err != nil {
		t.Fatal(err)
	}
	overview, err := decisions.Inspect(doc, with, now)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range overview.Findings {
		problems += p.Statement() + " -> " + p.Fix + "\n"
	}
	return strings.Join(chain.Lines(), "\n"), problems
}

func TestWhy_DatabaseWithoutPrimary(t *testing.T) {
	const reason, override = "only n1 has the latest commits", "pcs postgresql promote db n3 --accept-data-loss"
	c := replicationtest.Healthy()
	c.Record.Standbys = nil
	c.Nodes = []replicationtest.Node{{Offline: true}, replicationtest.Waiting(0x2000, reason), replicationtest.Waiting(0x3000, reason)}
	why, problems := explanations(t, c.CIB(), "db-clone")
	for _, got := range []string{why, problems} {
		if !strings.Contains(got, "has no primary: "+reason) || strings.Count(got, override) != 1 {
			t.Errorf("got\n%s\nwant the reason, and %q once", got, override)
		}
	}
}

func TestWhy_StuckReplica(t *testing.T) {
	c := replicationtest.Healthy()
	c.Nodes[2].Status = postgresql.Status{State: postgresql.Stuck, Note: "the disk is full"}
	why, problems := explanations(t, c.CIB(), "db")
	for _, got := range []string{why, problems} {
		if want := "db does not replicate to n3: the disk is full"; !strings.Contains(got, want) {
			t.Errorf("got\n%s\nwant %q", got, want)
		}
	}
}
