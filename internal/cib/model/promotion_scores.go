package model

import "slices"

// PromotionScore is the promotion score of an unmanaged instance, with the role that the instance had on its node.
type PromotionScore struct {
	Resource  string `json:"resource"` // as named in the operation history
	Promoted  bool   `json:"promoted"`
	Attribute string `json:"attribute"`
	Value     string `json:"value"`
}

// UnmanagedPromotionScores returns the scores of the promotable instances that keep running if a node leaves.
func (c *Cluster) UnmanagedPromotionScores(node string) (scores []PromotionScore) {
	n := c.Node(node)
	if n == nil {
		return nil
	}
	for _, r := range n.Active {
		if !r.Top().Promotable || r.Managed || r.Failed {
			continue
		}
		for _, name := range []string{"master-" + r.NameInHistory(), "master-" + BaseName(r.ID)} {
			if score, set := n.Attributes.Lookup(name); set {
				scores = append(scores, PromotionScore{r.NameInHistory(), r.Role == RolePromoted, name, score})
				break
			}
		}
	}
	return scores
}

// ScoreStillApplies reports whether a promotion score that was saved before a node left may be restored. The instance
// must have been probed, and must still be unmanaged and in the same role. Its agent must not have set a new score.
func (c *Cluster) ScoreStillApplies(node string, s PromotionScore) bool {
	n := c.Node(node)
	if n == nil {
		return false
	}
	_, set := n.Attributes.Lookup(s.Attribute)
	return !set && slices.ContainsFunc(n.Active, func(r *Resource) bool {
		return r.NameInHistory() == s.Resource && !r.Managed && !r.Failed && (r.Role == RolePromoted) == s.Promoted
	})
}

// PromotionScoreOn returns the score that the agent of a promotable primitive has set for it on n, and whether it has set one.
func (r *Resource) PromotionScoreOn(n *Node) (score int, isSet bool) {
	if r.Top().Promotable {
		for _, name := range []string{r.NameInHistory(), BaseName(r.ID)} {
			if text, found := n.Attributes.Lookup("master-" + name); found {
				return ParseScore(text), true
			}
		}
	}
	return 0, false
}
