package dashboard

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/history/incident"
	"gpcs/internal/status"
	"gpcs/internal/status/explain"
)

// Problems returns the problems of the resources and nodes, and one problem for each status warning. "pcs why" shows the same list.
func Problems(found []explain.Problem, warnings []status.Warning, state api.State) []api.Problem {
	out := []api.Problem{}
	for _, p := range found {
		out = append(out, api.Problem{Resource: p.Resource, Node: p.Node, Text: p.Text + ".", Fix: optionalList(p.Fix.String()), Action: p.Fix.Action(),
			Summary: p.Summary, Severity: string(p.Severity), Fault: p.Fault})
	}
	for _, w := range warnings {
		if w.Code == status.WarnFencingStandby {
			continue // found has the same problem, with an action
		}
		if w.Code == status.WarnIncident {
			out = append(out, incidentProblems(state)...)
			continue
		}
		if p := warningProblem(w, found); p.Severity == string(explain.Critical) {
			out = slices.Insert(out, 0, p) // it blocks the recovery of all resources
		} else if w.Code != status.WarnLink {
			out = append(out, p)
		}
	}
	for _, w := range warnings {
		if w.Code != status.WarnLink {
			continue
		}
		// Failed links to a node that is down are only a symptom of that node's problem.
		p := warningProblem(w, found)
		online := slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Name == w.Subject && m.Online })
		if i := slices.IndexFunc(out, func(o api.Problem) bool { return o.Node == w.Subject && o.Resource == "" }); i >= 0 && !online {
			p.Fault = out[i].Fault
		}
		out = append(out, p)
	}
	return out
}

// incidentProblems returns a problem for each incident that awaits an acknowledgement, newest first.
func incidentProblems(state api.State) (list []api.Problem) {
	for _, i := range slices.Backward(state.Incidents) {
		if i.NeedsAttention() {
			list = append(list, api.Problem{Text: incident.Title(i), Summary: "Incident: " + printable.Line(cmp.Or(i.Summary, i.Cause)), Severity: string(explain.Warning), Fault: i.ID, Incident: i.ID,
				Fix:    []string{"pcs incident acknowledge " + i.ID},
				Action: &api.Action{Label: "Acknowledge", Command: "incident.acknowledge", Params: map[string]any{"incident_id_list": []string{i.ID}}}})
		}
	}
	return list
}

// warningProblem converts a status warning to a Problem. A warning that describes the same fault as one of the found
// problems gets that problem's Fault.
func warningProblem(w status.Warning, found []explain.Problem) api.Problem {
	text, fix, _ := strings.Cut(w.Text, "\n")
	p := api.Problem{Text: text, Fix: optionalList(fix), Summary: firstClause(text), Severity: string(explain.Warning)}
	switch w.Code {
	case status.WarnNotice:
		p.Severity = string(explain.Info)
	case status.WarnNoFenceDevice:
		p.Summary, p.Fault = "Fencing is enabled, but there is no fence device", explain.FaultNoFenceDevice
	case status.WarnWaitForAll:
		p.Summary, p.Severity, p.Fault = "The cluster is waiting for all nodes", string(explain.Critical), explain.FaultQuorum
	case status.WarnUnfenced:
		p.Node, p.Severity, p.Fault = w.Subject, string(explain.Critical), "unfenced "+w.Subject
	case status.WarnFenceDevice:
		p.Resource = w.Subject
		if i := slices.IndexFunc(found, func(other explain.Problem) bool { return other.Resource == w.Subject }); i >= 0 {
			p.Fault = found[i].Fault
		}
	}
	return p
}

// minSummaryLength is the minimum length of a clause, so that firstClause does not return just a prefix such as a file
// name.
const minSummaryLength = 25

// firstClause shortens text to its first clause, for use as a summary.
func firstClause(text string) string {
	for _, separator := range []string{". ", ": ", "; ", " (", ", so ", ", which ", ", it is "} {
		if i := strings.Index(text[min(len(text), minSummaryLength):], separator); i >= 0 {
			text = text[:minSummaryLength+i]
		}
	}
	return strings.TrimSuffix(text, ".")
}

// optionalList returns a list that contains text, or nil if text is empty.
func optionalList(text string) []string {
	if text == "" {
		return nil
	}
	return []string{text}
}
