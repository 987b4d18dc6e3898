package executor

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

// A connection that outlives its node's membership must be closed, and its monitor must not report that as a failure.
func TestDocument_ClosesRemoteConnectionsAfterRejoin(t *testing.T) {
	withTestBed(t, func(b *testBed) {
		closed := 0
		b.opts.DisconnectRemotes = func() { closed++ }
		deliver := func(membershipID string) {
			b.Document(func() (*cib.Document, string, string) { return cib.New("pacemaker-3.9", "3.16.1"), "1", membershipID })
		}
		connection := op("far", ophistory.Monitor, 10*time.Second)
		connection.Rsc = graph.Resource{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}
		deliver("7-1")
		b.Do(connection)
		b.Do(op("db", ophistory.Monitor, 10*time.Second))
		time.Sleep(2 * time.Second)
		b.drainResults()
		b.drainActions()

		if deliver("7-1"); closed != 0 {
			t.Errorf("connections were closed %d times in one membership, want 0", closed)
		}
		if deliver("7-2"); closed != 1 {
			t.Errorf("connections were closed %d times after a rejoin, want 1", closed)
		}
		b.setOutcome(rc(ophistory.RCNotRunning))
		time.Sleep(11 * time.Second)
		b.want("db_monitor_10000 7", "db monitor")
	})
}

func TestStore_EntryIsOutdatedAfterFailedWrite(t *testing.T) {
	s := NewStore(paths.Root(t.TempDir()))
	save := func(id string) {
		if err := s.Save(lrm.Entry{Rsc: graph.Resource{ID: id}, Active: true, Run: "r1"}); err != nil {
			t.Fatal(err)
		}
	}
	expectRuns := func(when, want string) {
		t.Helper()
		entries, err := s.Load()
		if err != nil || len(entries) != 2 || entries[0].Run+","+entries[1].Run != want {
			t.Errorf("%s: Load() = %+v, %v, want the runs %q", when, entries, err, want)
		}
	}
	save("db")
	save("web")
	if err := os.WriteFile(filepath.Join(s.dir, "db.new"), nil, 0o600); err != nil { // as on a full file system
		t.Fatal(err)
	}
	expectRuns("after the failure", ",r1")
	save("db")
	expectRuns("after the next write", "r1,r1")
}

func TestStore_SavesAndRemovesFenceDevice(t *testing.T) {
	s, device := NewStore(paths.Root(t.TempDir())), graph.Resource{ID: "bmc", Class: "stonith"}
	for _, isStarted := range []bool{true, false} {
		if err := s.Save(lrm.Entry{Rsc: device, Active: isStarted}); err != nil {
			t.Fatal(err)
		}
		if entries, err := s.Load(); err != nil || (len(entries) == 1) != isStarted {
			t.Errorf("started = %t: Load() = %+v, %v, want an entry only for a started device", isStarted, entries, err)
		}
	}
}
