package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
)

// rescueDelay is how long a service may be unavailable in an idle cluster after a surprise before the drill acts.
const rescueDelay = 5 * time.Second

// beginRestoring reverts the drill's standby.
func (r *run) beginRestoring() {
	if r.step.Phase == drilljob.PhaseInjected {
		r.recordPlacement()
	}
	r.step.Phase = drilljob.PhaseRestoring
	r.endStandby()
}

// restore ends a step without a surprise once the cluster is as healthy as it was before the fault.
func (r *run) restore() (*reboot.Step, string, error) {
	step := r.step
	if awaited := r.awaitedNode(); awaited != "" {
		return nil, awaited, nil
	}
	if !r.Idle {
		return nil, awaitedIdle, nil
	}
	switch own, _ := r.failures(); {
	case len(own) > 0 && r.job.Cleared:
		return nil, "", fmt.Errorf("%s has failed again on %s. See 'pcs why %[1]s'", r.job.Resource, step.Node)
	case len(own) > 0:
		return r.clearFailures(own, ""), "", nil
	}
	if r.Model.Node(step.Node).Standby {
		return nil, "", fmt.Errorf("node %s is in standby after the step. See 'pcs why %[1]s'", step.Node)
	}
	if missing := r.missing(func(p drilljob.Placement) int { return len(p.Before) }); missing != "" {
		return nil, missing + " to run again", nil
	}
	if awaited := cmp.Or(r.awaitedStandby(), r.awaitedCapability(), r.awaitedProbe()); awaited != "" {
		return nil, awaited, nil
	}
	r.recordOutages()
	r.recordBootIDs()
	r.forgetFencings()
	step.Phase, r.job.Cleared = drilljob.PhasePassed, false
	if step.RecoveredMS == 0 { // an abort has cut the step short
		step.Phase = drilljob.PhaseSkipped
	}
	return r.store("%s on %s: %s", step.Scenario, step.Node, step.Phase), "", nil
}

// awaitedNode returns "" if the node of the current step is online. Otherwise it describes what is missing.
func (r *run) awaitedNode() string {
	if n := r.Model.Node(r.step.Node); n == nil || !n.Online || n.Pending || n.Unclean || r.host(n.Name) == nil {
		return r.step.Node + " to rejoin the cluster"
	}
	return ""
}

// clearFailures returns the update that cleans up failures. prefix precedes its text.
func (r *run) clearFailures(failures []reboot.Failure, prefix string) *reboot.Step {
	var names []string
	var selections []controller.Refresh
	for _, f := range failures {
		selection := controller.Refresh{Resource: f.Resource, Node: f.Node, Failed: true}
		if !slices.Contains(selections, selection) {
			selections, names = append(selections, selection), append(names, f.Resource+" on "+f.Node)
		}
	}
	update := r.store("%sclear the failure of %s", prefix, strings.Join(names, ", "))
	for _, selection := range selections {
		// If the cluster would refuse the cleanup, the failure stays and is reported.
		if _, ops, err := controller.Forget(r.Doc, r.Now.Unix(), selection); err == nil {
			update.Request.Ops = append(update.Request.Ops, ops...)
		}
	}
	r.job.Cleared = true
	return update
}

// stopped describes the step's services that run nowhere. It returns "" if there are none.
func (r *run) stopped() string { return r.missing(func(drilljob.Placement) int { return 1 }) }

// isServing reports whether all services of the step run somewhere, and the probe, if there is one, succeeds.
func (r *run) isServing() bool {
	p := r.probe()
	return r.stopped() == "" && (p == nil || p.Up)
}

// mayStillFence reports whether the fault of the current step can still get its node fenced.
func (r *run) mayStillFence() bool {
	sinceFault := r.Now.Sub(time.UnixMilli(r.step.FaultMS))
	switch {
	case !r.step.Scenario.Fences() || r.wasFenced():
		return false
	case r.step.Scenario == drilljob.Cut:
		return sinceFault < time.Duration(r.job.CutS)*time.Second
	}
	return len(fence.Pending(r.Doc)) > 0 || len(r.newFencings()) == 0 && sinceFault < armedTimeout
}

// restoreAfterSurprise brings the services back as far as possible, and then ends the job.
func (r *run) restoreAfterSurprise() *reboot.Step {
	if r.job.Unrestored != "" {
		return r.finish()
	}
	update, awaited := r.nextRepair()
	if update == nil && (awaited == "" || r.waited() > r.timeout()) {
		r.job.Unrestored = awaited
		return r.finish()
	}
	return update
}

// nextRepair returns the next update after a surprise, or what the job is waiting for, or neither if it is done.
func (r *run) nextRepair() (update *reboot.Step, awaited string) {
	own, _ := r.failures()
	switch serving := r.isServing(); {
	case r.mayStillFence():
		return nil, r.step.Node + " to be fenced"
	case r.standbyKeepsServiceDown():
		return r.releaseStandby(), ""
	case !r.Idle:
		return nil, awaitedIdle
	case len(own) > 0 && !r.job.Cleared:
		return r.clearFailures(own, ""), ""
	case r.job.Standby != "" && (serving || r.waited() > min(r.timeout(), probeTimeout)/2):
		return r.releaseStandby(), ""
	case !serving && !r.job.Rescued && !r.job.Settled:
		r.job.Settled = true
		return r.store("the cluster is idle; wait for the services"), ""
	case !serving && !r.job.Rescued && r.waited() > rescueDelay:
		return r.rescue(), ""
	case r.stopped() != "":
		return nil, r.stopped() + " to run again"
	case !serving || r.IsMember(r.step.Observer) && r.host(r.step.Observer) == nil:
		return nil, r.awaitedProbe()
	}
	return nil, r.awaitedNode()
}

// standbyKeepsServiceDown reports whether one of the step's services can run only on the node that rescue has put in
// standby.
func (r *run) standbyKeepsServiceDown() bool {
	down := r.KeptDownByStandby(r.job.Standby)
	return slices.ContainsFunc(r.step.Services, func(p drilljob.Placement) bool {
		// An agent may need some time to set the promotion score on another node.
		return slices.Contains(down, p.Service) && !strings.HasSuffix(p.Service, forecast.PromotedSuffix)
	})
}

func (r *run) releaseStandby() *reboot.Step {
	node := r.job.Standby
	r.endStandby()
	return r.store("take %s out of standby", node)
}

// rescue is the drill's only attempt to bring back services that its fault has left stopped or unreachable. It clears
// their failures, which may ban them from all nodes, and puts the node on which they do not work in standby.
func (r *run) rescue() *reboot.Step {
	r.job.Rescued = true
	_, failures := r.failures()
	failures = slices.DeleteFunc(failures, func(f reboot.Failure) bool {
		return !slices.ContainsFunc(r.step.Services, func(p drilljob.Placement) bool { return p.Service == f.Resource })
	})
	var action string
	if node := r.suspect(failures); node != "" && r.canEvacuate(node, failures) {
		r.beginStandby(node)
		action = "put " + node + " in standby"
	}
	if len(failures) > 0 {
		return r.clearFailures(failures, strings.TrimPrefix(action+" and ", " and "))
	}
	return r.store("%s", cmp.Or(action, "no other node can take over the services"))
}

// suspect returns the node on which the step's services do not work, or "".
func (r *run) suspect(failures []reboot.Failure) string {
	if len(failures) > 0 {
		if slices.ContainsFunc(failures, func(f reboot.Failure) bool { return f.Operation == ophistory.Stop }) {
			return "" // a standby would repeat the failed stop
		}
		return failures[0].Node
	}
	now := placementOf(r.Model)
	for _, p := range r.step.Services {
		if nodes := now[p.Service]; len(nodes) == 1 && !slices.Equal(nodes, p.Before) {
			return nodes[0]
		}
	}
	return r.step.Node
}

// canEvacuate reports whether all services would run if node were in standby and the failures were cleared.
func (r *run) canEvacuate(node string, failures []reboot.Failure) bool {
	events := []decisions.Event{func(doc *cib.Document, _ time.Time) { reboot.SetStandby(doc, node) }}
	for _, f := range failures {
		events = append(events, decisions.Cleanup(f.Resource, f.Node, false))
	}
	state, err := requireStable(r.present().After(events...))
	if err != nil || len(unservedServices(state)) > 0 {
		return false
	}
	after := placementOf(state.Cluster)
	return !slices.ContainsFunc(r.step.Services, func(p drilljob.Placement) bool { return len(after[p.Service]) == 0 })
}
