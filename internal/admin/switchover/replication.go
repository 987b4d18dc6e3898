package switchover

import (
	"fmt"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// replicationStatus returns what the member of an instance publishes. ok is false if its agent publishes nothing.
func replicationStatus(i *instance, m *model.Resource) (status postgresql.Status, ok bool) {
	return postgresql.ParseStatus(i.node.Attributes.Get(postgresql.StatusAttribute(m.ConfiguredID()))), m.Has(trait.PublishesLag)
}

// replicationObstacle returns the reason why the published status of a member rules out the target, or "".
func replicationObstacle(target *instance, m *model.Resource) string {
	status, ok := replicationStatus(target, m)
	switch score, _ := target.score(m); {
	case !ok || status.State == "":
		return ""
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
		case ok && score == postgresql.LaggingScore:
			return fmt.Sprintf("the standby has at least %s of WAL left to replay, and the outage would last until it has done so", status.Lag)
		case ok && score == postgresql.UnsoundScore:
			return "the standby's disk is almost full"
		}
	}
	return ""
}
