package postgresql

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

func TestWantedStandbys(t *testing.T) {
	streaming := func(name string) Node {
		return Node{Name: name, Online: true, Started: true, Status: Status{State: Streaming}}
	}
	connecting := Node{Name: "b", Online: true, Started: true, Status: Status{State: Connecting}}
	rebuilding, fragile := streaming("b"), streaming("b")
	fragile.Status.HasConfigError = true
	rebuilding.Request = Rebuild
	restarting, stopping := streaming("b"), streaming("b")
	restarting.Request, stopping.IsStopping = Restart, true
	unmanaged := restarting
	unmanaged.IsUnmanaged = true
	lostWhileStopping := Node{Name: "b", Unclean: true, IsStopping: true}
	for _, tt := range []struct {
		name                string
		mode                Mode
		b                   Node
		recorded, connected string
		alone               time.Duration
		want                string
	}{
		{"both stream", Always, streaming("b"), "", "b c", 0, "b c"},
		{"one has gone", Always, Node{Name: "b"}, "b c", "c", 0, "c"},
		{"its connection has not timed out yet", Always, Node{Name: "b"}, "b c", "b c", 0, "c"},
		{"one is not consistent yet", Always, connecting, "c", "b c", 0, "c"},
		{"one is to be rebuilt", Always, rebuilding, "b c", "b c", 0, "c"},
		{"one would not survive a failover", Always, fragile, "b c", "b c", 0, "c"},
		{"but it is the only one", IfPossible, fragile, "b c", "b", time.Hour, "b"},
		{"the last one has gone", Always, Node{Name: "b"}, "b", "", time.Hour, "b"},
		{"the same, if possible", IfPossible, Node{Name: "b"}, "b", "", 0, ""},
		{"it is not fenced yet", IfPossible, Node{Name: "b", Unclean: true}, "b", "", time.Hour, "b"},
		{"it is reconnecting", IfPossible, connecting, "b", "", time.Second, "b"},
		{"it does not reconnect", IfPossible, connecting, "b", "", time.Minute, ""},
		{"one is about to stop", Always, stopping, "b c", "b c", 0, "c"},
		{"the last one is about to stop", Always, stopping, "b", "b", 0, "b"},
		{"it is about to stop, if possible", IfPossible, stopping, "b", "b", 0, ""},
		{"it is lost before its stop", IfPossible, lostWhileStopping, "b", "b", 0, "b"},
		{"it is about to restart", IfPossible, restarting, "b", "b", 0, ""},
		{"it is about to be rebuilt", IfPossible, rebuilding, "b", "b", 0, ""},
		{"it takes no request", IfPossible, unmanaged, "b", "b", 0, "b"},
		{"asynchronous", Never, streaming("b"), "", "b c", 0, ""},
	} {
		c := Cluster{Record: Record{Standbys: strings.Fields(tt.recorded)}, Nodes: []Node{tt.b, streaming("c")}}
		var senders []Sender
		for node := range strings.FieldsSeq(tt.connected) {
			senders = append(senders, Sender{Name: StandbyName(node), Streaming: true})
		}
		if got := strings.Join(c.WantedStandbys(tt.mode, senders, tt.alone), " "); got != tt.want {
			t.Errorf("%s: wanted standbys %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestIsLeavingSyncSet(t *testing.T) {
	for _, tt := range []struct {
		name     string
		mode     Mode
		request  Request
		recorded string
		c        State
		waited   time.Duration
		want     bool
	}{
		{"no request", IfPossible, "", "b", "", 0, false},
		{"the last one restarts", IfPossible, Restart, "b", "", 0, true},
		{"the last one is rebuilt", IfPossible, Rebuild, "b", "", 0, true},
		{"it has been removed", IfPossible, Restart, "", "", 0, false},
		{"the primary keeps it", IfPossible, Restart, "b", "", time.Minute, false},
		{"it is never removed", Always, Restart, "b", "", 0, false},
		{"another member confirms commits", Always, Restart, "b c", Streaming, 0, false},
		{"another standby is about to join", Always, Restart, "b", Streaming, 0, true},
		{"a member without data blocks a failover", Always, Rebuild, "b c", Streaming, time.Hour, true},
	} {
		c := Cluster{Record: Record{Primary: "a", Standbys: strings.Fields(tt.recorded)}, Nodes: []Node{
			{Name: "a", Status: Status{State: Primary}},
			{Name: "b", Status: Status{State: Streaming}, Request: tt.request},
			{Name: "c", Status: Status{State: tt.c}},
		}}
		if got := c.IsLeavingSyncSet("b", tt.mode, tt.waited); got != tt.want {
			t.Errorf("%s: IsLeavingSyncSet = %t, want %t", tt.name, got, tt.want)
		}
	}
}

// A primary changes its synchronous set while commits, transfers and reloads happen in any order, and abandons changes at any
// step. The recorded set must always have every acknowledged commit.
func TestSyncChange_KeepsCommitsInRecordedSet(t *testing.T) {
	nodes := []string{"b", "c", "d"}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var recorded, configured, effective []string
		var written, acknowledged wal.LSN
		flushed := map[string]wal.LSN{}
		senders := func() (all []Sender) {
			for _, node := range nodes {
				all = append(all, Sender{Name: StandbyName(node), Counts: slices.Contains(effective, node), Flushed: flushed[node]})
			}
			return all
		}
		// advance lets the server run, and reports whether the agent continues.
		advance := func() bool {
			for range random.IntN(6) {
				switch random.IntN(4) {
				case 0:
					effective = configured
				case 1:
					flushed[nodes[random.IntN(len(nodes))]] = written
				default:
					written++
				}
				if len(effective) == 0 {
					acknowledged = written
				}
				for _, node := range effective {
					acknowledged = max(acknowledged, flushed[node])
				}
				if len(recorded) > 0 && !slices.ContainsFunc(recorded, func(node string) bool { return flushed[node] >= acknowledged }) {
					t.Fatalf("seed %d: commit %d is on none of %v: %v", seed, acknowledged, recorded, flushed)
				}
			}
			return random.IntN(8) > 0
		}
		for range 200 {
			wanted := slices.DeleteFunc(slices.Clone(nodes), func(string) bool { return random.IntN(2) == 0 })
			change := PlanSyncChange(recorded, wanted)
			if recorded = change.Before; !advance() {
				continue
			}
			if configured = wanted; !advance() || !change.NeedsHandover || !ConfirmsOnly(wanted, senders()) {
				continue
			}
			if change.NeedsCheckpoint {
				effective = configured
			}
			mark := written
			if advance() && HasTakenOver(wanted, senders(), mark) {
				recorded = wanted
			}
		}
	}
}

func TestStandbyName_IsValidAndDistinct(t *testing.T) {
	seen := map[string]bool{}
	for _, node := range []string{"node1", "Node1", "db-1", "db.1", "db_1", "nœud", strings.Repeat("a", 100), strings.Repeat("a", 101)} {
		name := StandbyName(node)
		if !regexp.MustCompile(`^gpcs_[a-z0-9_]{1,58}$`).MatchString(name) || seen[name] {
			t.Errorf("StandbyName(%q) = %q, want a new and valid slot name", node, name)
		}
		seen[name] = true
	}
}
