package replica

import "testing"

func TestRivalOf_NeedsQuorumAndACommonEdit(t *testing.T) {
	edit, agent := PatchOrigin{Quorate: true, After: "a"}, PatchOrigin{ByAgents: true, Quorate: true, After: "a"}
	for name, test := range map[string]struct {
		ours, theirs PatchOrigin
		want         bool
	}{
		"displaced by an agent":        {edit, agent, true},
		"edited without quorum":        {PatchOrigin{After: "a"}, agent, false},
		"the winner has a shared edit": {edit, PatchOrigin{ByAgents: true, After: "b"}, false},
		"the winner is of release 0.4": {edit, PatchOrigin{}, false},
		"only agents on both sides":    {agent, agent, false},
	} {
		got := new(Core).rivalOf(nil, Unshared{{IDs: []string{"x"}, PatchOrigin: test.ours}},
			Unshared{{IDs: []string{"y"}, PatchOrigin: test.theirs}})
		if (got != nil) != test.want {
			t.Errorf("%s: rivalOf() = %v, want a rival: %v", name, got, test.want)
		}
	}
}
