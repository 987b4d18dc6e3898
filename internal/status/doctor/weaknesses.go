package doctor

import (
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status"
)

// checkWeaknesses finds the checks that fail and the replicas that cannot be promoted.
func checkWeaknesses(c *model.Cluster) (found []Finding) {
	for _, w := range status.Weaknesses(c) {
		code, evidence := ReplicaUnpromotable, "the attribute master-%s is negative on %s"
		if w.IsCheck {
			code, evidence = CheckFailing, "the last verdict of %s is a failure on %s"
		}
		advice := w.Advice()
		found = append(found, newFinding(Warning, code, "%s", w.Text()).forResource(w.Resource).onNodes(w.Nodes...).
			withEvidence(evidence, w.Resource, joinNames(w.Nodes)).withFix("%s", strings.ToLower(advice[:1])+advice[1:]))
	}
	return found
}
