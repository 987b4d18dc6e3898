package decisions

import (
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/status"
)

// Event simulates something other than a configuration change, such as a node failure. It updates the status in doc as
// the cluster would.
type Event func(doc *cib.Document, now time.Time)

// NodesStop returns an event in which the nodes request a clean shutdown.
func NodesStop(nodes []string) Event {
	return func(doc *cib.Document, now time.Time) {
		for _, node := range nodes {
			NodeAttribute(node, "shutdown", strconv.FormatInt(now.Unix(), 10))(doc, now)
		}
	}
}

// NodeAttribute returns an event in which a transient attribute of a node is set.
func NodeAttribute(node, name, value string) Event {
	return func(doc *cib.Document, _ time.Time) {
		state := cib.NodeStateByName(doc, node)
		if state == nil {
			return
		}
		for _, pair := range cib.Transient(state) {
			if cib.Name(pair) == name {
				pair.Parent().RemoveChild(pair)
			}
		}
		within := func(e *cib.Element, tag, id string) *cib.Element {
			if k := e.SelectElement(tag); k != nil {
				return k
			}
			k := cib.NewElement(tag, "id", id)
			e.AddChild(k)
			return k
		}
		id := cib.ID(state)
		set := within(within(state, "transient_attributes", id), "instance_attributes", "status-"+id)
		set.AddChild(cib.NewElement("nvpair", "id", "status-"+id+"-"+name, "name", name, "value", value))
	}
}

// NodesStart returns an event in which the nodes join the cluster. It assumes defaultTally's votes. See Tally.Start.
func NodesStart(nodes []string) Event { return (*Tally)(nil).Start(nodes) }

// NodeLost returns an event in which a node fails. It does not change the quorum; Tally.Lose does.
func NodeLost(node string) Event { return injected("node-fail", []string{node}) }

// NodesOff returns an event in which the nodes are confirmed to be down, with no active resources.
func NodesOff(nodes []string) Event { return injected("node-down", nodes) }

// Ticket returns an event in which a ticket is granted to this site or revoked.
func Ticket(id string, granted bool) Event {
	return injected(map[bool]string{true: "ticket-grant", false: "ticket-revoke"}[granted], []string{id})
}

// Quorum returns an event in which this partition gains or loses quorum.
func Quorum(has bool) Event {
	return func(doc *cib.Document, now time.Time) {
		if !has && cib.HasQuorum(doc) {
			doc.Root().CreateAttr("no-quorum-panic", "true") // as the controller does; no-quorum-policy=fence depends on it
		}
		injected("quorum", []string{strconv.FormatBool(has)})(doc, now)
	}
}

func injected(kind string, values []string) Event {
	return func(doc *cib.Document, now time.Time) {
		var events []simulate.Event
		for _, v := range values {
			events = append(events, simulate.Event{Kind: kind, Value: v})
		}
		simulate.Inject(doc, events, nil, now.Unix())
	}
}

// Cleanup returns the event of "pcs resource cleanup", which covers the whole group, clone or bundle of resource id. An
// empty id or node selects all resources or nodes. If locks is true, shutdown locks are cleared too. A request that the
// cluster would refuse has no effect.
func Cleanup(id, node string, locks bool) Event {
	return func(doc *cib.Document, now time.Time) {
		for _, owner := range historyOwners(doc, id, now) {
			_ = Refresh(doc, now, controller.Refresh{Resource: owner, Node: node, Failed: !locks})
		}
	}
}

// historyOwners returns the IDs of the histories that a cleanup of resource id clears.
func historyOwners(doc *cib.Document, id string, now time.Time) (ids []string) {
	if id == "" {
		return []string{""}
	}
	view, err := status.New(doc.Copy(), now)
	if err != nil || view.Resource(id) == nil {
		return []string{id}
	}
	for _, owner := range view.Resource(id).HistoryOwners(false) {
		ids = append(ids, owner.ID)
	}
	return ids
}

// Refresh simulates a cleanup or refresh in doc, or returns the error with which the cluster would refuse it. The probes
// that follow are assumed to find running resources still running.
func Refresh(doc *cib.Document, now time.Time, r controller.Refresh) error {
	selected, _, err := controller.Forget(doc.Copy(), now.Unix(), r)
	if err != nil {
		return err
	}
	histories, primitives := map[controller.Forgotten]bool{}, map[controller.Forgotten]bool{}
	for _, g := range selected {
		histories[g], primitives[controller.Forgotten{Resource: baseID(g.Resource), Node: g.Node}] = true, true
	}
	for _, state := range cib.NodeStates(doc) {
		node := cib.NodeName(state)
		for _, pair := range cib.Transient(state) {
			for _, prefix := range []string{"fail-count-", "last-failure-"} {
				rest, isFailure := strings.CutPrefix(cib.Name(pair), prefix)
				rsc, _, _ := strings.Cut(rest, "#")
				if isFailure && primitives[controller.Forgotten{Resource: rsc, Node: node}] && r.SelectsFailCount(cib.Name(pair)) {
					pair.Parent().RemoveChild(pair)
				}
			}
		}
		for _, history := range cib.Histories(state) {
			if histories[controller.Forgotten{Resource: cib.ID(history), Node: node}] {
				removeFailures(history, !r.Failed)
			}
		}
	}
	return nil
}

// removeFailures removes the failed operations from the history of a resource. It removes the whole history if nothing
// else is left, or if locks is true and the history holds a shutdown lock.
func removeFailures(history *cib.Element, locks bool) {
	for _, op := range cib.OperationsWithRecovered(history) {
		// A probe that found the resource active is not a failure. It may be the only record that the resource is running.
		if h := cib.ReadEntry(op); strings.Contains(h.ID, "_last_failure_") || h.ExitStatus != h.Expected && h.ExecStatus >= 0 && ophistory.IsFault(h) {
			history.RemoveChild(op)
		}
	}
	if len(cib.Operations(history)) == 0 || locks && cib.HasShutdownLock(history) {
		history.Parent().RemoveChild(history)
	}
}
