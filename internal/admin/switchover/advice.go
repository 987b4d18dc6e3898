package switchover

import (
	"fmt"
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// The cluster cannot recover by itself from a promotion that the pgsql agent has begun. The demotion has stopped the
// old primary and left its lock file. Before the agent promotes the target, it creates a lock file there too, and marks
// all other instances as outdated. After a failure, no instance may both start and be promoted. Only an administrator
// can tell whether the target's data is intact and whether it has accepted writes.

// RejoinAdvice returns the steps that bring back the instance of the old primary, or a primary if there is none.
func (o *Outcome) RejoinAdvice() string {
	source := o.plan.before.primary()
	locking := slices.IndexFunc(source.members, func(m *model.Resource) bool { return m.Has(trait.LocksOldPrimary) })
	switch {
	case locking < 0:
		return fmt.Sprintf("See 'pcs why %s'. After you have fixed a failure, %s.",
			o.plan.Resource, o.cleanupStep(source))
	case o.Primary == "":
		return o.lockedAdvice(source.members[locking])
	}
	return "To rejoin it, replace its data with a pg_basebackup of the primary, remove the agent's PGSQL.lock, and " +
		o.cleanupStep(source) + "."
}

func (o *Outcome) cleanupStep(i *instance) string {
	return fmt.Sprintf("run 'pcs resource cleanup %s node=%s'", o.plan.Resource, i.node.Name)
}

// lockedAdvice returns the steps that lead to a primary after the pgsql agent of m has locked the old one.
func (o *Outcome) lockedAdvice(m *model.Resource) string {
	const keep = "Keep its data, which may be the newest. "
	source, target := o.plan.before.primary(), o.plan.before.on(o.plan.To)
	n := o.after.cluster.Node(target.node.Name)
	switch {
	case o.after.on(o.plan.To) != nil:
		return keep + fmt.Sprintf("Do not remove a PGSQL.lock yet. The instance on %s is running, and the agent can "+
			"still elect it at its next monitors. Watch 'pcs status'.", o.plan.To)
	case n == nil || !n.Online || n.Unclean || !o.after.takeoverFailed(n):
		return keep + "Before you remove the agent's PGSQL.lock on any node, " +
			"find out which server has the latest WAL position."
	}
	return keep + fmt.Sprintf("The promotion on %[1]s has failed. The agent has locked both nodes and marked the "+
		"other instances as outdated, so the cluster will not recover by itself. Unlock only one node:\n"+
		"  To complete the switchover, fix the cause on %[1]s, remove PGSQL.lock there, and %[2]s.\n"+
		"  To go back, make sure that no client has written to %[1]s. Then remove PGSQL.lock on %[3]s, "+
		"run 'pcs node attribute %[4]s %[5]s-data-status=LATEST', and %[6]s.",
		o.plan.To, o.cleanupStep(target), o.plan.From, source.node.Name, m.ConfiguredID(), o.cleanupStep(source))
}
