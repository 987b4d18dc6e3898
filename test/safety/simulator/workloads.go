package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// IDs of the resources that Options.Workloads adds to a simulated cluster.
const (
	replicated = "sql" // a promotable clone
	migratable = "domain"
	// promotedRole is oracle.Promoted(replicated), and a key of machine.active. It is set while the machine's clone
	// instance is promoted, so the checks for resources that must run only once apply to the role too.
	promotedRole = replicated + "/promoted"
)

// workloads is the part of a plan that adds a promotable clone, a resource that migrates live, maintenance, and a
// no-quorum-policy. Its methods do nothing on a nil receiver.
type workloads struct {
	policy string
	// migrationTime is added to the duration of migrate_to.
	migrationTime time.Duration
	// migrationNetwork is true if migrations use their own network, which network faults do not affect.
	migrationNetwork bool
	// migrateFromFails is true if the next migrate_from fails.
	migrateFromFails bool
	// outdated is a former primary that cannot replicate, or nil.
	outdated *host
}

// newWorkloadPlan returns a plan with workloads. Three in four plans have fencing. The others use only the
// no-quorum-policy values that are safe without fencing.
func newWorkloadPlan(w *world) *plan {
	p := &plan{fences: w.settings.flag("fencing", !w.chance(4)), virtualIPs: []string{"vip"}, isVirtualIP: map[string]bool{"vip": true},
		single: []string{"vip", "db", migratable, promotedRole}}
	policies := []string{"stop", "demote"}
	if p.fences {
		w.fences = newFenceState(w, nil)
		policies = append(policies, "freeze", "ignore", "fence")
	}
	p.workloads = &workloads{policy: policies[w.settings.choice("policy", w.rnd.IntN(len(policies)), policies...)]}
	return p
}

func (l *workloads) noQuorumPolicy() string {
	if l == nil {
		return "stop"
	}
	return l.policy
}

func (l *workloads) configure(doc *cib.Document) {
	if l == nil {
		return
	}
	ops := `<op id="sql-promoted" name="monitor" interval="2s" timeout="3s" role="Promoted"/></operations>`
	addTo(doc, "resources", []string{
		`<clone id="sqls">` + meta("sqls", "promotable", "true") + strings.Replace(primitive(replicated, "Stateful"), "</operations>", ops, 1) + `</clone>`,
		primitiveWithTimeout(migratable, "VirtualDomain", 3*time.Second, meta(migratable, "allow-migrate", "true"))})
	for i, node := range doc.Section("nodes").SelectElements("node") {
		node.AddChild(scoreOf(i))
	}
}

// runWorkload simulates the agent operations that are specific to the promotable and migratable resources. The caller
// calls finish, if it is not nil, when the operation ends. handled is false for all other operations.
func (m *machine) runWorkload(op ophistory.Op) (out ophistory.Outcome, finish func(), handled bool) {
	w, rsc := m.h.w, op.Rsc.ID
	if w.plan.workloads == nil || rsc != replicated && rsc != migratable {
		return out, nil, false
	}
	if rsc == replicated && !m.active[rsc] {
		m.setActive(promotedRole, false)
	}
	switch op.Operation {
	case ophistory.Promote, ophistory.Demote, ophistory.MigrateTo, ophistory.MigrateFrom:
		if !m.active[rsc] {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}, nil, true
		}
	}
	switch op.Operation {
	case ophistory.Promote:
		w.stats.Promotions++
		return out, func() { m.setActive(promotedRole, m.active[rsc]) }, true
	case ophistory.Demote:
		return out, func() { m.setActive(promotedRole, false); w.fences.recordStopped(m.h, promotedRole) }, true
	case ophistory.Stop:
		if rsc == replicated {
			m.setActive(promotedRole, false)
			w.fences.recordStopped(m.h, promotedRole)
		}
	case ophistory.Monitor:
		if rsc == replicated && m.active[promotedRole] {
			return ophistory.Outcome{RC: ophistory.RCPromoted}, nil, true
		}
		if rsc == replicated {
			w.fences.recordStopped(m.h, promotedRole)
			m.replicate()
		}
	case ophistory.MigrateTo:
		return m.migrate(w.hostNamed(op.Attr("CRM_meta_migrate_target")))
	case ophistory.MigrateFrom:
		if l := w.plan.workloads; l.migrateFromFails {
			l.migrateFromFails, out = false, ophistory.Outcome{RC: ophistory.RCError, Reason: "the migration failed"}
		}
		return out, nil, true
	}
	return out, nil, false
}

// migrate moves the migratable resource to target, as a hypervisor does. The daemon on target is not involved.
func (m *machine) migrate(target *host) (out ophistory.Outcome, finish func(), handled bool) {
	w, boots := m.h.w, target.boots
	reachable := w.plan.workloads.migrationNetwork || w.bothWays(m.h, target)
	if !target.power || target.stalled || !reachable || m.faults[migratable] == startFails {
		w.causeFor(migratable)
		return ophistory.Outcome{RC: ophistory.RCError, Reason: "the migration failed"}, nil, true
	}
	return out, func() {
		if !m.active[migratable] {
			return
		}
		m.setActive(migratable, false)
		if target.boots == boots {
			w.stats.Migrations++
			target.machine.setActive(migratable, true)
		}
	}, true
}

// mayStartWithoutQuorum reports whether the policy lets a partition without quorum start resources.
func (l *workloads) mayStartWithoutQuorum() bool {
	return l != nil && (l.policy == "ignore" || l.policy == "freeze")
}

// keepsUnpromoted reports whether the policy lets a resource run unpromoted without quorum. As in Pacemaker, such an
// instance may also restart or move within its partition.
func (l *workloads) keepsUnpromoted(rsc string) bool {
	return l != nil && l.policy == "demote" && rsc == replicated
}

// checkPromotion checks a promote command that d accepts. Like a start, it needs quorum, no other promoted instance
// in the view, and proof that a lost node with a promoted instance is off.
func (w *world) checkPromotion(d *daemon) {
	v := d.core.View()
	if !v.Quorum.Quorate && !w.plan.workloads.mayStartWithoutQuorum() {
		w.fail("%s promotes %s in %s, without quorum", d.h.name, replicated, v)
	}
	if w.fences != nil {
		w.fences.checkProof(d, d.h, promotedRole)
	}
	for _, h := range w.hosts {
		if h == d.h || !h.machine.active[promotedRole] || h.d == nil || h.stalled {
			continue
		}
		if other := h.d.core.View(); other != nil && other.Ballot == v.Ballot {
			w.fail("%s promotes %s, which is promoted on %s, a member of the same view", d.h.name, replicated, h.name)
		}
	}
}

func (l *workloads) unsettled(w *world) string {
	if l == nil {
		return ""
	}
	if n := w.countActive(replicated); n != len(w.hosts) {
		return fmt.Sprintf("%s is active on %d of %d nodes", replicated, n, len(w.hosts))
	}
	if i := slices.IndexFunc(w.hosts, func(h *host) bool { return !h.hasScore(w.first().d.core.Document()) }); i >= 0 {
		return w.hosts[i].name + " has no promotion score"
	}
	if len(maintenanceInEffect(w.first().d.core.Document())) > 0 {
		return "maintenance mode is still on"
	}
	return ""
}
