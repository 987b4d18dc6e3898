package vote

import (
	"slices"

	"gpcs/internal/cluster/qnetd/wire"
)

// partition is a set of cluster nodes that can reach each other.
type partition struct {
	members   []uint32
	connected int // number of members that are clients
	score     int // one per connected node, plus one if its heuristics pass, minus one if they fail
}

// partitionOf returns the partition of the given members, scored by the clients that belong to it.
func partitionOf(members []uint32, clients []*Client) partition {
	p := partition{members: members}
	for _, c := range clients {
		if !slices.Contains(members, c.ID) {
			continue
		}
		p.connected++
		p.score++
		switch c.Heuristics {
		case wire.Pass:
			p.score++
		case wire.Fail:
			p.score--
		}
	}
	return p
}

// best returns the partitions with the highest score, and among those the ones with the most connected clients.
func best(all []partition) []partition {
	byScore := highest(all, func(p partition) int { return p.score })
	return highest(byScore, func(p partition) int { return p.connected })
}

// highest returns the partitions that share the highest value, in their original order.
func highest(all []partition, value func(partition) int) (top []partition) {
	for _, p := range all {
		switch {
		case len(top) == 0 || value(p) > value(top[0]):
			top = []partition{p}
		case value(p) == value(top[0]):
			top = append(top, p)
		}
	}
	return top
}

// containingAny returns the partitions that contain at least one of nodes.
func containingAny(all []partition, nodes []uint32) (some []partition) {
	for _, p := range all {
		if overlap(nodes, p.members) {
			some = append(some, p)
		}
	}
	return some
}

// overlap reports whether two lists have a node in common.
func overlap(a, b []uint32) bool {
	return slices.ContainsFunc(a, func(id uint32) bool { return slices.Contains(b, id) })
}
