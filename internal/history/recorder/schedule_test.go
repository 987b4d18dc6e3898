package recorder

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

func TestSyncSchedule(t *testing.T) {
	start := time.Unix(1_000_000, 0)
	// joining returns a view of nodes 1 to 3, with node 1 as the DC, in which the given nodes have just joined.
	joining := func(ids ...uint32) *membership.View {
		v := &membership.View{Ballot: membership.Ballot{Counter: 9}, DC: 1, Members: []membership.Peer{{ID: 1}, {ID: 2}, {ID: 3}},
			Since: map[uint32]uint64{1: 5, 2: 5, 3: 5}}
		for _, id := range ids {
			v.Since[id] = 9
		}
		return v
	}
	for _, tc := range []struct {
		name  string
		self  uint32
		views map[int]*membership.View // by second
		drops []int
		want  []string
	}{
		{"the DC asks a new member, and later all", 1, map[int]*membership.View{0: joining(3)}, nil,
			[]string{"3s: 3 all", "30s: 2 since -30s", "30s: 3 since -30s"}},
		{"a new member asks the DC", 3, map[int]*membership.View{0: joining(3)}, nil, []string{"3s: 1 all", "30s: 1 since -30s"}},
		{"another member only repairs", 2, map[int]*membership.View{0: joining(3)}, nil, []string{"30s: 1 since -30s"}},
		{"a member asks a DC that has joined", 2, map[int]*membership.View{0: joining(1)}, nil, []string{"3s: 1 all", "30s: 1 since -30s"}},
		{"a later view postpones only the repair", 3, map[int]*membership.View{0: joining(3), 2: joining()}, nil,
			[]string{"3s: 1 all", "32s: 1 since -30s"}},
		{"dropped records are requested", 2, map[int]*membership.View{0: joining()}, []int{40, 50},
			[]string{"30s: 1 since -30s", "70s: 1 since 10s"}},
		{"nothing is requested without a view", 2, nil, []int{0}, nil},
	} {
		s := syncSchedule{self: tc.self}
		var got []string
		var announced time.Time // the result of nextCheck in the previous second
		for second := range 200 {
			now := start.Add(time.Duration(second) * time.Second)
			if v := tc.views[second]; v != nil {
				s.viewInstalled(v, now)
			}
			if slices.Contains(tc.drops, second) {
				s.recordsDropped(now)
			}
			for _, task := range s.takeDue(now) {
				if !announced.Equal(now) {
					t.Errorf("%s: a task is due at %ds, but nextCheck() = %v", tc.name, second, announced.Sub(start))
				}
				period := "all"
				if !task.since.IsZero() {
					period = fmt.Sprint("since ", task.since.Sub(start))
				}
				got = append(got, fmt.Sprintf("%ds: %d %s", second, task.peer, period))
			}
			if announced = s.nextCheck(now); !announced.After(now) {
				t.Fatalf("%s: nextCheck() at %ds = %v, want a later time", tc.name, second, announced.Sub(start))
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: requests = %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestSyncSchedule_SpreadsRequestsInLargeCluster(t *testing.T) {
	for _, tc := range []struct {
		name        string
		self        uint32
		firstJoined uint32
		want        []int // delay of each task in seconds
	}{
		{"the DC when all join", 1, 1, []int{0, 0, 0, 0, 1, 1, 1, 1, 2}},
		{"the last member when all join", 10, 1, []int{2}},
		{"the DC when one joins", 1, 10, []int{0}},
		{"a member that joins alone", 10, 10, []int{0}},
	} {
		v := &membership.View{Ballot: membership.Ballot{Counter: 9}, DC: 1, Since: map[uint32]uint64{}}
		for id := uint32(1); id <= 10; id++ {
			if v.Members = append(v.Members, membership.Peer{ID: id}); id >= tc.firstJoined {
				v.Since[id] = 9
			}
		}
		s, start := syncSchedule{self: tc.self}, time.Unix(1_000_000, 0)
		s.viewInstalled(v, start)
		var got []int
		for _, task := range s.takeDue(start.Add(joinSyncDelay)) {
			got = append(got, int(task.delay/time.Second))
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: delays = %v, want %v", tc.name, got, tc.want)
		}
	}
}
