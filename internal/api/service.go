package api

import (
	"cmp"
	"strings"
)

// ServiceState says whether a service works, and whether it would survive a failure.
type ServiceState string

// The states of a service.
const (
	ServiceUp      ServiceState = "up"
	ServiceAtRisk  ServiceState = "at-risk" // it works, but the loss of one node would take it down
	ServiceDown    ServiceState = "down"
	ServiceStopped ServiceState = "stopped" // on purpose
	ServiceUnknown ServiceState = "unknown"
)

// ServiceStates lists all states.
var ServiceStates = []ServiceState{ServiceUp, ServiceAtRisk, ServiceDown, ServiceStopped, ServiceUnknown}

// Urgency orders the states. It is 0 for a state that needs no attention, and greatest for ServiceDown.
func (s ServiceState) Urgency() int {
	switch s {
	case ServiceDown:
		return 3
	case ServiceUnknown:
		return 2
	case ServiceAtRisk:
		return 1
	}
	return 0
}

// Works reports whether clients can use a service in this state.
func (s ServiceState) Works() bool { return s == ServiceUp || s == ServiceAtRisk }

// Phrase returns the state as it follows the name of a service, such as "is at risk".
func (s ServiceState) Phrase() string {
	switch s {
	case ServiceAtRisk:
		return "is at risk"
	case ServiceDown:
		return "is DOWN"
	case ServiceUnknown:
		return "is in an unknown state"
	}
	return "is " + string(s)
}

// ServiceVerdict is the verdict on resources that clients use together, such as a database and its virtual IP. The history stores this
// type, so fields may be added but never renamed.
type ServiceVerdict struct {
	Name  string       `json:"name"` // the ID of its main resource
	State ServiceState `json:"state"`
	// Reason explains the state, and Remedy says what to do next. Neither has a final period.
	Reason string `json:"reason,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	// IsFault is true if the state needs a repair. It is false if the state follows from planned work or from the cluster's design,
	// or if the cluster is about to start the service.
	IsFault   bool     `json:"fault,omitempty"`
	Resources []string `json:"resources"`           // the primitives
	Nodes     []string `json:"nodes,omitempty"`     // the nodes on which it serves clients
	Addresses []string `json:"addresses,omitempty"` // its virtual IPs
	// Test is the result of the client test that the verdict has considered, or nil.
	Test *ClientTest `json:"client_test,omitempty"`
	// Takeover is set if the service is up, and runs on one node.
	Takeover *Takeover `json:"takeover,omitempty"`

	// Only the DC's incidents need the remaining fields.

	// BlockedSinceMS is when a database that is down began to block commits or to refuse clients, in Unix ms, or 0.
	BlockedSinceMS int64 `json:"-"`
	// IsRecovering is true for a risk that the cluster is ending by itself, such as a standby that is copying its data.
	IsRecovering bool `json:"-"`
}

// DefaultRemedy returns the remedy for a service if no better one is known.
func DefaultRemedy(name string) string { return "run 'pcs why " + name + "'" }

// ClientTest is one node's result of using a service as a client does.
type ClientTest struct {
	Service string `json:"service"`
	Target  string `json:"target"` // a URL without its query, or a host and a port
	Node    string `json:"node"`   // the node that runs the test
	// Site is the URL that the test has requested from the address of Target, if it has a name or was reached by a redirect to HTTPS.
	Site string `json:"site,omitempty"`
	// Untested says why the test has passed without reaching the site behind Target. It is empty otherwise.
	Untested string `json:"untested,omitempty"`
	// Placement identifies the starts and promotions of the service that the result applies to.
	Placement string `json:"placement,omitempty"`
	// Error is empty if the test passes. FailingSinceMS is the time of the first failed attempt, in Unix ms.
	Error          string `json:"error,omitempty"`
	FailingSinceMS int64  `json:"failing_since,omitempty"`
	// HasPassed is true if the target has responded to a node other than its own since the cluster started.
	HasPassed bool `json:"has_passed,omitempty"`
	// IsOutdated is true for a failure that no node could confirm or refute since.
	IsOutdated bool `json:"outdated,omitempty"`
}

// Subject returns what the test has used.
func (t ClientTest) Subject() string { return cmp.Or(t.Site, t.Target) }

// Headline returns the name and the state of a service, with its nodes and addresses.
func (s ServiceVerdict) Headline() string {
	text := s.Name + " " + s.State.Phrase()
	if s.State.Works() && len(s.Nodes) > 0 {
		text += " on " + strings.Join(s.Nodes, ", ")
	}
	if len(s.Addresses) > 0 {
		text += " (" + strings.Join(s.Addresses, ", ") + ")"
	}
	return text
}

// Witness is the state of the quorum device.
type Witness struct {
	Host string `json:"host"`
	// WithoutVote lists the online nodes that do not receive its vote.
	WithoutVote []string `json:"without_vote,omitempty"`
}

// Headline returns the host and the state of the witness.
func (w Witness) Headline() string {
	if len(w.WithoutVote) > 0 {
		return "The witness " + w.Host + " is not available to " + strings.Join(w.WithoutVote, ", ")
	}
	return "The witness " + w.Host + " is available to all online nodes"
}

// StartObstacle says that a test on a node has found that a resource cannot start there. It omits the agent's output, which can quote
// files that only root may read.
type StartObstacle struct {
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Kind     string `json:"kind"` // a constant such as ProblemInvalid, other than ProblemRunning
	Port     int    `json:"port,omitempty"`
	// IsGeneric is true if the agent's exit code says neither "not installed" nor "not configured". IsActive is true if the resource
	// nevertheless runs on the node.
	IsGeneric bool `json:"generic,omitempty"`
	IsActive  bool `json:"active,omitempty"`
	// IsWatched is true if the node repeats the test by itself. Otherwise the result is from the last run of "pcs doctor".
	IsWatched bool `json:"watched,omitempty"`
}
