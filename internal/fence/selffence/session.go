package selffence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/watchdog"
)

const (
	// pollInterval is how often a Session exchanges state with the processes.
	pollInterval = 100 * time.Millisecond
	// superviseInterval is how often a Session checks that the processes are running.
	superviseInterval = 250 * time.Millisecond

	// pidFile tells fence_sbd that the disks in SBD_DEVICE are in use.
	pidFile = "/run/sbd.pid"
)

// Observation is the daemon's current view of its node. See fence.Evidence.
type Observation struct {
	// Idle is true if no resource is active on the node and none is about to start.
	Idle      bool
	TwoNode   bool
	Tolerance time.Duration
	// PeerOnline is true if another node is a member. PeerSilent is then the age of the last heartbeat for which it has
	// granted a lease.
	PeerOnline bool
	PeerSilent time.Duration
}

// Node is the interface through which a Session queries and notifies the daemon. Only Run calls its methods.
type Node interface {
	Observe() Observation
	// Fenced is called once when the node has been told to fence itself.
	Fenced()
	// Exit is called once when this node's mailbox on an SBD disk contains the message "exit".
	Exit()
	// WarningsChanged is called when the result of Session.Warnings has changed.
	WarningsChanged()
}

// Session is a daemon's handle on the self-fencing processes. Its methods are safe for concurrent use.
type Session struct {
	opts  Options
	state *state
	lease *leasefile.File
	// inherited is set by Start if it has attached to the processes of an earlier daemon.
	inherited bool
	// heldLease is set by Run when it sees a lease of this session. It is never cleared.
	heldLease atomic.Bool
	// reported is accessed only by Start and then by Run.
	reported reported
}

// Device returns the path of the watchdog.
func (s *Session) Device() string { return s.state.Device }

// TimeoutAction returns the value of SBD_TIMEOUT_ACTION with which the watchdog was armed.
func (s *Session) TimeoutAction() watchdog.ResetAction { return s.state.TimeoutAction }

// Disks returns the number of SBD disks.
func (s *Session) Disks() int { return len(s.state.Disks) }

// Timeout returns the timeout that the watchdog reports or, until it has been opened, the configured one.
func (s *Session) Timeout() time.Duration {
	if timeout := s.state.deviceTimeout.load(); timeout > 0 {
		return timeout
	}
	return s.state.effectiveTimeouts().Watchdog
}

// DiskTimeouts returns the timeouts in the disks' headers. They are zero without disks.
func (s *Session) DiskTimeouts() sbd.Timeouts {
	t, _ := s.state.headerTimeouts()
	return t
}

// Inherited reports whether an earlier daemon may have left resources running.
func (s *Session) Inherited() bool { return s.inherited }

// HeldLease reports whether the node may have held a membership lease since the watchdog was armed. A live node held
// one at that moment, and an inherited session is assumed to have. The result can lag by one pollInterval.
func (s *Session) HeldLease() bool { return s.heldLease.Load() || s.opts.IsLive || s.inherited }

// RequireLease enables self-fencing even if the node has not held a membership lease yet. From then on, the watchdog is
// fed only while fence.Evidence permits it.
func (s *Session) RequireLease() { s.state.mayRun.Store(true) }

// RenewLease renews the lease of a remote node, which has no membership loop. If confirm returns true, the lease
// expires at the start time of the call plus length. A slow confirmation therefore cannot prolong the lease.
func (s *Session) RenewLease(confirm func() bool, length time.Duration) {
	requestedAt := s.opts.Machine.SinceBoot()
	if confirm() {
		s.lease.SetExpiry(requestedAt + length)
	}
}

// Order records that the node has been ordered to fence itself. The watchdog is never fed again.
func (s *Session) Order() { s.state.ordered.Store(true) }

// Run reports the node's state to the processes and logs their state until ctx ends. Then it calls Close.
func (s *Session) Run(ctx context.Context, node Node) error {
	s.opts.Log.Info("self-fencing is active", "watchdog", s.Device(), "timeout", s.Timeout(), "disks", s.state.Disks)
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	supervise := time.NewTicker(superviseInterval)
	defer supervise.Stop()
	s.publish(node)
	for {
		select {
		case <-ctx.Done():
			return s.Close(node.Observe().Idle)
		case <-supervise.C:
			s.superviseProcesses()
		case <-poll.C:
			s.publish(node)
			s.relayMessages(node)
			s.logChanges(node)
		}
	}
}

// Close disarms the watchdog if idle is true, or if the node was never allowed to start resources. Otherwise, or if the
// node has been ordered to fence itself, the processes keep running and the next daemon attaches to them.
func (s *Session) Close(idle bool) error {
	var err error
	if s.mayDisarm(idle) {
		err = s.disarm()
	}
	return errors.Join(err, s.lease.Close())
}

// mayDisarm reports whether the node is safe without its watchdog. idle is true if no resource is active on the node. A
// peer that has ordered a reset counts the node as reset after a fixed wait, so the watchdog must then fire even on an
// idle node.
func (s *Session) mayDisarm(idle bool) bool {
	if s.state.mustSelfFence() {
		return false
	}
	return idle || !s.mustStayArmed()
}

// mustStayArmed reports whether peers may rely on the watchdog, judging by the state file and the lease alone.
func (s *Session) mustStayArmed() bool {
	evidence := s.state.evidence(s.lease.Expiry())
	switch {
	case evidence.Ordered:
		return true
	case s.state.disarmRequested.Load(): // an earlier daemon has already found that nothing runs
		return false
	}
	// The watchdog process sets mayRun only at its next tick after the first lease, so check the lease too.
	return s.state.mayRun.Load() || evidence.HeldLease()
}

// disarm ends the session, and waits until the watchdog is stopped. After an error, the state file remains, so that the
// next daemon finds the watchdog.
func (s *Session) disarm() error {
	st := s.state
	st.disarmRequested.Store(true)
	if !st.armed.Load() { // there is no watchdog process that could end the session
		st.ended.Store(true)
	}
	var spawnErr error
	hasEnded := statePolling.PollFor(context.Background(), processTimeout, func() bool {
		if !st.ended.Load() {
			_, spawnErr = s.spawn(watchdogRole) // only that process can disarm the device, so restart it if it has died
		}
		return st.ended.Load()
	})
	if !hasEnded {
		return errors.Join(fmt.Errorf("%s did not disarm watchdog %s", watchdogRole.processName(), st.Device), spawnErr)
	}
	if len(st.Disks) > 0 {
		_ = os.Remove(s.opts.Root.Join(pidFile)) // absent if the watchdog was never armed
	}
	return os.Remove(statePath(s.opts.Root))
}

// startProcesses starts the processes that are not running. It starts the watchdog process only once armed is set.
func (s *Session) startProcesses() error {
	var errs []error
	if s.state.armed.Load() {
		pid, err := s.spawn(watchdogRole)
		if pid != 0 && len(s.state.Disks) > 0 {
			s.writePIDFile(pid)
		}
		errs = append(errs, err)
	}
	for n := range s.state.Disks {
		_, err := s.spawn(role(n))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (s *Session) writePIDFile(pid int) {
	if err := atomicfile.Write(s.opts.Root.Join(pidFile), []byte(strconv.Itoa(pid)+"\n"), 0o644); err != nil {
		s.opts.Log.Warn("failed to write PID file; fence_sbd needs the devices parameter on this node", "err", err)
	}
}

// superviseProcesses restarts the processes that have died. It logs a lasting failure once.
func (s *Session) superviseProcesses() {
	err := s.startProcesses()
	if err == nil {
		s.reported.spawnError = ""
	} else if err.Error() != s.reported.spawnError {
		s.reported.spawnError = err.Error()
		s.opts.Log.Error("failed to restart a self-fencing process", "err", err)
	}
}

// publish writes the daemon's view of the node to the state file, as evidence for the watchdog process.
func (s *Session) publish(node Node) {
	now := s.opts.Machine.SinceBoot() // read the clock first, so that a stall cannot make the observation look newer
	o := node.Observe()
	if evidence := s.state.evidence(s.lease.Expiry()); evidence.HeldLease() {
		s.heldLease.Store(true)
	}
	s.state.tolerance.store(o.Tolerance)
	s.state.twoNode.Store(o.TwoNode)
	if o.PeerOnline {
		s.state.peerSeen.store(now - o.PeerSilent)
	}
	if o.Idle {
		s.state.idle.store(now)
	} else {
		s.state.idle.store(notIdle) // an earlier report must not permit feeding while resources may run
	}
}
