package status

import (
	"time"

	"gpcs/internal/cib/override"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/replication"
)

// View holds all the data that the status output can show.
type View struct {
	// Live is true if the view shows the running cluster, and false if it shows a CIB file.
	Live           bool
	LocalNode      string    // the node on which the status was read; empty for a CIB file
	Now            time.Time // when the view was built; all times are printed in its time zone
	Summary        Summary
	Nodes          []*Node     // in node order
	Top            []*Resource // top-level resources in display order
	History        []NodeHistory
	Failed         []Operation    // failed operations in CIB order
	Fencing        []fence.Record // finished fencing actions, oldest first
	PendingFencing []fence.Record // fencing actions in progress
	Tickets        []Ticket
	Bans           []Ban
	Overrides      []override.Record // overrides that have an expiry time
	Weaknesses     []finding.Finding
	Unprobed       []string               // IDs of the inactive primitives that may be running, and await a probe
	Databases      []replication.Database // the resources that use ocf:gpcs:postgresql
	Unconfirmed    *unconfirmed.Record    // the change that awaits confirmation, or nil
}

// Summary holds the data of the "Cluster Summary" section.
type Summary struct {
	Stack      string // "corosync" or "unknown"
	DC         *Node  // nil if there is no DC
	DCVersion  string
	Quorate    bool
	Mixed      bool // whether the nodes have different feature sets
	LastChange Change
	Nodes      int // number of configured nodes, including remote nodes
	Instances  int // number of resource instances
	Disabled   int
	Blocked    int
	Options    Options
}

// Change describes the last configuration change. Any field may be empty.
type Change struct{ Time, User, Client, Origin string }

// Options holds the cluster properties that the status output shows.
type Options struct {
	Stonith          bool
	Symmetric        bool
	NoQuorumPolicy   string // "stop", "ignore", "freeze", "demote", "suicide"
	Maintenance      bool
	StopAll          bool
	StonithTimeoutMS int64
	PriorityDelayMS  int64
}

// NodeKind is the type of a node.
type NodeKind string

// The node types. A guest node runs inside a container or virtual machine that is itself a cluster resource.
const (
	Member NodeKind = "member"
	Remote NodeKind = "remote"
	Guest  NodeKind = "guest"
)

// Node is the status of one node.
type Node struct {
	Name, ID      string
	Kind          NodeKind
	Online        bool
	Standby       bool
	StandbyOnFail bool
	Maintenance   bool
	Pending       bool
	Unclean       bool
	Shutdown      bool
	ExpectedUp    bool
	DC            bool
	Health        string      // "green", "yellow", "red"
	FeatureSet    string      // empty if unknown
	Running       []*Resource // primitives that are active on this node
	Attributes    []Attribute // attributes to display, sorted by name
	Host          *Node       // for a guest node: the node on which its container runs
	Container     string      // for a guest node: the ID of its container

	brake *finding.Finding // nil unless the node was fenced repeatedly
}

// Attribute is a node attribute. Expected is set only for the attribute of a ping resource, and is its value when all
// hosts are reachable.
type Attribute struct {
	Name, Value string
	Expected    string
}

// Kind is the type of a resource.
type Kind string

// The kinds of resources.
const (
	Primitive Kind = "primitive"
	Group     Kind = "group"
	Clone     Kind = "clone"
	Bundle    Kind = "bundle"
)

// Resource is a resource or one instance of a clone.
type Resource struct {
	Kind     Kind
	ID       string // for display; has an instance number only in a unique clone
	Instance string // the ID with its instance number, such as "web:1"; equal to ID outside a clone
	Defined  string // the ID in the configuration
	Class    string
	Provider string
	Type     string
	Children []*Resource // group members, clone instances or the resources of a bundle's replicas
	Parent   *Resource   // nil for a top-level resource

	Role       string // "Stopped", "Started", "Unpromoted", "Promoted"
	TargetRole string // the target-role meta attribute as written, or "" if it is not set
	Pending    string // operation in progress: "Starting", "Stopping", "Migrating", ..., "Monitoring"
	Active     []*Node
	PendingOn  *Node // the node on which the pending operation of an inactive resource runs
	LockedTo   *Node // the node that holds a shutdown lock on the resource
	Probes     []FailedProbe

	Description string // from the configuration; may be empty

	Implicit       bool // true for the automatically created connection of a guest node
	Orphan         bool
	Managed        bool
	Maintenance    bool
	Blocked        bool
	Failed         bool
	FailureIgnored bool

	Unique     bool    // true for a clone or bundle with globally-unique=true
	Promotable bool    // true for a promotable clone
	Max        int     // the clone-max of a clone
	Allowed    []*Node // the nodes on which a clone may run, in node order
	Image      string  // the container image of a bundle
	Container  string  // the container engine of a bundle: "docker" or "podman"
	Replicas   []Replica

	instances []*Resource // set only in a resource that represents all instances; see View.Aggregate
}

// Replica is one container of a bundle together with its associated resources. IP, Remote and Inner may be nil.
type Replica struct {
	Number                       int
	Address                      string
	IP, Inner, Container, Remote *Resource
}

// FailedProbe is a probe that found a resource neither running nor stopped.
type FailedProbe struct {
	Node *Node
	RC   int
}

// NodeHistory is the operation history of one node.
type NodeHistory struct {
	Node      *Node
	Resources []ResourceHistory
	Known     []string // IDs of all resources with a history on the node, even if not shown
}

// ResourceHistory is the operation history of one resource on one node.
type ResourceHistory struct {
	ID          string
	Name        string // the ID in the status section, including any instance number
	Orphan      bool
	Threshold   string // migration-threshold
	FailCount   string // empty if there are no failures
	LastFailure int64  // Unix time; 0 if there are no failures
	Operations  []Operation
}

// displayName returns the name to print for the history. That is ID if operations are shown, and Name if only fail
// counts are shown.
func (h ResourceHistory) displayName(operations bool) string {
	if operations {
		return h.ID
	}
	return h.Name
}

// Operation is one entry of the operation history.
type Operation struct {
	Resource   string // the ID in the status section, including any instance number
	Node       *Node
	Key        string // such as "web_monitor_10000"; the entry's ID if it has no operation key
	NoKey      bool   // true if Key holds the entry's ID
	Call       string
	Task       string // the action name; "probe" for a monitor with interval 0
	IntervalMS int64
	RC         int
	State      int // execution status: 0 done, 2 timed out, 4 error
	Reason     string
	NoReason   bool   // the entry has no exit-reason, not even an empty one
	Changed    int64  // Unix time at which the result last changed; 0 if unknown
	ExecMS     string // execution time in ms; empty if unknown
	QueueMS    string
}

// Ticket is a booth ticket.
type Ticket struct {
	ID         string
	Granted    bool
	Standby    bool
	LastGrant  string // Unix time; empty if never granted
	Attributes []Attribute
}

// Ban is a location constraint that keeps a resource off a node.
type Ban struct {
	ID, Resource string
	Node         *Node
	Score        int
	PromotedOnly bool
}
