package replication

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/replication/replicationtest"
)

var update = flag.Bool("update", false, "rewrite the golden file")

type (
	cluster = replicationtest.Cluster
	node    = replicationtest.Node
)

var (
	offline = node{Offline: true}
	unready = node{Score: postgresql.IneligibleScore,
		Status: postgresql.Status{State: postgresql.Streaming, IsUnready: true, Note: "PostgreSQL would not start again"}}
	waiting = replicationtest.Waiting
)

const noStandby = "the last primary n1 had no synchronous standby, so only it has the latest commits"

var situations = []struct {
	name   string
	change func(c *cluster)
}{
	{"healthy", func(*cluster) {}},
	{"lag below and above max_lag", func(c *cluster) { c.Nodes[1].Status.Lag, c.Nodes[2].Status.Lag = 8, 64 }},
	{"copy and pending restart", func(c *cluster) {
		c.Record.Standbys, c.Nodes[0].Status.NeedsRestart = []string{"n2"}, true
		c.Nodes[2].Status = postgresql.Status{State: postgresql.Copying, Progress: 40, Note: "it has no database"}
	}},
	{"stuck standby whose note has the password", func(c *cluster) {
		c.Record.Standbys = []string{"n2"}
		c.Nodes[2].Status = postgresql.Status{State: postgresql.Stuck, Note: "cannot log in with hunter2x"}
	}},
	{"unsafe setting", func(c *cluster) { c.Nodes[0].Status.Note = "acknowledged commits can be lost with fsync=off" }},
	{"failing archive", func(c *cluster) { c.Nodes[0].Status.IsArchiveFailing = true }},
	{"synchronous standby is lost", func(c *cluster) { c.Nodes[2].Unclean = true }},
	{"two of three nodes", func(c *cluster) { c.Record.Standbys, c.Nodes[2] = []string{"n2"}, offline }},
	{"witness without an instance", func(c *cluster) {
		c.Record.Standbys, c.Nodes[2], c.Meta = []string{"n2"}, node{}, append(c.Meta, "clone-max=2")
	}},
	{"commits are blocked", func(c *cluster) { c.Record.Standbys, c.Nodes[1], c.Nodes[2] = []string{"n2"}, node{}, offline }},
	{"primary runs alone", func(c *cluster) {
		c.Record.Standbys, c.Nodes[1].Status.State, c.Nodes[2] = nil, postgresql.Rewinding, offline
	}},
	{"asynchronous", func(c *cluster) { c.Record.Standbys, c.Record.Asynchronous = nil, true }},
	{"standby has no score yet", func(c *cluster) { c.Nodes[2].Score = postgresql.IneligibleScore }},
	{"one standby is not ready", func(c *cluster) { c.Nodes[1] = unready }},
	{"no standby is ready", func(c *cluster) { c.Nodes[1], c.Nodes[2] = unready, unready }},
	{"a synchronous standby ignores its configuration", func(c *cluster) {
		c.Nodes[1] = unready
		c.Nodes[1].Status.HasConfigError = true
	}},
	{"the primary of a pair ignores its configuration", func(c *cluster) {
		c.Record.Standbys, c.Nodes, c.Params = []string{"n2"}, c.Nodes[:2], append(c.Params, "synchronous=if-possible")
		c.Nodes[0].Status.HasConfigError = true
	}},
	{"the witness is down", func(c *cluster) {
		c.Record.Standbys, c.Nodes, c.Nodes[1].Status.LacksVote = []string{"n2"}, c.Nodes[:2], true
	}},
	{"slots that follow, and one that cannot", func(c *cluster) {
		c.Nodes[0].Status.Slots = postgresql.SlotStatus{Following: "barman feed", Bound: "warehouse"}
		c.Nodes[1].Status.Slots = postgresql.SlotStatus{Following: "barman feed"}
		c.Nodes[2].Status.Slots = postgresql.SlotStatus{Following: "barman", IsIncomplete: true, IsCatchingUp: true}
	}},
	{"slots that do not arrive", func(c *cluster) {
		c.Nodes[0].Status.Slots = postgresql.SlotStatus{Following: "barman feed"}
		c.Nodes[1].Status.Slots = postgresql.SlotStatus{IsIncomplete: true, Error: "slot barman: all replication slots are in use"}
		c.Nodes[2].Status.Slots = postgresql.SlotStatus{Following: "barman", IsIncomplete: true}
	}},
	{"slots without a consumer", func(c *cluster) {
		c.Nodes[0].Status.Slots = postgresql.SlotStatus{Invalid: "late", Lost: "warehouse", Stalled: "replica", Unused: "old"}
		c.Nodes[1].Status.Slots = postgresql.SlotStatus{Unused: "warehouse"}
	}},
	{"delayed reporting standby", func(c *cluster) {
		c.Record.Standbys, c.Params = []string{"n2"}, append(c.Params, "reporting_nodes=n3")
		c.Nodes[2] = node{Score: postgresql.IneligibleScore, Status: postgresql.Status{State: postgresql.Streaming, Lag: 64, DelaysReplay: true}}
	}},
	{"reporting_nodes without effect", func(c *cluster) {
		c.Record.Standbys, c.Nodes, c.Params = []string{"n2"}, c.Nodes[:2], append(c.Params, "reporting_nodes=n1,n2,n9")
	}},
	{"unmanaged", func(c *cluster) { c.Meta = append(c.Meta, "maintenance=true") }},
	{"record is hidden", func(c *cluster) { c.Record = postgresql.Record{} }},
	{"stopped", func(c *cluster) { c.Nodes = make([]node, 3) }},
	{"primary is not fenced yet", func(c *cluster) { c.Nodes[0].Unclean = true }},
	{"primary was left running", func(c *cluster) {
		c.Nodes, c.Meta = []node{{Offline: true, KeepsPrimary: true}, waiting(0x2000, noStandby)}, append(c.Meta, "maintenance=true")
	}},
	{"failover in progress", func(c *cluster) {
		c.Nodes = []node{offline, waiting(0x2000, ""), waiting(0x2000, "")}
		c.Nodes[1].Score = postgresql.CurrentScore
	}},
	{"only the lost primary has all commits", func(c *cluster) {
		c.Record.Standbys, c.Nodes = nil, []node{offline, waiting(0x2000, noStandby), waiting(0x3000, noStandby)}
	}},
	{"the last primary holds a restored backup", func(c *cluster) {
		const reason = "the last primary n1 now holds a restored backup"
		c.Nodes = []node{waiting(0, "the backup on n1 awaits its recovery"), waiting(0x2000, reason), waiting(0x2000, reason)}
		c.Nodes[0].Status.Data = postgresql.Data{Kind: postgresql.Restored}
	}},
	{"different databases at the first start", func(c *cluster) {
		const reason = "n1 and n2 have different databases. Move the data directory of the wrong one aside"
		c.Record, c.Nodes = postgresql.Record{}, []node{waiting(0x2000, reason), waiting(0x3000, reason)}
		c.Nodes[1].Status.Data.System = "8"
	}},
}

func TestRead_Golden(t *testing.T) {
	var got strings.Builder
	for _, s := range situations {
		c := replicationtest.Healthy()
		s.change(&c)
		m, err := model.Unpack(c.CIB(), 1)
		if err != nil {
			t.Fatalf("%s: %v", s.name, err)
		}
		d := Read(m)[0]
		fmt.Fprintf(&got, "# %s\nprimary=%s can_fail_over=%v commits_blocked=%v\n%s", s.name, d.Primary, d.CanFailOver, d.CommitsBlocked, d.Text())
		for _, p := range d.Problems {
			fmt.Fprintf(&got, "[%s %s] %s\n", p.Severity, p.Kind, p.Warning())
		}
		got.WriteString("\n")
	}
	const golden = "testdata/situations.txt"
	if *update {
		if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(golden); err != nil || got.String() != string(want) {
		t.Errorf("the output differs from %s (error %v):\n%s", golden, err, &got)
	}
}
