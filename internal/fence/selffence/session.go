package selffence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/fence"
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
	opts      Options
	state     *state
	lease     *leasefile.File
	inherited bool
	heldLease atomic.Bool // set by Run

	// logged holds the events that Run has already reported. Only Run accesses it.
	logged struct {
		starving, fenced, exit bool
		messages               [fence.MaxDisks]uint32
		warnings               []string
		spawnError             string
	}
}

// Device returns the path of the watchdog.
func (s *Session) Device() string { return s.state.Device }

// TimeoutAction returns the value of SBD_TIMEOUT_ACTION with which the watchdog was armed.
func (s *Session) TimeoutAction() watchdog.ResetAction { return s.state.TimeoutEnd }

// Disks returns the number of SBD disks.
func (s *Session) Disks() int { return len(s.state.Disks) }

// Timeout returns the watchdog's real timeout.
func (s *Session) Timeout() time.Duration {
	if timeout := s.state.timeout.load(); timeout > 0 {
		return timeout
	}
	return s.state.wantedTimeouts().Watchdog
}

// DiskTimeouts returns the timeouts in the disks' headers. They are zero without disks.
func (s *Session) DiskTimeouts() sbd.Timeouts {
	t, _ := s.state.headerTimeouts()
	return t
}

// Inherited reports whether an earlier daemon may have left resources running.
func (s *Session) Inherited() bool { return s.inherited }

// HeldLease reports whether the node has held a membership lease since the watchdog was armed. It can lag by one
// pollInterval.
func (s *Session) HeldLease() bool { return s.heldLease.Load() || s.opts.IsLive || s.inherited }

// RequireLease enables self-fencing even if the node has not held a membership lease yet. From then on, the watchdog is
// fed only while fence.Evidence permits it.
func (s *Session) RequireLease() { s.state.mayRun.Store(true) }

// RenewLease renews the lease of a remote node, which has no membership loop. If confirm returns true, the lease
// expires at the start time of the call plus length.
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
	poll, supervise := time.NewTicker(pollInterval), time.NewTicker(superviseInterval)
	defer poll.Stop()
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
	if !s.state.evidence(0).Ordered && (idle || !s.mustStayArmed()) {
		err = s.disarm()
	}
	return errors.Join(err, s.lease.Close())
}

func (s *Session) mustStayArmed() bool {
	evidence := s.state.evidence(s.lease.Expiry())
	return !s.state.disarm.Load() && (s.state.mayRun.Load() || evidence.HeldLease()) || evidence.Ordered
}

// disarm ends the session, and waits until the watchdog is stopped.
func (s *Session) disarm() error {
	st := s.state
	st.disarm.Store(true)
	if !st.armed.Load() {
		st.ended.Store(true)
	}
	var spawnErr error
	if !await(context.Background(), processTimeout, func() bool {
		if !st.ended.Load() {
			_, spawnErr = s.spawn(watchdogRole) // restart the watchdog process if it has died
		}
		return st.ended.Load()
	}) {
		return errors.Join(fmt.Errorf("%s did not disarm watchdog %s", watchdogRole.processName(), st.Device), spawnErr)
	}
	if len(st.Disks) > 0 {
		_ = os.Remove(s.opts.Root.Join(pidFile)) // absent if the watchdog was never armed
	}
	return os.Remove(statePath(s.opts.Root))
}

// startProcesses starts the processes that are not running.
func (s *Session) startProcesses() error {
	var errs []error
	if s.state.armed.Load() {
		pid, err := s.spawn(watchdogRole)
		if pid != 0 && len(s.state.Disks) > 0 {
			if err := atomicfile.Write(s.opts.Root.Join(pidFile), []byte(strconv.Itoa(pid)+"\n"), 0o644); err != nil {
				s.opts.Log.Warn("failed to write PID file; fence_sbd needs the devices parameter on this node", "err", err)
			}
		}
		errs = append(errs, err)
	}
	for n := range s.state.Disks {
		_, err := s.spawn(role(n))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (s *Session) superviseProcesses() {
	err := s.startProcesses()
	if err == nil {
		s.logged.spawnError = ""
	} else if err.Error() != s.logged.spawnError {
		s.logged.spawnError = err.Error()
		s.opts.Log.Error("failed to restart a self-fencing process", "err", err)
	}
}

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
	if !o.Idle {
		now = 0
	}
	s.state.idle.store(now)
}

// relayMessages passes orders and disk messages on to the node.
func (s *Session) relayMessages(node Node) {
	if !s.logged.fenced && s.state.evidence(0).Ordered {
		s.logged.fenced = true
		node.Fenced()
	}
	for n, path := range s.state.Disks {
		d := &s.state.disks[n]
		count := d.messages.Load()
		if count == s.logged.messages[n] {
			continue
		}
		s.logged.messages[n] = count
		m := sbd.Message(d.message.Load())
		log := s.opts.Log.With("disk", path, "message", m, "from", d.sender.load())
		switch {
		case m.Fatal():
			log.Error("received fence message on SBD disk")
		case m == sbd.Exit && !s.logged.exit:
			s.logged.exit = true
			log.Warn("received exit message on SBD disk; stopping cluster services")
			node.Exit()
		default:
			log.Info("received message on SBD disk")
		}
	}
}

func (s *Session) logChanges(node Node) {
	// A node that stops gives up its lease just before the feeder learns that it is idle.
	isAtRisk := s.state.idle.load() == 0 || s.state.ordered.Load()
	if starving := s.state.starving.Load() && isAtRisk; starving != s.logged.starving {
		s.logged.starving = starving
		if starving {
			s.opts.Log.Error("watchdog is not being fed: this node has lost quorum and has no usable SBD disks, or is being fenced",
				"timeout", s.Timeout())
		} else {
			s.opts.Log.Info("watchdog is being fed again")
		}
	}
	warnings := s.Warnings()
	if slices.Equal(warnings, s.logged.warnings) {
		return
	}
	node.WarningsChanged()
	for _, warning := range warnings {
		if !slices.Contains(s.logged.warnings, warning) {
			s.opts.Log.Error("SBD device failed", "reason", warning)
		}
	}
	if len(warnings) == 0 {
		s.opts.Log.Info("all SBD devices are usable")
	}
	s.logged.warnings = warnings
}

// Warnings describes the devices that cannot be used.
func (s *Session) Warnings() []string {
	st := s.state
	var list []string
	var failures [fence.MaxDisks]string
	usable := 0
	for n := range st.Disks {
		if failures[n] = s.diskFailure(n); failures[n] == "" {
			usable++
		}
	}
	effect := "nodes can still be fenced through the other disks"
	if !sbd.Delivered(usable, len(st.Disks)) {
		effect = "this node cannot fence other nodes through SBD disks"
	}
	for n, path := range st.Disks {
		if failures[n] != "" {
			list = append(list, fmt.Sprintf("SBD disk '%s' cannot be used (%s): %s", path, failures[n], effect))
		}
	}
	if reason := st.deviceError.load(); reason != "" {
		list = append(list, fmt.Sprintf("Watchdog '%s' cannot be fed (%s)", st.Device, reason))
	}
	return list
}

// diskFailure returns why disk n cannot be used, or "".
func (s *Session) diskFailure(n int) string {
	st := s.state
	read := st.disks[n].read.load()
	if reason := st.disks[n].failure.load(); reason != "" {
		return reason
	}
	if other := st.duplicateOf(n); other >= 0 {
		return fmt.Sprintf("it is the same disk as %s, or a copy of it", st.Disks[other])
	}
	if read == 0 {
		return "it has not responded yet"
	}
	if s.opts.Machine.SinceBoot()-read > 2*st.wantedTimeouts().MaxReadAge() {
		return "it has not been read recently"
	}
	return ""
}
