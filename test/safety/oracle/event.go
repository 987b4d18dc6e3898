package oracle

import "time"

// Event is one observation, or one input of the test. Its Kind says which of the other fields apply. Events must be added in the
// order of At.
type Event struct {
	At   time.Duration `json:"at"` // since the start of the history
	Kind Kind          `json:"kind"`

	Node     string `json:"node,omitempty"`
	Resource string `json:"resource,omitempty"`
	// Name is the action of a Call or a Fence. Otherwise it describes the event for people.
	Name string `json:"name,omitempty"`
	// Detail holds the parameters of a Call.
	Detail string `json:"detail,omitempty"`
	// ID identifies a fault or a change.
	ID string `json:"id,omitempty"`

	Cluster    *Cluster   `json:"cluster,omitempty"`
	Resources  []Resource `json:"resources,omitempty"`
	Effect     Effect     `json:"effect,omitempty"`
	Scope      Scope      `json:"scope,omitzero"`
	Assumption Assumption `json:"assumption,omitempty"`
	// Tolerated is the longest silence that the cluster must tolerate. In a Fault, it replaces a higher Cluster.Tolerated.
	Tolerated time.Duration `json:"tolerated,omitempty"`

	// StopsClock is true in a Pause that stops the machine's clocks and its watchdog. LongestLease, in the Resume after
	// such a pause, is the longest time for which the node can renew its lease without its peers and the qnetd server.
	StopsClock   bool          `json:"stops_clock,omitempty"`
	LongestLease time.Duration `json:"longest_lease,omitempty"`

	// Began is when a client sent its request. At is when it got the response, or gave up.
	Began   time.Duration `json:"began,omitempty"`
	Outcome Outcome       `json:"outcome,omitempty"`
	// Values holds the values that a client wrote or read, by key.
	Values map[string]string `json:"values,omitempty"`
	// Present and Saved list the IDs of the changes that are in the CIB, and in 'pcs cluster lost-changes'.
	Present []string `json:"present,omitempty"`
	Saved   []string `json:"saved,omitempty"`
}

// Kind is the kind of an Event.
type Kind string

// The configuration.
const (
	Setup  Kind = "setup"  // Cluster describes the cluster from now on
	Config Kind = "config" // Resources describes the resources from now on
)

// What agents and devices see.
const (
	Active     Kind = "active"      // Resource may do its work on Node from now on; see Promoted
	Inactive   Kind = "inactive"    // it has ended
	Call       Kind = "call"        // the cluster has begun the action Name for Resource on Node; monitors are omitted
	Fence      Kind = "fence"       // the cluster has told a device to fence Node, or Node has reset itself (Name is Reset)
	PowerOff   Kind = "power-off"   // Node is off, which ends its resources
	PowerOn    Kind = "power-on"    // Node boots and starts its cluster services
	StorageOff Kind = "storage-off" // a fabric device has cut Node off
	StorageOn  Kind = "storage-on"
	DaemonDown Kind = "daemon-down" // gpcsd on Node is dead or paused
	DaemonUp   Kind = "daemon-up"
	Pause      Kind = "pause" // the machine Node is paused, with its resources; see pauses.go
	Resume     Kind = "resume"
	Exchange   Kind = "exchange" // since its Resume, Node has heard from a peer that has quorum without it
)

// What the test does.
const (
	Fault    Kind = "fault"     // the fault ID begins; Effect and Scope describe it
	FaultEnd Kind = "fault-end" // the fault ID has ended
	Cause    Kind = "cause"     // a command or a failed operation explains the actions within Scope in this period
	Leave    Kind = "leave"     // an administrator stops the cluster services of Node
	Join     Kind = "join"      // an administrator starts them
	// Waiver reports that the test breaks an Assumption for Resource, or for all resources if that is "". It lasts until a
	// Rest at which no member has left and no resource is active twice.
	Waiver Kind = "waiver"
)

// What clients see.
const (
	Change Kind = "change" // a client has requested the change ID, with an Outcome
	Stored Kind = "stored" // the recovered cluster has decided on all changes so far; see Present and Saved
	Write  Kind = "write"  // a client has set Values, with an Outcome; the values of a key must be distinct
	Read   Kind = "read"   // a client has read Values from a partition with a majority
	Report Kind = "report" // the cluster has sent the alert Name, or shows the line Name in its status; see Compare
	// Unrest reports that something which can run does not, or that the cluster is still busy. Name says what.
	Unrest Kind = "unrest"
	// Rest reports that everything which can run does so, and that the cluster is idle. It ends a period.
	Rest Kind = "rest"
)

// The actions that the oracle judges. A Call may have other names too.
const (
	Start    = "start"
	Promote  = "promote"
	Stop     = "stop"
	Demote   = "demote"
	Migrate  = "migrate_to"
	Withdraw = "withdraw" // a virtual IP was removed without a stop
	Reset    = "reset"
)

// Crash is the Name of a DaemonDown event if gpcsd was killed. AlertPrefix begins the Name of a Report about an alert.
const (
	Crash       = "crash"
	AlertPrefix = "alert: "
)

// Promoted returns the name under which the promoted role of a resource is a resource of its own. The calls Promote and
// Demote use that name too.
func Promoted(resource string) string { return resource + promotedSuffix }

const promotedSuffix = "/promoted"

// Cluster holds the settings on which the guarantees depend.
type Cluster struct {
	Members []string `json:"members"`
	Fencing bool     `json:"fencing,omitempty"`
	// MaySplit is true if two partitions can both run resources without fencing, as with two_node.
	MaySplit bool `json:"may_split,omitempty"`
	// Tolerated is the longest silence that must cause no action. docs/concepts/guarantees.md derives it from the tolerance.
	Tolerated time.Duration `json:"tolerated"`
	// Recovery is the time within which the cluster must come to rest after the last fault or command.
	Recovery time.Duration `json:"recovery"`
	// Reaction is the time that a new or resumed daemon may take to remove a virtual IP.
	Reaction time.Duration `json:"reaction,omitempty"`
	// StopTime, if not 0, is how long any other resource may stay on two nodes without fencing, while both daemons run.
	StopTime time.Duration `json:"stop_time,omitempty"`
	// Guard is the time from the end of a lease to the release of the resources, and ResetTime that to the reset by the
	// watchdog. They matter only after a Pause.
	Guard     time.Duration `json:"guard,omitempty"`
	ResetTime time.Duration `json:"reset_time,omitempty"`
}

// Resource describes a resource, or the promoted role of one.
type Resource struct {
	Name string `json:"name"`
	// IsExclusive is true if the resource must not be active on two nodes.
	IsExclusive bool `json:"exclusive,omitempty"`
	// IsAddress is true for a built-in virtual IP.
	IsAddress bool `json:"address,omitempty"`
	// IsReleased is true if a node gives the resource up with its lease, so that its peer does not wait for the fencing.
	IsReleased bool `json:"released,omitempty"`
	// After lists the resources that must stop only after this one, and With those on whose placement it depends.
	After []string `json:"after,omitempty"`
	With  []string `json:"with,omitempty"`
	// Guest is the name of the node that this resource runs, or "".
	Guest string `json:"guest,omitempty"`
}

// Scope lists what a fault, a command or a failed operation may make the cluster do. The oracle adds the dependent resources.
type Scope struct {
	// Everything is true if any resource may stop or start.
	Everything bool     `json:"everything,omitempty"`
	Resources  []string `json:"resources,omitempty"`
	// Nodes may lose or gain resources. In a Fault, they are the nodes of which the cluster may exclude one.
	Nodes []string `json:"nodes,omitempty"`
	// Fenced lists the nodes that may be fenced, once for each time that they are listed in a period.
	Fenced []string `json:"fenced,omitempty"`
}

// Effect is the class of a fault.
type Effect string

// The effects of faults.
const (
	// Silence keeps nodes from communicating, as a cut, a pause or a restart of gpcsd does. It is severe only if it lasts too
	// long.
	Silence Effect = "silence"
	// Loss is severe however short it is, as a power loss is.
	Loss Effect = "loss"
	// Impairment must cause no action however long it lasts, as with a slow disk or an unreachable witness.
	Impairment Effect = "impairment"
	// Instability can hit again and again, as random packet loss does. Its period is overlapping.
	Instability Effect = "instability"
)

// Outcome is the response to a client's change.
type Outcome string

// The outcomes of changes. docs/concepts/guarantees.md says which changes are kept.
const (
	Kept        Outcome = "kept"        // acknowledged, and must be kept
	Replaceable Outcome = "replaceable" // acknowledged, and must be kept or saved as a lost change
	Refused     Outcome = "refused"     // must never be applied
	Unknown     Outcome = "unknown"
)

// Assumption is a condition of the guarantees, in the words of docs/concepts/guarantees.md.
type Assumption string

// The assumptions that tests break.
const (
	NoForcedStop     Assumption = "Resources that a [forced stop]"
	NoFalseConfirm   Assumption = "`pcs stonith confirm` for a node that is still running"
	IsManaged        Assumption = "Unmanaged resources"
	StopsIfPartition Assumption = "Without fencing, a resource that a partitioned node does not stop"
	StartsInCluster  Assumption = "A service that also starts outside the cluster"
)

// Assumptions lists all values of Assumption.
var Assumptions = []Assumption{NoForcedStop, NoFalseConfirm, IsManaged, StopsIfPartition, StartsInCluster}
