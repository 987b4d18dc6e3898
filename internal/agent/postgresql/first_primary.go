package postgresql

import (
	"cmp"
	"fmt"
	"slices"
)

// NodeData is the data directory of a named node.
type NodeData struct {
	Node string
	Data
}

// IsUsed reports whether the directory holds a consistent database to which something has been added.
func (d Data) IsUsed() bool { return d.Kind == OfPrimary || d.Kind == OfStandby }

// FirstPrimary returns the node that all other nodes can follow without giving up used data, or "" if all directories
// are empty. The error says why there is no such node. from is the parameter of that name. It decides between equal
// directories, and never makes used data expendable.
func FirstPrimary(nodes []NodeData, from string) (string, error) {
	var used, unused []NodeData
	for _, n := range nodes {
		switch {
		case n.Kind == Incomplete:
			return "", fmt.Errorf("the data on %s is incomplete or unreadable, and may be the latest", n.Node)
		case n.Kind == Unused:
			unused = append(unused, n)
		case n.IsUsed():
			used = append(used, n)
		}
	}
	candidates := used
	if len(used) == 0 {
		candidates = unused
	}
	if len(candidates) == 0 {
		return "", nil
	}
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

// latestCopy returns the first node with the latest data. It fails unless all other nodes are standbys of that database.
func latestCopy(used []NodeData) (string, error) {
	best := slices.MaxFunc(used, func(x, y NodeData) int {
		// A primary wins a tie, because its kind sorts first.
		return cmp.Or(cmp.Compare(x.Timeline.ID, y.Timeline.ID), cmp.Compare(x.End, y.End), cmp.Compare(y.Kind, x.Kind))
	})
	for _, n := range used {
		switch isRival := n.Kind == OfPrimary && n.Node != best.Node; {
		case n.System != best.System:
			return "", fmt.Errorf("%s and %s have different databases", best.Node, n.Node)
		case isRival && best.Kind == OfPrimary:
			return "", fmt.Errorf("%s and %s were both primaries", best.Node, n.Node)
		case isRival:
			return "", fmt.Errorf("%s was a primary, but %s has later data", n.Node, best.Node)
		}
	}
	return best.Node, nil
}
