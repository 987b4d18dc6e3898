package deletion

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/status/decisions"
)

// interruptedDependents returns the remaining primitives that depend on the deleted ones, and that the change stops,
// moves or restarts anyway. They stop first. For example, a database whose directory changes still uses the deleted
// file system.
func interruptedDependents(doc, after *cib.Document, deleted []string, now time.Time) (ids []string, err error) {
	current, err := model.Unpack(doc, now.Unix())
	if err != nil {
		return nil, fmt.Errorf("read the CIB: %w", err)
	}
	disabled := stopmark.Without(doc)
	resource.Disable(disabled, deleted)
	ifDisabled, err := decisions.Settle(disabled, now.Unix())
	if err != nil {
		return nil, fmt.Errorf("simulate the stop: %w", err)
	}
	ifChanged, err := decisions.Settle(after.Copy(), now.Unix())
	if err != nil {
		return nil, fmt.Errorf("simulate the change: %w", err)
	}
	for _, e := range cib.Resources(after) {
		if e.Tag == "primitive" && !cib.IsFenceDevice(e) {
			ids = append(ids, cib.ID(e))
		}
	}
	independent := activeAmong(ifDisabled.End, ids)
	return slices.DeleteFunc(activeAmong(current, ids), func(id string) bool {
		return slices.Contains(independent, id) || !stopsEverywhere(current, ifChanged, id)
	}), nil
}

// stopsEverywhere reports whether a forecast stops all active instances of a primitive. A live migration is not a stop.
func stopsEverywhere(c *model.Cluster, f *decisions.Forecast, id string) bool {
	runs := func(operation string, n *model.Node) bool {
		return slices.ContainsFunc(f.Actions, func(a *graph.Action) bool {
			return a.Node == n.Name && actsOn(c, a, operation, []string{id})
		})
	}
	continues := func(n *model.Node) bool { return !runs(ophistory.Stop, n) || runs(ophistory.MigrateTo, n) }
	return !slices.ContainsFunc(c.All, func(r *model.Resource) bool {
		return r.ConfiguredID() == id && slices.ContainsFunc(r.RunningOn, continues)
	})
}

// Effects returns one sentence for each effect of a change that follows Next, in execution order.
func Effects(doc, after *cib.Document, now time.Time) (sentences []string, err error) {
	step, err := Next(doc, after, stopmark.SparesDependents, now)
	if err != nil {
		return nil, err
	}
	if step.State == Blocked || step.State == Failed {
		for _, id := range step.Stuck {
			sentences = append(sentences, id+" cannot be stopped, so the change would be refused.")
		}
		return sentences, nil
	}
	if step.State == Stopping {
		stop, err := decisions.Change(doc, step.Marked(doc), now)
		if err != nil {
			return nil, err
		}
		sentences, doc, after = stop.Changes, stop.End, after.Copy()
		after.Root().RemoveChild(after.Section("status"))
		after.Root().AddChild(doc.Section("status").Copy())
	}
	rest, err := decisions.Change(doc, after, now)
	if err != nil {
		return nil, err
	}
	return append(sentences, rest.Changes...), nil
}
