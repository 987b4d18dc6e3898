package controller_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// crashResource makes a resource exit unexpectedly. Its monitor notices at once.
func (s *simCluster) crashResource(rsc string, node uint32) {
	s.t.Helper()
	delete(s.runs[fmt.Sprintf("n%d", node)], rsc)
	s.result(node, ophistory.Result{Op: s.monitors[rsc], Outcome: ophistory.Outcome{RC: ophistory.RCNotRunning}})
}

// A database, alone or as the first member of a group, is slow to start. The cluster handles unrelated events at once.
func TestController_UnrelatedEventsDoNotWaitForSlowStart(t *testing.T) {
	add := func(what string) func(*simCluster) {
		return func(s *simCluster) {
			s.change(cib.Op{Kind: cib.Modify, XML: "<configuration><resources>" + what + "</resources></configuration>"})
		}
	}
	dies := func(s *simCluster) {
		clear(s.runs["n3"])
		s.loseNodes(3)
	}
	db, group := primitive("db", "Dummy"), `<group id="g">`+primitive("db", "Dummy")+primitive("app", "Dummy")+`</group>`
	for _, c := range []struct {
		name       string
		slow       string // XML of the slow resource
		happens    func(*simCluster)
		at         time.Duration // time by which the event must have been handled
		resultPath string        // expected placement, as "RSC NODE..."
	}{
		{"another one crashes on the same node", db, func(s *simCluster) { s.crashResource("web", 1) }, 0, "web n1"},
		{"another one crashes elsewhere", db, func(s *simCluster) { s.crashResource("far", 3) }, 0, "far n3"},
		{"one is created", db, add(primitive("new", "Dummy") + primitive("newer", "Dummy")), 0, "new n2"},
		{"a group is created", db, add(`<group id="h">` + primitive("new", "Dummy") + primitive("newer", "Dummy") + `</group>`), 0, "newer n2"},
		{"a clone is created", db, add(`<clone id="c">` + primitive("new", "Dummy") + `</clone>`), 0, "new n1 n2 n3"},
		{"one is disabled", db, add(`<primitive id="web"><meta_attributes id="web-m"><nvpair id="r" name="target-role" ` +
			`value="Stopped"/></meta_attributes></primitive>`), 0, "web "},
		{"a node is lost", db, dies, 1250 * time.Millisecond, "far n2"},
		{"a node shuts down", db, func(s *simCluster) {
			s.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="3"><transient_attributes id="3"><instance_attributes id="status-3">` +
				`<nvpair id="s" name="shutdown" value="1790000000"/></instance_attributes></transient_attributes></node_state></status>`})
		}, 0, "far n2"},
		{"a crash during a slow group start", group, func(s *simCluster) { s.crashResource("web", 1) }, 0, "web n1"},
		{"a new resource during a slow group start", group, add(primitive("new", "Dummy")), 0, "new n2"},
		{"a lost node during a slow group start", group, dies, 1250 * time.Millisecond, "far n2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSimCluster(t, 3, primitive("web", "Dummy")+primitive("far", "Dummy"),
				prefers("web", "n1", 100)+prefers("far", "n3", 100)+prefers("db", "n1", 100)+prefers("g", "n1", 100)+
					prefers("new", "n2", 10)+prefers("newer", "n2", 10)+prefers("far", "n2", 10), noFencing)
			s.view()
			s.pass(time.Minute)
			s.slow["db_start_0"] = true
			add(c.slow)(s)
			c.happens(s)
			s.pass(c.at)
			rsc, nodes, _ := strings.Cut(c.resultPath, " ")
			s.want(rsc+" is on", s.where(rsc), nodes)
			if len(s.pending) != 1 {
				t.Fatalf("%d actions are pending, want 1; actions: %s", len(s.pending), s.drainLog())
			}
			s.pending[0]()
			s.pass(time.Minute)
			s.want("db is on", s.where("db"), "n1")
			if !s.c.Idle() {
				t.Error("Idle() = false after the slow start, want true")
			}
		})
	}
}

func (s *simCluster) configure(xml string) {
	s.t.Helper()
	s.change(cib.Op{Kind: cib.Modify, XML: "<configuration>" + xml + "</configuration>"})
}

// changeUnrelatedOption makes the controller schedule again.
func (s *simCluster) changeUnrelatedOption() {
	s.t.Helper()
	s.configure(`<crm_config><cluster_property_set id="p"><nvpair id="x" name="pe-input-series-max" value="7"/></cluster_property_set></crm_config>`)
}

func (s *simCluster) setPromotionScore(node, score int) {
	s.t.Helper()
	id := fmt.Sprint(node)
	state := cib.NewElement("node_state", "id", id)
	state.AddChild(cib.NewTransient(id, cib.NewTransientPair(id, "master-db", fmt.Sprint(score))))
	s.change(cib.ModifyStatus(state))
}

// finishSlowActions completes the actions that are in flight.
func (s *simCluster) finishSlowActions() {
	s.t.Helper()
	clear(s.slow)
	for len(s.pending) > 0 {
		finish := s.pending[0]
		s.pending = s.pending[1:]
		finish()
	}
}

func TestController_ChangeDuringMigrationCleanupDoesNotRestartResource(t *testing.T) {
	s := newSimCluster(t, 2, primitive("vm", "Dummy", "allow-migrate=true"), prefers("vm", "n1", 100), noFencing)
	s.view()
	s.pass(time.Minute)
	s.drainLog()
	s.slow["vm_stop_0"] = true
	s.configure("<constraints>" + prefers("vm", "n2", 200) + "</constraints>")
	s.changeUnrelatedOption()
	s.finishSlowActions()
	s.want("actions", s.drainLog(), "n1 vm_migrate_to_0, n2 vm_migrate_from_0, n1 vm_stop_0, n2 vm_monitor_10000")
}

// startingClone returns a cluster in which both instances of the promotable clone of db are starting.
func startingClone(t *testing.T, resources, constraints string) *simCluster {
	clone := `<clone id="c"><meta_attributes id="c-m"><nvpair id="c-p" name="promotable" value="true"/></meta_attributes>` +
		`<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone>`
	s := newSimCluster(t, 2, clone+resources, constraints, noFencing)
	s.slow["db_start_0"] = true
	s.view()
	s.pass(time.Second)
	if len(s.pending) != 2 {
		t.Fatalf("%d starts are in flight, want 2; actions: %s", len(s.pending), s.drainLog())
	}
	s.drainLog()
	return s
}

func TestController_PromotesOnlyAfterPendingStarts(t *testing.T) {
	s := startingClone(t, "", "")
	finishFirst := s.pending[0]
	s.pending = s.pending[1:]
	finishFirst()
	fast, slow := 1, 2
	if s.where("db") == "n2" {
		fast, slow = 2, 1
	}
	s.setPromotionScore(fast, 5)
	s.setPromotionScore(slow, 10)
	s.want("actions during the starts", s.drainLog(), "")
	s.finishSlowActions()
	s.want("actions after the starts", s.drainLog(), fmt.Sprintf("n%d db_promote_0", slow))
}

func TestController_IncompletePromotionScoresMoveNothing(t *testing.T) {
	// vm has no constraint with the clone, but its rule would move it off n2 while the promotion score there is briefly
	// 5.
	s := startingClone(t, primitive("vm", "Dummy"), prefers("vm", "n2", 1)+
		`<rsc_location id="b" rsc="vm"><rule id="b-r" score="-100"><expression id="b-e" attribute="master-db" operation="eq" value="5"/></rule></rsc_location>`)
	s.setPromotionScore(2, 5)
	s.setPromotionScore(2, 6)
	s.setPromotionScore(1, 10)
	s.finishSlowActions()
	if actions := s.drainLog(); strings.Contains(actions, "vm_") || !strings.Contains(actions, "n1 db_promote_0") {
		t.Errorf("actions = %q, want db promoted on n1 and no action on vm", actions)
	}
}

func TestController_ScoreOfRunningInstanceAppliesAtOnce(t *testing.T) {
	s := startingClone(t, "", "")
	s.finishSlowActions()
	s.setPromotionScore(2, 5)
	s.want("actions", s.drainLog(), "n2 db_promote_0")
}

func TestController_CancellingMonitorKeepsItsFailure(t *testing.T) {
	s := newSimCluster(t, 1, primitive("web", "Dummy"), "", noFencing)
	s.view()
	s.pass(time.Minute)
	s.crashResource("web", 1)
	s.configure(`<nodes><node id="1"><instance_attributes id="a"><nvpair id="m" name="maintenance" value="true"/></instance_attributes></node></nodes>`)
	s.changeUnrelatedOption()
	var ids []string
	for _, op := range cib.Operations(cib.History(s.doc, "1", "web")) {
		ids = append(ids, cib.ID(op))
	}
	s.want("history in maintenance", strings.Join(ids, " "), "web_last_0 web_last_failure_0")
	s.drainLog()
	s.pass(time.Minute)
	if actions := s.drainLog(); actions != "" || !s.c.Idle() {
		t.Errorf("in maintenance: actions = %q, idle = %t, want none and true", actions, s.c.Idle())
	}
}
