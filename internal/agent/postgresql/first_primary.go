package postgresql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
)

// This file chooses the first primary of a new resource. No record says where the commits are, so all data is compared.

// chooseFirstPrimary decides for a database that has had no primary. It needs the reports of all instances, because any
// of them may have the latest data.
func (e Election) chooseFirstPrimary() Verdict {
	var reports []NodeData
	var silent []string
	for _, n := range e.Nodes {
		if d := e.report(n.Name); d.Kind == "" {
			silent = append(silent, n.Name)
		} else {
			reports = append(reports, NodeData{n.Name, d})
		}
	}
	if len(reports) < e.Instances {
		verdict := refuse("the first start compares the data of all %d instances, and none is running on %s",
			e.Instances, list(silent))
		if slices.ContainsFunc(silent, e.willReport) {
			verdict.Outcome = Undecided
		}
		return verdict
	}
	winner, err := FirstPrimary(reports, e.From)
	if err != nil {
		return refuse("%v. To choose the data, %s", err, AdoptionAdvice(e.Primitive, "NODE"))
	}
	if e.Candidate != winner {
		return refuse("%s has the database and becomes the first primary", winner)
	}
	return Verdict{Outcome: Allowed}
}

// NodeData is the data directory of a named node.
type NodeData struct {
	Node string
	Data
}

// IsUsed reports whether the directory holds a consistent database to which something has been added.
func (d Data) IsUsed() bool { return d.Kind == OfPrimary || d.Kind == OfStandby }

// FirstPrimary returns the node that all other nodes can follow without giving up used data, or "" if all directories
// are empty. The error says why there is no such node. from is the node that the administrator prefers, or "". It
// decides between equal directories, and never makes used data expendable.
func FirstPrimary(nodes []NodeData, from string) (string, error) {
	var used, unused []NodeData
	for _, n := range nodes {
		switch {
		case n.Kind == Restored:
			return "", fmt.Errorf("the data on %s is a restored backup that awaits its recovery", n.Node)
		case n.Kind == Incomplete:
			return "", fmt.Errorf("the data on %s is incomplete or unreadable, and may be the latest", n.Node)
		case n.Kind == Unused:
			unused = append(unused, n)
		case n.IsUsed():
			used = append(used, n)
		}
	}
	candidates := used
	if len(used) == 0 { // no directory has anything to lose, so any initialized one will do
		candidates = unused
	}
	if len(candidates) == 0 {
		return "", nil
	}
	// The first of several equal candidates wins, so the administrator's choice is moved to the front.
	isChosen := func(n NodeData) bool { return n.Node == from }
	if at := slices.IndexFunc(candidates, isChosen); at >= 0 {
		candidates[0], candidates[at] = candidates[at], candidates[0]
	} else if slices.ContainsFunc(nodes, isChosen) {
		return "", fmt.Errorf("from=%s names a node without data, but %s has a database", from, candidates[0].Node)
	}
	if len(used) == 0 {
		return candidates[0].Node, nil
	}
	return latestCopy(candidates)
}

// latestCopy returns the first node with the latest data. It fails unless all other nodes are standbys whose WAL is a
// prefix of that node's.
func latestCopy(used []NodeData) (string, error) {
	best := slices.MaxFunc(used, func(x, y NodeData) int {
		// A primary wins a tie, because its kind sorts first.
		return cmp.Or(cmp.Compare(x.Timeline.ID, y.Timeline.ID), cmp.Compare(x.End, y.End), cmp.Compare(y.Kind, x.Kind))
	})
	for _, n := range used {
		// A second primary can have other commits at the same positions of the same timeline, so positions prove
		// nothing.
		isRival := n.Kind == OfPrimary && n.Node != best.Node
		switch {
		case n.System != best.System:
			return "", fmt.Errorf("%s and %s have different databases", best.Node, n.Node)
		case isRival && best.Kind == OfPrimary:
			return "", fmt.Errorf("%s and %s were both primaries", best.Node, n.Node)
		case isRival:
			return "", fmt.Errorf("%s was a primary, but %s has later data", n.Node, best.Node)
		case !n.isPrefixOf(best.Data):
			return "", fmt.Errorf("%s (timeline %d) may have commits that %s (timeline %d) lacks",
				n.Node, n.Timeline.ID, best.Node, best.Timeline.ID)
		}
	}
	return best.Node, nil
}

// isPrefixOf reports whether other, a copy of the same database, is known to have all of d's WAL. A lower position
// alone does not show that: d may have continued a timeline beyond the fork at which other has left it.
func (d Data) isPrefixOf(other Data) bool {
	history := append(other.Ancestors.timelines(), other.Timeline)
	sharesTimeline := slices.Contains(history, d.Timeline)
	return sharesTimeline && history.Contains(d.Timeline.ID, d.End) && d.End <= other.End
}

// Ancestors lists the timelines that precede a timeline, oldest first, such as "1@0/0,2@0/3000000". It is text, so that
// a Status stays comparable.
type Ancestors string

// AncestorsIn returns the latest ancestors of a history's last timeline. Their number is limited, because the CIB
// stores them.
func AncestorsIn(history wal.History) Ancestors {
	const limit = 32
	var words []string
	last := len(history) - 1
	for _, timeline := range history[max(last-limit, 0):last] {
		words = append(words, formatTimeline(timeline))
	}
	return Ancestors(strings.Join(words, ","))
}

// timelines returns nil if the text is empty or invalid.
func (a Ancestors) timelines() (history wal.History) {
	for word := range strings.SplitSeq(string(a), ",") {
		timeline, err := parseTimeline(word)
		if err != nil {
			return nil
		}
		history = append(history, timeline)
	}
	return history
}
