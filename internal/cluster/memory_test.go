package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
)

// flush performs the pending writes.
func flush(t *testing.T, m *memory) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_ = m.writeToDisk(ctx, time.Hour, func(_ node.Remember, err error) {
		if err != nil {
			t.Fatal(err)
		}
	})
}

func TestMemory_SurvivesRestart(t *testing.T) {
	root := paths.Root(t.TempDir())
	first, floor, err := loadMemory(root, 7, time.Minute)
	if err != nil || floor != 7 {
		t.Fatalf("loadMemory() returned floor %d, error %v, want 7, nil", floor, err)
	}
	first.request(node.Remember{N: 1, Ballots: 500, LongestGrant: time.Minute, Votes: &quorum.Memory{Expected: 2, Last: []uint32{1, 2}, Round: 3, SeenAll: true}})
	flush(t, first)
	second, floor, err := loadMemory(root, 0, time.Minute)
	if err != nil || second.Incarnation <= first.Incarnation || floor != 500 {
		t.Errorf("restart from %+v yields %+v, floor %d, error %v, want a higher incarnation and floor 500", first, second, floor, err)
	}
	if second.LongestGrant != time.Minute {
		t.Errorf("LongestGrant after a restart = %v, want 1m", second.LongestGrant)
	}
	if got := second.quorum(); got.Round != 3 || got.Expected != 2 || len(got.Last) != 2 || got.Booted {
		t.Errorf("quorum() after a restart = %+v", got)
	}
	second.request(node.Remember{N: 1, Ballots: 600, Votes: &quorum.Memory{Round: 4, Tracked: 5, SeenAll: true}})
	second.leave()
	flush(t, second)
	if got := second.quorum(); got.Round != 4 || got.Tracked != 5 || !got.Booted || got.SeenAll {
		t.Errorf("quorum() after leaving = %+v", got)
	}
	data, err := os.ReadFile(root.ExpectedVotesTracking())
	if err != nil || len(data) != 4 {
		t.Errorf("expected votes file = %x, %v, want 4 bytes", data, err)
	}
}

func TestMemory_RepeatsFailedWriteOfFirstReservation(t *testing.T) {
	root := paths.Root(t.TempDir())
	obstacle := filepath.Join(root.StateDir(), ballotsFile)
	if err := os.MkdirAll(filepath.Join(obstacle, "entry"), 0o700); err != nil {
		t.Fatal(err)
	}
	m, _, err := loadMemory(root, 7, time.Minute)
	if err == nil || !m.isUnreserved {
		t.Fatalf("with an unwritable file: error %v, isUnreserved = %t, want an error and true", err, m.isUnreserved)
	}
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	flush(t, m)
	if err := os.RemoveAll(root.RunDir()); err != nil { // a power failure
		t.Fatal(err)
	}
	if next, floor, err := loadMemory(root, 0, time.Minute); err != nil || floor != m.Ballots || next.isUnreserved {
		t.Errorf("after a boot: floor %d, error %v, isUnreserved = %t, want %d, nil, false", floor, err, next.isUnreserved, m.Ballots)
	}
}

// If the copies on disk and in /run differ because a write failed, the newer copy is used.
func TestMemory_NewerCopyApplies(t *testing.T) {
	older, newer := &quorum.Memory{Last: []uint32{1, 2, 3, 4}, Round: 1}, &quorum.Memory{Expected: 3, Last: []uint32{1, 2, 3}, Round: 2}
	root := paths.Root(t.TempDir())
	for _, dirs := range [][2]string{{root.StateDir(), root.RunDir()}, {root.RunDir(), root.StateDir()}} {
		m := &memory{root: root}
		if err := errors.Join(writeVotes(dirs[0], older), m.writeBallots(dirs[0], node.Remember{Ballots: 100}),
			writeVotes(dirs[1], newer), m.writeBallots(dirs[1], node.Remember{Ballots: 200})); err != nil {
			t.Fatal(err)
		}
		m, floor, err := loadMemory(root, 0, time.Minute)
		if got := m.quorum(); err != nil || floor != 200 || got.Round != 2 || got.Booted {
			t.Errorf("with the newer copy in %s: floor %d, %+v, %v; want floor 200 and round 2", dirs[1], floor, got, err)
		}
	}
}

// FuzzMemory decodes byte slices instead of files. Syncing files for each input would limit a run to a few hundred
// inputs.
func FuzzMemory(f *testing.F) {
	f.Add([]byte(`{"incarnation":18446744073709551615,"ballots":18446744073709551615}`), []byte(`{"expected":-1,"last":[1,1]}`), []byte("\xff\xff\xff\xff"))
	f.Add([]byte(`{"incarnation":7,"ballots":100}`),
		[]byte(`{"expected":2,"tracked":9,"last":[1],"round":3,"before":{"round":2,"booted":true}}`), []byte{3, 0, 0, 0})
	f.Add([]byte(`{"ballot":{"counter":3,"node":1},"agreed":{"Epoch":4},"recent":[{"id":"a"}],"unshared":[{"diff":"<diff/>"}]}`), []byte("["), []byte(nil))
	f.Fuzz(func(t *testing.T, data, votes, tracked []byte) {
		var m memory
		_ = m.decode(data)
		ballots, incarnation := m.Ballots, m.Incarnation
		if floor := m.begin(1, time.Unix(1, 0)); floor < ballots || m.Ballots <= floor || m.Incarnation <= incarnation {
			t.Errorf("begin() changed ballots from %d to %d with floor %d, and the incarnation from %d to %d, want "+
				"both to rise", ballots, m.Ballots, floor, incarnation, m.Incarnation)
		}
		for _, boot := range []bool{true, false} {
			var now []byte
			if !boot {
				now = votes
			}
			q, _ := decodeVotes(votes, now, tracked)
			for _, c := range []quorum.Config{{LastManStanding: true, TieBreaker: &quorum.TieBreaker{}}, {Tracking: true, DeviceVotes: 1}, {TwoNode: true}} {
				c.Votes = map[uint32]int{1: 1, 2: 1}
				if o := c.Evaluate([]uint32{1}, q, false, quorum.Override{}); o.Needed < 1 {
					t.Errorf("Evaluate() = %+v with memory %+v, want Needed >= 1", o, q)
				}
				c.Evaluate([]uint32{1, 2}, quorum.Merge([]quorum.Memory{q, {}}), true, quorum.Override{Unblock: true})
			}
		}
		_, _ = decodeCIBMetadata(data)
	})
}
