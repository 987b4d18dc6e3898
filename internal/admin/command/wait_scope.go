package command

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/sched"
)

// Bystanders holds the IDs of the top-level resources that a command need not wait for. They already had pending
// actions before the command, and nothing links them to the command's resources. The command therefore still waits for
// every action that it causes.
type Bystanders map[string]bool

// FindBystanders returns the bystanders of a command on the resources ids. doc is the CIB before the command's change.
func FindBystanders(doc *cib.Document, ids []string, now time.Time) Bystanders {
	busy, ok := busyResources(doc, now)
	// With utilization, any resource can take the capacity that another one needs.
	if !ok || len(busy) == 0 || option.Read(doc, now.Unix()).Choice("placement-strategy") != "default" {
		return nil
	}
	linked := linkedIDs(doc, ids)
	maps.DeleteFunc(busy, func(id string, _ bool) bool { return linked[id] })
	return busy
}

// busyResources returns the IDs of the top-level resources that have an action in flight or scheduled. It returns false
// if an action may concern any resource, as fencing or a connection to a remote node does.
func busyResources(doc *cib.Document, now time.Time) (map[string]bool, bool) {
	result, err := sched.Schedule(doc, sched.Options{Now: now.Unix()})
	if err != nil {
		return nil, false
	}
	var ids []string
	for _, s := range result.Graph.Synapses {
		for _, a := range s.Actions {
			switch {
			case a.Kind == graph.Pseudo:
			case a.Rsc == nil:
				return nil, false
			default:
				ids = append(ids, a.Rsc.ID)
			}
		}
	}
	for _, state := range cib.NodeStates(doc) {
		for _, history := range cib.Histories(state) {
			if slices.ContainsFunc(cib.Operations(history), func(op *cib.Element) bool { return cib.ReadEntry(op).ExecStatus == cib.ExecPending }) {
				ids = append(ids, cib.ID(history))
			}
		}
	}
	busy := map[string]bool{}
	for _, id := range slices.Compact(ids) {
		r := result.Cluster.Find(model.BaseName(id))
		if r == nil || r.IsRemoteConnection {
			return nil, false
		}
		busy[r.Top().ConfiguredID()] = true
	}
	return busy, true
}

// linkedIDs returns ids and all IDs that are linked to them, directly or transitively, by groups, clones, bundles,
// templates, tags, or constraints between resources.
func linkedIDs(doc *cib.Document, ids []string) map[string]bool {
	links := map[string][]string{}
	link := func(a, b string) {
		if a != "" && b != "" {
			links[a], links[b] = append(links[a], b), append(links[b], a)
		}
	}
	for _, r := range cib.Resources(doc) {
		link(cib.ID(r), cib.Value(r, "template"))
		if cib.IsResource(r.Parent()) {
			link(cib.ID(r), cib.ID(r.Parent()))
		}
	}
	for _, e := range doc.Configuration().FindElements("./*/*") {
		if !cib.IsTag(e, "tag", "rsc_order", "rsc_colocation") {
			continue
		}
		for _, name := range strings.Fields("rsc with-rsc first then") {
			link(cib.ID(e), cib.Value(e, name))
		}
		for _, ref := range slices.Concat(e.SelectElements("obj_ref"), e.FindElements("resource_set/resource_ref")) {
			link(cib.ID(e), cib.ID(ref))
		}
	}
	linked := map[string]bool{}
	for queue := slices.Clone(ids); len(queue) > 0; queue = queue[1:] {
		if !linked[queue[0]] {
			linked[queue[0]] = true
			queue = append(queue, links[queue[0]]...)
		}
	}
	return linked
}

// bystanderPollInterval is how often WaitIdle checks whether all pending actions belong to bystanders.
const bystanderPollInterval = time.Second

// WaitIdle is like env.WaitIdle, but also returns true once only bystanders have pending actions.
func (b Bystanders) WaitIdle(ctx context.Context, env Env, timeout time.Duration) (bool, error) {
	if len(b) == 0 {
		return env.WaitIdle(ctx, timeout)
	}
	for deadline := env.Clock().Add(timeout); timeout > 0; timeout = min(timeout-bystanderPollInterval, deadline.Sub(env.Clock())) {
		if idle, err := env.WaitIdle(ctx, min(timeout, bystanderPollInterval)); idle || err != nil {
			return idle, err
		}
		doc, err := env.ReadCIB(ctx)
		if err != nil {
			continue // for example during the election of a DC; WaitIdle reports a persistent error
		}
		if busy, _ := busyResources(doc, env.Clock()); len(busy) > 0 {
			if maps.DeleteFunc(busy, func(id string, _ bool) bool { return b[id] }); len(busy) == 0 {
				return true, nil
			}
		}
	}
	return false, nil
}
