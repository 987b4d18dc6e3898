package main

import (
	"context"
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/sandbox"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
	"gpcs/test/testutil/wait"
)

// reactionTime is how long a resumed or restarted daemon may take to release a virtual IP.
const reactionTime = 500 * time.Millisecond

// recordDaemonDown records that a node's daemon has not run since the given time, and returns a function that records the
// end of this fault. The daemon is up when all such faults have ended.
func (r *run) recordDaemonDown(n *node, since time.Duration) (end func()) {
	n.halts.Add(1)
	r.Add(oracle.Event{At: since, Kind: oracle.DaemonDown, Node: n.name})
	return func() {
		if now := r.Now(); n.halts.Add(-1) == 0 {
			r.Add(oracle.Event{At: now, Kind: oracle.DaemonUp, Node: n.name})
		}
	}
}

func cutPower(r *run, victims []*node) (healFunc, error) {
	for _, n := range victims {
		n.keepOff.Store(true)
		if _, err := r.cluster.Kill(n.name); err != nil {
			r.Note("power off %s: %v", n.name, err)
		}
	}
	return func() error {
		for _, n := range victims {
			n.powerOn()
			n.keepOff.Store(false)
		}
		return nil
	}, nil
}

func cutQnetdPower(r *run, _ []*node) (healFunc, error) {
	host := r.cluster.QnetdNode
	if _, err := r.cluster.Kill(host); err != nil {
		return nil, err
	}
	return func() error {
		if err := r.cluster.Boot(host); err != nil {
			return err
		}
		return r.cluster.StartQnetd(host)
	}, nil
}

// pauseNode stops all processes of a node. The emulated watchdog keeps running, as a hardware watchdog would.
// The caller must hold r.spawning.
func pauseNode(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	boot := n.current.Load()
	if _, err := n.state(); err != nil || boot == nil { // a node that is booting holds the sandbox's lock
		return nil, errors.Join(errors.New("the daemon does not respond"), err)
	}
	since := r.Now()
	if err := r.cluster.Pause(n.name); err != nil {
		return nil, err
	}
	boot.paused = true
	recordUp := r.recordDaemonDown(n, since)
	if r.setup.hasWatchdog() {
		// The node's init emulates the watchdog. If this fails, the node has been reset already.
		_ = n.shell(commandTimeout, "kill -CONT 1")
	}
	return func() error {
		boot.paused = false
		err := r.cluster.Resume(n.name)
		recordUp()
		if errors.Is(err, sandbox.ErrNotRunning) || errors.Is(err, os.ErrNotExist) {
			return nil // the node has been fenced
		}
		return err
	}, nil
}

// stopDaemon stops gpcsd with SIGSTOP. Its resources keep running.
func stopDaemon(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	if _, err := n.state(); err != nil {
		return nil, err
	}
	since := r.Now()
	pid, err := n.signalDaemon(unix.SIGSTOP)
	if err != nil {
		return nil, err
	}
	process, err := os.FindProcess(pid) // unlike a process ID, the handle cannot be reused for another process
	if err != nil {
		return nil, err
	}
	recordUp := r.recordDaemonDown(n, since)
	return func() error {
		_ = process.Signal(unix.SIGCONT) // it may have been killed meanwhile
		recordUp()
		return process.Release()
	}, nil
}

// restartDaemons returns a fault that sends a signal to the victims' daemons at once. Init starts them again.
func restartDaemons(signal unix.Signal) func(*run, []*node) (healFunc, error) {
	return func(r *run, victims []*node) (healFunc, error) {
		results := make(chan error)
		for _, n := range victims {
			go func() { results <- r.restartDaemon(n, signal) }()
		}
		var errs []error
		for range victims {
			if err := <-results; err != nil {
				errs = append(errs, err)
			}
		}
		if len(errs) == len(victims) {
			return nil, errors.Join(errs...)
		}
		return nothingToHeal, nil
	}
}

// restartDaemon sends a signal to a daemon and waits for it to restart.
func (r *run) restartDaemon(n *node, signal unix.Signal) error {
	awaitRestart, err := r.terminateDaemon(n, signal)
	if err == nil {
		awaitRestart()
	}
	return err
}

// maxRestartTime limits a daemon's own exit and start. The excess does not count as a silence. The limit is below every
// tolerance with fencing, so that a slow restart cannot justify itself.
const maxRestartTime = 4 * time.Second

// crashLoopLength is the number of crashes in a row after which a node counts as failed; see docs/concepts/daemon-restarts.md.
const crashLoopLength = 5

// terminateDaemon sends a signal to a daemon, and returns a function that waits for the new daemon. The silence lasts
// until then. That function gives up after commandTimeout, since another fault may keep the new daemon from responding.
func (r *run) terminateDaemon(n *node, signal unix.Signal) (awaitRestart func(), err error) {
	before, err := n.state()
	if err != nil {
		return nil, err
	}
	since := r.Now()
	old, err := n.signalDaemon(signal)
	if err != nil {
		return nil, err
	}
	victim := []string{n.name}
	if signal == unix.SIGKILL && n.crashes.Add(1) == crashLoopLength {
		r.recordCause("crash loop", oracle.Scope{Fenced: victim})
	}
	recordUp := r.recordDaemonDown(n, since)
	return func() {
		limit := r.Now() + maxRestartTime
		if err := wait.Poll(commandTimeout, 20*time.Millisecond, func() error {
			if pid, err := n.signalDaemon(0); err != nil || pid == old {
				return errors.New("no new process")
			}
			after, err := n.state()
			if err == nil && before.Running && !after.Running && r.Now() < limit {
				return errors.New("cluster services have not started") // the API responds earlier
			}
			return err
		}); err != nil {
			r.Note("gpcsd on %s has not restarted: %v", n.name, err)
		}
		excess := max(r.Now()-limit, 0)
		if excess > 0 && r.isTolerable.Load() {
			r.Report(history.SlowRestart, "gpcsd on %s took more than %v to restart", n.name, maxRestartTime)
		}
		end := r.recordFault(oracle.Event{At: since + excess, Name: unix.SignalName(signal), Effect: oracle.Silence, Scope: oracle.Scope{Nodes: victim}})
		end()
		recordUp()
	}, nil
}

// delayRestart terminates or kills a daemon, and keeps the new daemon from starting until the fault is healed.
func delayRestart(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	boot := n.current.Load()
	if boot == nil {
		return nil, sandbox.ErrNotRunning
	}
	marker := boot.root.Join(holdMarker)
	if err := os.WriteFile(marker, nil, 0o644); err != nil {
		return nil, err
	}
	awaitRestart, err := r.terminateDaemon(n, []unix.Signal{unix.SIGTERM, unix.SIGKILL}[r.random.IntN(2)])
	if err != nil {
		return nil, errors.Join(err, os.Remove(marker))
	}
	return func() error {
		_ = os.Remove(marker) // it has vanished if the node was powered off
		awaitRestart()
		return nil
	}, nil
}

// crashLoop kills each new daemon of a node after a short time. A reboot ends the loop.
func crashLoop(r *run, victims []*node) (healFunc, error) {
	n, lifetime := victims[0], 100*time.Millisecond+r.randomDuration(3*time.Second)
	boot := n.current.Load()
	if boot == nil {
		return nil, sandbox.ErrNotRunning
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil && boot.powered() {
			_ = r.restartDaemon(n, unix.SIGKILL) // another fault may have stopped the daemon
			ctxtime.Sleep(ctx, lifetime)
		}
	}()
	return func() error { cancel(); <-done; return nil }, nil
}

// hangLog makes writes to the daemon's log block. A reboot ends the fault.
func hangLog(_ *run, victims []*node) (healFunc, error) {
	n := victims[0]
	if _, err := n.state(); err != nil {
		return nil, err
	}
	heal := func() error { n.log.setHung(false); return nil }
	if err := n.log.hang(); err != nil {
		return nil, errors.Join(err, heal())
	}
	return heal, nil
}

// failMonitor makes the writer's next monitor on a node fail. The agent records the failure.
func failMonitor(_ *run, victims []*node) (healFunc, error) {
	boot := victims[0].current.Load()
	if boot == nil {
		return nil, sandbox.ErrNotRunning
	}
	marker := boot.root.Join(failMarker)
	return func() error {
		// The monitor may never run, because another fault may have stopped the writer or the node.
		_ = wait.Poll(commandTimeout, pollInterval, func() error {
			if _, err := os.Stat(marker); err == nil {
				return errors.New("the monitor has not run")
			}
			return nil
		})
		_ = os.Remove(marker)
		return nil
	}, os.WriteFile(marker, nil, 0o644)
}
