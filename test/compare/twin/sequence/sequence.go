// Package sequence generates the input of the twin test: a cluster layout, an initial configuration, and a list of
// operator commands and faults. The result depends only on the seed. The package does no I/O.
package sequence

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Kind is the type of a step.
type Kind string

// The kinds of steps.
const (
	Command      Kind = "command"       // run Argv on the first running cluster node
	FailResource Kind = "fail-resource" // apply Fault to Resource on the first node where it is active
	StartOutside Kind = "start-outside" // start Resource on Node without the cluster, then run Argv
	StopNode     Kind = "stop-node"     // stop cluster services, or Pacemaker Remote, on Node
	PowerOff     Kind = "power-off"     // cut the power of Node
	Partition    Kind = "partition"     // drop all cluster traffic from and to Node
	StartNode    Kind = "start-node"    // boot and start the first node that is down, or Node in a timed sequence
)

// The kinds of steps that only sequences from FirstExtendedSeed have.
const (
	Overlap       Kind = "overlap"        // apply Fault to Resource, and apply Second while its Hold action is in flight
	KillContainer Kind = "kill-container" // kill the container of the guest node Node; Fault may be StartError
	StopQnetd     Kind = "stop-qnetd"     // stop the qnetd server
	StartQnetd    Kind = "start-qnetd"    // start the qnetd server
	Restart       Kind = "restart"        // stop cluster services on all nodes, and start them again
	PowerCycle    Kind = "power-cycle"    // cut the power of all cluster nodes, and start them again
)

// The kinds of steps that only timed sequences have. For the first three, an empty Node means all nodes.
const (
	Outage     Kind = "outage"      // drop all traffic from and to Node for Duration
	Pause      Kind = "pause"       // stop all processes of Node for Duration
	SlowDisk   Kind = "slow-disk"   // change the CIB while the disk of Node is slow
	Reload     Kind = "reload"      // set Token in the corosync.conf of Node only, and reload it
	AddNode    Kind = "add-node"    // add Node to the cluster, and start it after Duration
	RemoveNode Kind = "remove-node" // remove Node from the cluster
)

// The kinds of steps that only fencing sequences have. These sequences also have PowerOff, Partition and Pause.
const (
	Hang       Kind = "hang"        // stop all processes of Node until it is fenced
	FailedStop Kind = "failed-stop" // fail the monitor and then the stop of Resource, which runs on Node
	Request    Kind = "request"     // run Argv, which requests the fencing of Node, on another node
)

// Fault is the way in which a resource fails.
type Fault string

// The faults. The last three also make the monitor fail, so that the cluster runs the failing action.
const (
	Crash        Fault = "crash"   // the monitor finds the resource stopped
	MonitorError Fault = "monitor" // the monitor returns a generic error
	StartError   Fault = "start"
	StopError    Fault = "stop"
	PromoteError Fault = "promote"
)

// Step is one operator command or fault.
type Step struct {
	Kind     Kind     `json:"kind"`
	Argv     []string `json:"argv,omitempty"`
	Node     string   `json:"node,omitempty"`
	Resource string   `json:"resource,omitempty"`
	Fault    Fault    `json:"fault,omitempty"`

	// Hold is the action, start or stop, that an Overlap step keeps in flight until the cluster has detected Second.
	Hold   string `json:"hold,omitempty"`
	Second *Step  `json:"second,omitempty"`

	// The remaining fields are set only in timed sequences, and where a runbook adds or removes a node.

	Duration time.Duration `json:"duration,omitempty"`
	// Tolerance is the shortest token + consensus of any running node after the step.
	Tolerance time.Duration `json:"tolerance,omitempty"`
	// SyncDelay is added to each fsync during the step. It applies to all nodes, except in a SlowDisk step with a Node.
	SyncDelay time.Duration `json:"sync_delay,omitempty"`
	// Token is totem.token in the corosync.conf that the step writes, or 0 for the default.
	Token time.Duration `json:"token,omitempty"`
	// Members are the cluster nodes after AddNode or RemoveNode. The first one runs the command.
	Members []string `json:"members,omitempty"`

	// Devices maps fence devices to their behaviour during a step of a fencing sequence. Other devices work at once.
	Devices map[string]Behaviour `json:"devices,omitempty"`
	// Rejoin is true if Node boots and starts its cluster services while the fence agent that powered it on is running.
	Rejoin bool `json:"rejoin,omitempty"`
}

// String returns the step as one line.
func (s Step) String() string {
	if s.Tolerance != 0 {
		return s.timedString()
	}
	line := strings.Join(s.Argv, " ")
	if s.Kind != Command {
		line = fmt.Sprintln(s.Kind, s.Resource, s.Fault, s.Node, line)
	}
	if s.Second != nil {
		line += fmt.Sprintf(" and, during its %s, %v", s.Hold, s.Second)
	}
	return strings.Join(strings.Fields(line), " ")
}

func (s Step) timedString() string {
	line := fmt.Sprint(s.Kind, " ", cmp.Or(s.Node, "all nodes"))
	if s.Duration != 0 {
		line += fmt.Sprintf(", %v (%d%% of %v)", s.Duration, 100*s.Duration/s.Tolerance, s.Tolerance)
	}
	if s.Kind == Reload {
		line += fmt.Sprint(", token ", s.Token)
	}
	if s.SyncDelay != 0 {
		line += fmt.Sprint(", fsync ", s.SyncDelay)
	}
	if s.Rejoin {
		line += ", rejoins"
	}
	for _, id := range slices.Sorted(maps.Keys(s.Devices)) {
		line += fmt.Sprintf("; %s %v", id, s.Devices[id])
	}
	return line
}

// Sequence is one twin test case: a cluster layout and the steps to run on it.
type Sequence struct {
	Seed    uint64   `json:"seed"`
	Name    string   `json:"name,omitempty"`   // set only for a runbook
	Members []string `json:"members"`          // the initial cluster nodes
	Spares  []string `json:"spares,omitempty"` // nodes that a step may add
	Remote  string   `json:"remote,omitempty"` // the remote node, if there is one
	Fencing bool     `json:"fencing"`

	// Qnetd is the host of the qnetd server, if the cluster has a quorum device.
	Qnetd string `json:"qnetd,omitempty"`
	// Guests are the guest nodes, including the replicas of a bundle.
	Guests []Guest `json:"guests,omitempty"`

	// Token is the initial totem.token, or 0 for the default.
	Token time.Duration `json:"token,omitempty"`
	// Timed is true for the sequences of GenerateTimed and GenerateFencing.
	Timed bool `json:"timed,omitempty"`
	// Levels has the fence devices of a fencing sequence, by level. If it has only one device, the CIB has no topology.
	Levels [][]Device `json:"levels,omitempty"`

	// Steps begins with SetupSteps commands that load the initial configuration.
	Steps []Step `json:"steps"`
}

// Guest is a guest node and the resource that contains it.
type Guest struct {
	Node      string `json:"node"`
	Container string `json:"container"`
}

// SetupSteps is the number of steps that precede the random ones.
const SetupSteps = 2

// IsFencingSequence reports whether s is a result of GenerateFencing.
func (s Sequence) IsFencingSequence() bool { return len(s.Levels) > 0 }

// Nodes returns the cluster nodes, followed by the spares and the remote node.
func (s Sequence) Nodes() []string {
	nodes := slices.Concat(s.Members, s.Spares)
	if s.Remote != "" {
		nodes = append(nodes, s.Remote)
	}
	return nodes
}

// Hosts returns all machines of the sequence: the result of Nodes, followed by the qnetd server.
func (s Sequence) Hosts() []string {
	if s.Qnetd == "" {
		return s.Nodes()
	}
	return append(s.Nodes(), s.Qnetd)
}

// GuestNodes returns the names of the guest nodes.
func (s Sequence) GuestNodes() (names []string) {
	for _, guest := range s.Guests {
		names = append(names, guest.Node)
	}
	return names
}

// String returns the seed and the layout.
func (s Sequence) String() string {
	text := fmt.Sprintf("seed %d: %d nodes", s.Seed, len(s.Members))
	if s.Name != "" {
		text += ", runbook " + s.Name
	}
	if s.Remote != "" {
		text += ", remote " + s.Remote
	}
	if len(s.Guests) > 0 {
		text += ", guest " + strings.Join(s.GuestNodes(), " ")
	}
	if s.Qnetd != "" {
		text += ", quorum device"
	}
	if s.Fencing {
		text += ", fencing"
	}
	switch {
	case s.IsFencingSequence():
		text += " with " + describeLevels(s.Levels)
	case s.Timed && s.Token == 0:
		text += ", default token"
	case s.Timed:
		text += fmt.Sprint(", token ", s.Token)
	}
	return text
}
