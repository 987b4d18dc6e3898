// Package graph defines the transition graph: the actions that the scheduler wants to run, and their order. The
// scheduler (engine/sched) builds the graph and the transition engine (engine/transition) executes it. Neither package
// imports the other.
//
// The structure matches Pacemaker's transition_graph. A graph consists of synapses, and the actions of a synapse run
// once all its inputs are confirmed.
package graph

import (
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// Kind is the type of an action. It determines which component runs the action.
type Kind string

// The action kinds, named after their XML elements.
const (
	RscOp   Kind = "rsc_op"       // a resource operation that an agent runs on a node
	Pseudo  Kind = "pseudo_event" // an ordering point that runs nothing
	Cluster Kind = "crm_event"    // one of the operations below
)

// Names of the operations that the cluster performs without a resource agent.
const (
	Fence          = "stonith" // also used for unfencing
	Shutdown       = "do_shutdown"
	ClearFailCount = "clear_failcount"
	DeleteHistory  = "lrm_delete"
	Maintenance    = "maintenance_nodes" // a pseudo action; see NeedsCIBUpdate
	// Release is a pseudo action that stands for the end of a lost node's lease. The node has then stopped the
	// primitives that its attribute ReleasedAttr lists. It takes the place of the node's fencing for those.
	Release = "release"
)

// ReleasedAttr is the attribute of a Release that lists its primitives, separated by spaces.
const ReleasedAttr = "CRM_meta_released"

// Graph is one transition.
type Graph struct {
	ID             int    // sequence number within one scheduler process, starting at 1
	ClusterDelayMS int64  // extra time allowed for a reply over the network
	ClusterDelay   string // cluster-delay as configured ("60s")
	StonithTimeout string // fencing-timeout as configured ("60s")
	StonithMS      int64  // fencing timeout in milliseconds
	BatchLimit     int    // maximum concurrent actions in the cluster; 0 means no limit
	MigrationLimit int    // maximum concurrent migrations per node; -1 means no limit
	FailedStart    string // fail count set by a failed start: "INFINITY" or "1"
	FailedStop     string // fail count set by a failed stop: "INFINITY"
	RecheckByS     int64  // Unix time by which the scheduler must run again, or 0
	Synapses       []*Synapse
}

// Synapse is a set of actions and the inputs that must be confirmed before they run.
type Synapse struct {
	ID       int
	Priority int
	Actions  []*Action // the scheduler always generates exactly one
	Inputs   []int     // action IDs in ascending order
}

// Action is one step of a transition.
type Action struct {
	ID           int
	Kind         Kind
	Operation    string // "start", "monitor", "stonith", "running"
	Key          string // "vip_monitor_10000"
	InternalKey  string // set if the history records the resource under a different name
	Node         string // on_node: the node name
	NodeID       string // on_node_uuid
	Router       string // member that hosts the connection, for an action on a remote node
	Rsc          *Resource
	Attrs        []value.Attr // sorted by name, as sent to the executor
	Downed       []string     // IDs of the nodes that the action is expected to take down
	Maintenance  []value.Attr // node ID to "0" or "1", for the maintenance_nodes operation
	ShutdownLock string
	Cause        *cause.Cause // of a fencing; not part of the XML
}

// Resource identifies the resource instance that an action operates on.
type Resource struct {
	ID       string
	LongID   string // set for instances of anonymous clones
	Class    string // "ocf", "systemd", "lsb", "stonith"
	Provider string // "heartbeat"
	Type     string // "IPaddr2"
}

// ReturningAddress is an attribute that the DC adds to the stop of a virtual IP whose resource is expected to start on the
// same node again. Its value is the parameter ip of that start. The stop keeps the connections of that address.
const ReturningAddress = "CRM_meta_gpcs_returning_address"

// Value returns the value of a named attribute, or "".
func Value(attrs []value.Attr, name string) string {
	for _, a := range attrs {
		if a.Name == name {
			return a.Value
		}
	}
	return ""
}

// Attr returns the value of a named attribute of the action, or "".
func (a *Action) Attr(name string) string { return Value(a.Attrs, name) }

// RemoteConnection reports whether the resource is the connection to a remote node.
func (r Resource) RemoteConnection() bool {
	return trait.Remote.Is(r.Class, r.Provider, r.Type)
}

// NeedsCIBUpdate reports whether a is a pseudo action whose effect must be recorded in the CIB before the transition
// continues. There are three such actions: fencing a guest node by stopping its host resource, changing the
// maintenance state of remote nodes, and the release by a lost node.
func (a *Action) NeedsCIBUpdate() bool {
	return a.Kind == Pseudo && (a.Operation == Fence || a.Operation == Maintenance || a.Operation == Release)
}
