// Package history records and checks the events of a test/safety/nemesis run: the responses that clients received, the state
// of the nodes after each recovery, the times at which each node held a resource, and the actions that the cluster
// took. Each event is stored as one line of JSON. The checks are independent of the programs under test and can be
// repeated from the file.
package history

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// The kinds of events.
const (
	Setup      = "setup"    // the run tests the set-up Name; Text is the time at which it started
	Fault      = "fault"    // the fault Name affected Nodes from Begun to Ended
	Write      = "write"    // a client set Key to Value
	Add        = "add"      // a client added Value to the set
	Remove     = "remove"   // the items listed in Set were removed from the set
	Read       = "read"     // a client read all keys
	Hold       = "hold"     // Node held the virtual IP at least from Begun to Ended
	Tenure     = "tenure"   // a promoted instance on Node wrote to the shared file from Begun to Ended
	Healthy    = "healthy"  // the health endpoint on Node reported the writer as promoted from Begun to Ended
	DaemonDown = "down"     // the daemon on Node was paused or dead
	PowerOff   = "off"      // Node lost power, was fenced or reset itself
	PowerOn    = "on"       // Node booted
	Restart    = "restart"  // the daemon on Node got the signal Name at Begun, and was excused until Ended
	Action     = "action"   // the cluster began the action Name against Node
	Failure    = "failure"  // an operation of the writer failed on Node
	NewToken   = "token"    // an administrator configured another Tolerance until the next Converge
	LoneEdit   = "lone"     // the log of Node shows that it applied a change while it was quorate alone
	Service    = "service"  // the Outcome of waiting for the resources while the fault Name was in effect
	Converge   = "converge" // the state of the nodes after the faults of a round were healed
	Stall      = "stall"    // Node was not sampled because the machine was overloaded; informational only
	Note       = "note"     // a free-form note for human readers
)

// The names of Action events.
const (
	Stop       = "stop"       // the agent was told to stop a started instance of the writer
	Demotion   = "demotion"   // the agent was told to demote a promoted instance of the writer
	Withdrawal = "withdrawal" // the virtual IP disappeared from a running node
	Fencing    = "fencing"    // a BMC was told to power the node off, or a fence message appeared in its slot
	// Reset is not recorded. It is derived from a PowerOff event that neither nemesis nor a fencing has caused.
	Reset = "reset"
)

// Crash is the Name of a Restart event if the daemon was killed.
const Crash = "SIGKILL"

// Effect describes what a fault does to its Nodes. A fault without an effect justifies no action by itself.
type Effect string

// The effects of faults.
const (
	CutsPower   Effect = "power"     // the nodes lose power
	Isolates    Effect = "isolate"   // the nodes reach neither the other members nor the quorum device
	Partitions  Effect = "partition" // the nodes do not reach the other members
	Separates   Effect = "separate"  // the nodes do not reach each other
	Degrades    Effect = "degrade"   // each connection of the nodes can fail and recover at any time
	Pauses      Effect = "pause"     // no process runs on the nodes, but their watchdogs do
	StopsDaemon Effect = "stop"      // the daemons of the nodes do not run
	CutsDevice  Effect = "device"    // the nodes do not reach the quorum device; without Nodes, no node does
	Evacuates   Effect = "evacuate"  // an administrator moves all resources off the nodes
	Removes     Effect = "remove"    // like Evacuates, and the nodes leave the cluster
)

// Cluster holds the settings of a set-up from which the causes of actions are derived.
type Cluster struct {
	// Members are ordered by node ID.
	Members []string `json:"members"`
	// Tolerance is how long a silent member must stay a member.
	Tolerance time.Duration `json:"tolerance"`
	// Watchdog is the watchdog timeout, or 0 if the nodes have no watchdogs.
	Watchdog time.Duration `json:"watchdog,omitempty"`
	// TieBreaker is true if half of the nodes have quorum provided that they include the first member.
	TieBreaker bool `json:"tie_breaker,omitempty"`
}

// Outcomes of a client operation.
const (
	Acked   = "acked"   // the change was applied
	Refused = "refused" // the change was not applied and never will be
	Unknown = "unknown" // the change may or may not have been applied
)

// Quorum states of the view in which an operation completed. A change that a partition acknowledges without quorum may
// be overwritten by the quorate partition's CIB. The node then saves it in a lost-changes file.
const (
	Quorate     = "yes"
	Inquorate   = "no"
	Alone       = "alone" // the node was quorate alone in a two-node cluster; only its disk has the change
	ViewChanged = "maybe" // the view changed during the operation
)

// Event is one line of a history. Fields that do not apply to its Kind are empty.
type Event struct {
	Kind    string        `json:"kind"`
	Begun   time.Duration `json:"begun"`           // ns since the start of the run
	Ended   time.Duration `json:"ended,omitempty"` // ns since the start of the run
	Name    string        `json:"name,omitempty"`  // name of the fault, set-up, action or signal
	Node    string        `json:"node,omitempty"`
	Nodes   []string      `json:"nodes,omitempty"`
	Client  int           `json:"client,omitempty"`
	Key     string        `json:"key,omitempty"`
	Value   string        `json:"value,omitempty"`
	Outcome string        `json:"outcome,omitempty"`
	Version string        `json:"version,omitempty"` // admin_epoch.epoch.num_updates of an acknowledged change
	Quorate string        `json:"quorate,omitempty"` // quorum state during the operation
	// Values holds the keys that a Read returned, or that the CIB contained at a Converge.
	Values map[string]string `json:"values,omitempty"`
	Set    []string          `json:"set,omitempty"`
	// Saved holds the set items that nodes have saved as lost changes since the previous Converge.
	Saved []string `json:"saved,omitempty"`
	// Holds maps each node to the version and digest of its CIB. It is set in a Converge event.
	Holds map[string]string `json:"holds,omitempty"`
	Text  string            `json:"text,omitempty"`
	// Fencing is set in a Setup event if the cluster has fencing.
	Fencing bool `json:"fencing,omitempty"`
	// QuorumDevice is set in a Setup event if the cluster has a quorum device.
	QuorumDevice bool `json:"quorum_device,omitempty"`
	// Orderly is set in a Fault event if it is an administrative action rather than a failure.
	Orderly bool `json:"orderly,omitempty"`
	// Effect is set in a Fault event.
	Effect Effect `json:"effect,omitempty"`
	// Tolerance is set in a NewToken event.
	Tolerance time.Duration `json:"tolerance,omitempty"`
	// Cluster is set in a Setup event.
	Cluster *Cluster `json:"cluster,omitempty"`
	// RequiresTakeover is set in a Setup event if the run injects faults that must lead to a takeover.
	RequiresTakeover bool `json:"requires_takeover,omitempty"`
}

// Recorder collects events and writes each to a file immediately. It is safe for concurrent use.
type Recorder struct {
	start  time.Time
	mu     sync.Mutex
	out    *json.Encoder
	events []Event
}

// NewRecorder returns a recorder whose clock starts now.
func NewRecorder(w io.Writer) *Recorder { return &Recorder{start: time.Now(), out: json.NewEncoder(w)} }

// Now returns the time since the recorder was created.
func (r *Recorder) Now() time.Duration { return time.Since(r.start) }

// At converts a wall clock time to the recorder's clock.
func (r *Recorder) At(t time.Time) time.Duration { return t.Sub(r.start) }

// Add records an event.
func (r *Recorder) Add(e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, e)
	_ = r.out.Encode(e) // if the disk is full, the run fails elsewhere
}

// Note records a remark for human readers.
func (r *Recorder) Note(format string, args ...any) {
	r.Add(Event{Kind: Note, Begun: r.Now(), Text: fmt.Sprintf(format, args...)})
}

// Events returns the events recorded so far.
func (r *Recorder) Events() []Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.events[:len(r.events):len(r.events)]
}

// Load reads the events that a Recorder has written.
func Load(r io.Reader) ([]Event, error) {
	var events []Event
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		if strings.TrimSpace(lines.Text()) == "" {
			continue
		}
		var e Event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			return nil, fmt.Errorf("line %d: %w", len(events)+1, err)
		}
		events = append(events, e)
	}
	return events, lines.Err()
}

// Summary returns the statistics of a history in a few lines.
func Summary(events []Event) string {
	faults, kinds, changes := map[string]int{}, map[string]int{}, map[string]int{}
	var end, slowestRecovery, longestStall time.Duration
	for _, e := range events {
		end = max(end, e.Ended)
		kinds[e.Kind]++
		switch e.Kind {
		case Fault:
			faults[e.Name]++
		case Write, Add:
			changes[e.Outcome]++
			if e.Outcome == Acked && e.Quorate != Quorate {
				changes[Inquorate]++
			}
		case Stall:
			longestStall = max(longestStall, e.Ended-e.Begun)
		case Converge:
			slowestRecovery = max(slowestRecovery, e.Ended-e.Begun)
		}
	}
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		counts = append(counts, fmt.Sprintf("%s %d", name, faults[name]))
	}
	_, discarded := checkSet(markSurvivors(sortedByBegin(events)))
	var b strings.Builder
	fmt.Fprintf(&b, "%d faults in %v: %s\n", kinds[Fault], end.Round(time.Second), strings.Join(counts, ", "))
	fmt.Fprintf(&b, "recovery: %d checks during a fault, %d after one (slowest %.1f s); %d power-offs and resets\n",
		kinds[Service], kinds[Converge], slowestRecovery.Seconds(), kinds[PowerOff])
	fmt.Fprintf(&b, "changes: %d acknowledged (%d without a known majority, of which %d additions were moved to "+
		"lost-changes), %d refused, %d unknown; %d reads\n",
		changes[Acked], changes[Inquorate], discarded, changes[Refused], changes[Unknown], kinds[Read])
	for _, kind := range activities {
		fmt.Fprintf(&b, "%s: %d activations, %d overlaps, longest outage %.1f s\n",
			resourceNames[kind], kinds[kind], len(findOverlaps(events, kind)), longestOutage(events, kind).Seconds())
	}
	b.WriteString(summarizeActions(events))
	if kinds[Stall] > 0 {
		fmt.Fprintf(&b, "the machine was overloaded: sampling stalled %d times, for up to %.1f s\n", kinds[Stall], longestStall.Seconds())
	}
	return b.String()
}
