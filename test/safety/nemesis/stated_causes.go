package main

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gpcs/test/internal/causes"
	"gpcs/test/safety/oracle"
)

// truth returns the faults of the run, in the form in which they are compared with the causes that the nodes have recorded.
func (r *run) truth() causes.Truth {
	start := time.Now().Add(-r.Now())
	t := causes.Truth{MayStop: mayStop}
	for _, i := range r.injections {
		f := causes.Fault{Begun: start.Add(i.began), Recovered: start.Add(cmp.Or(i.recovered, r.Now()))}
		switch {
		case i.orderly:
			continue
		case i.name == failMonitorFault:
			f.Resource, f.Operation, f.Node = "writer", "monitor", i.nodes[0]
		case i.effect == oracle.Loss:
			f.Nodes = i.nodes
		default: // a node that was cut off or paused may lose the others
			f.Nodes, f.Peers = i.nodes, r.cluster.Nodes()
		}
		t.Faults = append(t.Faults, f)
	}
	return t
}

// mayStop reports whether a command of the run can stop a resource. The changes of the clients cannot. The end of a
// maintenance releases the stops that the maintenance has deferred.
func mayStop(command, _ string) bool {
	stopping := []string{"cluster stop", "node standby", "node remove", "node unmaintenance", "maintenance-mode=false"}
	return slices.ContainsFunc(stopping, func(s string) bool { return strings.Contains(command, s) })
}
