package decisions_test

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// votingCluster returns a quorate cluster in which the first nodes are online. job runs on n2, and other runs on n1.
func votingCluster(t *testing.T, nodes, online int, policy string) *cib.Document {
	t.Helper()
	var list, states string
	for i := 1; i <= nodes; i++ {
		list += fmt.Sprintf(`<node id="%d" uname="n%[1]d"/>`, i)
		state := `in_ccm="1790000000" crmd="1790000000" join="member" expected="member"`
		if i > online {
			state = `in_ccm="0" crmd="0" join="down" expected="down"`
		}
		states += fmt.Sprintf(`<node_state id="%d" uname="n%[1]d" %s/>`, i, state)
	}
	doc, err := cib.Parse([]byte(`<cib crm_feature_set="3.19.7" have-quorum="1" dc-uuid="1"><configuration><crm_config>
		<cluster_property_set id="o"><nvpair id="p" name="no-quorum-policy" value="` + policy + `"/></cluster_property_set>
		</crm_config><nodes>` + list + `</nodes><resources><primitive id="fence" class="stonith" type="fence_ipmilan"/>
		<primitive id="job" class="ocf" provider="heartbeat" type="Dummy"/>
		<primitive id="other" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints>
		<rsc_location id="a" rsc="job" node="n2" score="50"/><rsc_location id="b" rsc="other" node="n1" score="50"/>
		</constraints></configuration><status>` + states + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := decisions.Settle(doc, now.Unix()); err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestTally_LosesQuorum(t *testing.T) {
	one := map[string]int{"n1": 1, "n2": 1}
	for _, c := range []struct {
		name          string
		nodes, online int
		tally         *decisions.Tally
		leaving       string
		want          bool
	}{
		{"three of three", 3, 3, nil, "n2", false},
		{"two of three", 3, 2, nil, "n2", true},
		{"a node that is already down", 3, 2, nil, "n3", false},
		{"two_node", 2, 2, nil, "n2", false},
		{"the device votes", 2, 2, &decisions.Tally{Votes: one, DeviceVotes: 1, Expected: 3, Needed: 2}, "n2", false},
		{"the device is down", 2, 2, &decisions.Tally{Votes: one, Expected: 3, Needed: 2}, "n2", true},
		{"the tie winner stays", 2, 2, &decisions.Tally{Votes: one, Expected: 2, Needed: 2, TieWinner: "n1"}, "n2", false},
		{"the tie winner leaves", 2, 2, &decisions.Tally{Votes: one, Expected: 2, Needed: 2, TieWinner: "n1"}, "n1", true},
		{"several votes", 3, 3, &decisions.Tally{Votes: map[string]int{"n1": 1, "n2": 3, "n3": 1}, Expected: 5, Needed: 3}, "n2", true},
	} {
		if got := c.tally.LosesQuorum(votingCluster(t, c.nodes, c.online, "stop"), []string{c.leaving}, now); got != c.want {
			t.Errorf("%s: LosesQuorum(%s) = %v, want %v", c.name, c.leaving, got, c.want)
		}
	}
}

func TestTally_PlanFollowsNoQuorumPolicy(t *testing.T) {
	var defaults *decisions.Tally
	for policy, want := range map[string]string{
		"stop": "other would stop on n1", "demote": "other would stop on n1", "freeze": "job would stay stopped",
		"fence": "n1 would be fenced", "ignore": "job would ",
	} {
		for name, event := range map[string]decisions.Event{"Lose": defaults.Lose("n2"), "Fence": defaults.Fence("n2")} {
			before := votingCluster(t, 3, 2, policy)
			after := before.Copy()
			event(after, now)
			outlook, err := decisions.Change(before, after, now)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := decisions.Settle(after, now.Unix()); err != nil {
				t.Fatal(err)
			}
			stopped, err := (decisions.Forecaster{Now: now}).LeftStopped(before, after)
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(append(outlook.Changes, stopped...), "\n")
			t.Logf("%s with %s:\n%s", name, policy, got)
			recovers := strings.Contains(got, "job would move") || strings.Contains(got, "job would start")
			if !strings.HasPrefix(got, "The cluster would lose quorum") || !strings.Contains(got, "no-quorum-policy="+policy) ||
				!strings.Contains(got, want) || recovers != (policy == "ignore") {
				t.Errorf("%s with policy %s: want the loss of quorum and %q", name, policy, want)
			}
		}
	}
}
