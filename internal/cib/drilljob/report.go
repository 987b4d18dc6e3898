package drilljob

// State is the state of a drill.
type State string

// The states of a drill.
const (
	Running State = "running"
	Passed  State = "passed"
	Failed  State = "failed" // the drill stopped at a surprise
	Aborted State = "aborted"
)

// Scenario is a kind of fault.
type Scenario string

// The scenarios.
const (
	Kill    Scenario = "kill"    // kill the processes of a resource on the node
	Standby Scenario = "standby" // put the node in standby
	Fence   Scenario = "fence"   // fence the node
	Cut     Scenario = "cut"     // cut the node's cluster links until it is fenced
)

// Scenarios lists the scenarios in the order in which they run on a node. A cut relies on fencing, so it comes last.
var Scenarios = []Scenario{Kill, Standby, Fence, Cut}

// Fences reports whether the scenario gets the node fenced.
func (s Scenario) Fences() bool { return s == Fence || s == Cut }

// Phase is the progress of a step.
type Phase string

// The phases of a step, in order. A step ends in one of the last three.
const (
	PhasePending   Phase = "pending"
	PhaseArmed     Phase = "armed"     // the node may inject the fault
	PhaseInjected  Phase = "injected"  // the node has committed to injecting the fault
	PhaseRecovered Phase = "recovered" // the cluster has recovered the services, and the probe must confirm that
	PhaseRestoring Phase = "restoring" // the fault is reverted, and the cluster must become healthy
	PhasePassed    Phase = "passed"
	PhaseFailed    Phase = "failed"
	PhaseSkipped   Phase = "skipped"
)

// HasEnded reports whether p is a final phase.
func (p Phase) HasEnded() bool { return p == PhasePassed || p == PhaseFailed || p == PhaseSkipped }

// Report is the plan, progress and result of a drill. It is part of the API. Times are in milliseconds since 1970, by
// the clock of the node that recorded them.
type Report struct {
	State     State  `json:"state"`
	Cluster   string `json:"cluster"`
	User      string `json:"user"`
	StartedMS int64  `json:"started"`
	UpdatedMS int64  `json:"updated"`
	Probe     string `json:"probe,omitempty"`    // URL that is probed; "" if outages are not measured
	Resource  string `json:"resource,omitempty"` // resource that the kill scenario kills
	// Notes lists consequences and limits of the plan, as whole sentences.
	Notes    []string `json:"notes,omitempty"`
	Surprise string   `json:"surprise,omitempty"` // the first deviation from the plan
	// Unrestored says what the drill was still waiting for when it gave up restoring the cluster.
	Unrestored string `json:"unrestored,omitempty"`
	Steps      []Step `json:"steps"`
}

// Step is one scenario on one node.
type Step struct {
	Node     string   `json:"node"`
	Scenario Scenario `json:"scenario"`
	Phase    Phase    `json:"phase"`
	// Observer is the node that runs the probe. It is empty if the outages of the step are not measured.
	Observer string      `json:"observer,omitempty"`
	Services []Placement `json:"services,omitempty"` // the services that the fault affects
	// FaultMS is when the fault was injected, and RecoveredMS is when the cluster had recovered from it.
	FaultMS     int64    `json:"fault,omitempty"`
	RecoveredMS int64    `json:"recovered,omitempty"`
	Outages     []Outage `json:"outages,omitempty"`
	Events      []Event  `json:"events,omitempty"`
}

// Placement lists the nodes on which a service runs before a fault and after the recovery.
type Placement struct {
	Service  string   `json:"service"` // a resource ID; "ID/promoted" names a promoted role
	Before   []string `json:"before,omitempty"`
	Expected []string `json:"expected,omitempty"`
	Actual   []string `json:"actual,omitempty"`
}

// Outage is the time between two successful probes between which a probe failed.
type Outage struct {
	StartMS    int64 `json:"start"`
	DurationMS int64 `json:"duration_ms"`
	Ongoing    bool  `json:"ongoing,omitempty"` // the outage had not ended when it was recorded
}

// Event is an entry in the timeline of a step.
type Event struct {
	AtMS int64  `json:"at"`
	Text string `json:"text"`
}
