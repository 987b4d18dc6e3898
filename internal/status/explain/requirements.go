package explain

import (
	"fmt"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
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
		undo := fmt.Sprintf("pcs booth ticket grant %s, or, without booth: crm_ticket --ticket %s --grant", t, t)
		if promoted {
			action = "be promoted"
		}
		if need.Ticket.Granted {
			state, undo = "which is in standby", "pcs booth ticket unstandby "+t
		}
		out = append(out, Cause{Text: fmt.Sprintf("constraint '%s' lets it %s only with ticket '%s', %s", need.ID, action, t, state), Undo: undo})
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
	if h == nil {
		return nil
	}
	retry := fmt.Sprintf(", then run: pcs resource refresh %s", r.ConfiguredID())
	reason := ""
	if h.ExitReason != "" {
		reason = ": " + h.ExitReason
	}
	switch {
	case h.ExecStatus == noAgent:
		return &Cause{Kind: causeFailure, Text: "its agent " + agentOf(r) + " is not installed there" + reason,
			Undo: "install " + agentPackage(r) + " there" + retry}
	case h.ExecStatus == cib.ExecErrorHard:
		return &Cause{Kind: causeFailure, Text: "its agent " + agentOf(r) + " cannot run there" + reason,
			Undo: "fix the problem on that node" + retry}
	case h.ExitStatus == notInstalled:
		return &Cause{Kind: causeFailure, Text: "software required by its agent " + agentOf(r) + " is not installed there" + reason,
			Undo: "install the software on that node" + retry}
	case h.ExitStatus == notConfigured || h.ExitStatus == badArguments:
		return &Cause{Kind: causeFailure, Text: fmt.Sprintf("its agent %s rejects its parameters (%s)%s", agentOf(r), ophistory.ExitText(h.ExitStatus), reason),
			Undo: fmt.Sprintf("pcs resource update %s ...", r.ConfiguredID()) + retry}
	case h.ExitStatus == noPermission || h.ExitStatus == unimplemented:
		return &Cause{Kind: causeFailure, Text: fmt.Sprintf("its agent %s cannot run there (%s)%s", agentOf(r), ophistory.ExitText(h.ExitStatus), reason),
			Undo: "fix the problem on that node" + retry}
	}
	return nil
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
