package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
)

// Subject returns the title of a message, without the name of the cluster. It begins with the most urgent services and their states.
func (m Message) Subject() string {
	i := m.Incident
	text := Title(i)
	if states := describeStates(i); states != "" {
		if text = states; m.Phase != Changed && i.Summary != "" {
			text += " (" + i.Summary + ")"
		}
		if i.IsDrill {
			text = "During a drill: " + text
		}
	}
	switch {
	case m.Phase != Ended:
	case len(i.Services) > 0 && i.Services[0].State.Urgency() > api.ServiceAtRisk.Urgency(): // "Ended" would read as a recovery
		text = describeStates(i) + " (only an earlier incident has ended)"
	default:
		text = "Ended: " + text
	}
	return printable.Line(text)
}

// describeStates names the services in the two most urgent states.
func describeStates(i api.Incident) string {
	const maxStates, maxNames = 2, 3
	var clauses []string
	for rest := i.Services; len(rest) > 0 && len(clauses) < maxStates; {
		state := rest[0].State
		count := slices.IndexFunc(append(slices.Clip(rest), api.IncidentService{}), func(s api.IncidentService) bool { return s.State != state })
		var names []string
		for _, s := range rest[:min(count, maxNames)] {
			names = append(names, s.Name)
		}
		subject, phrase := strings.Join(names, ", "), state.Phrase()
		if count > maxNames {
			subject += " and others"
		}
		if count > 1 {
			phrase = "are" + strings.TrimPrefix(phrase, "is")
		}
		clauses, rest = append(clauses, subject+" "+phrase), rest[count:]
	}
	return strings.Join(clauses, "; ")
}

// Body returns the lines of a message, with times in the given zone.
func (m Message) Body(zone *time.Location) []string {
	lines := Lines(m.Incident, zone)
	if m.IsFlapping {
		lines = append(lines, "", fmt.Sprintf("The state keeps changing. Further improvements are reported once they have lasted for %.0f s.", calmTime.Seconds()))
	}
	return lines
}
