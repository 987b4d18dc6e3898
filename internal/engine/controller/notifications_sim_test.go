package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// notifyingClone is a clone of db with notify=true.
var notifyingClone = `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-n" name="notify" value="true"/></meta_attributes>` +
	primitive("db", "Dummy") + `</clone>`

// withNotifyingClone returns a cluster with three members and the remote node "far", whose connection is on n2. Each of
// the four nodes runs an instance of db.
func withNotifyingClone(t *testing.T, options ...string) *simCluster {
	t.Helper()
	s := newSimCluster(t, 3, fenceDevice+primitive("far", "remote")+notifyingClone, prefers("f", "n2", 50)+prefers("far", "n2", 50), options...)
	s.up["far"] = true
	s.view()
	s.pass(time.Minute)
	s.want("db", s.where("db"), "far n1 n2 n3")
	s.drainLog()
	clear(s.notified)
	return s
}

func (s *simCluster) setStandby(id int, value string) {
	s.t.Helper()
	s.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<nodes><node id="%[1]d"><instance_attributes id="a%[1]d">`+
		`<nvpair id="s%[1]d" name="standby" value="%[2]s"/></instance_attributes></node></nodes>`, id, value)})
	s.pass(time.Second)
}

func (s *simCluster) finishPending() {
	s.t.Helper()
	pending := s.pending
	s.pending = nil
	clear(s.slow)
	for _, finish := range pending {
		finish()
	}
	s.pass(time.Minute)
}

func (s *simCluster) wantNotified(node, want string) {
	s.t.Helper()
	s.want("notifications on "+node, strings.Join(s.notified[node], ", "), want)
}

func TestController_NotifiesRemoteInstanceWhileConnectionMoves(t *testing.T) {
	t.Run("standby", func(t *testing.T) {
		s := withNotifyingClone(t)
		s.slow["db_notify_0"] = true
		s.setStandby(2, "on")
		s.finishPending()
		s.wantNotified("far", "pre-stop n2, post-stop n2")
	})
	t.Run("fencing", func(t *testing.T) {
		s := withNotifyingClone(t)
		s.loseNodes(2)
		s.pass(time.Minute)
		s.wantNotified("n1", "pre-stop n2, post-stop n2") // no start is announced, because the probe on far finds db running
	})
}

// Without fencing, the instance on a remote node keeps running when the node that holds the connection fails.
func TestController_DoesNotAnnounceStopOnStrandedRemoteNode(t *testing.T) {
	s := withNotifyingClone(t, noFencing)
	s.change(cib.Op{Kind: cib.Modify, XML: `<configuration><resources>` + primitive("web", "Dummy") + `</resources><constraints>` +
		prefers("web", "far", 100) + `</constraints></configuration>`})
	s.pass(time.Second)
	s.slow["web_start_0"] = true
	s.result(2, ophistory.Result{Op: s.monitors["web"], Outcome: ophistory.Outcome{RC: ophistory.RCError}})
	s.pass(time.Second)
	s.newDC("v")
	clear(s.runs["n2"])
	s.loseNodes(2)
	s.pass(time.Minute)
	s.want("db", s.where("db"), "far n1 n3")
	if got := strings.Join(s.notified["n1"], ", "); strings.Contains(got, "stop far") {
		t.Errorf("n1 was notified of a stop that did not happen: %s", got)
	}
}

// Fencing removes the history from which the scheduler derives the notifications about the fenced node. They must be
// sent even though the clone's other actions wait for an action in flight.
func TestController_AnnouncesFencingWhileCloneIsBusy(t *testing.T) {
	t.Run("start in flight", func(t *testing.T) {
		s := withNotifyingClone(t)
		s.setStandby(1, "on")
		s.slow["db_start_0"] = true
		s.setStandby(1, "off")
		clear(s.notified)
		s.loseNodes(3)
		s.pass(10 * time.Second)
		s.want("db before the start has finished", s.where("db"), "far n2")
		s.wantNotified("far", "")
		s.finishPending()
		for _, node := range []string{"n1", "n2", "far"} {
			s.wantNotified(node, "post-start n1, pre-stop n3, post-stop n3")
		}
	})
	t.Run("stop in flight", func(t *testing.T) {
		s := withNotifyingClone(t)
		s.slow["db_stop_0"] = true
		s.setStandby(1, "on")
		clear(s.notified)
		s.loseNodes(3)
		s.pass(10 * time.Second)
		s.finishPending()
		s.wantNotified("n1", "")
		s.wantNotified("n2", "post-stop n1, pre-stop n3, post-stop n3")
	})
	t.Run("fencing fails", func(t *testing.T) {
		s := withNotifyingClone(t)
		s.slow["db_stop_0"], s.broken = true, true
		s.setStandby(1, "on")
		clear(s.notified)
		s.loseNodes(3)
		s.pass(time.Second)
		s.finishPending()
		if got := strings.Join(s.notified["n2"], ", "); strings.Contains(got, "post-stop n3") {
			t.Errorf("n2 was notified of a stop on a node that has not been fenced: %s", got)
		}
	})
}

// The DC's instance stops, and another one starts on n3. The DC must not leave before it has announced that start.
func TestController_DCSendsNotificationsBeforeShutdown(t *testing.T) {
	for _, isInterrupted := range []bool{false, true} {
		clone := strings.Replace(notifyingClone, "</meta_attributes>", `<nvpair id="max" name="clone-max" value="2"/></meta_attributes>`, 1)
		s := newSimCluster(t, 3, clone, prefers("dbs", "n1", 50)+prefers("dbs", "n2", 50), noFencing)
		s.view()
		s.pass(time.Minute)
		s.slow["db_start_0"], s.slow["db_stop_0"] = true, isInterrupted
		clear(s.notified)
		s.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="1"><transient_attributes id="1"><instance_attributes id="status-1">` +
			`<nvpair id="status-1-shutdown" name="shutdown" value="1790000060"/></instance_attributes></transient_attributes></node_state></status>`})
		s.pass(time.Second)
		if isInterrupted {
			s.setStandby(1, "on")
			finishStop := s.pending[0]
			s.pending = nil
			finishStop()
			s.pass(time.Second)
		}
		if log := s.drainLog(); strings.Contains(log, "do_shutdown") || !strings.Contains(log, "n3 db_start_0") {
			t.Errorf("interrupted = %t: actions while the start is in flight: %s; want the start and no shutdown", isInterrupted, log)
		}
		s.finishPending()
		s.wantNotified("n2", "pre-stop n1, post-stop n1, pre-start n3, post-start n3")
		if log := s.drainLog(); !strings.Contains(log, "do_shutdown") {
			t.Errorf("interrupted = %t: no shutdown after the start: %s", isInterrupted, log)
		}
	}
}

// The fencing of a member also ends its guest nodes.
func TestController_AnnouncesStopOnGuestOfFencedNode(t *testing.T) {
	s := newSimCluster(t, 3, fenceDevice+primitive("vm", "Dummy", "remote-node=inner")+notifyingClone,
		prefers("f", "n1", 50)+`<rsc_location id="only" rsc="vm" node="n2" score="INFINITY"/>`+prefers("vm", "n1", -1000000)+prefers("vm", "n3", -1000000))
	s.guests["vm"] = "inner"
	s.view()
	s.pass(time.Minute)
	s.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="inner"><transient_attributes id="inner"><instance_attributes id="status-inner">` +
		`<nvpair id="score" name="master-db" value="5"/></instance_attributes></transient_attributes></node_state></status>`})
	clear(s.notified)
	s.loseNodes(2)
	s.pass(time.Minute)
	if got := strings.Join(s.notified["n1"], ", "); got != "pre-stop inner n2, post-stop inner n2" && got != "pre-stop n2 inner, post-stop n2 inner" {
		t.Errorf("notifications on n1: %q, want the stops on n2 and inner", got)
	}
	if attributes := cib.Transient(cib.NodeState(s.doc, "inner")); len(attributes) > 0 {
		t.Errorf("the stopped guest node has %d transient attributes, want none", len(attributes))
	}
}

// The connection to far is on n2, which also runs the promoted instance and fails.
func TestController_PromotesAfterRemoteInstanceIsReconnected(t *testing.T) {
	for _, isReachable := range []bool{true, false} {
		clone := strings.Replace(notifyingClone, "</meta_attributes>", `<nvpair id="p" name="promotable" value="true"/></meta_attributes>`, 1)
		s := newSimCluster(t, 3, primitive("far", "remote")+clone, prefers("far", "n2", 50), noFencing)
		s.up["far"] = true
		s.view()
		s.pass(time.Minute)
		for _, id := range []string{"2", "3"} {
			s.change(cib.Op{Kind: cib.Modify,
				XML: `<status><node_state id="` + id + `"><transient_attributes id="` + id + `"><instance_attributes id="status-` + id + `">` +
					`<nvpair id="score` + id + `" name="master-db" value="` + map[string]string{"2": "9", "3": "5"}[id] +
					`"/></instance_attributes></transient_attributes></node_state></status>`})
			s.pass(time.Second)
		}
		s.drainLog()
		clear(s.notified)
		s.slow["far_start_0"] = !isReachable
		s.loseNodes(2)
		s.pass(2 * time.Second)
		if promoted := strings.Contains(s.drainLog(), "n3 db_promote_0"); promoted != isReachable {
			t.Errorf("reachable = %t: promoted at once = %t", isReachable, promoted)
		}
		if s.pass(5 * time.Second); isReachable {
			s.wantNotified("far", "pre-promote n3, post-promote n3")
		} else if log := s.drainLog(); !strings.Contains(log, "n3 db_promote_0") {
			t.Errorf("no promotion while the remote node does not respond; actions: %s", log)
		}
	}
}

func TestController_AnnouncesEachFencedNode(t *testing.T) {
	for name, test := range map[string]struct {
		options []string
		faults  func(*simCluster)
		stopped string // the nodes that the post-stop notifications on n1 name, sorted
	}{
		"batch-limit=1": {[]string{"batch-limit=1"}, func(s *simCluster) { s.loseNodes(5) }, "n5"},
		"two nodes": {nil, func(s *simCluster) {
			s.fencingStalls = true
			s.loseNodes(4, 5)
			for _, e := range s.fenceRequests[:2] {
				s.pass(time.Second)
				s.completeFencing(e)
			}
		}, "n4 n5"},
		"standby during the fencing": {nil, func(s *simCluster) {
			s.fencingStalls = true
			s.loseNodes(5)
			s.setStandby(2, "on")
			s.completeFencing(s.fenceRequests[0])
		}, "n2 n5"},
		"no quorum and no fencing": {[]string{"no-quorum-policy=freeze"}, func(s *simCluster) { s.loseNodes(3, 4, 5) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSimCluster(t, 5, fenceDevice+notifyingClone, prefers("f", "n1", 50), test.options...)
			s.view()
			s.pass(time.Minute)
			s.drainLog()
			test.faults(s)
			s.pass(time.Minute)
			var stopped []string
			for _, notification := range s.notified["n1"] {
				if nodes, ok := strings.CutPrefix(notification, "post-stop "); ok {
					stopped = append(stopped, strings.Fields(nodes)...)
				}
			}
			slices.Sort(stopped)
			s.want("nodes announced as stopped", strings.Join(stopped, " "), test.stopped)
		})
	}
}

// The guest node is in maintenance when its host resource moves, so its instance is neither stopped nor started.
func TestController_DoesNotAnnounceStartOfUnmanagedInstance(t *testing.T) {
	s := newSimCluster(t, 3, primitive("vm", "Dummy", "remote-node=inner")+notifyingClone, prefers("vm", "n2", 50), noFencing)
	s.guests["vm"] = "inner"
	s.view()
	s.pass(time.Minute)
	s.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="inner" uname="inner" type="remote"><instance_attributes id="a">` +
		`<nvpair id="am" name="maintenance" value="on"/></instance_attributes></node></nodes>`})
	s.pass(time.Minute)
	clear(s.notified)
	s.setStandby(2, "on")
	s.pass(time.Minute)
	s.wantNotified("n1", "pre-stop n2, post-stop n2")
}
