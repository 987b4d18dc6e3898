package quorum

import "testing"

func TestChange_MaySplit(t *testing.T) {
	two := map[uint32]int{1: 1, 2: 1}
	four := map[uint32]int{1: 1, 2: 1, 3: 1, 4: 1}
	all := []uint32{1, 2, 3, 4}
	tie := Config{Votes: four, TieBreaker: &TieBreaker{}}
	device := Config{Votes: two, DeviceVotes: 1}
	for _, tc := range []struct {
		name    string
		change  Change
		members []uint32
		device  bool
		want    bool
	}{
		{"absent majority", Change{Old: Config{Votes: four}, Members: all}, []uint32{1}, false, true},
		{"absent half", Change{Old: Config{Votes: four}, Members: all}, []uint32{1, 2}, false, false},
		{"absent half with the tie breaker",
			Change{Old: tie, Memory: Memory{Last: all}, Members: all}, []uint32{3, 4}, false, true},
		{"absent half wins the tie under the previous memory",
			Change{Old: tie, Memory: Memory{Last: all[1:], Before: &Memory{Last: all}}, Members: all[1:]},
			[]uint32{2, 3}, false, true},
		{"absent node may have the device", Change{Old: device, Members: all[:2]}, []uint32{1}, false, true},
		{"members have the device", Change{Old: device, Members: all[:2]}, []uint32{1}, true, false},
		{"absent node was already excluded", Change{Old: device, Members: all[:1]}, []uint32{1}, false, false},
		{"two_node", Change{Old: Config{Votes: two, TwoNode: true}, Members: all[:2]}, []uint32{1, 3}, false, false},
	} {
		if got := tc.change.MaySplit(tc.members, tc.device); got != tc.want {
			t.Errorf("%s: MaySplit(%v, %v) = %v, want %v", tc.name, tc.members, tc.device, got, tc.want)
		}
	}
}
