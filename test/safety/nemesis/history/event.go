// Package history records the events of a nemesis run, and has the oracle judge them. It adds the checks that only nemesis
// makes. Each event is stored as one line of JSON, so the verdict can be repeated from the file.
package history

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"gpcs/test/safety/oracle"
)

// The kinds of events that nemesis adds. The oracle ignores them.
const (
	Injection    oracle.Kind = "injection"     // the fault or command Name was applied to Scope.Nodes from Began to At
	MinorityRead oracle.Kind = "minority-read" // like oracle.Read, but the node may have lacked a majority
	LoneEdit     oracle.Kind = "lone-edit"     // the log of Node shows that it applied a change while it was quorate alone
	Finding      oracle.Kind = "finding"       // the cluster has broken the rule Name during the run; Detail says how
	KnownIssue   oracle.Kind = "known-issue"   // the fault Name from docs/reference/known-issues.md has occurred on Node
	Stall        oracle.Kind = "stall"         // Node was not sampled from Began to At, because the machine was overloaded
	Note         oracle.Kind = "note"          // Name is a remark for people
)

// The rules that nemesis adds to those of the oracle.
const (
	NoService    oracle.Rule = "no-service"
	SlowRestart  oracle.Rule = "slow-restart"
	VersionOrder oracle.Rule = "version-order"
	NoCoverage   oracle.Rule = "no-coverage"
)

// The exclusive resources of a run.
const (
	Address = "virtual_ip"
	Health  = "status-200" // the health endpoint reports the writer as promoted
)

// Writer is the promoted role of the writer. It is active from its first line in the shared file to its last.
var Writer = oracle.Promoted("writer")

// Instance returns the name of the writer's instance on a node. Each instance is a resource of its own, so that the failure
// of one explains no stop of another.
func Instance(node string) string { return "writer@" + node }

// Resources describes the resources of a run to the oracle.
var Resources = []oracle.Resource{
	{Name: Address, IsExclusive: true, IsAddress: true}, {Name: Writer, IsExclusive: true}, {Name: Health, IsExclusive: true},
}

// PowerLoss is the Name of a PowerOff event if nemesis has cut the power.
const PowerLoss = "power loss"

// Quorum is the state of the view in which a client's operation ran.
type Quorum string

// The states of a view.
const (
	Majority    Quorum = "majority"
	Inquorate   Quorum = "inquorate"
	Alone       Quorum = "alone" // the node was quorate alone in a two-node cluster; only its disk has the change
	ViewChanged Quorum = "changed"
)

// Event is one line of a history.
type Event struct {
	oracle.Event
	// Quorum is set for a client's operation. Version is the admin_epoch.epoch.num_updates of an acknowledged change.
	Quorum  Quorum `json:"quorum,omitempty"`
	Version string `json:"version,omitempty"`
	// HasQuorumDevice and RequiresTakeover are set in the first Setup event. The latter is true if the run injects faults
	// that must lead to a takeover.
	HasQuorumDevice  bool `json:"quorum_device,omitempty"`
	RequiresTakeover bool `json:"requires_takeover,omitempty"`
}

// Recorder collects events in any order, and writes each to a file immediately. It is safe for concurrent use.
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

// Record records an event.
func (r *Recorder) Record(e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, e)
	_ = r.out.Encode(e) // if the disk is full, the run fails elsewhere
}

// Add records events that have only the oracle's fields.
func (r *Recorder) Add(events ...oracle.Event) {
	for _, e := range events {
		r.Record(Event{Event: e})
	}
}

// Note records a remark for people.
func (r *Recorder) Note(format string, args ...any) {
	r.Add(oracle.Event{At: r.Now(), Kind: Note, Name: fmt.Sprintf(format, args...)})
}

// Report records that the cluster has broken a rule.
func (r *Recorder) Report(rule oracle.Rule, format string, args ...any) {
	r.Add(oracle.Event{At: r.Now(), Kind: Finding, Name: string(rule), Detail: fmt.Sprintf(format, args...)})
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
		if (len(events) == 0 || e.Kind == oracle.Setup) && (e.Kind != oracle.Setup || e.Cluster == nil) {
			return nil, fmt.Errorf("line %d: expected a setup event that describes the cluster", len(events)+1)
		}
		events = append(events, e)
	}
	if err := lines.Err(); err != nil || len(events) > 0 {
		return events, err
	}
	return nil, io.ErrUnexpectedEOF
}
