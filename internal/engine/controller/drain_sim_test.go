package controller_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
)

const drainTime = 30 * time.Second

func (s *simCluster) logDrain(d controller.Drain) {
	var names []string
	for _, drain := range d.Order.Drains {
		if drain.PromotedOnly {
			drain.Resource += "/promoted"
		}
		names = append(names, drain.Resource)
	}
	s.logf("n%d drains %v", d.Node, names)
}

func (s *simCluster) setTransient(node int, name, value string) {
	s.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="%[1]d">`+
		`<transient_attributes id="%[1]d"><instance_attributes id="status-%[1]d">`+
		`<nvpair id="status-%[1]d-%[2]s" name="%[2]s" value="%[3]s"/>`+
		`</instance_attributes></transient_attributes></node_state></status>`, node, name, value)})
}

// newDrainCluster runs a group on n2, of which only the first member has an endpoint. The group depends on "db" on n3.
func newDrainCluster(t *testing.T, options ...string) *simCluster {
	s := newSimCluster(t, 3, fenceDevice+primitive("db", "Dummy")+primitive("other", "Dummy")+
		`<group id="g">`+primitive("web", "Dummy", "health-port=8008", "health-drain-time=30s")+
		primitive("ip", "Dummy")+`</group>`,
		prefers("g", "n2", 100)+prefers("g", "n1", 50)+prefers("db", "n3", 100)+prefers("other", "n2", 100)+
			`<rsc_order id="o" first="db" then="g"/>`+
			`<rsc_location id="net" rsc="g"><rule id="r" score="-INFINITY">`+
			`<expression id="e" attribute="pingd" operation="eq" value="0"/></rule></rsc_location>`, options...)
	s.view()
	s.pass(time.Minute)
	s.want("web is on", s.where("web"), "n2")
	s.drainLog()
	return s
}

func moveGroup(s *simCluster) {
	s.configure("<constraints>" + prefers("g", "n1", 200) + "</constraints>")
}

func TestDrain_DelaysPlannedStopOnce(t *testing.T) {
	for name, plan := range map[string]func(*simCluster){
		"constraint": moveGroup,
		"standby":    func(s *simCluster) { s.setTransient(2, "standby", "on") },
		"shutdown":   func(s *simCluster) { s.setTransient(2, "shutdown", "1790000000") },
		"dependency move": func(s *simCluster) {
			s.configure("<constraints>" + prefers("db", "n1", 200) + "</constraints>")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDrainCluster(t)
			plan(s)
			s.pass(drainTime / 2)
			s.setTransient(2, "load", "3") // restarts the transition, but not the drain
			s.pass(drainTime/2 - time.Millisecond)
			if log := s.drainLog(); !strings.Contains(log, "n2 drains [web]") || strings.Contains(log, "ip_stop") {
				t.Fatalf("actions during the drain: %s; want a drain and no stop of the group", log)
			}
			s.pass(time.Millisecond)
			if log := s.drainLog(); !strings.Contains(log, "n2 drains []") || !strings.Contains(log, "ip_start") {
				t.Errorf("actions after the drain: %s; want the end of the drain and the whole move", log)
			}
		})
	}
}

func TestDrain_EndsWhenStopIsCancelled(t *testing.T) {
	s := newDrainCluster(t)
	moveGroup(s)
	s.pass(time.Second)
	s.configure("<constraints>" + prefers("g", "n1", 50) + "</constraints>")
	s.pass(time.Hour)
	s.want("actions", s.drainLog(), "n2 drains [web], n2 drains []")
}

func TestDrain_IsRepeatedInNewView(t *testing.T) {
	s := newDrainCluster(t)
	moveGroup(s)
	s.view()
	s.want("actions", s.drainLog(), "n2 drains [web], n2 drains [web]")
}

func TestDrain_LeavesTimeForShutdown(t *testing.T) {
	s := newDrainCluster(t, "shutdown-escalation=20s")
	s.setTransient(2, "shutdown", "1790000000")
	s.pass(10 * time.Second)
	s.want("web is on", s.where("web"), "n1")
}

func TestDrain_ContinuesDuringUnrelatedRecovery(t *testing.T) {
	s := newDrainCluster(t)
	moveGroup(s)
	s.crashResource("other", 2)
	s.pass(time.Second)
	s.want("other is on", s.where("other"), "n2")
	s.want("web is on", s.where("web"), "n2")
}

func TestDrain_NeverDelaysRecovery(t *testing.T) {
	loseDB := func(s *simCluster) { clear(s.runs["n3"]); s.loseNodes(3) }
	for name, c := range map[string]struct {
		failure func(*simCluster)
		options []string
	}{
		"the resource fails":        {failure: func(s *simCluster) { s.crashResource("web", 2) }},
		"a dependency fails":        {failure: func(s *simCluster) { s.crashResource("db", 3) }},
		"a failure during a drain":  {failure: func(s *simCluster) { moveGroup(s); s.crashResource("ip", 2) }},
		"a node is fenced":          {failure: loseDB},
		"a node is lost":            {failure: loseDB, options: []string{noFencing}},
		"the network is lost":       {failure: func(s *simCluster) { s.setTransient(2, "pingd", "0") }},
		"quorum is lost":            {failure: func(s *simCluster) { s.minority = true; s.view() }},
		"the resource is run twice": {failure: func(s *simCluster) { s.runTwice("web") }},
		"a ticket is missing": {failure: func(s *simCluster) {
			s.configure(`<constraints><rsc_ticket id="t" rsc="g" ticket="site" loss-policy="stop"/></constraints>`)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDrainCluster(t, c.options...)
			c.failure(s)
			s.pass(drainTime / 3)
			if log := s.drainLog(); !strings.Contains(log, "n2 web_stop_0") {
				t.Errorf("actions: %s; want a stop of web on n2", log)
			}
		})
	}
}

// runTwice starts a resource on n1 behind the cluster's back, and makes the cluster probe it there.
func (s *simCluster) runTwice(rsc string) {
	s.runs["n1"][rsc] = true
	s.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", rsc)})
}

func TestDrain_PrecedesNotificationsAndCoversDemoteAndStop(t *testing.T) {
	s := newSimCluster(t, 2, `<clone id="c"><meta_attributes id="cm"><nvpair id="c1" name="promotable" value="true"/>`+
		`<nvpair id="c2" name="notify" value="true"/></meta_attributes>`+
		primitive("db", "Stateful", "health-port=8008", "health-drain-time=30s")+`</clone>`, "", noFencing)
	s.view()
	s.pass(time.Minute)
	s.setTransient(2, "master-db", "10")
	s.setTransient(1, "master-db", "5")
	s.pass(time.Minute)
	s.drainLog()
	s.setTransient(2, "standby", "on")
	s.pass(drainTime - time.Millisecond)
	s.want("actions during the drain", s.drainLog(), "n2 drains [db/promoted db]")
	s.pass(time.Millisecond)
	if log := s.drainLog(); !strings.Contains(log, "n2 db_stop_0") || !strings.Contains(log, "n1 db_promote_0") {
		t.Errorf("actions after the drain: %s; want a stop on n2 and a promotion on n1", log)
	}
}
