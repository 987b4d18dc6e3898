package dashboard

import (
	"cmp"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/history/incident"
	"gpcs/internal/status/finding"
)

// Problems returns the findings about the resources and nodes together with the status warnings. "pcs why" shows the same list.
func Problems(found, warnings []finding.Finding, state api.State) []api.Problem {
	out := []api.Problem{}
	for _, f := range found {
		out = append(out, f.Problem())
	}
	var links []api.Problem
	for _, w := range warnings {
		w.Cause = cmp.Or(w.Cause, sharedCause(w, found, state))
		switch {
		case w.Code == finding.NodeStandby: // found has the same finding, with an action
		case w.Code == finding.IncidentUnacknowledged:
			out = append(out, incidentProblems(state)...)
		case w.Code == finding.LinkDown:
			links = append(links, w.Problem())
		case w.Severity == finding.Error:
			out = slices.Insert(out, 0, w.Problem()) // it blocks the recovery of all resources
		default:
			out = append(out, w.Problem())
		}
	}
	return append(out, links...)
}

// sharedCause returns the cause of a finding that describes the same fault as the warning w, or "".
func sharedCause(w finding.Finding, found []finding.Finding, state api.State) string {
	isOnline := slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Name == w.Node() && m.Online })
	for _, f := range found {
		// Failed links to a node that is down are only a symptom of that node's problem.
		if w.Code == finding.LinkDown && !isOnline && f.Resource == "" && f.Node() == w.Node() || w.Resource != "" && f.Resource == w.Resource {
			return f.Cause
		}
	}
	return ""
}

// incidentProblems returns a problem for each incident that awaits an acknowledgement, newest first.
func incidentProblems(state api.State) (list []api.Problem) {
	for _, i := range slices.Backward(state.Incidents) {
		if i.NeedsAttention() {
			list = append(list, api.Problem{Code: string(finding.IncidentUnacknowledged), Severity: finding.Warning.ProblemName(), Fault: i.ID, Incident: i.ID,
				Text: incident.Title(i), Summary: "Incident: " + printable.Line(cmp.Or(i.Summary, i.Cause)), Fix: []string{"pcs incident acknowledge " + i.ID},
				Action: &api.Action{Label: "Acknowledge", Command: "incident.acknowledge", Params: map[string]any{"incident_id_list": []string{i.ID}}}})
		}
	}
	return list
}
