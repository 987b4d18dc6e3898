package simulator

import (
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// Timing of the simulated cluster. The proportions match package cluster.
const (
	token       = time.Second // the shortest usual tolerance, and the unit of most durations
	tick        = membership.TickLength
	beat        = token / 10
	grace       = 3 * token
	settleLimit = 60 * token // time within which the cluster must settle after the last fault
)

// Options select what to simulate.
type Options struct {
	Seed uint64
	// Timing selects other delays for the same layout and steps.
	Timing uint64
	// Engine adds controllers, executors and agents to the nodes.
	Engine bool
	// Fencing simulates small clusters with fence devices and mostly fencing-related faults. It implies Engine.
	Fencing bool
	// Disks uses SBD with shared disks as the only fence device. It implies Fencing.
	Disks bool
	// Watchdogs simulates three or four nodes that use diskless SBD. It implies Fencing.
	Watchdogs bool
	// Stress adds slow or broken resources and applies one fault at a time. It implies Engine.
	Stress bool
	// Remote adds remote nodes, guest nodes and bundles. It implies Engine.
	Remote bool
	// QuorumDevice simulates small clusters with a quorum device and without fencing. It implies Engine.
	QuorumDevice bool
	// Pair simulates two nodes with a quorum device, diskless SBD and takeover=lease. It implies Watchdogs and QuorumDevice.
	Pair bool
	// Workloads adds a promotable clone, live migration, maintenance and a random no-quorum-policy. It implies Engine.
	Workloads bool
	// Harmless simulates mostly faults below the tolerance and orderly actions, with realistic timing. It implies Fencing.
	Harmless bool
	// Stressor names the only stressor to use with Stress. If it is empty, the seed selects several.
	Stressor string
	// Mutant is the rule to disable, if any; see Mutants.
	Mutant Mutant
	// Trace, if not nil, receives one line per event.
	Trace io.Writer
	// Verbose adds the CIB requests, the operation records, the timers and the leases to the trace.
	Verbose bool
	// OnSchedule, if not nil, is called with the virtual time and the input CIB of each scheduler run.
	OnSchedule func(at time.Duration, doc *cib.Document)

	// layout is the layout line of a history file. If it is nil, the seed selects the layout.
	layout histories.Line
}

// Stats holds the counters of one or more histories.
type Stats struct {
	Nodes, Faults, Views, Acked, Unknown, Reads, Lost int
	Undecided                                         int // histories whose linearizability check timed out
	Starts, Stops, Failures                           int // agent operations
	Promotions, Migrations                            int // agent operations
	LeftRunning                                       int // stops of cluster services that left resources running
	Positions                                         int // confirmed positions of a database that were acknowledged with quorum
	Transitions                                       int // transitions that contained actions
	Fenced                                            int // nodes powered off by a fence device
	Proofs, Lies, Confirmed                           int // recoveries based on a proof, false successes, manual confirmations
	MaxSettleTime                                     time.Duration
	MaxTakeoverTime                                   time.Duration  // longest time until the winning partition ran all resources
	MaxRecoveryTime                                   time.Duration  // longest recovery of the resources that depend on no stressor
	Periods                                           oracle.Counts  // of the histories with an engine
	ByKind                                            map[string]int // number of faults of each kind
}

// Add adds the counters of o to s. For durations, it keeps the maximum.
func (s *Stats) Add(o Stats) {
	s.Nodes += o.Nodes
	s.Faults += o.Faults
	s.Views += o.Views
	s.Acked += o.Acked
	s.Lost += o.Lost
	s.Unknown += o.Unknown
	s.Reads += o.Reads
	s.Undecided += o.Undecided
	s.Starts += o.Starts
	s.Stops += o.Stops
	s.Promotions += o.Promotions
	s.Migrations += o.Migrations
	s.Failures += o.Failures
	s.LeftRunning += o.LeftRunning
	s.Positions += o.Positions
	s.Transitions += o.Transitions
	s.Fenced += o.Fenced
	s.Proofs += o.Proofs
	s.Periods.Add(o.Periods)
	s.Lies += o.Lies
	s.Confirmed += o.Confirmed
	s.MaxSettleTime = max(s.MaxSettleTime, o.MaxSettleTime)
	s.MaxTakeoverTime = max(s.MaxTakeoverTime, o.MaxTakeoverTime)
	s.MaxRecoveryTime = max(s.MaxRecoveryTime, o.MaxRecoveryTime)
	if s.ByKind == nil {
		s.ByKind = map[string]int{}
	}
	for kind, n := range o.ByKind {
		s.ByKind[kind] += n
	}
}

// world is the complete state of one simulation: the hosts, the network, the clients and the checks.
type world struct {
	opt          Options
	settings     options    // of the layout
	rnd          *rand.Rand // for the layout, and then for the timing
	choices      *rand.Rand // for the steps
	now          time.Duration
	events       eventQueue
	hosts        []*host        // indexed by node ID - 1; includes spare hosts that are not cluster nodes
	remotes      []*host        // remote nodes
	conf         *configuration // the configuration that the administrator wrote last
	firstConf    *configuration // the configuration with which the history began
	net          network
	tolerances   []usedTolerance
	removing     *host // the node that is leaving in order to be removed, or nil
	faultsEnded  bool  // true from healAll until the next step
	reconfigures bool  // nodes and votes change while the cluster runs
	spareHosts   int   // number of hosts that are not cluster nodes at first
	// hadOutdatedNodes is true if some nodes began with the previous release.
	hadOutdatedNodes bool
	// largeCluster is node.Config.LargeCluster. It is mostly so low that small clusters run the code for large clusters.
	largeCluster int
	violation    error
	stats        Stats

	generator    *generator // nil unless the steps are random
	armed        []*armedStep
	period       period
	faultSeq     int
	emptyPeriods int // the number of periods without a step, which Stats omits
	healings     int // the number of calls of healAll
	// isFinished is true once the final state has been checked. isUnsettled is true if a later check has left the cluster so.
	isFinished, isUnsettled bool
	mayLoseDisks            bool          // set by checkDiskLoss, which may replace the disks of a majority
	longestClockLag         time.Duration // the most by which any host's clock has lagged
	oracle                  oracle.Oracle
	described               map[string]bool // for each resource that the oracle knows, whether it is exclusive

	hasDatabase   bool
	ackedPosition int // the highest confirmed position that was acknowledged with quorum

	clients     []*client
	history     []*call
	requestSeq  int
	logicalTime int64 // logical clock that orders requests and responses

	views      map[term]string // the view installed for each ballot
	storedCIBs map[storedVersion][]byte
	saved      map[string]bool // by request ID: changes that were saved from a discarded CIB
	opened     []openedView    // quorate views, in the order in which they opened

	plan          *plan       // nil without an engine
	fences        *fenceState // nil without fencing
	qnetd         *qnetdHost
	forbidFencing bool // a scripted test sets it to make any fencing a violation at once
	transitions   transitionCounter
	script        *script // nil in random histories
}

// chance returns true with probability 1/n.
func (w *world) chance(n int) bool { return w.rnd.IntN(n) == 0 }

// between returns a random duration from a to b inclusive, or a if b < a.
func (w *world) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rnd.Int64N(int64(max(b-a, 0))+1))
}

func (w *world) after(d time.Duration, do func()) { w.events.add(event{at: w.now + d, do: do}) }

func (w *world) logf(format string, args ...any) {
	if w.opt.Trace != nil {
		fmt.Fprintf(w.opt.Trace, "%9.3f  "+format+"\n", append([]any{w.elapsed().Seconds()}, args...)...)
	}
}

// elapsed returns the time since the start of the history.
func (w *world) elapsed() time.Duration { return w.now - time.Second }

// fail records the violation of an invariant.
func (w *world) fail(format string, args ...any) { w.violate(Invariant, fmt.Sprintf(format, args...)) }

func (w *world) violate(rule oracle.Rule, text string) {
	w.end(Violation{Violation: oracle.Violation{Rule: rule, At: w.elapsed(), Text: text}})
}

// end ends the history with a violation. Only the first violation is kept.
func (w *world) end(v Violation) {
	if w.violation == nil {
		w.violation = v
		w.logf("VIOLATION: %v", v.Violation)
	}
}

// startUnixTime is the wall clock time at which a history begins, in seconds since the Unix epoch.
const startUnixTime = 1_800_000_000

// wall returns the virtual wall clock time.
func (w *world) wall() time.Time { return time.Unix(startUnixTime, 0).UTC().Add(w.now) }

// runUntil processes events until the time end, a violation, or until stop returns true. stop is called after each
// event and may be nil. The result reports whether stop ended the run.
func (w *world) runUntil(end time.Duration, stop func() bool) bool {
	for w.violation == nil {
		if len(w.events.heap) == 0 || w.events.heap[0].at > end {
			w.now = end
			return false
		}
		e, _ := w.events.next()
		w.now = e.at
		if e.p != nil {
			e.p.handle(e)
		} else {
			e.do()
		}
		if stop != nil && stop() {
			return true
		}
	}
	return false
}

// runUntilOK processes events until problem returns "" or the time end is reached. It calls problem at the given
// interval, starting at the time next. It reports whether problem returned "".
func (w *world) runUntilOK(end, next, every time.Duration, problem func() string) bool {
	return w.runUntil(end, func() bool {
		if w.now < next {
			return false
		}
		next = w.now + every
		return problem() == ""
	})
}
