package switchover

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/replication"
)

// replicationStatus returns what the member of an instance publishes. ok is false if its agent publishes nothing.
func replicationStatus(i *instance, m *model.Resource) (status postgresql.Status, ok bool) {
	return postgresql.ParseStatus(i.node.Attributes.Get(postgresql.StatusAttribute(m.ConfiguredID()))), m.Has(trait.PublishesLag)
}

// replicationObstacle returns the reason why the published status of a member rules out the target, or "".
func (s *service) replicationObstacle(target *instance, m *model.Resource) string {
	status, ok := replicationStatus(target, m)
	switch score, _ := target.score(m); {
	case !ok || status.State == "":
		return ""
	case slices.Contains(postgresql.ReportingNodes(s.cluster.Params(m, nil).Get("reporting_nodes")), target.node.Name):
		return "it is a reporting standby"
	case status.State != postgresql.Streaming:
		return fmt.Sprintf("the standby is %s, and does not stream from the primary. See 'pcs postgresql status'", status.State)
	case !status.IsSound():
		return "the standby is not ready to be the primary. 'pcs postgresql status' shows why"
	case score <= 0:
		return "the standby is not in the synchronous set yet. Try again in a few seconds"
	}
	return ""
}

// drawback returns a clause that says why the replica on a node is a poor target, or "".
func (s *service) drawback(node string) string {
	target := s.on(node)
	if target == nil {
		return ""
	}
	for _, m := range target.members {
		score, _ := target.score(m)
		switch status, ok := replicationStatus(target, m); {
		case ok && (score == postgresql.LaggingScore || score == postgresql.SlotlessLaggingScore):
			return fmt.Sprintf("the standby has at least %s of WAL left to replay, and the outage would last until it has done so", status.Lag)
		case ok && score == postgresql.UnsoundScore:
			return "the standby's disk is almost full"
		}
	}
	return ""
}

// hostWarnings names what the target's host lacks.
func (p *Plan) hostWarnings() (texts []string) {
	if db := replication.Find(replication.Read(p.before.cluster), p.Resource); db != nil {
		for _, problem := range db.Problems {
			if problem.Kind == replication.ReplicaDiffers && problem.Node == p.To {
				texts = append(texts, problem.Text()+".")
			}
		}
	}
	return texts
}

// PendingSlots names the replication slots that the target is about to get, or returns "".
func (p *Plan) PendingSlots() string {
	target := p.before.on(p.To)
	if target == nil {
		return ""
	}
	for _, m := range target.members {
		primary, _ := replicationStatus(p.before.primary(), m)
		standby, _ := replicationStatus(target, m)
		missing := primary.Slots.Following.Without(standby.Slots.Following)
		if missing != "" && (standby.Slots.IsCatchingUp || !standby.Slots.IsIncomplete) {
			return replication.SlotText(missing)
		}
	}
	return ""
}
