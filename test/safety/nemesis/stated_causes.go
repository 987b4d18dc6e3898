package main

import (
	"slices"
	"strings"
	"time"

	"gpcs/test/internal/causes"
	"gpcs/test/safety/nemesis/history"
)

// truth returns the faults of the run, in the form in which they are compared with the causes that the nodes have recorded.
func (r *run) truth() causes.Truth {
	start, events := time.Now().Add(-r.Now()), r.Events()
	t := causes.Truth{MayStop: mayStop}
	for i, e := range events {
		if e.Kind != history.Fault || e.Orderly {
			continue
		}
		f := causes.Fault{Begun: start.Add(e.Begun), Recovered: time.Now()}
		if at := slices.IndexFunc(events[i:], func(e history.Event) bool { return e.Kind == history.Converge }); at >= 0 {
			f.Recovered = start.Add(events[i+at].Ended)
		}
		switch {
		case e.Name == failMonitorFault:
			f.Resource, f.Operation, f.Node = "writer", "monitor", e.Nodes[0]
		case e.Effect == history.CutsPower:
			f.Nodes = e.Nodes
		default: // a node that was cut off or paused may lose the others
			f.Nodes, f.Peers = e.Nodes, r.cluster.Nodes()
		}
		t.Faults = append(t.Faults, f)
	}
	return t
}

// mayStop reports whether a command of the run can stop a resource. The changes of the clients cannot.
func mayStop(command, _ string) bool {
	return slices.ContainsFunc([]string{"cluster stop", "node standby", "node remove"}, func(s string) bool { return strings.Contains(command, s) })
}
