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
	if states := m.describeStates(); states != "" {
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
		text = m.describeStates() + " (only an earlier incident has ended)"
	default:
		text = "Ended: " + text
	}
	return printable.Line(text)
}

// describeStates names the services in the two most urgent states.
func (m Message) describeStates() string {
	const maxClauses, maxNames = 2, 3
	var phrases []string
	names := map[string][]string{}
	for _, s := range m.Incident.Services {
		phrase := s.State.Phrase()
		if s.State == api.ServiceAtRisk && m.Told[s.Name] == api.ServiceDown { // "is at risk" alone would not read as a recovery
			phrase = "is back, but at risk"
		}
		if names[phrase] = append(names[phrase], s.Name); len(names[phrase]) == 1 {
			phrases = append(phrases, phrase)
		}
	}
	var clauses []string
	for _, phrase := range phrases[:min(len(phrases), maxClauses)] {
		count := len(names[phrase])
		subject := strings.Join(names[phrase][:min(count, maxNames)], ", ")
		if count > maxNames {
			subject += " and others"
		}
		if count > 1 {
			phrase = "are" + strings.TrimPrefix(phrase, "is")
		}
		clauses = append(clauses, subject+" "+phrase)
	}
	return strings.Join(clauses, "; ")
}

// Body returns the lines of a message, with times in the given zone. It begins with the services and their remedies, because a
// recipient may see only the first lines. The account of the incident follows.
func (m Message) Body(zone *time.Location) (lines []string) {
	i := m.Incident
	for _, s := range i.Services {
		lines = append(lines, m.serviceParagraph(s)...)
	}
	if lines = append(lines, omittedLines(i)...); lines != nil {
		lines = append(lines, "")
	}
	return slices.Concat(lines, facts(i, nil, zone, "not yet"), advice(i, incidentSteps(i)))
}

// serviceParagraph says whether clients can use a service, why it is in its state, and what to do.
func (m Message) serviceParagraph(s api.IncidentService) []string {
	lines := []string{printable.Line(s.Headline() + map[api.ServiceState]string{
		api.ServiceAtRisk:  ": it works, but might not survive another failure",
		api.ServiceStopped: ": that is on purpose",
		api.ServiceUnknown: ": it may be down",
	}[s.State])}
	add := func(applies bool, label, text string) {
		if applies && text != "" {
			lines = append(lines, labelled(label, text)...)
		}
	}
	add(s.State != api.ServiceUp, "Why:", s.Reason)
	add(s.State != api.ServiceUp, "Next:", s.Remedy)
	if s.State != api.ServiceDown && s.DownReason != "" {
		add(!strings.HasSuffix(m.Incident.Cause, s.DownReason), "Earlier:", "while it was down: "+s.DownReason)
	}
	add(slices.Contains(m.Flapping, s.Name), "Note:",
		fmt.Sprintf("its state keeps changing, so an improvement is reported only once it has lasted for %.0f s", calmTime.Seconds()))
	add(m.Phase == Ended && s.Changes > flappingChanges, "Note:", changesText(s))
	return lines
}
