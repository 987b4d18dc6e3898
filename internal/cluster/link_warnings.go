package cluster

import (
	"fmt"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cluster/link"
)

// linkWarnings returns a sentence for each link that loses large frames or keeps a node out of the cluster.
// A node that is merely not running causes a warning only if it was a member and did not leave cleanly.
func (s State) linkWarnings() []api.Finding {
	var warnings []api.Finding
	for _, l := range s.Links {
		online := slices.ContainsFunc(s.Members, func(m Member) bool { return m.ID == l.Peer && m.Online })
		absent := s.Absent[l.Peer]
		left := absent.Left
		warn := false
		add := func(text string) {
			warnings = append(warnings, api.Finding{Code: api.CodeLinkDown, Nodes: []string{s.Name(l.Peer)}, Text: text})
		}
		switch l.Reason { // State.keyWarnings reports link.ReasonKey
		case link.ReasonLargeFrames:
			add(fmt.Sprintf("Link %d to node %s (%s) has an MTU problem: %s", l.Link, s.Name(l.Peer), l.Address, l.Detail))
		case link.ReasonTCPPort:
			warn = true
		case link.ReasonUDPPort:
			warn = !online
		case link.ReasonName, link.ReasonRoute:
			warn = !online && !left
		case link.ReasonNotRunning, link.ReasonNoResponse:
			warn = !absent.LastHeard.IsZero() && !left
		}
		if warn {
			add(fmt.Sprintf("Node %s is unreachable on link %d (%s): %s", s.Name(l.Peer), l.Link, l.Address, l.Detail))
		}
	}
	return warnings
}
