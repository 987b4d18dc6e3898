package simulator

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
	"gpcs/test/safety/oracle"
)

// host is one simulated machine, with its power state, disk, resources and daemon.
type host struct {
	w     *world
	id    uint32
	index int
	name  string

	power         bool
	mains         bool // the machine runs only if the mains, at least one feed and the chassis switch are on
	feeds         [2]bool
	chassis       bool
	cutOff        bool // a fence device has revoked the machine's access to the storage and the service network
	boots         int  // incremented each time the machine goes down
	stalled       bool
	hypervisor    int             // index of the hypervisor on which the machine runs
	hasMigrated   bool            // true if the machine has ever changed its hypervisor
	misreportedAt time.Duration   // when the machine was last expelled because of a false status, or 0
	hasLoneEdit   bool            // true if the node has accepted a change without quorum, and has not been in a view with another node since
	editedAlone   bool            // true if its status has also shown its peer as down
	stoppingUntil time.Duration   // until when a cloud reports the machine as neither running nor stopped
	backlog       []deferredEvent // events that were due during the current stall
	paused        []func()        // fence agents and disk requests that the stall has paused

	// State on disk.
	conf                          *configuration // nil if the host is not a cluster node
	doc                           *cib.Document
	lineage                       membership.Lineage
	fallback                      membership.Lineage
	recent                        []replica.Applied
	unshared                      replica.Unshared
	ballotDeferred                bool
	isOutdated                    bool // the previous release is installed
	ledger                        ledger
	incarnation                   uint64
	clockOffset                   time.Duration  // offset of the wall clock
	ballots                       uint64         // highest reserved ballot number
	runBallots                    uint64         // the copy of ballots in /run
	longestGrant, runLongestGrant time.Duration  // node.Remember.LongestGrant on disk and in /run
	unstored                      *replica.Store // the CIB in /run that could not be written to disk, or nil
	forgottenBallots              int            // how often the node lost power with ballots that were not reserved on disk
	initialCIB                    *cib.Document
	maxWriteTime                  time.Duration // maximum duration of a disk write
	diskFull                      bool
	writesFailUntil               time.Duration // the last time at which the daemon reports a disk error
	diskGeneration                int           // number of times that the disk was replaced
	memory                        quorum.Memory // quorum state carried over from earlier views; reset by a boot
	savedMemory                   quorum.Memory // the on-disk copy of the memory field
	seenAll                       bool          // whether checkWaitForAll considers all nodes seen since the boot
	lastToSeeAll                  uint64        // the last incarnation for which seenAll was true

	lastBallot     membership.Ballot // the latest ballot that any incarnation has installed
	wasOutdated    map[uint64]bool   // for each incarnation, whether it has run the previous release
	d              *daemon           // nil if the daemon is not running
	stopped        bool              // the node left on purpose and does not restart by itself
	startPending   bool              // the node was told to start while its daemon was still leaving
	machine        *machine          // resource state
	remoted        *remoteDaemon     // the daemon of a remote node; nil if it is not running
	remote         remoteSpec        // zero for a cluster node
	parent         *host             // the host on which this guest or container runs
	stallEnd       time.Duration
	heuristicsFail bool // the quorum device heuristics fail
	// leaseExpiry is the content of the lease file in /run. It is 0 if the node has not been quorate since it booted.
	leaseExpiry                        time.Duration
	streamsBlockedUntil, diskHungUntil time.Duration
	watchdog                           watchdog
	// preparing is true while the daemon's start waits for the SBD disks. prepared is true once they have been read.
	preparing, prepared bool
	watcher             *mailboxWatcher
	stallDuration       time.Duration // duration of the current or most recent stall
	resumed             time.Duration // when the most recent stall ended
	clock               clock
}

// deferredEvent is an event that waits for the end of a stall.
type deferredEvent struct {
	kind eventKind
	do   func()
}

type eventKind int

const (
	timer   eventKind = iota // a timer of the process itself
	arrival                  // input from outside the process
)

func newHost(w *world, id uint32, doc *cib.Document) *host {
	h := &host{w: w, id: id, index: int(id) - 1, name: hostName(id), power: true, doc: doc, initialCIB: doc,
		wasOutdated: map[uint64]bool{}}
	h.machine = newMachine(h)
	h.resetPowerSwitches()
	return h
}

// timeOfDay returns the host's wall clock in seconds since the Unix epoch.
func (h *host) timeOfDay() int64 { return h.wall().Add(h.clockOffset).Unix() }

func hostName(id uint32) string { return fmt.Sprintf("n%d", id) }

func (h *host) boot() {
	if h.isRemote() && h.remoted == nil && h.power {
		h.w.logf("Pacemaker Remote starts on %s", h.name)
		h.remoted = newRemoteDaemon(h)
	}
	if h.startPending = h.d != nil && h.stopped; h.d != nil || !h.power || h.conf == nil {
		return
	}
	h.incarnation++
	// Like package cluster, derive the incarnation from the wall clock, which may have been set back.
	h.incarnation = max(h.incarnation, uint64((h.w.now + h.clockOffset).Milliseconds()))
	if h.w.fences != nil && !h.w.fences.sbd.ready(h) {
		return
	}
	if h.stopped {
		h.report(oracle.Join)
	}
	h.stopped, h.prepared = false, false
	if !h.stalled { // a paused machine runs its new daemon only when it resumes
		h.report(oracle.DaemonUp)
	}
	h.wasOutdated[h.incarnation] = h.isOutdated
	h.d = newDaemon(h)
	h.w.logf("%s starts with CIB version %s, lineage %s", h.name, h.doc.Version(), h.lineage)
	h.d.start()
}

func (h *host) powerOn() {
	if h.power {
		return
	}
	h.power = true
	if h.report(oracle.PowerOn); !h.isRemote() || h.remote.launcher != "" {
		h.boot()
		return
	}
	boots := h.boots
	h.w.after(h.w.between(token/2, 4*token), func() {
		if h.boots == boots {
			h.boot()
		}
	})
}

// kill terminates the daemon immediately. The operating system closes its connections.
func (h *host) kill() {
	if s := h.remoted; s != nil {
		h.w.logf("Pacemaker Remote on %s dies", h.name)
		s.terminate(true)
	}
	d := h.d
	if d == nil {
		return
	}
	h.w.logf("%s: the daemon dies", h.name)
	d.exit()
	d.engine.closeConnections()
	d.qdevice.hangUp()
	for _, p := range d.peers {
		if p != nil && p.conn != nil {
			p.conn.close(d)
		}
	}
}

// powerOff turns the machine off. All its processes and resources stop, and its peers are not notified.
func (h *host) powerOff() {
	h.w.logf("%s loses power", h.name)
	if h.remoted != nil {
		h.remoted.terminate(false)
	}
	if d := h.d; d != nil {
		d.exit()
		for _, p := range d.peers {
			if p != nil && p.conn != nil {
				p.conn.pipes[p.conn.indexOf(d)].waiting = nil
			}
		}
	}
	h.power, h.stalled, h.backlog, h.memory = false, false, nil, h.savedMemory.AfterBoot()
	h.unstored, h.clock = nil, clock{}
	h.machine.off()
	if h.runBallots, h.runLongestGrant = 0, 0; h.lastBallot.Counter > h.ballots {
		h.lastBallot = membership.Ballot{} // the reservation did not reach the disk; only the peers remember these ballots
		h.forgottenBallots++
	}
	h.seenAll, h.leaseExpiry, h.watchdog, h.preparing, h.prepared, h.watcher = false, 0, watchdog{}, false, false, nil
	h.boots++
	h.report(oracle.PowerOff)
	h.resumeAgents()
}

func (h *host) loseDisk() {
	h.w.logf("%s has a new, empty disk", h.name)
	for id := range changeMarkers(h.doc) { // the node cannot save the changes that only this disk had
		h.w.saved[id] = true
	}
	h.doc, h.lineage, h.fallback, h.recent, h.ballots = h.initialCIB, membership.Lineage{}, membership.Lineage{}, nil, 0
	h.lastBallot, h.memory, h.savedMemory, h.ledger = membership.Ballot{}, quorum.Memory{}, quorum.Memory{}, ledger{}
	h.unstored = nil
	h.diskGeneration++
	h.incarnation = 0
}

func (h *host) stall(d time.Duration) { h.stallWith(runningClock, d) }

// stallWith pauses the machine for d, and stops its clocks too if stopsClock is true.
func (h *host) stallWith(stopsClock bool, d time.Duration) {
	if h.stalled || !h.power {
		return
	}
	h.w.logf("%s stalls for %v", h.name, d)
	h.stalled, h.stallEnd, h.stallDuration = true, h.w.now+d, d
	h.beginPause(stopsClock)
	for _, inside := range h.w.remotes {
		if inside.parent == h {
			inside.stall(d)
		}
	}
	if d > maxCoveredStall {
		h.report(oracle.DaemonDown)
	}
	end := h.stallEnd
	h.w.after(d, func() {
		if h.stalled && h.stallEnd == end {
			h.resume()
		}
	})
}

// resume ends a stall. It handles the backlog in one of three orders that a real machine might use: timers first, input
// first, or the original order.
func (h *host) resume() {
	h.w.logf("%s resumes", h.name)
	if h.d != nil && (h.stallDuration > maxCoveredStall || h.d.began >= h.stallEnd-h.stallDuration) {
		h.report(oracle.DaemonUp)
	}
	h.stalled, h.resumed = false, h.w.now
	h.endPause()
	h.resumeAgents()
	list := h.backlog
	h.backlog = nil
	first := h.w.rnd.IntN(3)
	for _, kind := range []eventKind{timer, arrival} {
		if first == 0 {
			kind = 1 - kind
		}
		for _, l := range list {
			if first == 2 || l.kind == kind {
				l.do()
			}
		}
		if first == 2 {
			return
		}
	}
}
