package explain

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/fence"
)

// Event simulates something other than a configuration change, such as a node failure. It updates the status in doc as
// the cluster would.
type Event func(doc *cib.Document, now time.Time)

// NodesStop returns an event in which the nodes request a clean shutdown.
func NodesStop(nodes []string) Event {
	return func(doc *cib.Document, now time.Time) {
		for _, state := range cib.NodeStates(doc) {
			if !slices.Contains(nodes, cib.NodeName(state)) {
				continue
			}
			id := cib.ID(state)
			within := func(e *cib.Element, tag, id string) *cib.Element {
				if k := e.SelectElement(tag); k != nil {
					return k
				}
				k := cib.NewElement(tag, "id", id)
				e.AddChild(k)
				return k
			}
			set := within(within(state, "transient_attributes", id), "instance_attributes", "status-"+id)
			set.AddChild(cib.NewElement("nvpair", "id", "status-"+id+"-shutdown", "name", "shutdown", "value", strconv.FormatInt(now.Unix(), 10)))
		}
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

// Cleanup returns an event that clears the failures of resource id on a node. An empty id or node selects all resources
// or nodes. Running resources are assumed to keep running. If locks is true, shutdown locks are cleared too. The
// history of resources that may be running on an unreachable remote node is kept.
func Cleanup(id, node string, locks bool) Event {
	return func(doc *cib.Document, now time.Time) {
		concerns := func(rsc string) bool { return id == "" || within(doc, rsc, id) }
		unseen := fence.UnreachableRemoteFilter(doc.Copy(), now.Unix())
		for _, state := range cib.NodeStates(doc) {
			if node != "" && cib.NodeName(state) != node {
				continue
			}
			for _, pair := range cib.Transient(state) {
				name := cib.Name(pair)
				for _, prefix := range []string{"fail-count-", "last-failure-"} {
					if rest, ok := strings.CutPrefix(name, prefix); ok {
						if rsc, _, _ := strings.Cut(rest, "#"); concerns(rsc) {
							pair.Parent().RemoveChild(pair)
						}
					}
				}
			}
			for _, history := range cib.Histories(state) {
				if !concerns(cib.ID(history)) || unseen(state, history) {
					continue
				}
				for _, op := range cib.Operations(history) {
					// A probe that found the resource active is not a failure. It may be the only record that the
					// resource is running.
					if h := cib.ReadEntry(op); strings.Contains(h.ID, "_last_failure_") || h.ExitStatus != h.Expected && h.ExecStatus >= 0 && ophistory.IsFault(h) {
						history.RemoveChild(op)
					}
				}
				if len(cib.Operations(history)) == 0 || locks && cib.HasShutdownLock(history) {
					history.Parent().RemoveChild(history)
				}
			}
		}
	}
}

// within reports whether rsc, a resource ID from the operation history, is the resource other or one of its members.
func within(doc *cib.Document, rsc, other string) bool {
	rsc, _, _ = strings.Cut(rsc, ":")
	return rsc == other || slices.Contains(cib.PrimitiveIDs(doc, other), rsc)
}
