package rollout

import (
	"testing"

	"gpcs/internal/api"
)

func TestLosesQuorum(t *testing.T) {
	online := func(votes ...int) (s api.State) {
		for i, n := range votes {
			s.View.Members = append(s.View.Members, api.Member{Name: string(rune('a' + i)), Online: n > 0, Votes: n})
			s.Quorum.Total += n
		}
		return s
	}
	for _, c := range []struct {
		description string
		votes       []int
		device      int
		needed      int
		going       []string
		loses       bool
	}{
		{"one of three", []int{1, 1, 1}, 0, 2, []string{"a"}, false},
		{"two of three", []int{1, 1, 1}, 0, 2, []string{"a", "c"}, true},
		{"one that is already offline", []int{1, 1, 0}, 0, 2, []string{"c"}, false},
		{"one with more votes", []int{3, 1, 1}, 0, 3, []string{"a"}, true},
		{"one of two, and the device votes", []int{1, 1}, 1, 2, []string{"b"}, false},
		{"one of two, and the device does not", []int{1, 1}, 0, 2, []string{"b"}, true},
		{"both, and the device votes", []int{1, 1}, 1, 2, []string{"a", "b"}, true},
	} {
		s := online(c.votes...)
		s.Quorum.Total += c.device
		s.Quorum.Needed = c.needed
		if got := LosesQuorum(s, c.going); got != c.loses {
			t.Errorf("%s: LosesQuorum() = %v, want %v", c.description, got, c.loses)
		}
	}
}

func TestLosesQuorum_DeviceVoteMustReachRemainingNode(t *testing.T) {
	s := api.State{Quorum: api.Quorum{Total: 3, Needed: 2, Device: true}, View: api.View{Members: []api.Member{
		{Name: "a", Online: true, Votes: 1}, {Name: "b", Online: true, Votes: 1, LacksDeviceVote: true}}}}
	for leaving, want := range map[string]bool{"a": true, "b": false} {
		if got := LosesQuorum(s, []string{leaving}); got != want {
			t.Errorf("LosesQuorum(%s) = %v, want %v", leaving, got, want)
		}
	}
}
