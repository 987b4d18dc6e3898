package switchover

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// candidates returns the nodes other than the primary's host that could be the target, best first. For a promotable
// resource, these are the hosts of its instances. For others, the first is the scheduler's choice.
func (s *service) candidates(doc *cib.Document, now time.Time) (nodes []string) {
	if s.clone != nil {
		ranked := slices.Clone(s.instances)
		slices.SortFunc(ranked, func(a, b instance) int {
			return cmp.Or(cmp.Compare(b.totalScore(), a.totalScore()), cmp.Compare(a.host.Index, b.host.Index))
		})
		for _, i := range ranked {
			nodes = append(nodes, i.host.Name)
		}
	} else {
		banned, preferred := doc.Copy(), ""
		banned.Section("constraints").AddChild(s.sourceConstraint(time.Time{}))
		if moved, err := settle(banned, s.top.ID, now); err == nil && moved.primary() != nil {
			preferred = moved.primaryHost()
			nodes = append(nodes, preferred)
		}
		for _, n := range s.cluster.Nodes {
			if !n.InBundle && n.Name != preferred {
				nodes = append(nodes, n.Name)
			}
		}
	}
	return slices.DeleteFunc(nodes, func(node string) bool { return node == s.primaryHost() })
}

// scoredMembers returns the primary's members that have a promotion score there or on the target.
func (s *service) scoredMembers(target *instance) []*model.Resource {
	source := s.primary()
	return slices.DeleteFunc(slices.Clone(source.members), func(m *model.Resource) bool {
		_, onSource := source.score(m)
		_, onTarget := target.score(m)
		return !onSource && !onTarget
	})
}

// minimumScore returns the lowest promotion score with which a member may take over from the primary.
func (s *service) minimumScore(m *model.Resource) int {
	if score, _ := s.primary().score(m); m.Has(trait.ScoresStaleData) {
		return max(1, score-1)
	}
	return 1
}

// elects reports whether the agent chooses the next primary after the demotion.
func (s *service) elects() bool {
	return s.clone != nil && s.primary().has(func(m *model.Resource) bool { return m.Has(trait.Elects) })
}

// obstacle returns the reason why the current state rules out a node as the target, or "".
func (s *service) obstacle(node string) string {
	n, target := s.cluster.Node(node), s.on(node)
	switch {
	case !n.Online || n.Unclean:
		return "the node is offline"
	case n.Standby:
		return "the node is in standby"
	case !n.Available():
		return "the node is in maintenance mode or shutting down"
	case s.clone != nil && target == nil:
		return "it has no running instance"
	case s.clone != nil && target.busy():
		return "an operation of its instance is in progress. Run 'pcs status wait', then try again"
	case s.clone != nil:
		n = target.node
	}
	switch {
	case s.takeoverFailed(n):
		return fmt.Sprintf("an earlier %s operation failed there. Fix the cause, then run 'pcs resource cleanup %s'",
			s.takeoverTask(), s.top.ID)
	case s.clone == nil || s.elects():
		return ""
	}
	return s.scoreObstacle(target)
}

// scoreObstacle returns the reason why the agent's scores rule out an instance, or "".
func (s *service) scoreObstacle(target *instance) string {
	members := s.scoredMembers(target)
	if len(members) == 0 {
		return "the agent has set no promotion score"
	}
	for _, m := range members {
		if reason := s.replicationObstacle(target, m); reason != "" {
			return reason
		}
		switch score, set := target.score(m); {
		case !set:
			return fmt.Sprintf("the agent of '%s' has set no promotion score there", m.ConfiguredID())
		case score < s.minimumScore(m):
			return fmt.Sprintf("the promotion score of '%s' is %s there, and the minimum is %d. "+
				"Check that the instance replicates and is up to date", m.ConfiguredID(), model.ScoreText(score), s.minimumScore(m))
		case m.Has(trait.ReaderAttribute):
			name := cmp.Or(s.cluster.Params(m, target.node).Get("reader_attribute"), "readable")
			if target.node.Attributes.Get(name) != "1" && target.host.Attributes.Get(name) != "1" {
				return fmt.Sprintf("the %s agent has not set the node attribute %s to 1 there, so the replica is broken or "+
					"lags behind. Check its replication", m.Type, name)
			}
		}
	}
	return ""
}

// electionObstacle returns the reason why the agent could not elect a successor, or "". node is the requested target.
func (s *service) electionObstacle(node string) string {
	m := s.primary().members[0]
	monitorsUnpromoted := slices.ContainsFunc(s.monitors(), func(op model.ConfiguredOp) bool {
		return op.Role() != model.RolePromoted
	})
	switch {
	case len(s.instances) < max(2, s.clone.CloneMax):
		return fmt.Sprintf("the %s agent elects a new primary only if all other instances run, "+
			"but %d of %d instances are running", m.Type, len(s.instances), s.clone.CloneMax)
	case !monitorsUnpromoted:
		return fmt.Sprintf("the %s agent elects a new primary during a monitor, but the unpromoted instances have none", m.Type)
	case node != "" && len(s.instances) > 2:
		return fmt.Sprintf("the %s agent elects the instance with the newest data, so the node cannot be chosen. "+
			"Omit the node", m.Type)
	}
	return ""
}

// monitors returns the recurring monitors of the primary's members.
func (s *service) monitors() (ops []model.ConfiguredOp) {
	for _, m := range s.primary().members {
		for _, op := range s.cluster.Ops(m) {
			if op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0 {
				ops = append(ops, op)
			}
		}
	}
	return ops
}

func isUntested(primitive *model.Resource) bool { return !primitive.Has(trait.SwitchoverTested) }
