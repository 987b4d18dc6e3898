package service

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib/option"
)

// maxCalmLines is the maximum number of services that Lines lists although they are up or stopped.
const maxCalmLines = 20

func joinNames(names []string) string { return strings.Join(names, ", ") }

// Lines describes services in the order of Assess.
func Lines(services []api.ServiceVerdict) (lines []string) {
	calm := 0
	for i, s := range services {
		if s.State.Urgency() == 0 {
			calm++
		}
		if calm > maxCalmLines {
			lines = append(lines, fmt.Sprintf("%d more services are up or stopped", len(services)-i))
			break
		}
		lines = append(lines, s.Headline())
		if s.Reason != "" {
			lines = append(lines, "    why:  "+s.Reason)
		}
		if s.Remedy != "" {
			lines = append(lines, "    next: "+s.Remedy)
		}
		if t := s.Test; t != nil && t.Error == "" && s.State.Works() {
			lines = append(lines, "    test: "+describePass(*t))
		}
		if s.Takeover != nil {
			lines = append(lines, "    loss: "+s.Takeover.Text)
		}
	}
	return printable.Lines(lines)
}

func describePass(t api.ClientTest) string {
	if t.Untested != "" {
		return fmt.Sprintf("%s reaches %s, but the site is not tested: %s. Set %s to its URL", t.Node, t.Target, t.Untested, option.ClientTest)
	}
	return t.Node + " can use " + t.Subject()
}

// DownNames returns the names of the services that are down, unless that is planned or about to end.
func DownNames(services []api.ServiceVerdict) (names []string) {
	for _, s := range services {
		if s.State == api.ServiceDown && s.IsFault {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return names
}
