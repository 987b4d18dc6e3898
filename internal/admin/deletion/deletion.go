// Package deletion decides how a configuration change stops the resources that it deletes. It does no I/O.
//
// If resources were deleted while they run, their order constraints and timeouts would be deleted with them. A change
// therefore first sets the marks of package cib/stopmark, and is stored when the marked resources have stopped. Delete,
// undo, config apply and the DC's rollback all follow Next.
package deletion

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/trait"
	"gpcs/internal/engine/sched"
	"gpcs/internal/status/decisions"
)

// State says whether a change can be stored.
type State int

// The states of a change.
const (
	// Ready means that none of the deleted resources is active.
	Ready State = iota
	// Probing is like Ready, but a probe may still find one of them.
	Probing
	// Stopping means that the cluster stops resources once Step.Marks are set.
	Stopping
	// Unmanaged means that the resources stay active because the cluster does not manage some of them.
	Unmanaged
	// Blocked means that the cluster cannot stop the resources now, for example without quorum.
	Blocked
	// Failed means that the resources stay active because a stop has failed.
	Failed
)

// Step describes what must happen before a change is stored.
type Step struct {
	State State
	// Marks lists the resources to mark. These are the deleted resources, and their dependents that the change stops or
	// restarts anyway.
	Marks []string
	Kind  stopmark.Kind
	// Active is the subset of Marks that is active, and Stuck the subset that would stay active.
	Active, Stuck []string
	// Failure describes the failed stop in the state Failed.
	Failure string
}

// Next returns the next step from the CIB doc to the configuration of after. It depends only on its arguments, so a new
// DC continues where the previous one was lost. doc may have the marks of an earlier step, and after must not have them.
//
// Dependents are spared if kind says so, unless storage is deleted. Its stop would fail while they use it.
func Next(doc, after *cib.Document, kind stopmark.Kind, now time.Time) (Step, error) {
	s := Step{Marks: deletedIDs(doc, after), Kind: kind}
	if len(s.Marks) == 0 {
		return s, nil
	}
	current, err := sched.Schedule(doc, sched.Options{Now: now.Unix()})
	if err != nil {
		return s, fmt.Errorf("run the scheduler: %w", err)
	}
	if len(activeAmong(current.Cluster, s.Marks)) == 0 {
		if awaitsProbe(current, s.Marks) {
			s.State = Probing
		}
		return s, nil
	}
	if slices.ContainsFunc(current.Cluster.All, func(r *model.Resource) bool { return isStorage(r) && ownerAmong(r, s.Marks) != "" }) {
		s.Kind = stopmark.StopsDependents
	}
	if s.Kind == stopmark.SparesDependents {
		dependents, err := interruptedDependents(doc, after, s.Marks, now)
		if err != nil {
			return s, err
		}
		s.Marks = append(s.Marks, dependents...)
	}
	slices.Sort(s.Marks)
	forecast, err := decisions.Settle(s.Marked(doc), now.Unix())
	if err != nil {
		return s, fmt.Errorf("simulate the stop: %w", err)
	}
	s.Active, s.Stuck = activeAmong(current.Cluster, s.Marks), activeAmong(forecast.End, s.Marks)
	s.classify(current.Cluster, forecast)
	return s, nil
}

// Marked returns a copy of doc with the marks of s.
func (s Step) Marked(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	stopmark.Set(doc, s.Marks, s.Kind)
	return doc
}

// classify sets State and Failure for a step with active resources.
func (s *Step) classify(c *model.Cluster, forecast *decisions.Forecast) {
	hasBegun, hasManaged, hasUnmanaged := false, false, false
	for _, r := range c.All {
		if isActive(r) && ownerAmong(r, s.Stuck) != "" {
			isManaged := r.Managed && (c.HasDevice || !c.Config.Fencing)
			hasManaged, hasUnmanaged = hasManaged || isManaged, hasUnmanaged || !isManaged
			hasBegun = hasBegun || stopmark.Has(r.XML)
		}
	}
	for _, f := range c.FailedOps {
		// A resource that was already blocked counts as unmanaged, unless others have to wait for it.
		if f.Entry.Task == ophistory.Stop && f.Resource.Blocked && ownerAmong(f.Resource, s.Stuck) != "" &&
			(hasBegun || hasManaged) {
			s.Failure = fmt.Sprintf("%s failed to stop on %s", f.Resource.ConfiguredID(), f.Node.Name)
		}
	}
	stopsOne := func(a *graph.Action) bool { return actsOn(c, a, ophistory.Stop, s.Active) }
	switch {
	case s.Failure != "":
		s.State = Failed
	case len(s.Stuck) < len(s.Active) || slices.ContainsFunc(forecast.Actions, stopsOne):
		s.State = Stopping
	case hasUnmanaged:
		s.State = Unmanaged
	default:
		s.State = Blocked
	}
}

// deletedIDs returns the primitives and bundles that only doc has. Fence devices need no orderly stop.
func deletedIDs(doc, after *cib.Document) (ids []string) {
	remains := map[string]bool{}
	for _, e := range cib.Resources(after) {
		remains[e.Tag+" "+cib.ID(e)] = true
	}
	for _, e := range cib.Resources(doc) {
		if cib.IsTag(e, "primitive", "bundle") && !remains[e.Tag+" "+cib.ID(e)] && !cib.IsFenceDevice(e) {
			ids = append(ids, cib.ID(e))
		}
	}
	return ids
}

// isStorage reports whether r cannot stop while another resource uses it.
func isStorage(r *model.Resource) bool {
	return r.Has(trait.StopsAfterUsers) || r.Class == "systemd" && strings.HasSuffix(r.Type, ".mount")
}

func isActive(r *model.Resource) bool {
	return r.Kind == model.Primitive && (len(r.RunningOn) > 0 || r.PendingTask != "")
}

// ownerAmong returns the ID of r or of its nearest ancestor that is among ids, or "". r may be nil.
func ownerAmong(r *model.Resource, ids []string) string {
	for ; r != nil; r = r.Parent {
		if slices.Contains(ids, r.ConfiguredID()) {
			return r.ConfiguredID()
		}
	}
	return ""
}

// activeAmong returns the sorted subset of ids that is active.
func activeAmong(c *model.Cluster, ids []string) (active []string) {
	for _, r := range c.All {
		if id := ownerAmong(r, ids); id != "" && isActive(r) {
			active = append(active, id)
		}
	}
	slices.Sort(active)
	return slices.Compact(active)
}

func actsOn(c *model.Cluster, a *graph.Action, operation string, ids []string) bool {
	return a.Rsc != nil && a.Operation == operation && ownerAmong(c.Find(model.BaseName(a.Rsc.ID)), ids) != ""
}

// awaitsProbe reports whether one of the inactive resources is about to be probed. After a restart of gpcsd, a running
// resource looks stopped until then.
func awaitsProbe(plan *sched.Result, ids []string) bool {
	for _, synapse := range plan.Graph.Synapses {
		for _, a := range synapse.Actions {
			if actsOn(plan.Cluster, a, ophistory.Monitor, ids) {
				return true
			}
		}
	}
	return false
}
