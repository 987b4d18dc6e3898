package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/history"
)

// Title returns the one-line description of an incident.
func Title(i api.Incident) string {
	if i.IsDrill {
		return "During a drill: " + printable.Line(strings.TrimPrefix(i.Cause, "drill: "))
	}
	return printable.Line(i.Cause)
}

// Lines describes an incident for people, with times in the given zone.
func Lines(i api.Incident, zone *time.Location) []string {
	return append(facts(i, serviceLines(i), zone, "not yet"), advice(i, NextSteps(i))...)
}

func advice(i api.Incident, steps []string) []string {
	lines := labelled("Next:", steps...)
	if i.AcknowledgedBy != "" {
		lines = append(lines, labelled("Seen by:", i.AcknowledgedBy)...)
	}
	return lines
}

// ArchivedLines is like Lines for an incident in an archive. It gives evidence instead of the commands that need the cluster.
func ArchivedLines(i api.Incident, evidence []string, zone *time.Location) []string {
	return append(facts(i, serviceLines(i), zone, "not within the archive's period"), labelled("Source:", evidence...)...)
}

func labelled(label string, texts ...string) (lines []string) {
	for _, text := range texts {
		lines, label = append(lines, fmt.Sprintf("  %-9s%s", label, printable.Line(text))), ""
	}
	return lines
}

// facts returns the lines that say what has happened. noEnd is the text for an incident that has not ended.
func facts(i api.Incident, services []string, zone *time.Location, noEnd string) []string {
	lines := []string{"Incident " + printable.Line(i.ID) + ": " + Title(i)}
	add := func(label string, texts ...string) { lines = append(lines, labelled(label, texts...)...) }
	const layout = time.DateTime + " MST"
	add("Service:", services...)
	add("Began:", time.UnixMilli(i.BeganMS).In(zone).Format(layout))
	if i.EndedMS == 0 {
		add("Ended:", noEnd)
	} else {
		add("Ended:", time.UnixMilli(i.EndedMS).In(zone).Format(layout))
	}
	if i.Command != "" {
		add("After:", i.Command)
	}
	if i.Failures > 1 {
		add("Failed:", fmt.Sprintf("%d operations of %s", i.Failures, strings.Join(i.Resources, ", ")))
	}
	if len(i.Services) > 0 && i.Services[0].State == api.ServiceDown && i.EndedMS == 0 {
		add("Outage:", "since "+time.UnixMilli(i.Services[0].SinceMS).In(zone).Format(layout))
	} else if i.OutageAtMost {
		add("Outage:", "at most "+history.FormatDuration(i.OutageMS))
	} else if i.OutageMS > 0 {
		add("Outage:", history.FormatDuration(i.OutageMS))
	}
	add("Cluster:", i.Actions...)
	add("Output:", i.Output...)
	return lines
}

// serviceLines describes the state of each service. For an incident that has ended, that is the state at its end.
func serviceLines(i api.Incident) (lines []string) {
	for _, s := range i.Services {
		text := s.Headline()
		if s.State != api.ServiceUp && !strings.HasSuffix(i.Cause, s.Reason) {
			text += ": " + s.Reason
		}
		if lines = append(lines, text); s.State != api.ServiceDown && !strings.HasSuffix(i.Cause, s.DownReason) {
			lines = append(lines, "  while it was down: "+s.DownReason)
		}
		if s.Changes > flappingChanges {
			lines = append(lines, "  "+changesText(s))
		}
	}
	return append(lines, omittedLines(i)...)
}

func changesText(s api.IncidentService) string {
	return fmt.Sprintf("its state has changed at least %d times", s.Changes)
}

func omittedLines(i api.Incident) []string {
	if i.OmittedServices == 0 {
		return nil
	}
	return []string{fmt.Sprintf("and %d more; 'pcs why' lists all services", i.OmittedServices)}
}

// maxSubjects is the maximum number of services, of resources and of nodes that get a step of advice.
const maxSubjects = 3

// NextSteps returns advice. Only its undo changes a resource, and that command shows a plan and asks first.
func NextSteps(i api.Incident) (steps []string) {
	for _, s := range i.Services[:min(len(i.Services), maxSubjects)] {
		isRepeated := slices.ContainsFunc(steps, func(step string) bool { return strings.HasSuffix(step, s.Remedy) }) ||
			slices.Contains(i.Resources, s.Name) && s.Remedy == api.DefaultRemedy(s.Name)
		if i.EndedMS == 0 && s.IsFault && !isRepeated {
			steps = append(steps, "for "+s.Name+": "+s.Remedy)
		}
	}
	return append(steps, incidentSteps(i)...)
}

// incidentSteps returns the advice that does not come from the verdict on a service.
func incidentSteps(i api.Incident) (steps []string) {
	for _, id := range i.Resources[:min(len(i.Resources), maxSubjects)] {
		steps = append(steps, "see the state of "+id+", and how to recover it: pcs why "+id)
	}
	for _, name := range i.Nodes[:min(len(i.Nodes), maxSubjects)] {
		if i.WasHeard {
			steps = append(steps, name+" could send but not receive; check its firewall for the cluster's ports, by default 5405")
		} else if len(i.Resources) == 0 && !i.UnfencingFailed {
			steps = append(steps, "find out whether "+name+" lost its power, crashed or lost its network; "+
				"its log is in: pcs cluster report "+i.ID)
		} else if i.EndedMS == 0 {
			steps = append(steps, "see the state of "+name+": pcs why "+name)
		}
	}
	steps = append(steps, "test the services' configurations, the fence devices and the network: pcs doctor")
	if i.Undo != "" {
		steps = append(steps, "if the change was a mistake, revert it: pcs undo "+i.Undo)
	}
	if i.Event != "" {
		steps = append(steps, "see each step: pcs history "+i.Event)
	}
	if i.NeedsAttention() {
		steps = append(steps, "once it is understood: pcs incident acknowledge "+i.ID)
	}
	return steps
}
