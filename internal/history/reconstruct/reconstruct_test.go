package reconstruct

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib/redact"
)

const gatewayRule = `<rsc_location id="g" rsc="db"><rule id="g-r" score="-INFINITY"><expression id="g-e" attribute="pingd" operation="eq" value="0"/></rule></rsc_location>`

// moveDB records a stop on one node and a start on another, which take two seconds.
func (c *cluster) moveDB(from, to string, transition int) {
	c.result(from, "stop", transition, 0, 0)
	c.wait(2)
	c.result(to, "start", transition, 0, 0)
}

func TestBuild_RecoveryEndsIncidentBeforeNextSnapshot(t *testing.T) {
	c := newCluster(t)
	for transition := 5; transition < 7; transition++ {
		c.wait(3600)
		c.result("node2", "monitor", transition-1, 7, 0)
		c.input()
		c.moveDB("node2", "node2", transition)
	}
	c.wait(900)
	c.liveCIB()
	c.check(2, `db failed on node2: monitor returned "not running"`, "Began:   2026-12-31 13:00:00", "Ended:   2026-12-31 13:00:02", "Ended:   2026-12-31 14:00:04",
		"restarted there, down for at most 12.")
}

func TestBuild_OmitsDecisionsThatNothingConfirms(t *testing.T) {
	c := newCluster(t)
	c.input()
	c.wait(60)
	c.states["node2"] = unclean
	c.input() // the scheduler would fence node2, and start db on node3
	c.check(1, "node2 was lost", "not within the archive's period", "Cluster: db is not recovered as far as the archive shows, and may still run on node2",
		"what the cluster did after node1/pe-input-1.bz2", "!fenced", "!node3")
}

func TestBuild_ReportsWhatPacemakerDidInsteadOfOwnDecision(t *testing.T) {
	c := newCluster(t)
	c.input()
	c.wait(60)
	c.standby, c.epoch = "node2", 11
	c.input()
	c.moveDB("node2", "node1", 5) // the scheduler of gpcs prefers node3
	c.wait(60)
	c.liveCIB()
	c.check(0, "alice on node3: set node node2: standby=on (with cibadmin) => db moved to node1")
}

func TestBuild_FailedStopExplainsLossOfDC(t *testing.T) {
	c := newCluster(t)
	c.dc = "node2"
	c.input()
	c.wait(60)
	c.standby, c.epoch = "node2", 11
	c.input()
	c.wait(20)
	c.result("node2", "stop", 5, 1, 2)
	c.input()
	c.wait(10)
	c.dc = "node1"
	c.fence("node2")
	c.input()
	c.result("node3", "start", 0, 0, 0)
	c.wait(60)
	c.liveCIB()
	c.check(1, ": db failed on node2: stop timed out", "standby=on", "because the stop of db timed out on node2", "db moved to node3", "!was lost")
}

func TestBuild_CleanShutdownIsNotAnIncident(t *testing.T) {
	c := newCluster(t)
	c.input()
	c.wait(60)
	c.attributes["node2"]["shutdown"] = "1798718460"
	c.input()
	c.moveDB("node2", "node3", 5)
	c.wait(2)
	c.states["node2"], c.attributes["node2"] = down, nil
	c.input()
	c.check(0, "node2 is shutting down => node2 left the cluster; db moved to node3", "!fenced")
}

func TestBuild_AttributeExplainsMove(t *testing.T) {
	c := newCluster(t)
	c.constraints, c.attributes["node2"]["pingd"] = gatewayRule, "1"
	c.input()
	c.wait(60)
	c.attributes["node2"]["pingd"] = "0"
	c.input()
	c.moveDB("node2", "node3", 5)
	c.wait(60)
	c.liveCIB()
	c.check(0, "attribute pingd of node2 became 0 => db moved to node3")
}

func TestBuild_MissingInputLeavesCauseUnknown(t *testing.T) {
	c := newCluster(t)
	c.input()
	c.wait(60)
	c.attributes["node1"]["load"] = "5"
	c.input() // it calls for nothing
	c.wait(5)
	c.moveDB("node2", "node3", 9)
	c.wait(60)
	c.liveCIB()
	c.check(0, "unknown cause => db moved to node3", "inputs for 2 of the actions", "!load")
}

func TestBuild_OldStopIsNotAnOutage(t *testing.T) {
	c := newCluster(t)
	c.result("node2", "stop", 3, 0, 0)
	c.wait(86400) // db runs on node1, where a later probe overwrites its history
	c.result("node3", "start", 8, 0, 0)
	c.wait(86400)
	c.liveCIB()
	c.check(0, "!down for")
}

// loseNode2 logs that node1 has lost node2, and that client has fenced it.
func (c *cluster) loseNode2(client string) {
	c.log("node1", "corosync", "[TOTEM ] Failed to receive the leave message. failed: 2")
	c.log("node1", controld, "Node node2 state is now lost")
	c.log("node3", controld, "Node node2 state is now lost")
	c.states["node2"] = unclean
	c.loggedInput(5)
	c.wait(3)
	for _, host := range []string{"node1", "node3"} {
		c.log(host, fenced, "Operation 'reboot' targeting node2 by node3 for "+client+"@node1: OK (complete)")
	}
	c.fence("node2")
	c.wait(1)
	c.result("node3", "start", 5, 0, 0)
	c.log("node3", controld, "Result of start operation for db on node3: ok")
	c.wait(60)
	c.liveCIB()
}

func TestBuild_LogOfLostNodeRefinesCause(t *testing.T) {
	for _, test := range []struct{ program, message, want string }{
		{controld, "Node node1 state is now lost", ": node2 was lost: it kept running, but the network between it and node1 and node3 failed\n"},
		{"pacemakerd", "Connection to the CPG API failed: Library error (2)", ": node2 was lost: its Corosync exited\n"},
		{"pacemakerd", "pacemaker-controld[77] terminated with signal 11 (Segmentation fault)", ": node2 was lost: its pacemaker-controld failed\n"},
		{controld, "Result of monitor operation for db on node2: ok", ": node2 was lost\n"},
		{"sbd", "do_exit: Rebooting system: reboot", ": node2 was lost: SBD reset it\n"},
		{"sbd", "inquisitor_child: /dev/sdb requested a shutoff", ": node2 was lost: SBD reset it\n"},
		{"sbd", "servant_md: Received command crashdump from node3 on disk /dev/sdb", ": node2 was lost: SBD reset it on a message from node3\n"},
		{"sbd", "inquisitor_child: Latency: No liveness for 4s", ": node2 was lost\n"},
		{"kernel", "[ 4750.93] Out of memory (oom_kill_allocating_task): Killed process 7 (java)", "do not prove why it was lost"},
		{"kernel", "Memory cgroup out of memory: Kill process 7 (java) score 900", "Kill process 7 (java)"},
	} {
		c := newCluster(t)
		c.loggedInput(4)
		c.wait(60)
		c.log("node2", test.program, test.message)
		c.loseNode2("pacemaker-controld.9")
		c.check(1, test.want, "Began:   2026-12-31 12:01:00", "fenced from node3: rebooted after 3.0 s\n", "db moved to node3, down for 4.", "!node1 was lost")
	}
}

func TestBuild_FencingByUserIsNotALoss(t *testing.T) {
	c := newCluster(t)
	c.loggedInput(4)
	c.wait(60)
	c.log("node1", fenced, "Client stonith_admin.9 wants to fence (reboot) node2 using any device")
	c.wait(10)
	c.loseNode2("stonith_admin.9")
	c.check(0, "because stonith_admin requested it on node1 => db moved to node3", "!node2 was lost")
}

func TestBuild_ForwardedFencingIsNotALoss(t *testing.T) {
	c := newCluster(t)
	c.log("node1", "corosync", "[TOTEM ] Failed to receive the leave message. failed: 2")
	c.log("node1", controld, "Node node2 state is now lost")
	c.wait(1)
	c.log("node1", fenced, "Operation 'reboot' targeting node2 by node1 for pacemaker-fenced.9@node1: OK (Done)")
	c.fence("node2")
	c.liveCIB()
	c.check(1, ": node2 was fenced, and the archive does not show why", "!node2 was lost")
}

func TestBuild_LostConnectionIsNotAFailureOfItsResources(t *testing.T) {
	c := newCluster(t)
	c.loggedInput(4)
	c.wait(60)
	c.log("node1", controld, "Result of monitor operation for db on far: Internal communication failure (the connection was dropped)")
	c.log("node1", controld, "Result of monitor operation for far on node1: Timed Out after 5s")
	c.check(1, "far failed on node1: monitor timed out", "!db failed")
}

func TestBuild_WithoutInputsUsesLog(t *testing.T) {
	c := newCluster(t)
	c.loggedInput(4)
	c.wait(60)
	c.loseNode2("pacemaker-controld.9")
	c.files.Snapshots = slices.DeleteFunc(c.files.Snapshots, func(s Snapshot) bool { return s.IsInput })
	c.check(1, ": node2 was lost\n", "Began:   2026-12-31 12:01:00", "fenced from node3", "there are no scheduler inputs", "!time zone")
}

func TestBuild_MinorityPartitionDoesNotBlameMajority(t *testing.T) {
	c := newCluster(t)
	c.input()
	c.wait(60)
	c.dc, c.states["node1"], c.states["node3"] = "node2", unclean, down
	c.input()
	c.wait(1)
	c.dc, c.states["node1"], c.states["node2"], c.states["node3"] = "node1", online, unclean, online
	c.input()
	c.check(1, ": node2 was lost: it kept running, but the network", "!node3 were lost", "!left")
}

func TestBuild_ColdStartWithoutShutdown(t *testing.T) {
	for since, incidents := range map[int64]int{noon.Unix() + 500: 1, noon.Unix() - 500: 0} { // the second case is a refresh
		c := newCluster(t)
		c.input()
		c.wait(600)
		for node := range c.states {
			c.states[node], c.operations[node] = fmt.Sprintf(`in_ccm="%d" crmd="%[1]d" join="member" expected="member"`, since), nil
		}
		c.input()
		c.check(incidents, map[int]string{1: "on node1 ended without a clean shutdown", 0: "!shutdown"}[incidents])
	}
}

func TestBuild_NamesChangeAndMasksAgentOutput(t *testing.T) {
	c := newCluster(t)
	c.loggedInput(4)
	c.wait(60)
	c.port, c.epoch = 80800, 11
	c.loggedInput(5)
	c.result("node2", "stop", 5, 0, 0)
	c.wait(1)
	c.log("node2", "Service(db)", "ERROR: cannot log in with Xk3vQ9zz")
	c.result("node2", "start", 5, 6, 0)
	c.wait(1)
	c.loggedInput(6)
	c.check(1, `start returned "not configured"`, "by alice: set resource db: port=80800", "cannot log in with "+redact.Mark, "!Xk3vQ9zz")
}

func TestBuild_RejectsTwoClusters(t *testing.T) {
	c := newCluster(t)
	c.input()
	c.input()
	other := &c.files.Snapshots[1]
	other.XML = []byte(strings.ReplaceAll(string(other.XML), `uname="node`, `uname="other`))
	if _, err := Build(c.files, new(redact.Secrets)); err == nil || !strings.Contains(err.Error(), "different clusters") {
		t.Errorf("Build of two clusters = %v, want an error about different clusters", err)
	}
}

func TestParseLogLine_Formats(t *testing.T) {
	const result = "Result of stop operation for db on n1: ok"
	for line, want := range map[string]string{
		"Mar 04 10:20:30.456 n1 pacemaker-controld  [7] (log_event@a.c:1) \tnotice: " + result + " | call=3 rc=0\n": "0000-03-04 10:20:30.456",
		"Mar  4 10:20:30 n1 pacemaker-controld[7]:  notice: " + result + "\r\n":                                     "0000-03-04 10:20:30.000",
		"2026-03-04T10:20:30.456789+02:00 n1 pacemaker-controld[7]: notice: " + result:                              "2026-03-04 08:20:30.456",
		"2026-03-04T10:20:30-0500 n1 pacemaker-controld[7]: notice: " + result:                                      "2026-03-04 15:20:30.000",
		"Mar 04 10:20:30 n1 pacemaker-controld[7]: notice: db_stop_0 output [ " + result + " ]":                     "",
		"Wed 2026-03-04 10:20:30 UTC n1 pacemaker-controld[7]: notice: " + result:                                   "2026-03-04 10:20:30.000",
		"Mi 2026-03-04 10:20:30 CET n1 pacemaker-controld[7]: notice: " + result:                                    "2026-03-04 10:20:30.000",
		"Wed 2026-03-04 10:20:30 -03 n1 pacemaker-controld[7]: notice: " + result:                                   "2026-03-04 13:20:30.000",
		"Mär 04 10:20:30 n1 pacemaker-controld[7]: notice: " + result:                                               "0000-03-04 10:20:30.000",
		"déc. 04 10:20:30 n1 pacemaker-controld[7]: notice: " + result:                                              "0000-12-04 10:20:30.000",
		"11月 04 10:20:30 n1 pacemaker-controld[7]: notice: " + result:                                               "0000-11-04 10:20:30.000",
		"Mar 04 10:20:30 [7] n1       crmd:   notice: process_lrm_event:\t" + result + " | call=3":                  "0000-03-04 10:20:30.000",
		"Foo 04 10:20:30 n1 pacemaker-controld[7]: notice: " + result:                                               "",
		"Mar 04 10:20:30 n1 sshd[7]: pacemaker-controld " + result:                                                  "",
	} {
		got := ""
		if e, ok := parseLogLine([]byte(line)); ok && e.host == "n1" && slices.Equal(e.groups, []string{"stop", "db", "n1", "ok"}) {
			got = e.written.UTC().Format("2006-01-02 15:04:05.000")
		}
		if got != want {
			t.Errorf("parseLogLine(%q) has the time %q, want %q", line, got, want)
		}
	}
}

func TestParseResult_Versions(t *testing.T) {
	for text, want := range map[string]string{
		"not running": `"not running"`, "Not running": `"not running"`, "7 (not running)": `"not running"`,
		"Error occurred (no space (errno 28))": `"error" (no space (errno 28))`, "promoted (failed)": `"promoted (failed)"`,
		"Timed Out after 20s (Resource agent did not complete within 20s)": "timed out", "Timed out after 1m30s": "timed out",
	} {
		got := parseResult(LogEntry{groups: []string{"monitor", "db", "n1", text}}).Summary("n1")
		if want = "monitor of db on n1 failed: " + want; got != want {
			t.Errorf("parseResult(%q) = %q, want %q", text, got, want)
		}
	}
}
