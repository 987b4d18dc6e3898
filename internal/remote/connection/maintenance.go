package connection

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// A node in maintenance may restart its daemon or reboot. No failure of its connection is recorded, because a failure
// would cause the node to be fenced, immediately or when maintenance ends. The node's history stays in the CIB, as it
// does after the loss of the router, and the scheduler does not recover its resources before it is reconnected or
// fenced.

// maintenanceCache caches the set of nodes in maintenance for one CIB and timestamp. Computing the set reads the whole
// CIB, and hundreds of connections may be lost at once.
type maintenanceCache struct {
	doc   *cib.Document
	nowS  int64
	nodes map[string]bool // by name
}

// inMaintenance reports whether a remote or guest node is in maintenance, or its connection or container is unmanaged.
func (c *Core) inMaintenance(now time.Time, node string) bool {
	if c.maintenance.doc != c.doc || c.maintenance.nowS != now.Unix() {
		c.maintenance = maintenanceCache{c.doc, now.Unix(), nodesInMaintenance(c.doc, now.Unix())}
	}
	return c.maintenance.nodes[node]
}

func nodesInMaintenance(doc *cib.Document, nowS int64) map[string]bool {
	if doc == nil {
		return nil
	}
	cluster, err := model.UnpackForExecution(doc, nowS)
	if err != nil {
		return nil
	}
	nodes := map[string]bool{}
	for _, n := range cluster.Nodes {
		if conn := n.Connection; conn != nil && cluster.Node(n.Name) == n {
			nodes[n.Name] = n.Maintenance || !conn.Managed || conn.ContainedBy != nil && !conn.ContainedBy.Managed
		}
	}
	return nodes
}

// release handles the loss of a connection in maintenance: it requests a stop of the connection resource.
func (c *Core) release(now time.Time, l *link) {
	for _, t := range l.polls {
		if t.op.IntervalMS == 0 { // the stop cancels recurring monitors, but waits for a probe
			c.emit(Managed{t.id, ophistory.Outcome{RC: ophistory.RCNotRunning}})
		}
	}
	l.polls, l.released, l.lostAt = nil, true, now
	c.abandon(now, l, l.unconnected())
	c.emit(Released{ophistory.Op{Rsc: l.started.Rsc, Operation: ophistory.Stop, Attrs: l.started.Attrs, TimeoutMS: l.started.TimeoutMS,
		TransitionKey: cib.TransitionKey{UUID: cib.NoTransition}.String()}})
}
