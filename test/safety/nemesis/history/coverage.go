package history

import (
	"slices"

	"gpcs/test/safety/oracle"
)

// checkCoverage requires that the faults have made the cluster recover the writer, and fence a node if it has fencing.
// Otherwise, the other checks have had nothing to find. The events must be sorted by At.
func checkCoverage(events []Event) (found []oracle.Violation) {
	setup, end := events[0], events[len(events)-1].At
	if !setup.RequiresTakeover {
		return nil
	}
	if countTakeovers(events) == 0 {
		found = append(found, oracle.Violation{Rule: NoCoverage, At: end, Text: "no failure made another node take over the writer"})
	}
	if setup.Cluster.Fencing && !slices.ContainsFunc(events, func(e Event) bool { return e.Kind == oracle.Fence }) {
		found = append(found, oracle.Violation{Rule: NoCoverage, At: end, Text: "no node was fenced or reset"})
	}
	return found
}

// countTakeovers returns how often the promoted writer moved to another node after a fault. The events must be sorted by At.
func countTakeovers(events []Event) (count int) {
	writer, followsFault := "", false
	for _, e := range events {
		switch {
		case e.Kind == oracle.Rest:
			followsFault = false
		case e.Kind == oracle.Fault && e.Effect != oracle.Impairment:
			followsFault = true
		case e.Kind == oracle.Active && e.Resource == Writer:
			if writer != "" && e.Node != writer && followsFault {
				count++
			}
			writer = e.Node
		}
	}
	return count
}
