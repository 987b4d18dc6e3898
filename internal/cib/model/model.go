package model

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/slab"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/related"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/value"
)

// Role is the current or intended role of a resource.
type Role int

// Roles, in ascending order. An active instance of a promotable clone is Unpromoted or Promoted. Any other active
// resource is Started.
const (
	RoleUnknown Role = iota
	RoleStopped
	RoleStarted
	RoleUnpromoted
	RolePromoted
)

var roleNames = [...]string{"Unknown", "Stopped", "Started", "Unpromoted", "Promoted"}

// String returns the role's name as shown in status output.
func (r Role) String() string { return roleNames[r] }

// NodeKind distinguishes cluster nodes, remote nodes and guest nodes.
type NodeKind int

// Node kinds.
const (
	Member     NodeKind = iota // cluster node: runs the full cluster stack
	RemoteNode                 // reached through an ocf:pacemaker:remote resource
	GuestNode                  // runs inside a resource (remote-node meta-attribute or bundle)
)

// Node is a node together with its state from the status section.
type Node struct {
	Index int // position in Cluster.Nodes
	ID    string
	Name  string
	Kind  NodeKind

	NodeStatus
	Pending       bool // has joined the membership but not yet the process group
	StandbyOnFail bool // standby because an operation with on-fail=standby failed
	DC            bool
	ExpectedUp    bool
	Unseen        bool // the node's state is unknown, for example because it has no node_state
	FeatureSet    string
	RedHealth     bool
	YellowHealth  bool
	Connection    *Resource     // remote connection of a remote or guest node
	Active        []*Resource   // primitives active on the node, in history order
	Attributes    option.Values // transient attributes override permanent ones
	failures      option.Values // the fail-count and last-failure attributes
	Utilization   option.Values // capacity
	XML           *cib.Element
	State         *cib.Element // node_state
	Priority      int          // sum of the priorities of the resources active on the node
	BaseScore     int
	historyRead   bool
	Fenced        bool // remote node that was fenced since it was last connected
	// RemoteMaintenance is true if this remote or guest node has been notified that it is in maintenance mode.
	RemoteMaintenance bool
	InBundle          bool // bundle node: runs inside a bundle's container
	hidden            bool // bundle node whose connection resource has not been created yet
	BundleOnly        bool // only the bundle's own primitive may run on the node

	// Released and Releasing hold the IDs of primitives. See HasReleased and Releases.
	Released, Releasing []string

	// The remaining fields are set only for a node that was fenced repeatedly. See fencing_standby.go.
	Brake           fencingstandby.Brake
	StandbyByBrake  bool        // Brake is the only reason for Standby
	spared          bool        // a failed operation does not get the node fenced
	PresumedStopped []*Resource // resources that count as stopped although their probe and stop failed
	BlockedByBrake  []*Resource // resources that are blocked instead of recovered by fencing
}

// NodeStatus holds the flags that determine whether a node can run resources. The scheduler modifies a copy.
type NodeStatus struct {
	Online      bool
	Unclean     bool // must be fenced before its resources can be recovered
	Standby     bool
	Maintenance bool
	// LeftInMaintenance is true for an offline member that has stopped or was lost during a maintenance that continues. It has
	// not stopped its resources, so its history still applies.
	LeftInMaintenance bool
	// LeftRunning is true for an offline member that has stopped cluster services while resources were active.
	LeftRunning bool
	// KeepsResources is true if LeftRunning is, and the cluster cannot fence such a node. Its resources are then unmanaged
	// until the node rejoins or is confirmed to be off. It is also true for a guest node that its host has left running.
	KeepsResources bool
	// excludedOnceConnected is true for a disconnected remote or guest node whose permanent attributes put it in standby
	// or maintenance. Standby and Maintenance are set only when its state is read.
	excludedOnceConnected bool
	ShuttingDown          bool
	// FenceCause is the first reason that was found to fence the node, or nil.
	FenceCause    *cause.Cause
	RequiresReset bool // remote or guest node that must be fenced or restarted first
}

// Available reports whether the node can run resources.
func (s *NodeStatus) Available() bool {
	return s.Online && !s.Unclean && !s.ShuttingDown && !s.Standby && !s.Maintenance && !s.excludedOnceConnected
}

// Kind is the kind of a resource: primitive, group, clone or bundle.
type Kind int

// Resource kinds, from simple to complex. The order matters, because colocations are sorted by kind.
const (
	Primitive Kind = iota
	Group
	Clone
	Bundle
)

// Resource is one resource, or one instance of a clone.
type Resource struct {
	Index       int    // position in Cluster.All
	ID          string // including the instance number, if any: "db", "db:1"
	HistoryName string // ID in the operation history; empty if equal to ID
	Kind        Kind
	XML         *cib.Element // definition, merged with its template
	Class       string
	Provider    string
	Type        string
	Parent      *Resource
	Children    []*Resource
	Meta        option.Values // resolved meta-attributes, including inherited ones

	ResourceStatus
	TargetRole Role    // from target-role, RoleUnknown if not set
	RunningOn  []*Node // nodes on which the resource is active, in history order

	Maintenance    bool
	FailureIgnored bool         // failed with on-fail=ignore
	Failure        *cause.Cause // the failure that determines the response, or nil
	Removed        bool         // still in the history but no longer configured ("orphaned")
	Unique         bool         // false for an anonymous clone and its descendants
	Promotable     bool         // promotable clone or part of one
	Notify         bool
	Critical       bool
	Priority       int
	Stickiness     int
	PendingTask    string // operation in flight, "" if none; never a probe
	PendingNode    *Node
	PendingSince   int64 // Unix time
	Monitoring     bool  // a recurring monitor is in flight
	LockNode       *Node
	LockTime       int64 // Unix time at which the shutdown lock on LockNode began
	// ContainedBy is the resource that launches this one, such as the virtual machine of a guest connection, or nil.
	ContainedBy *Resource
	// containerLost is set on a guest connection that was stopped after a failure while its launcher kept running.
	containerLost bool

	CloneMax, CloneNodeMax, CloneMin int
	PromotedMax, PromotedNodeMax     int
	Interleave, Ordered              bool
	Number                           int // instance number inside its clone, -1 outside clones
	template                         *cib.Element
	MigrationThreshold               int
	failureTimeoutS                  int64
	MultipleActive                   MultipleActive
	Requires                         Requirement
	AllowMigrate                     bool
	AllowUnhealthy                   bool
	IsFenceDevice                    bool
	IsRemoteConnection               bool
	ReconnectMS                      int64
	GuestName                        string
	DanglingMigrations               []*Node // migration sources on which the resource has not been stopped yet
	PartialSource, PartialTarget     *Node
	// FailedProbeOn lists the braked nodes on which the resource may be active only because its probe failed.
	FailedProbeOn []*Node
	// MigrationSource is the online source of a migration whose migrate_from has not succeeded, or nil.
	MigrationSource    *Node
	Allowed            NodeTable   // candidate nodes and their scores, before constraints are applied
	Known              []bool      // by Node.Index: whether the resource's state on that node is known
	Fillers            []*Resource // resources that this one launches
	Utilization        option.Values
	params             []nodeParams   // cache for Params
	ops                []ConfiguredOp // cache for Ops; nil until first use
	ruleResource       *rule.Resource // cache for ruleResource
	paramsVary         *bool          // cache for ParamsVary; nil until first use
	ExclusiveDiscovery bool
	Replicas           []*Replica // bundles only
	InnerClone         *Resource  // implicit clone of a bundle's primitive, or nil
}

// nodeParams holds a resource's instance attributes on one node. If node is nil, they do not depend on a node.
type nodeParams struct {
	node *Node
	option.Values
}

// ResourceStatus holds the state of a resource as derived from the status section. The scheduler modifies a copy.
type ResourceStatus struct {
	Role         Role // current role
	NextRole     Role // intended role
	Managed      bool
	Blocked      bool // the cluster cannot recover the resource and leaves it alone
	Failed       bool
	StopIfFailed bool
	StartPending bool
}

// MultipleActive is the value of multiple-active: the response to a resource that is active on several nodes.
type MultipleActive int

const (
	StopStart MultipleActive = iota
	StopOnly
	BlockMultiple
	StopUnexpected
)

// Requirement is the value of the requires meta-attribute: the condition under which a resource may start.
type Requirement int

const (
	RequiresNothing Requirement = iota
	RequiresQuorum
	RequiresFencing
	RequiresUnfencing
)

// FailedOp is one entry of "Failed Resource Actions".
type FailedOp struct {
	Resource *Resource
	Node     *Node
	Entry    *cib.HistoryEntry
}

// FatalOp is a failed operation that bans a resource from all nodes.
type FatalOp struct {
	FailedOp
	Banned *Resource // the failed resource, or its clone
}

// Cluster is the unpacked configuration and status of a cluster.
type Cluster struct {
	Config    Config
	Nodes     []*Node     // sorted by name, with runs of digits compared as numbers
	Resources []*Resource // top-level resources, highest priority first
	All       []*Resource // all resources, by Resource.Index
	FailedOps []FailedOp  // in history order
	FatalOps  []FatalOp
	Quorate   bool
	Tickets   []*Ticket
	Now       int64 // Unix time

	doc *cib.Document
	unpackMode
	read         *option.Reader
	tags         map[string][]string
	locations    []*Location         // cache for Locations; nil until first use
	templates    map[string][]string // template ID to the IDs of its primitives; cache for members
	nodeByID     map[string]*Node
	nodeByName   map[string]*Node
	rscByID      map[string]*Resource
	RecheckBy    int64 // next Unix time at which a rule or timeout may change the model; 0 if none
	EarlyActions []EarlyAction
	// UncheckedFailures holds the last failures of connections for which UsesHostAddress is true. The scheduler clears
	// them if the address has changed.
	UncheckedFailures []FailedOp
	Unfencing         bool
	HasDevice         bool
	// expiredEntries holds the entries of recurring operations that the scheduler must reschedule: expired failures, and
	// the monitors that the failed move of a connection has cancelled.
	expiredEntries map[*cib.Element]bool
	histories      map[*cib.Element][]*cib.HistoryEntry // cache for OldestFirst
	entrySlab      slab.Of[cib.HistoryEntry]
}

// Ticket is a ticket of a multi-site cluster.
type Ticket struct {
	ID      string
	Granted bool
	Standby bool
	State   option.Values
}

// Node returns the node with the given name, or nil.
func (c *Cluster) Node(name string) *Node { return c.nodeByName[name] }

// NodeByID returns the node with the given ID, or nil.
func (c *Cluster) NodeByID(id string) *Node { return c.nodeByID[id] }

// Expired reports whether h is an outdated entry of a recurring operation, which must be rescheduled.
func (c *Cluster) Expired(h *cib.HistoryEntry) bool { return c.expiredEntries[h.XML] }

// Resource returns the resource with the given ID, or nil. The ID of a clone instance includes its number.
func (c *Cluster) Resource(id string) *Resource { return c.rscByID[id] }

// DC returns the designated controller, or nil.
func (c *Cluster) DC() *Node {
	for _, n := range c.Nodes {
		if n.DC {
			return n
		}
	}
	return nil
}

// Top returns the outermost ancestor of r, or r itself if it has none. A bundle does not count as an ancestor, so
// for a direct child of a bundle, Top returns that child.
func (r *Resource) Top() *Resource {
	for r.Parent != nil && r.Parent.Kind != Bundle {
		r = r.Parent
	}
	return r
}

// NameInHistory returns the ID under which r appears in the operation history.
func (r *Resource) NameInHistory() string {
	return cmp.Or(r.HistoryName, r.ID)
}

// status returns the ResourceStatus of r, or nil if r is nil.
func (r *Resource) status() *ResourceStatus {
	if r == nil {
		return nil
	}
	return &r.ResourceStatus
}

// Find looks up a resource by its instance ID, its ID in the operation history, or its configured ID. It returns nil if
// there is no match.
func (c *Cluster) Find(id string) *Resource {
	if r := c.Named(id); r != nil {
		return r
	}
	for _, r := range c.All {
		if r.Number >= 0 && strings.TrimSuffix(r.ID, ":"+strconv.Itoa(r.Number)) == id {
			return r
		}
	}
	return nil
}

// ConfiguredID returns the ID of r in the configuration. For a clone instance, that is the ID without the instance
// number.
func (r *Resource) ConfiguredID() string { return r.XML.SelectAttrValue("id", r.ID) }

// RelatedSets returns the sets of resources that the configuration ties to each other.
func (c *Cluster) RelatedSets() related.Sets { return related.Of(c.doc) }

// LacksDevice reports whether fencing is enabled without a fence device or watchdog. No resources are started in that
// case.
func (c *Cluster) LacksDevice() bool { return c.Config.Fencing && !c.HasDevice }

// Unhealthy reports whether n has a negative health score that applies to r.
func (c *Cluster) Unhealthy(r *Resource, n *Node) bool {
	score, _, _ := c.Health(n)
	return c.Config.HealthStrategy != "none" && !r.ToleratesUnhealthyNodes() && score < 0
}

// ToleratesUnhealthyNodes reports whether allow-unhealthy-nodes is set on r or on all of its children. The children
// matter because a cloned health agent may have the option on its primitive. That agent must keep running, because only
// it can report that the node has recovered.
func (r *Resource) ToleratesUnhealthyNodes() bool {
	return r.AllowUnhealthy ||
		len(r.Children) > 0 && !slices.ContainsFunc(r.Children, func(k *Resource) bool { return !k.ToleratesUnhealthyNodes() })
}

// Fits reports whether the total capacity of n covers the utilization of r. Other resources on n are ignored.
func (r *Resource) Fits(n *Node) bool {
	return !slices.ContainsFunc(r.Utilization, func(need value.Attr) bool { return Amount(need.Value) > Amount(n.Utilization.Get(need.Name)) })
}

// Amount parses a utilization value. It returns 0 if s is not an integer.
func Amount(s string) int {
	n, _ := strconv.Atoi(s)
	return n
}

// Considered reports whether n is a candidate node for r (in r.Allowed) before constraints are applied.
func (r *Resource) Considered(n *Node) bool { return r.Allowed[n.Index].In }
