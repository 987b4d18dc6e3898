package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/fix"
	"gpcs/internal/admin/pacemaker"
	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/history/incident"
	"gpcs/internal/status/dashboard"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

// clusterExplanation is the JSON output of "pcs why" without an argument.
type clusterExplanation struct {
	Services []api.ServiceVerdict `json:"services,omitzero"` // nil for a user to whom ACLs apply
	Witness  *api.Witness         `json:"witness,omitempty"`
	Problems []api.Problem        `json:"problems"`
	Incident *api.Incident        `json:"incident,omitempty"` // the last one
}

// whyCluster prints the state of each service, the current problems and the last incident.
func whyCluster(ctx context.Context, c *console.Call) error {
	in, err := readWhyInput(ctx, c)
	if err = cmp.Or(err, in.stateError); err != nil {
		return err
	}
	doc, state := in.doc, in.state
	overview, err := decisions.Inspect(doc, decisions.Context{Votes: nodestate.ExplainVotes(state), Apply: fix.ApplyStep}, c.Clock())
	if err != nil {
		return console.Fail("cannot compute the cluster state: %v", err)
	}
	overview.Status.Live = in.isLive
	warnings := nodestate.Warnings(c.Root, state, doc, overview.Status)
	if in.isPacemaker { // gpcsd reports these as incidents
		warnings = append(warnings, pacemaker.FencingProblems(overview.Status)...)
	}
	answer := clusterExplanation{Witness: nodestate.Witness(state), Problems: currentProblems(overview.Findings, warnings, state)}
	if !state.IsRestricted {
		if answer.Services, err = service.Assess(nodestate.Services(state, doc, c.Clock())); err != nil {
			return console.Fail("cannot compute the cluster state: %v", err)
		}
	}
	if n := len(state.Incidents); n > 0 {
		answer.Incident = &state.Incidents[n-1]
	}
	if in.format == "json" {
		return history.PrintJSON(c, answer)
	}
	lines := service.Lines(answer.Services)
	if state.IsRestricted {
		lines = []string{"The state of the services is not shown, because ACLs apply to you"}
	}
	if answer.Witness != nil {
		lines = append(lines, printable.Line(answer.Witness.Headline()))
	}
	if len(lines) > 0 {
		lines = append(lines, "")
	}
	lines = append(lines, problemLines(answer, state.IsRestricted)...)
	if i := answer.Incident; i != nil {
		lines = slices.Concat(lines, []string{""}, incident.Lines(*i, c.Clock().Location()))
		if others := state.UnacknowledgedIncidents; others > 1 || others == 1 && !i.NeedsAttention() {
			lines = append(lines, "", "Earlier incidents await an acknowledgement too. Run 'pcs incident' to see them")
		}
	}
	c.PrintLines(lines)
	return nil
}

// currentProblems returns the problems without the incidents, which follow in more detail.
func currentProblems(found, warnings []finding.Finding, state api.State) []api.Problem {
	list := slices.DeleteFunc(dashboard.Problems(found, warnings, state), func(p api.Problem) bool { return p.Incident != "" })
	for i := range list {
		list[i].Text = strings.TrimSuffix(list[i].Text, ".")
	}
	return list
}

func problemLines(answer clusterExplanation, isRestricted bool) (lines []string) {
	problems := answer.Problems
	if len(problems) == 0 && isRestricted {
		return []string{"The parts that you may read show no problem. A service can still be down"}
	}
	if len(problems) == 0 && slices.ContainsFunc(answer.Services, func(s api.ServiceVerdict) bool { return s.State.Urgency() > 0 }) {
		return []string{"The cluster has detected no other problem. To check the configuration and the hosts too, run 'pcs doctor'"}
	}
	if len(problems) == 0 {
		return []string{"The cluster has detected no problem. If a service does not work, run 'pcs doctor', which also checks the configuration and the hosts"}
	}
	for _, p := range problems {
		lines = append(lines, fmt.Sprintf("* %s: %s", p.Severity, p.Text))
		for _, text := range p.Fix {
			lines = append(lines, "    to change that: "+text)
		}
	}
	return printable.Lines(lines)
}
