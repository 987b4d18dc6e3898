package actions

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

func TestPrimary_ReportsFailingArchive(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		isReported := func() bool { return a.status().IsArchiveFailing }
		if w.archive = (modelArchive{isOn: true, isHung: true}); w.await(postgresql.ArchiveFailureTime-time.Second, isReported) {
			w.failf("a short outage is reported")
		}
		w.require("a report", 10*time.Second, isReported)
		status := a.status()
		if w.await(time.Minute, func() bool { return a.status() != status }) || w.archive.wakeups != 1 {
			w.failf("the status has changed to %s, or the archiver was woken %d times instead of once", a.status(), w.archive.wakeups)
		}
		w.archive.isHung = false
		w.require("the end of the report", 10*time.Second, func() bool { return !isReported() })
		w.requireNoFailure()
	})
}

func TestPromote_SkipsArchivedTimelines(t *testing.T) {
	const warning = "may already have had a timeline"
	for name, tt := range map[string]struct {
		readable, hung time.Duration // before the failover
		want           uint32
	}{
		"a timeline that has just been archived": {want: 6},
		"an archive that has just failed":        {readable: 10 * time.Second, hung: time.Second, want: 6},
		"an archive that has never responded":    {hung: 3 * time.Minute, want: 3},
	} {
		t.Run(name, func(t *testing.T) {
			runOnThree(t, func(w *world, a, b, _ *node) {
				w.archive = modelArchive{isOn: true, isHung: tt.readable == 0 && tt.hung > 0}
				if tt.readable == 0 {
					w.wait(5 * time.Second)
				}
				w.archive.highest = 5
				w.wait(tt.readable)
				w.archive.isHung = tt.hung > 0
				w.wait(tt.hung)
				if got := strings.Contains(b.status().Note, "could reuse a timeline"); got != (tt.want == 3) {
					w.failf("before the failover, the standby has the note %q", b.status().Note)
				}
				w.preferred = b
				w.require("the demotion", time.Minute, func() bool { return a.role != promoted })
				w.require("the promotion", postgresql.LookupTimeout/2, func() bool { return b.role == promoted })
				w.wait(5 * time.Second)
				if note := b.status().Note; w.recorded.Timeline.ID != tt.want || strings.Contains(note, warning) != (tt.want == 3) {
					w.failf("the record is %s and the note is %q, want timeline %d", w.recorded, note, tt.want)
				}
				w.requireNoFailure()
			})
		})
	}
}

// The only synchronous standby has confirmed commits that the backup lacks.
func TestCopyScript_LosesNoConfirmedCommit(t *testing.T) {
	run(t, t.TempDir(), setup{seed: *firstSeed, size: 2, mode: postgresql.Always}, func(w *world) {
		a, b := w.nodes[0], w.nodes[1]
		w.takeBackup()
		w.wait(5 * time.Second)
		w.request(b, postgresql.Rebuild)
		w.requireAtOnce("the restore", func() bool { return w.archive.restores > 0 })
		b.isSlow = true
		w.requireAtOnce("the end of the job", func() bool { return !b.jobs[jobProcess].isAlive() })
		w.powerOff(a, forever)
		w.require("a primary", time.Minute, func() bool { return b.role == promoted })
	})
}

func TestCopyScript_FailureIsReportedAndNodeRejoins(t *testing.T) {
	for want, spoil := range map[string]func(backup *dataDir){
		"exit status 1": func(backup *dataDir) { backup.log = nil },
		"cannot follow the primary": func(backup *dataDir) { // a test restore has written more WAL than the primary
			other := &timeline{append(backup.history()[:2:2], wal.Timeline{ID: 3, Begin: backup.end()})}
			for range 5000 {
				backup.write(other)
			}
			backup.checkpoint = len(backup.log) - 1
		},
	} {
		runOnThree(t, func(w *world, _, b, _ *node) {
			w.takeBackup()
			spoil(w.archive.backup)
			w.request(b, postgresql.Rebuild)
			w.require("a report from a streaming standby", recoveryTime, func() bool {
				return w.isHealthy() && b.status().State == postgresql.Streaming && strings.Contains(b.status().Note, want)
			})
			if w.requireNoFailure(); w.archive.restores != 1 {
				w.failf("the script has run %d times, want once", w.archive.restores)
			}
		})
	}
}
