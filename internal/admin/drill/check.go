package drill

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/nodestate"
)

// checkHealth returns an error if something has happened that the current step does not explain.
func (r *run) checkHealth() error {
	return cmp.Or(r.CheckSettings(), r.checkReset(), r.checkFailures(), r.checkFencings(), r.checkMembers())
}

// isInjected reports whether the fault of the current step may have been injected.
func (r *run) isInjected() bool { return r.step != nil && r.step.FaultMS != 0 }

// mayBeFenced reports whether the drill has caused a fencing of node in the current step.
func (r *run) mayBeFenced(node string) bool {
	return r.isInjected() && r.step.Scenario.Fences() && r.step.Node == node
}

// adviceOnLoss returns what to do about the unexpected loss of a node.
func (r *run) adviceOnLoss(node string) string {
	if r.isInjected() && r.step.Scenario.Fences() {
		return fmt.Sprintf("Check that the fence device of %s does not control %s instead", r.step.Node, node)
	}
	return fmt.Sprintf("See 'pcs why %s'", node)
}

// checkReset returns an error if the node of the current step has survived its fencing. Such a node releases its virtual
// IPs, and their monitors then fail, so this check must precede checkFailures.
func (r *run) checkReset() error {
	if r.step == nil || !r.mayBeFenced(r.step.Node) || !r.wasFenced() || fence.WasFabricFenced(r.Doc, r.step.Node) {
		return nil
	}
	if host := r.host(r.step.Node); host == nil || host.BootID != r.job.BootIDs[r.step.Node] {
		return nil
	}
	return fmt.Errorf("fencing of %s was reported as successful, but the node was not reset. "+
		"Check its fence device. See 'pcs stonith ledger'", r.step.Node)
}

func (r *run) checkMembers() error {
	for _, m := range r.State.View.Members {
		n, host := r.Model.Node(m.Name), r.host(m.Name)
		bootID, known := r.job.BootIDs[m.Name]
		switch {
		case r.mayBeFenced(m.Name):
		case !m.Online || n == nil || !n.Online || n.ShuttingDown:
			return fmt.Errorf("node %s is not online. %s", m.Name, r.adviceOnLoss(m.Name))
		case r.job.BootIDs == nil:
		case !known:
			return fmt.Errorf("node %s was added to the cluster", m.Name)
		case host != nil && host.BootID != bootID:
			return fmt.Errorf("node %s has rebooted. %s", m.Name, r.adviceOnLoss(m.Name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.job.BootIDs)) {
		if !slices.ContainsFunc(r.State.View.Members, func(m api.Member) bool { return m.Name == name }) {
			return fmt.Errorf("node %s was removed from the cluster", name)
		}
	}
	return nil
}

// newFencings returns the fencings that have completed during the current step.
func (r *run) newFencings() []fence.Record {
	return slices.DeleteFunc(fence.History(r.Doc), func(f fence.Record) bool {
		return f.CompletedMS <= r.job.LastFencingMS || f.Action == fence.On
	})
}

// wasFenced reports whether the node of the current step has been fenced during that step.
func (r *run) wasFenced() bool {
	return slices.ContainsFunc(r.newFencings(), func(f fence.Record) bool {
		return f.Target == r.step.Node && f.State == fence.Success
	})
}

func (r *run) checkFencings() error {
	for _, f := range r.newFencings() {
		switch {
		case f.State != fence.Success:
			return fmt.Errorf("fencing of %s failed: %s. See 'pcs stonith history'", f.Target, sentence(f.Reason))
		case !r.mayBeFenced(f.Target):
			return fmt.Errorf("node %s was fenced. %s", f.Target, r.adviceOnLoss(f.Target))
		}
	}
	return nil
}

// baseID removes the instance number from the ID of a clone instance.
func baseID(id string) string {
	base, _, _ := strings.Cut(id, ":")
	return base
}

// failures returns the failures that the kill scenario has caused, and all others. A drill starts without any.
func (r *run) failures() (own, others []reboot.Failure) {
	for _, token := range r.Failures() {
		f := reboot.ParseFailure(token)
		f.Resource = baseID(f.Resource)
		killed := r.isInjected() && r.step.Scenario == drilljob.Kill && f.Node == r.step.Node &&
			f.Resource == r.job.Resource
		// The cluster may demote or notify a killed instance before it stops it.
		if killed && slices.Contains([]string{ophistory.Monitor, "demote", "notify"}, f.Operation) {
			own = append(own, f)
		} else {
			others = append(others, f)
		}
	}
	return own, others
}

func (r *run) checkFailures() error {
	_, others := r.failures()
	if len(others) == 0 {
		return nil
	}
	f, reason := others[0], ""
	for _, op := range r.Model.FailedOps {
		if op.Node.Name == f.Node && op.Resource.ConfiguredID() == f.Resource && op.Entry.Task == f.Operation {
			reason = ": " + cmp.Or(sentence(op.Entry.ExitReason), fmt.Sprintf("exit status %d", op.Entry.ExitStatus))
		}
	}
	return fmt.Errorf("%s of %s failed on %s%s. See 'pcs why %[2]s'", f.Operation, f.Resource, f.Node, reason)
}

// sentence removes the final period from text, so that it can be embedded in a message.
func sentence(text string) string { return strings.TrimRight(text, ". \n") }

// checkStep returns the reason why a scenario must not run on a node now, or nil. The node must be online.
func (r *run) checkStep(node string, scenario drilljob.Scenario) error {
	n := r.Model.Node(node)
	if n.Standby {
		return fmt.Errorf("node %s is in standby. Take it out of standby, or name only the other nodes", node)
	}
	if err := reboot.CheckManaged(n); err != nil || !scenario.Fences() {
		return err
	}
	var votes []api.RebootHost
	for _, h := range r.hosts {
		votes = append(votes, api.RebootHost{Node: h.Node, DeviceVote: h.DeviceVote})
	}
	obstacle := decisions.FencingObstacle(r.readiness(node))
	switch {
	case !r.Model.Config.Fencing:
		return fmt.Errorf("the %s scenario needs fencing, but stonith-enabled is false", scenario)
	case obstacle != "":
		return fmt.Errorf("node %s cannot be fenced: %s. See 'pcs doctor'", node, obstacle)
	case !r.KeepsQuorum(node, votes):
		return fmt.Errorf("the cluster would lose quorum without %s. See 'pcs quorum status'", node)
	case scenario == drilljob.Cut && r.couldWinSplit(node):
		return fmt.Errorf("%s could continue on its own during a cut and fence the other nodes. "+
			"Leave out the cut scenario", node)
	}
	return nil
}

func (r *run) readiness(node string) fence.TargetReadiness {
	facts := decisions.FencingFacts{Tests: nodestate.FenceTests(r.State, r.Doc, r.Now), Tested: r.Doc}
	return facts.Readiness(r.Doc, r.Now.Unix(), node)[0]
}

// couldWinSplit reports whether a node that is partitioned from all others could still fence them.
func (r *run) couldWinSplit(node string) bool {
	t := decisions.TallyOf(r.State)
	votes := t.Votes[node] + t.DeviceVotes
	return votes >= t.Needed || 2*votes >= t.Expected || r.Model.Config.NoQuorumPolicy == model.QuorumIgnore
}

// whyStaysAway returns a clause that says why a fenced node would not rejoin by itself, or "".
func (r *run) whyStaysAway(node string) string {
	if r.Model.Config.FencingAction == fence.Off {
		return "stonith-action is off"
	}
	used := r.readiness(node).Devices
	for _, d := range fence.DevicesOf(r.Doc, r.Now.Unix()).On("") {
		switch {
		case !slices.ContainsFunc(used, func(u fence.DeviceReadiness) bool { return u.ID == d.ID }):
		case d.Unfences:
			return fmt.Sprintf("fence device %s only disconnects it", d.ID)
		case d.Action(fence.Reboot) == fence.Off:
			return fmt.Sprintf("fence device %s has pcmk_reboot_action=off", d.ID)
		}
	}
	if !r.host(node).StartsAtBoot {
		return "its cluster services do not start at boot"
	}
	return ""
}

// checkHosts returns an error unless every member has responded and can take part.
func (r *run) checkHosts() error {
	var problems []error
	for _, name := range r.Members() {
		switch h := r.host(name); {
		case h == nil:
			problems = append(problems, fmt.Errorf("node %s did not respond, or runs a release of gpcs without "+
				"drills. Upgrade all nodes, and try again", name))
		case h.Problem != "":
			problems = append(problems, fmt.Errorf("node %s: %s", name, h.Problem))
		}
	}
	return errors.Join(problems...)
}
