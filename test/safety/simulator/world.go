package simulator

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
)

// Timing of the simulated cluster. The proportions match package cluster.
const (
	token       = time.Second // the shortest usual tolerance, and the unit of most durations
	tick        = membership.TickLength
	beat        = token / 10
	grace       = 3 * token
	faultPhase  = 30 * token // duration of the fault phase
	settleLimit = 60 * token // time within which the cluster must settle after the last fault
)

// Options select what to simulate.
type Options struct {
	Seed uint64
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
	// OnSchedule, if not nil, is called with the virtual time and the input CIB of each scheduler run.
	OnSchedule func(at time.Duration, doc *cib.Document)
}

// Stats holds the counters of one or more histories.
type Stats struct {
	Nodes, Faults, Views, Acked, Unknown, Reads, Lost int
	Undecided                                         int // histories whose linearizability check timed out
	Starts, Stops, Failures                           int // agent operations
	Promotions, Migrations                            int // agent operations
	Transitions                                       int // transitions that contained actions
	Fenced                                            int // nodes powered off by a fence device
	Proofs, Races, Lies, Confirmed                    int // recoveries based on a proof, two-node races, false successes, manual confirmations
	DuplicateIPsInStall                               int // duplicate virtual IPs while a node was stalled
	DuplicateIPsWithoutDaemon                         int // duplicate virtual IPs while a daemon was down
	MaxSettleTime                                     time.Duration
	MaxTakeoverTime                                   time.Duration  // longest time until the winning partition ran all resources
	MaxRecoveryTime                                   time.Duration  // longest recovery of the resources that depend on no stressor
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
	s.Transitions += o.Transitions
	s.Fenced += o.Fenced
	s.Proofs += o.Proofs
	s.Races += o.Races
	s.Lies += o.Lies
	s.Confirmed += o.Confirmed
	s.DuplicateIPsInStall += o.DuplicateIPsInStall
	s.DuplicateIPsWithoutDaemon += o.DuplicateIPsWithoutDaemon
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

// Run simulates one history. The error, if any, describes the first violation and its virtual time.
func Run(opt Options) (Stats, error) {
	w := newWorld(opt)
	w.runCatchingInvariants()
	return w.stats, w.violation
}

// runCatchingInvariants runs the history. It turns the panic of package invariant into a violation, so that a search reports
// the seed and continues.
func (w *world) runCatchingInvariants() {
	defer func() {
		cause := recover()
		if text, _ := cause.(string); strings.HasPrefix(text, "invariant violated") {
			w.fail("%s", text)
		} else if cause != nil {
			panic(cause)
		}
	}()
	if w.opt.Stress {
		w.runStress()
	} else {
		w.run()
	}
}

// world is the complete state of one simulation: the hosts, the network, the clients and the checks.
type world struct {
	opt            Options
	rnd            *rand.Rand
	now            time.Duration
	events         eventQueue
	hosts          []*host        // indexed by node ID - 1; includes spare hosts that are not cluster nodes
	remotes        []*host        // remote nodes
	conf           *configuration // the configuration that the administrator wrote last
	firstConf      *configuration // the configuration with which the history began
	net            network
	silences       silences
	tolerances     []usedTolerance
	removing       *host // the node that is leaving in order to be removed, or nil
	faultsEnded    bool  // true once the fault phase has ended
	extendedFaults bool  // enables additional faults; false for some seeds, so that their regression tests stay valid
	reconfigures   bool  // nodes and votes change while the cluster runs
	spareHosts     int   // number of hosts that are not cluster nodes at first
	violation      error
	stats          Stats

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
	forbidFencing bool // set once the cluster has settled; any fencing is then a violation
	transitions   transitionCounter
	script        *script // nil in random histories
}

func newWorld(opt Options) *world {
	if opt.Harmless {
		opt = withHarmlessFencing(opt)
	}
	opt.Fencing = opt.Fencing || opt.Disks || opt.Watchdogs
	opt.Engine = opt.Engine || opt.Fencing || opt.Stress || opt.Remote || opt.QuorumDevice || opt.Workloads
	w := &world{opt: opt, conf: &configuration{}, reconfigures: reconfigures(opt), rnd: rand.New(rand.NewPCG(opt.Seed, 0x67706373)), now: time.Second,
		views: map[term]string{}, storedCIBs: map[storedVersion][]byte{}, saved: map[string]bool{}, stats: Stats{ByKind: map[string]int{}}}
	n := 3 + w.rnd.IntN(3)
	if w.chance(5) {
		n = 6 + w.rnd.IntN(2)
	}
	w.extendedFaults = opt.Engine || opt.Seed%5 != 4
	if w.extendedFaults && !opt.Engine && !w.reconfigures && opt.Seed%8 == 1 {
		n, w.conf.votes.TwoNode = 2, true
	}
	switch {
	case opt.Harmless:
		n = w.setUpHarmless()
	case opt.Fencing:
		n = w.pickFencingClusterSize()
	case opt.QuorumDevice:
		n = w.setUpQuorumDevice()
	case opt.Remote || opt.Workloads: // keep the cluster small: more members would only add replication work
		n = 3 + w.rnd.IntN(4)/3
	}
	w.stats.Nodes = n
	w.configure(n)
	if w.reconfigures {
		w.spareHosts = 1 + w.rnd.IntN(2)
	}
	doc := w.initialCIB()
	if w.fences != nil && !opt.Harmless && opt.Seed%3 != 2 {
		w.conf.tolerance = 3 * token
	}
	for id := range uint32(n + w.spareHosts) {
		w.hosts = append(w.hosts, newHost(w, id+1, doc))
	}
	if w.plan != nil {
		w.plan.remotes.build(w)
	}
	if w.qnetd != nil {
		w.qnetd.h = newHost(w, uint32(len(w.hosts)+len(w.remotes)+1), nil)
		w.qnetd.h.name = "qnetd"
	}
	w.net = newNetwork(len(w.machines()) + 1)
	for _, h := range w.members() {
		h.conf = w.conf
	}
	w.firstConf, w.silences = w.conf, silences{w, map[[2]*host]*silence{}}
	if w.plan != nil {
		w.watchCauses()
	}
	clients := 2 + w.rnd.IntN(3)
	if opt.Fencing || opt.QuorumDevice || opt.Remote || opt.Workloads { // use one client, because each change makes every engine read the CIB again
		clients = 1
	}
	for i := range clients {
		w.clients = append(w.clients, &client{w: w, n: i})
	}
	return w
}

// pickFencingClusterSize returns the number of nodes for a fencing history. Half of the clusters have two nodes, for
// which it enables two_node.
func (w *world) pickFencingClusterSize() int {
	if w.opt.Seed%2 == 0 && !w.opt.Watchdogs {
		w.conf.votes.TwoNode = true
		return 2
	}
	return 3 + w.rnd.IntN(4)/3
}

// initialCIB returns the CIB that all nodes start with.
func (w *world) initialCIB() *cib.Document {
	doc := cib.New(version.Schema, version.Features)
	if w.opt.Engine {
		w.plan = newPlan(w)
		w.plan.configure(doc, len(w.conf.nodes), w.fences)
	}
	doc.Section("crm_config").AddChild(cib.NewElement("cluster_property_set", "id", "sim"))
	return doc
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
		fmt.Fprintf(w.opt.Trace, "%9.3f  "+format+"\n", append([]any{w.now.Seconds() - 1}, args...)...)
	}
}

// fail records a violation. Only the first violation is kept.
func (w *world) fail(format string, args ...any) {
	if w.violation == nil {
		w.violation = fmt.Errorf("at %.3f s: "+format, append([]any{w.now.Seconds() - 1}, args...)...)
		w.logf("VIOLATION: %v", w.violation)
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
			e.p.runOrDefer(e.kind, e.do)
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

func (w *world) run() {
	for _, h := range slices.Concat(w.members(), w.remotes) {
		w.after(w.between(0, token/2), h.boot)
	}
	if w.qnetd != nil {
		w.after(w.between(0, token), w.qnetd.start)
	}
	for _, c := range w.clients {
		w.after(w.between(2*token, 4*token), c.next)
	}
	w.after(3*token, w.injectFault)
	w.administerMaintenance()
	if w.opt.Harmless {
		w.runUntil(w.now+harmlessPhase*w.conf.tolerance, nil)
	} else {
		w.runUntil(w.now+faultPhase, nil)
	}
	w.logf("fault injection has ended")
	w.faultsEnded = true
	w.healAll()
	start, first := w.now, w.now
	if w.fences != nil {
		first += 2 * token // the last partition may not have been detected yet
	}
	if !w.runUntilOK(w.now+settleLimit, first, token/4, w.unsettled) && w.violation == nil {
		w.fail("cluster did not settle within %v after the last fault: %s", settleLimit, w.unsettled())
	}
	w.stats.MaxSettleTime = w.now - start
	w.checkRestartRestoresAccess()
	w.forbidFencing = true
	w.checkFinalState()
	w.checkDiskLoss()
	w.checkDaemonRestart()
	w.checkQuorumDevice()
	w.checkRouterFailover()
	w.checkWorkloads()
	w.checkFencingGuarantees()
}
