package forecast

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/replication/replicationtest"
)

// present returns the state of a cluster whose primary is on n1, with its fence device started.
func present(t *testing.T, db replicationtest.Cluster, votes *decisions.Tally) *State {
	t.Helper()
	doc, now := db.CIB(), time.Unix(1_790_000_000, 0)
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		t.Fatal(err)
	}
	return must(t)(New(doc, c, Facts{Now: now, Votes: votes}).After())
}

func must(t *testing.T) func(*State, error) *State {
	return func(s *State, err error) *State {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
}

func primaryOf(s *State) string {
	for service, node := range Services(s.Cluster) {
		if service.IsPromotedRole {
			return node
		}
	}
	return ""
}

// The verdict uses SwitchOff. Drills and the web UI use Lose.
func TestState_LoseAndSwitchOffAgree(t *testing.T) {
	unscored := replicationtest.Healthy()
	unscored.Nodes[1].Score, unscored.Nodes[2].Score = -1, -1
	stopped := replicationtest.Healthy()
	stopped.Nodes[1], stopped.Nodes[2] = replicationtest.Node{Score: -1}, replicationtest.Node{Score: -1}
	weighted := &decisions.Tally{Votes: map[string]int{"n1": 3, "n2": 1, "n3": 1}, Total: 5, Expected: 5, Needed: 3}
	for name, tc := range map[string]struct {
		db           replicationtest.Cluster
		votes        *decisions.Tally
		hasSuccessor bool
	}{
		"healthy":                          {replicationtest.Healthy(), nil, true},
		"replicas get their scores later":  {unscored, nil, true},
		"no replica can take over":         {stopped, nil, false},
		"the primary's node has the votes": {replicationtest.Healthy(), weighted, false},
	} {
		before := present(t, tc.db, tc.votes)
		text := string(before.Doc.Bytes())
		for method, predict := range map[string]func(string) (*State, error){"Lose": before.Lose, "SwitchOff": before.SwitchOff} {
			after := must(t)(predict("n1"))
			if lost := Names(after.Unserved()); slices.Contains(lost, "db"+PromotedSuffix) == tc.hasSuccessor {
				t.Errorf("%s: %s(n1) leaves %q unserved, want a successor: %t", name, method, lost, tc.hasSuccessor)
			}
		}
		if string(before.Doc.Bytes()) != text {
			t.Errorf("%s: a prediction has changed the previous state", name)
		}
	}
}

func TestState_FormerPrimaryRejoinsAsCandidate(t *testing.T) {
	lost := must(t)(present(t, replicationtest.Healthy(), nil).Lose("n1"))
	rejoined := must(t)(lost.Rejoin("n1"))
	if got, want := primaryOf(rejoined), primaryOf(lost); got != want {
		t.Errorf("the primary is on %q after the return of n1, want it to stay on %q", got, want)
	}
	onlyN1 := must(t)(rejoined.After(decisions.NodeAttribute("n2", "standby", "on"), decisions.NodeAttribute("n3", "standby", "on")))
	if got := primaryOf(onlyN1); got != "n1" {
		t.Errorf("the primary is on %q with the other nodes in standby, want n1", got)
	}
}

func TestState_TakeoverWaitsForWhatTheClusterWaitsFor(t *testing.T) {
	witnessed := &decisions.Tally{Votes: map[string]int{"n1": 2, "n2": 1, "n3": 1}, DeviceVotes: 1, Total: 5, Expected: 5, Needed: 3}
	for name, tc := range map[string]struct {
		votes     *decisions.Tally
		isFencing bool
		want      string
	}{
		"device":                {nil, true, "device 8000"},
		"no fencing":            {nil, false, "lease 9000"},
		"the witness must vote": {witnessed, false, "lease 17000"},
	} {
		s := present(t, replicationtest.Healthy(), tc.votes)
		s.facts.Timing.Tolerance, s.Cluster.Config.Fencing = 8*time.Second, tc.isFencing
		n := s.Cluster.Node("n1")
		if got := s.Takeover(n, n.Active); fmt.Sprint(got.WaitsFor, " ", got.WaitMS) != tc.want || got.MaxRecoveryMS <= got.WaitMS || got.MaxRecoveryMS > 600_000 {
			t.Errorf("%s: Takeover() = %+v, want %s", name, got, tc.want)
		}
	}
}

func TestState_TakeoverCountsTheMonitorsTimeout(t *testing.T) {
	s := present(t, replicationtest.Healthy(), nil)
	primary := s.Cluster.Node("n1").Active[:1]
	without := s.maxRecovery(primary)
	operations := cib.NewElement("operations")
	operations.AddChild(cib.NewElement("op", "id", "m", "name", "monitor", "interval", "2s", "timeout", "60s", "role", "Promoted"))
	doc := s.Doc.Copy()
	cib.FindResource(doc, primary[0].ConfiguredID()).AddChild(operations)
	s = must(t)(s.With(doc))
	if got := s.maxRecovery(s.Cluster.Node("n1").Active[:1]) - without; got != 62*time.Second {
		t.Errorf("the monitor adds %v, want 62s", got)
	}
}
