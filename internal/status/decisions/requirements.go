package decisions

import (
	"fmt"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status/remedy"
)

// lacksTickets returns a cause for each ticket that r needs but cannot use. promoted selects the tickets needed for
// promotion instead of those needed to run.
func (e *explainer) lacksTickets(r *model.Resource, promoted bool) []Cause {
	var out []Cause
	for _, need := range e.unmetTicketConstraints(r) {
		loss := need.Loss(r)
		stops := len(r.RunningOn) == 0 && (loss == model.LossBans || loss == model.LossFences) // the loss policy stops r even if only promotion needs the ticket
		if promoted != (need.Role == model.RolePromoted && !stops) {
			continue
		}
		t := need.Ticket.ID
		action, state := "run", "which is not granted to this cluster"
		advice := "first find out which site holds the ticket, for example with 'pcs booth status'; only one site may use it"
		if promoted {
			action = "be promoted"
		}
		if need.Ticket.Granted {
			state, advice = "which is in standby", "first find out why the ticket was put in standby; 'pcs booth ticket unstandby' ends that"
		}
		// Do not suggest granting the ticket: if another site holds it, the resource would run at both.
		out = append(out, Cause{Kind: TicketMissing, Subject: t, Text: fmt.Sprintf("constraint '%s' lets it %s only with ticket '%s', %s", need.ID, action, t, state),
			Undo: remedy.Advise("%s", advice)})
	}
	return out
}

// unmetTicketConstraints returns the ticket constraints of r and its ancestors whose ticket is not granted or is in
// standby.
func (e *explainer) unmetTicketConstraints(r *model.Resource) []*model.TicketConstraint {
	var out []*model.TicketConstraint
	for k := r; k != nil; k = k.Parent {
		for _, tc := range e.c.TicketConstraints() {
			if tc.Resource == k && tc.Lacking() {
				out = append(out, tc)
			}
		}
	}
	return out
}

// OCF 1.1 exit statuses which mean that a resource cannot run on a node.
const (
	badArguments  = 2
	unimplemented = 3
	noPermission  = 4
	notInstalled  = 5
	notConfigured = 6
	noAgent       = 7 // an op-status, not an exit status: the agent is not installed
)

// hardErrorCause returns a cause if the last operation of r on n showed that r cannot run there. For example, the agent
// or its software may be missing, or the agent may reject the parameters.
func (e *explainer) hardErrorCause(r *model.Resource, n *model.Node) *Cause {
	h := e.lastEntry(r, n)
	if score, in := e.result.Score(r, n); h == nil || in && score >= 0 { // a failure that has expired has no effect
		return nil
	}
	if h.Probe() && e.banned(r, n) != nil { // a node that must not run the resource often lacks its software or data
		return nil
	}
	failure := func(text, repair string) *Cause {
		if h.ExitReason != "" {
			text += ": " + h.ExitReason
		}
		return &Cause{Kind: Failure, Subject: r.ConfiguredID(), Text: text,
			Undo: remedy.Advise("%s, then run: pcs %s refresh %s", repair, commandGroup(r), configuredID(r))}
	}
	agent, result := agentOf(r), ophistory.ExitText(h.ExitStatus)
	switch {
	case h.ExecStatus == noAgent && strings.Contains(h.ExitReason, "#! line"): // see package shebang
		return failure("its agent "+agent+" cannot run there", "correct the agent's file or install its interpreter")
	case h.ExecStatus == noAgent:
		return failure("its agent "+agent+" is not installed there", "install "+agentPackage(r)+" there")
	case h.ExecStatus == cib.ExecErrorHard:
		return failure("its agent "+agent+" cannot run there", "fix the problem on that node")
	case h.ExitStatus == notInstalled:
		repair := "install the software on that node or correct its configuration"
		if h.ExitReason != "" { // agents also use this status for settings that they cannot work with
			repair = "provide what the agent's message asks for"
		}
		return failure("its agent "+agent+" reports "+ophistory.FailureText(h.ExitStatus)+" there", repair)
	case h.ExitStatus == badArguments && h.ExitReason == "":
		return failure(fmt.Sprintf("its agent %s exited with status 2, which means an invalid parameter or an error in its script", agent),
			"correct what the agent's output names (pcs resource failure show "+r.ConfiguredID()+")")
	case h.ExitStatus == notConfigured || h.ExitStatus == badArguments:
		if h.ExitStatus == badArguments { // by the OCF standard, the fault is on this node, and may be in the service's own files
			return failure(fmt.Sprintf("its agent %s rejects its configuration there (%s)", agent, result),
				"correct what the agent's message names, on that node or in the parameters of "+r.ConfiguredID())
		}
		return failure(fmt.Sprintf("its agent %s rejects its parameters (%s)", agent, result), correctParameters(r))
	case h.ExitStatus == noPermission || h.ExitStatus == unimplemented:
		return failure(fmt.Sprintf("its agent %s cannot run there (%s)", agent, result), "fix the problem on that node")
	}
	return nil
}

// commandGroup returns the pcs command group that accepts r.
func commandGroup(r *model.Resource) string {
	if r.IsFenceDevice {
		return "stonith"
	}
	return "resource"
}

// lastEntry returns the most recent operation of r in the history of n, or nil if there is none.
func (e *explainer) lastEntry(r *model.Resource, n *model.Node) *cib.HistoryEntry {
	if e.last == nil {
		e.last = lastEntries(e.doc)
	}
	own, named := e.last[entryKey(n.Name, r.ID)], e.last[entryKey(n.Name, r.ConfiguredID())]
	if own == nil || named != nil && named.CallID > own.CallID {
		return named
	}
	return own
}

func entryKey(node, resource string) [2]string { return [2]string{strings.ToLower(node), resource} }

// lastEntries returns the most recent operation of each resource on each node, keyed by entryKey.
func lastEntries(doc *cib.Document) map[[2]string]*cib.HistoryEntry {
	last := map[[2]string]*cib.HistoryEntry{}
	for _, state := range cib.NodeStates(doc) {
		for _, rsc := range cib.Histories(state) {
			key := entryKey(cib.NodeName(state), cib.ID(rsc))
			for _, op := range cib.Operations(rsc) {
				if h := cib.ReadEntry(op); last[key] == nil || h.CallID > last[key].CallID {
					last[key] = h
				}
			}
		}
	}
	return last
}

func agentOf(r *model.Resource) string {
	return metadata.Name{Standard: r.Class, Provider: r.Provider, Type: r.Type}.String()
}

// agentPackage describes the package that provides the agent of r.
func agentPackage(r *model.Resource) string {
	switch r.Class {
	case "ocf":
		return "the package that provides /usr/lib/ocf/resource.d/" + r.Provider + "/" + r.Type
	case "stonith":
		return "the package that provides " + r.Type
	case "systemd", "service":
		return "the package that provides the unit " + r.Type
	}
	return "the package that provides " + r.Type
}
