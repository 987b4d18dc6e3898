package replication

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/report"
)

// SlotText returns a noun phrase such as "the replication slots a and b".
func SlotText(names postgresql.Names) string {
	if list := names.List(); len(list) > 1 {
		return "the replication slots " + report.JoinAnd(list)
	}
	return "the replication slot " + string(names)
}

// checkSlots reports the slots of consumers that a failover would lose, and the unused ones.
func (r *reader) checkSlots() {
	id, primary := r.db.ID, r.db.Primary
	if primary == "" {
		return
	}
	slots := r.cluster.Node(primary).Status.Slots
	if slots.Bound != "" {
		r.report(Problem{Kind: SlotAtRisk, Summary: "A failover of " + id + " would lose " + SlotText(slots.Bound),
			Detail: "PostgreSQL copies a logical slot only from version 17 on, and only if it has the option failover",
			Steps: []string{"on PostgreSQL 17 or later, set that option, as with ALTER SUBSCRIPTION ... SET (failover = true)",
				"plan to load the consumer's data again after each failover or switchover"}})
	}
	if slots.Lost != "" {
		r.report(Problem{Kind: SlotLost, Node: primary, Summary: fmt.Sprintf("%s has lost %s", id, SlotText(slots.Lost)),
			Detail: primary + " had no usable copy when it became the primary",
			Steps:  []string{"create the slot again, and check its consumer for missed changes", "if it is no longer needed, this report ends after a day"}})
	}
	if slots.Invalid != "" {
		r.report(Problem{Kind: SlotLost, Summary: fmt.Sprintf("PostgreSQL has invalidated %s of %s", SlotText(slots.Invalid), id),
			Detail: "the primary no longer has the changes that the consumer needs, usually because it was away for more than max_wal_keep",
			Steps:  []string{"drop the slot on " + primary + ". If it is still needed, create it again, and load the consumer's data again"}})
	}
	if slots.Stalled != "" {
		r.report(Problem{Kind: ConsumerStalled, Node: primary,
			Summary: fmt.Sprintf("No consumer of %s has continued with %s", id, SlotText(slots.Stalled)),
			Detail: fmt.Sprintf("it may be down, or have WAL beyond the fork at %s, where %s began timeline %d",
				r.cluster.Record.Timeline.Begin, primary, r.cluster.Record.Timeline.ID),
			Steps: []string{"read the consumer's log, and check that it connects to the primary",
				"if it is beyond the fork, run pg_rewind on a replica, or move the files from the fork on out of pg_receivewal's directory"}})
	}
	for _, i := range r.db.Instances {
		status := r.cluster.Node(i.Node).Status.Slots
		if i.State == postgresql.Streaming && !i.Reporting {
			r.checkCopies(i.Node, status)
		}
		if status.Unused != "" && i.Role != RoleNone {
			r.reportUnusedSlots(i, status.Unused)
		}
	}
}

func (r *reader) checkCopies(node string, status postgresql.SlotStatus) {
	missing := r.cluster.SlotsAtRisk(node)
	if missing == "" {
		if status.Error != "" {
			r.report(Problem{Kind: SlotUnused, Node: node, Summary: fmt.Sprintf("The slots of %s on %s keep old WAL", r.db.ID, node),
				Detail: status.Error, Steps: []string{"correct that in PostgreSQL on " + node}})
		}
		return
	}
	p := Problem{Kind: SlotAtRisk, Node: node, Summary: fmt.Sprintf("A failover of %s to %s would lose %s", r.db.ID, node, SlotText(missing)),
		Detail: "a standby gets a usable copy only after the slot's consumer has caught up with it",
		Steps:  []string{"start the consumer, and let it catch up", "check the server's log on " + node}}
	switch {
	case status.Error != "":
		p.Detail, p.Steps = status.Error, []string{"correct that in PostgreSQL on " + node}
	case status.IsCatchingUp:
		p.Kind, p.Detail, p.Steps = SlotPending, "the standby is still copying it", []string{"wait a minute"}
	case !status.IsIncomplete:
		p.Kind, p.Detail, p.Steps = SlotPending, "the standby has not begun to copy it", []string{"wait a minute, and check that " + node + " runs the same gpcs"}
	}
	r.report(p)
}

func (r *reader) reportUnusedSlots(i Instance, names postgresql.Names) {
	p := Problem{Kind: SlotUnused, Node: i.Node, Summary: fmt.Sprintf("Nothing uses %s of %s on %s", SlotText(names), r.db.ID, i.Node),
		Detail: "an unused slot keeps WAL until it becomes invalid, and can hold back vacuum on the primary",
		Steps: []string{"start its consumer, or point it to the primary",
			fmt.Sprintf("if it is no longer needed, run on %s: SELECT pg_drop_replication_slot('%s')", i.Node, names.List()[0])}}
	if i.Role != RolePrimary {
		p.Steps = slices.Replace(p.Steps, 0, 1, "if its consumer still needs it, create it on the primary, and check the consumer for missed changes")
	}
	r.report(p)
}
