package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/cli/sandbox"
	"gpcs/test/failover"
	"gpcs/test/nemesis/history"
)

// healFunc ends a fault.
type healFunc func() error

func nothingToHeal() error { return nil }

type fault struct {
	name    string
	victims func(nodes int) int // returns the number of affected nodes in a cluster of the given size
	inject  func(r *run, victims []*node) (healFunc, error)
	// applies reports whether the fault can be injected in a set-up. If it is nil, the fault applies to all set-ups.
	applies func(setup) bool
	// survivable is set if the cluster must provide its resources while this is the only fault.
	survivable bool
	// orderly is set for administrative actions, during which no resource may overlap even without fencing.
	orderly bool
}

var allFaults = []fault{
	{name: "power", victims: one, inject: cutPower, survivable: true},
	{name: "power-two", victims: two, inject: cutPower},
	{name: "partition", victims: minority, inject: partition, survivable: true},
	{name: "cut", victims: one, inject: isolate, survivable: true},
	{name: "one-way", victims: two, inject: dropOneWay, survivable: true},
	{name: "deaf", victims: one, inject: dropInbound, survivable: true},
	{name: "pair", victims: two, inject: dropBothWays, survivable: true},
	{name: "loss", victims: one, inject: dropRandomly},
	{name: "slow", victims: one, inject: throttle},
	{name: "block-2224", victims: one, inject: blockPort, survivable: true},
	{name: "pause", victims: one, inject: pauseNode, survivable: true},
	{name: "stop-daemon", victims: one, inject: stopDaemon, survivable: true},
	{name: "kill-daemon", victims: one, inject: restartDaemons(unix.SIGKILL), survivable: true},
	{name: "kill-all-daemons", victims: all, inject: restartDaemons(unix.SIGKILL)},
	{name: "restart-daemon", victims: one, inject: restartDaemons(unix.SIGTERM), survivable: true},
	{name: "crash-loop", victims: one, inject: crashLoop, survivable: true},
	{name: "hung-log", victims: one, inject: hangLog, survivable: true},
	{name: "disk-full", victims: minority, inject: fillDisks, survivable: true},
	{name: "leave", victims: one, inject: leave, survivable: true, orderly: true},
	{name: "standby", victims: one, inject: standby, survivable: true, orderly: true},
	{name: "token", victims: one, inject: changeToken, applies: isPlain, orderly: true},
	{name: "key", victims: one, inject: changeKey, applies: isPlain, orderly: true},
	{name: "qnetd-link", victims: one, inject: dropQnetdLink, applies: hasQuorumDevice, survivable: true},
	{name: "qnetd-power", victims: none, inject: cutQnetdPower, applies: hasQuorumDevice, survivable: true},
}

func none(int) int           { return 0 }
func one(int) int            { return 1 }
func two(int) int            { return 2 }
func minority(nodes int) int { return max(1, (nodes-1)/2) }
func all(nodes int) int      { return nodes }

func hasQuorumDevice(s setup) bool { return s.quorumDevice }

// isPlain reports whether a set-up has neither fencing nor a quorum device. The timeouts of those two features depend
// on the token timeout.
func isPlain(s setup) bool { return s.fencing == noFencing && !s.quorumDevice }

// selectFaults returns the faults of a set-up that are in a comma-separated list, or all if the list is empty.
func selectFaults(s setup, list string) ([]fault, error) {
	names := strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
	for _, name := range names {
		if !slices.ContainsFunc(allFaults, func(f fault) bool { return f.name == name }) {
			return nil, fmt.Errorf("unknown fault %q", name)
		}
	}
	var selected []fault
	for _, f := range allFaults {
		if (f.applies == nil || f.applies(s)) && (len(names) == 0 || slices.Contains(names, f.name)) {
			selected = append(selected, f)
		}
	}
	if len(selected) == 0 {
		return nil, fmt.Errorf("this set-up supports none of the faults %q", list)
	}
	return selected, nil
}

// reactionTime is how long a resumed or restarted daemon may take to release a virtual IP.
const reactionTime = 500 * time.Millisecond

// recordDaemonDown records that a node's daemon did not run from the given time until now.
func (r *run) recordDaemonDown(n *node, since time.Duration) {
	r.Add(history.Event{Kind: history.DaemonDown, Node: n.name, Begun: since, Ended: r.Now() + reactionTime})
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
		_, err := r.cluster.Sh(host, startQnetd)
		return err
	}, nil
}

// pauseNode stops all processes of a node. The emulated watchdog keeps running, as a hardware watchdog would.
func pauseNode(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	boot := n.current.Load()
	if _, err := n.state(); err != nil || boot == nil { // a node that is booting holds the sandbox's lock
		return nil, errors.Join(errors.New("the daemon does not respond"), err)
	}
	r.spawning.Lock()
	defer r.spawning.Unlock()
	since := r.Now()
	if err := r.cluster.Pause(n.name); err != nil {
		return nil, err
	}
	boot.paused = true
	if r.setup.hasWatchdog() {
		// The node's init emulates the watchdog. If this fails, the node has been reset already.
		_ = n.shell(commandTimeout, "kill -CONT 1")
	}
	return func() error {
		boot.paused = false
		err := r.cluster.Resume(n.name)
		r.recordDaemonDown(n, since)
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
	return func() error {
		_ = process.Signal(unix.SIGCONT) // it may have been killed meanwhile
		r.recordDaemonDown(n, since)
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

// restartDaemon sends a signal to a daemon and waits for it to restart. It gives up waiting after commandTimeout,
// since another fault may keep the new daemon from responding.
func (r *run) restartDaemon(n *node, signal unix.Signal) error {
	if _, err := n.state(); err != nil {
		return err
	}
	since := r.Now()
	old, err := n.signalDaemon(signal)
	if err != nil {
		return err
	}
	if err := failover.Await(commandTimeout, 20*time.Millisecond, func() error {
		if pid, err := n.signalDaemon(0); err != nil || pid == old {
			return errors.New("no new process")
		}
		_, err := n.state()
		return err
	}); err != nil {
		r.Note("gpcsd on %s has not restarted: %v", n.name, err)
	}
	r.recordDaemonDown(n, since)
	return nil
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
			select {
			case <-ctx.Done():
			case <-time.After(lifetime):
			}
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

func fillDisks(r *run, victims []*node) (healFunc, error) {
	filler := func(n *node) string { return filepath.Join(r.cluster.StatePath(n.name), "filler") }
	heal := func() error {
		var errs []error
		for _, n := range victims {
			errs = append(errs, os.RemoveAll(filler(n)))
		}
		return errors.Join(errs...)
	}
	for _, n := range victims {
		if err := fill(filler(n)); err != nil {
			return nil, errors.Join(err, heal())
		}
	}
	return heal, nil
}

// fill appends to a file until its file system is full.
func fill(name string) error {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	for size := 1 << 20; size > 0; {
		if _, err := f.Write(make([]byte, size)); errors.Is(err, unix.ENOSPC) {
			size /= 2
		} else if err != nil {
			return err
		}
	}
	return nil
}

// commandTimeout limits an administrator's command. During a fault, a command may wait for a long time.
const commandTimeout = 12 * time.Second

// repair is a command that reverts an administrative action.
type repair struct {
	node *node
	line string
	// needsAllNodes is true if the command changes the CIB. A change in one partition of a split cluster is
	// acknowledged, but may be replaced when the partitions merge.
	needsAllNodes bool
}

// administer runs a command on a node and schedules the commands that revert it. They also run if the command
// fails or times out, because it may have taken effect nevertheless.
func (r *run) administer(n *node, line string, revert ...string) (healFunc, error) {
	for _, line := range revert {
		r.repairs = append(r.repairs, repair{node: n, line: line})
	}
	if err := n.shell(commandTimeout, line); err != nil {
		r.Note("%v", err)
	}
	return nothingToHeal, nil
}

// leave stops the cluster services of a node. They are restarted first, because other repairs may need the node.
func leave(r *run, victims []*node) (healFunc, error) {
	r.repairs = slices.Insert(r.repairs, 0, repair{node: victims[0], line: "pcs cluster start"})
	return r.administer(victims[0], "pcs cluster stop --force")
}

func standby(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	r.repairs = append(r.repairs, repair{node: n, line: "pcs node unstandby " + n.name, needsAllNodes: true})
	return r.administer(n, "pcs node standby "+n.name)
}

func changeToken(r *run, victims []*node) (healFunc, error) {
	const update = "pcs cluster config update totem token="
	token := []string{"600", "1500", "3000"}[r.random.IntN(3)]
	return r.administer(victims[0], update+token, "pcs cluster sync", update+"1000")
}

// changeKey replaces the cluster key. The repair replaces it again, in case a node has missed the new key.
func changeKey(r *run, victims []*node) (healFunc, error) {
	const renew = "pcs cluster authkey corosync"
	return r.administer(victims[0], renew, renew)
}

func (r *run) runRepairs() error {
	for _, p := range r.repairs {
		try := func() error {
			if !p.needsAllNodes {
				return p.node.shell(commandTimeout, p.line)
			}
			return r.inFullView(func() error { return p.node.shell(commandTimeout, p.line) })
		}
		if err := failover.Await(recoveryTimeout, time.Second, try); err != nil {
			return fmt.Errorf("repair still fails %v after the faults were healed: %w", recoveryTimeout, err)
		}
	}
	r.repairs = nil
	return nil
}
