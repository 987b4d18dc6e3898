package reconstruct

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// newLogOnlyCluster returns a cluster whose archive has no CIB, so that the logs' times are read as UTC.
func newLogOnlyCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.files.Now = noon.AddDate(0, 1, 0)
	return c
}

func TestBuild_StartWithoutShutdown(t *testing.T) {
	type line struct{ program, message string }
	start, boot := line{"pacemakerd", "Starting Pacemaker 2.1.7"}, line{"kernel", "[    0.000000] Linux version 6.1"}
	for name, test := range map[string]struct {
		before, after []line
		incidents     int
		want          string
	}{
		"power loss":          {nil, []line{boot, start}, 1, "ended without a clean shutdown\n  Began:   2027-01-03 01:01:59"},
		"no start after boot": {nil, []line{boot}, 1, "not within the archive's period"},
		"SBD": {[]line{{"sbd", "do_exit: Rebooting system: reboot"}}, []line{start}, 1,
			"shutdown: SBD reset it\n  Began:   2027-01-03 01:00:00"},
		"lost token":        {[]line{{"corosync", "[TOTEM ] A processor failed"}}, []line{start}, 1, "!network"},
		"clean shutdown":    {[]line{{"pacemakerd", "Shutting down Pacemaker"}, {controld, "Result of stop operation for db on node2: ok"}}, []line{boot, start}, 0, "!shutdown"},
		"daemons survived":  {nil, []line{start, {"pacemakerd", "Tracking existing pacemaker-controld process (pid=7)"}}, 0, "!shutdown"},
		"start fails twice": {[]line{{"pacemakerd", "Shutdown complete"}}, []line{start, start, start}, 0, "!shutdown"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newLogOnlyCluster(t)
			c.log("node2", controld, "Result of start operation for db on node2: ok")
			for i, lines := range [][]line{test.before, test.after} {
				c.wait([]int{2 * 86400, 120}[i])
				for _, l := range lines {
					c.log("node2", l.program, l.message)
					c.wait(2 * i)
				}
			}
			c.check(test.incidents, test.want, "!Outage")
		})
	}
}

func TestBuild_RestartOfReportedNodeIsOneIncident(t *testing.T) {
	c := newCluster(t)
	c.loggedInput(4)
	c.log("node2", controld, "Node node1 state is now member")
	c.wait(60)
	c.loseNode2("pacemaker-controld.9")
	c.wait(600)
	c.log("node2", "pacemakerd", "Starting Pacemaker 2.1.7")
	c.check(1, ": node2 was lost\n", "!clean shutdown")
}

func TestBuild_UsesLoggedFenceReason(t *testing.T) {
	for _, test := range []struct{ failure, reason, want string }{
		{"error: busy", "db failed there", `db failed on node2: stop returned "error" (busy)`},
		{"error", "db:0 failed there", `stop returned "error" (or timed out)`},
		{"error: Resource agent did not complete within 20s", "db failed there", "db failed on node2: stop timed out"},
		{"", "db failed there", "because the last action of db failed on node2"},
		{"", "peer has not been seen by the cluster", "node2 had not joined"},
		{"", "termination was requested", "'terminate' was set"},
		{"", "a new reason", "the archive does not show why"},
	} {
		c := newLogOnlyCluster(t)
		began := c.now.Add(13 * time.Hour).Format("Jan _2 15:04:05 2006")
		for range 2 {
			if c.wait(10); test.failure != "" {
				c.log("node1", schedulerd, "Unexpected result ("+test.failure+") was recorded for stop of db on node2 at "+began)
			}
			c.log("node1", schedulerd, "Cluster node node2 will be fenced: "+test.reason)
		}
		c.log("node1", fenced, "Client pacemaker-controld.9.ab12cd34 wants to fence (reboot) 'node2' with device '(any)'")
		c.wait(5)
		c.log("node1", "corosync", "[TOTEM ] Failed to receive the leave message. failed: 2")
		c.log("node1", controld, "Node node2 state is now lost")
		c.log("node1", fenced, "Operation 'reboot' targeting node2 by node1 for pacemaker-controld.9@node1.ab12cd34: OK")
		c.check(1, test.want, "!node2 was lost", "!Failed:")
	}
}

func TestBuild_ReportedFailureCountsOnce(t *testing.T) {
	c := newLogOnlyCluster(t)
	began := c.now.Add(13 * time.Hour).Format("Jan _2 15:04:05 2006")
	c.wait(20)
	c.log("node2", controld, "Result of start operation for db on node2: Timed Out after 20s")
	for range 3 {
		c.log("node1", schedulerd, "Unexpected result (error) was recorded for start of db on node2 at "+began)
		c.wait(3600)
	}
	c.check(1, "start timed out", "!Failed:", "!no incident")
}

func TestBuild_OldFailureIsQuotedWithoutIncident(t *testing.T) {
	c := newLogOnlyCluster(t)
	c.log("node1", schedulerd, "Unexpected result (error) was recorded for start of db on node2 at Nov  3 10:00:00 2026")
	c.check(0, "belong to no incident (1)", "start of db on node2 at Nov")
}

func TestBuild_LogWithoutQuorumIsOneSide(t *testing.T) {
	c := newLogOnlyCluster(t)
	c.log("node2", "corosync", "[TOTEM ] Failed to receive the leave message. failed: 1")
	c.log("node2", controld, "Quorum lost")
	c.log("node2", controld, "Node node1 state is now lost")
	c.check(1, "node1 was lost; there is no quorum, as seen by node2")
}

func TestBuild_ReadsPacemaker1(t *testing.T) {
	c := newLogOnlyCluster(t)
	c.log("node1", "corosync", "[TOTEM ] Failed to receive the leave message. failed: 2")
	c.log("node1", "crmd", "Node node2 state is now lost")
	c.log("node1", "pengine", "Cluster node node2 will be fenced: peer is no longer part of the cluster")
	c.wait(5)
	c.log("node1", "stonith-ng", "Operation reboot of node2 by node1 for crmd.9@node1.ab12cd34: OK")
	c.log("node1", "crmd", "Result of start operation for db on node1: 0 (ok)")
	c.check(1, ": node2 was lost", "fenced from node1", "db started on node1", "the logs of node2")
}

func TestBuild_NoOutageAcrossMissingLog(t *testing.T) {
	const week = 7 * 86400
	for name, test := range map[string]struct {
		seconds         int
		isLastStopKnown bool
		want            string
	}{
		"a week":                     {week, false, "!down for"},
		"seconds":                    {2, false, "down for at most 2."},
		"a week, with the last stop": {week, true, "down for at most 2."},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.loggedInput(4)
			c.wait(3600)
			c.log("node2", controld, "Result of stop operation for db on node2: ok") // db then starts on node3, whose log is missing
			if c.wait(test.seconds); test.isLastStopKnown {
				c.result("node3", "stop", 9, 0, 0)
				c.wait(2)
			}
			c.result("node2", "start", 9, 0, 0)
			c.log("node2", controld, "Result of start operation for db on node2: ok")
			c.wait(60)
			c.liveCIB()
			c.check(0, test.want, "!168", "!7 d", "!7d")
		})
	}
}

func TestLog_DropsOldestOfMostFrequentLines(t *testing.T) {
	log := Log{Limit: 20}
	add := func(f *LogFile, second int, message string) {
		f.AddLine(fmt.Appendf(nil, "Mar  4 10:%02d:%02d n1 pacemaker-controld[7]: notice: %s\n", second/60, second%60, message))
	}
	noisy := log.NewFile("noisy")
	add(noisy, 0, "Quorum lost")
	for second := range 100 {
		add(noisy, second, fmt.Sprint("Result of start operation for r", second, " on n1: ok"))
	}
	add(log.NewFile("quiet"), 0, "Result of stop operation for db on n1: ok")
	for text, want := range map[string]bool{"Quorum": true, " r99 ": true, " db ": true, " r50 ": false} {
		if got := slices.ContainsFunc(log.Entries, func(e LogEntry) bool { return strings.Contains(e.text, text) }); got != want {
			t.Errorf("a line with %q is kept = %t, want %t", text, got, want)
		}
	}
	want := fmt.Sprint("noisy: the oldest ", 102-len(log.Entries))
	if got := log.Dropped(); len(log.Entries) > log.Limit || len(got) != 1 || !strings.HasPrefix(got[0], want) {
		t.Errorf("with %d entries, Dropped() = %q, want %q", len(log.Entries), got, want)
	}
}
