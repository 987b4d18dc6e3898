package forecast

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/replication"
)

// lowestScore is the lowest promotion score with which an instance is promoted.
const lowestScore = "1"

// electReplicas simulates the agents whose replicas get a promotion score only once the primary is gone. It reports whether it has
// changed doc.
func (s *State) electReplicas(doc *cib.Document) (isChanged bool) {
	databases := replication.Read(s.Cluster)
	for _, n := range s.Cluster.Nodes {
		for _, r := range n.Active {
			db := replication.Find(databases, r.ConfiguredID())
			canTakeOver := db != nil &&
				slices.ContainsFunc(db.Instances, func(i replication.Instance) bool { return i.Node == n.Name && i.CanTakeOver })
			if score, _ := r.PromotionScoreOn(n); score <= 0 && (canTakeOver || r.Has(trait.Elects)) {
				decisions.NodeAttribute(n.Name, "master-"+r.ConfiguredID(), lowestScore)(doc, s.facts.Now)
				isChanged = true
			}
		}
	}
	return isChanged
}

// ScoreNewClones returns the state once the agents of the promotable clones that were inactive in before have set their first scores.
// The nodes of the resulting promotions are a guess.
func (s *State) ScoreNewClones(before *model.Cluster) (*State, error) {
	isSettled := map[string]bool{}
	for service := range Services(before) {
		isSettled[service.ID] = true
	}
	for service := range Services(s.Cluster) {
		isSettled[service.ID] = isSettled[service.ID] || service.IsPromotedRole
	}
	var scores []decisions.Event
	for service, node := range Services(s.Cluster) {
		if service.Instance.Promotable && !isSettled[service.ID] {
			scores = append(scores, decisions.NodeAttribute(node, "master-"+service.ID, lowestScore))
		}
	}
	if scores == nil {
		return s, nil
	}
	return s.After(scores...)
}

// RegainScores returns an event for a node that is already drained in s. The node gets the lowest promotion score for each clone
// that is promoted elsewhere. The agent sets the real score only after its instance has started again.
func (s *State) RegainScores(node string) decisions.Event {
	return func(doc *cib.Document, now time.Time) {
		n := s.Cluster.Node(node)
		if n == nil {
			return
		}
		for _, r := range s.Cluster.All {
			isInstance := func(k *model.Resource) bool { return k.ConfiguredID() == r.ConfiguredID() }
			if r.Kind != model.Primitive || r.Role != model.RolePromoted || slices.ContainsFunc(n.Active, isInstance) {
				continue
			}
			if name := "master-" + r.ConfiguredID(); model.ParseScore(n.Attributes.Get(name)) <= 0 {
				decisions.NodeAttribute(node, name, lowestScore)(doc, now)
			}
		}
	}
}
