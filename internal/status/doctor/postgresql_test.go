package doctor

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/replication/replicationtest"
)

func TestCheckConfiguration_PostgreSQL(t *testing.T) {
	type cluster = replicationtest.Cluster
	for _, test := range []struct {
		change func(*cluster)
		want   string
	}{
		{func(*cluster) {}, ""},
		{func(c *cluster) { c.Nodes[2].Status.Lag = 16 }, "warning replica-lagging"},
		{func(c *cluster) { c.Nodes[2].Status.NeedsRestart = true }, "note restart-pending"},
		{func(c *cluster) { c.Nodes[2].Status.IsLowOnSpace = true }, "warning database-disk-low"},
		{func(c *cluster) { c.Nodes[0].Status.IsArchiveFailing = true }, "warning archive-failing"},
		{func(c *cluster) { c.Nodes[0].Status.Note = "fsync=off" }, "warning database-unsafe"},
		{func(c *cluster) { c.Nodes[0].Status.StalledSinceMS = 7 }, "error service-unreachable"},
		{func(c *cluster) { c.Nodes[0].Status.FullSinceMS, c.Meta = 7, append(c.Meta, "client-test=auto") }, "error service-unreachable"},
		{func(c *cluster) { c.Record.Standbys = nil }, "warning standby-missing"},
		{func(c *cluster) {
			c.Record.Standbys, c.Nodes[2].Score = []string{"n3"}, postgresql.IneligibleScore
			c.Nodes[2].Status, c.Nodes[0].Status.StalledSinceMS = postgresql.Status{State: postgresql.Stuck, Note: "the disk is full"}, 7
		}, "error commits-blocked; warning replica-stuck"},
		{func(c *cluster) {
			c.Nodes = []replicationtest.Node{{Offline: true}, replicationtest.Waiting(0x2000, "n3 is missing"), {Offline: true}}
		}, "error resource-not-promoted"},
		{func(c *cluster) { c.Meta = []string{"promotable=true", "failure-timeout=1min"} }, "error clone-misconfigured"},
		{func(c *cluster) { c.Meta = []string{"promotable=true", "notify=true"} }, "warning recovery-limited"},
		{func(c *cluster) { c.Nodes, c.Record.Standbys = c.Nodes[:2], []string{"n2"} }, "warning recovery-limited"},
		{func(c *cluster) {
			c.Nodes, c.Record.Standbys, c.Params = c.Nodes[:2], []string{"n2"}, append(c.Params, "synchronous=if-possible")
		}, ""},
	} {
		c, in := replicationtest.Healthy(), setup{}.cluster(t)
		test.change(&c)
		in.CIB, in.State = c.CIB(), &api.State{}
		var got []string
		for _, f := range CheckConfiguration(in) {
			if strings.HasPrefix(f.Resource, "db") && !slices.Contains([]finding.Code{finding.MonitorMissing, finding.Failback,
				finding.NoFailoverTarget}, f.Code) {
				got = append(got, string(f.Severity)+" "+string(f.Code))
			}
		}
		if strings.Join(got, "; ") != test.want {
			t.Errorf("findings for %+v = %q, want %q", c, got, test.want)
		}
	}
}
