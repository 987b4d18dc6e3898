package controller_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func (p *paper) configure(xml string) {
	p.t.Helper()
	p.change(cib.Op{Kind: cib.Modify, XML: "<configuration>" + xml + "</configuration>"})
}

// changeUnrelatedOption makes the controller schedule again.
func (p *paper) changeUnrelatedOption() {
	p.t.Helper()
	p.configure(`<crm_config><cluster_property_set id="p"><nvpair id="x" name="pe-input-series-max" value="7"/></cluster_property_set></crm_config>`)
}

func (p *paper) setPromotionScore(node, score int) {
	p.t.Helper()
	id := fmt.Sprint(node)
	state := cib.NewElement("node_state", "id", id)
	state.AddChild(cib.NewTransient(id, cib.NewTransientPair(id, "master-db", fmt.Sprint(score))))
	p.change(cib.ModifyStatus(state))
}

// finishSlowActions completes the actions that are in flight.
func (p *paper) finishSlowActions() {
	p.t.Helper()
	clear(p.slow)
	for len(p.waits) > 0 {
		finish := p.waits[0]
		p.waits = p.waits[1:]
		finish()
	}
}

func TestController_ChangeDuringMigrationCleanupDoesNotRestartResource(t *testing.T) {
	p := newPaper(t, 2, primitive("vm", "Dummy", "allow-migrate=true"), prefers("vm", "n1", 100), noFencing)
	p.view()
	p.pass(time.Minute)
	p.did()
	p.slow["vm_stop_0"] = true
	p.configure("<constraints>" + prefers("vm", "n2", 200) + "</constraints>")
	p.changeUnrelatedOption()
	p.finishSlowActions()
	p.want("actions", p.did(), "n1 vm_migrate_to_0, n2 vm_migrate_from_0, n1 vm_stop_0, n2 vm_monitor_10000")
}

// startingClone returns a cluster in which both instances of the promotable clone of db are starting.
func startingClone(t *testing.T, resources, constraints string) *paper {
	clone := `<clone id="c"><meta_attributes id="c-m"><nvpair id="c-p" name="promotable" value="true"/></meta_attributes>` +
		`<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone>`
	p := newPaper(t, 2, clone+resources, constraints, noFencing)
	p.slow["db_start_0"] = true
	p.view()
	p.pass(time.Second)
	if len(p.waits) != 2 {
		t.Fatalf("%d starts are in flight, want 2; actions: %s", len(p.waits), p.did())
	}
	p.did()
	return p
}

func TestController_PromotesOnlyAfterPendingStarts(t *testing.T) {
	p := startingClone(t, "", "")
	finishFirst := p.waits[0]
	p.waits = p.waits[1:]
	finishFirst()
	fast, slow := 1, 2
	if p.where("db") == "n2" {
		fast, slow = 2, 1
	}
	p.setPromotionScore(fast, 5)
	p.setPromotionScore(slow, 10)
	p.want("actions during the starts", p.did(), "")
	p.finishSlowActions()
	p.want("actions after the starts", p.did(), fmt.Sprintf("n%d db_promote_0", slow))
}

func TestController_IncompletePromotionScoresMoveNothing(t *testing.T) {
	// vm has no constraint with the clone, but would leave n2 because of a score that lasts only a moment.
	p := startingClone(t, primitive("vm", "Dummy"), prefers("vm", "n2", 1)+
		`<rsc_location id="b" rsc="vm"><rule id="b-r" score="-100"><expression id="b-e" attribute="master-db" operation="eq" value="5"/></rule></rsc_location>`)
	p.setPromotionScore(2, 5)
	p.setPromotionScore(2, 6)
	p.setPromotionScore(1, 10)
	p.finishSlowActions()
	if actions := p.did(); strings.Contains(actions, "vm_") || !strings.Contains(actions, "n1 db_promote_0") {
		t.Errorf("actions = %q, want db promoted on n1 and no action on vm", actions)
	}
}

func TestController_ScoreOfRunningInstanceAppliesAtOnce(t *testing.T) {
	p := startingClone(t, "", "")
	p.finishSlowActions()
	p.setPromotionScore(2, 5)
	p.want("actions", p.did(), "n2 db_promote_0")
}

func TestController_CancellingMonitorKeepsItsFailure(t *testing.T) {
	p := newPaper(t, 1, primitive("web", "Dummy"), "", noFencing)
	p.view()
	p.pass(time.Minute)
	p.crashes("web", 1)
	p.configure(`<nodes><node id="1"><instance_attributes id="a"><nvpair id="m" name="maintenance" value="true"/></instance_attributes></node></nodes>`)
	p.changeUnrelatedOption()
	var ids []string
	for _, op := range cib.Operations(cib.History(p.doc, "1", "web")) {
		ids = append(ids, cib.ID(op))
	}
	p.want("history in maintenance", strings.Join(ids, " "), "web_last_0 web_last_failure_0")
	p.did()
	p.pass(time.Minute)
	if actions := p.did(); actions != "" || !p.c.Idle() {
		t.Errorf("in maintenance: actions = %q, idle = %t, want none and true", actions, p.c.Idle())
	}
}
