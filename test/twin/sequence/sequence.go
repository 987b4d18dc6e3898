// Package sequence generates the input of the twin test: a cluster layout, an initial configuration, and a list of
// operator commands and faults. The result depends only on the seed. The package does no I/O.
package sequence

import (
	"fmt"
	"strings"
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
	StartNode    Kind = "start-node"    // boot the first node that is down, and start its cluster services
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
}

// String returns the step as one line.
func (s Step) String() string {
	line := strings.Join(s.Argv, " ")
	if s.Kind != Command {
		line = fmt.Sprintln(s.Kind, s.Resource, s.Fault, s.Node, line)
	}
	return strings.Join(strings.Fields(line), " ")
}

// Sequence is one twin test case: a cluster layout and the steps to run on it.
type Sequence struct {
	Seed    uint64   `json:"seed"`
	Members []string `json:"members"`          // the cluster nodes
	Remote  string   `json:"remote,omitempty"` // the remote node, if there is one
	Fencing bool     `json:"fencing"`

	// Steps begins with SetupSteps commands that load the initial configuration.
	Steps []Step `json:"steps"`
}

// SetupSteps is the number of steps that precede the random ones.
const SetupSteps = 2

// Nodes returns the cluster nodes, followed by the remote node.
func (s Sequence) Nodes() []string {
	nodes := append([]string(nil), s.Members...)
	if s.Remote != "" {
		nodes = append(nodes, s.Remote)
	}
	return nodes
}

// String returns the seed and the layout.
func (s Sequence) String() string {
	text := fmt.Sprintf("seed %d: %d nodes", s.Seed, len(s.Members))
	if s.Remote != "" {
		text += ", remote " + s.Remote
	}
	if s.Fencing {
		text += ", fencing"
	}
	return text
}
