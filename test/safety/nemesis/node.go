package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
)

const (
	// sampleInterval is the time between two queries of a node's addresses. A shorter overlap can go unnoticed.
	sampleInterval = 5 * time.Millisecond
	// stallThreshold is the gap between two samples that is recorded as a sign of an overloaded machine.
	stallThreshold = 250 * time.Millisecond
	// bootPollInterval is how often a powered-off node is checked to see whether it has booted.
	bootPollInterval = 100 * time.Millisecond
)

// node tracks one cluster member across reboots. Nemesis, a BMC or the node itself can cut the power.
type node struct {
	name     string
	cluster  *failover.Cluster
	recorder *history.Recorder
	log      *logPipe
	disk     *disk
	lastOff  time.Duration // the time of the last PowerOff event; only watch uses this

	current atomic.Pointer[boot] // nil while the node is off
	// address is active while the node has the virtual IP, and health while its endpoint reports the writer as promoted.
	address, health *activity
	keepOff         atomic.Bool  // set during a power fault, so that watch does not boot the node
	crashes         atomic.Int32 // how often nemesis has killed the daemon in this round
	halts           atomic.Int32 // the number of faults that keep the daemon from running
}

// boot holds the handles for accessing a node between one power-on and the next power-off.
type boot struct {
	root      paths.Root // the node's root directory as this machine sees it; it vanishes with the node
	begun     time.Time
	daemon    *client.Client
	network   *sandbox.Network
	addresses *sandbox.Watch
	paused    bool // only the goroutine that injects faults uses this
}

// powered reports whether this boot is still running.
func (b *boot) powered() bool {
	_, err := os.Stat(b.root.Join("/run"))
	return err == nil
}

// attach returns the handles for the node's current boot. It fails until the node has switched to its own file system.
func (n *node) attach() (*boot, error) {
	root, err := n.cluster.Path(n.name, "")
	if err != nil {
		return nil, err
	}
	nodeRoot, nodeErr := os.Stat(root)
	hostRoot, hostErr := os.Stat("/")
	if nodeErr != nil || hostErr != nil || os.SameFile(nodeRoot, hostRoot) {
		return nil, errors.Join(sandbox.ErrNotRunning, nodeErr, hostErr)
	}
	b := &boot{root: paths.Root(root)}
	if b.begun, err = processStart(filepath.Dir(root)); err != nil {
		return nil, err
	}
	if b.network, err = n.cluster.Network(n.name); err != nil {
		return nil, err
	}
	if b.addresses, err = b.network.Watch(); err != nil {
		return nil, errors.Join(err, b.network.Close())
	}
	b.daemon = client.New(client.Options{Root: b.root, Timeout: requestTimeout})
	return b, nil
}

// processStart returns the start time of the process that has the given directory in /proc, to within a clock tick.
func processStart(dir string) (time.Time, error) {
	const (
		tick       = 10 * time.Millisecond
		startField = 19 // counted from the field after the process name
	)
	stat, err := os.ReadFile(filepath.Join(dir, "stat"))
	if err != nil {
		return time.Time{}, err
	}
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= startField {
		return time.Time{}, fmt.Errorf("%s/stat has no start time", dir)
	}
	ticks, err := strconv.Atoi(fields[startField])
	if err != nil {
		return time.Time{}, err
	}
	var uptime unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime); err != nil {
		return time.Time{}, err
	}
	return time.Now().Add(time.Duration(ticks+1)*tick - time.Duration(uptime.Nano())), nil
}

// watch records the node's boots and power-offs, and the times at which it holds the virtual IP, until ctx is done.
// It boots the node when it has been off for the time that rebootDelay returns.
func (n *node) watch(ctx context.Context, rebootDelay func() time.Duration) {
	var booting sync.WaitGroup
	defer booting.Wait()
	for bootAt := time.Now().Add(rebootDelay()); ctx.Err() == nil; time.Sleep(bootPollInterval) {
		if b, err := n.attach(); err == nil {
			n.follow(ctx, b)
			bootAt = time.Now().Add(rebootDelay())
		} else if time.Now().After(bootAt) && !n.keepOff.Load() {
			booting.Go(n.powerOn)
			bootAt = time.Now().Add(rebootDelay())
		}
	}
}

// powerOn boots the node if it is off. If that fails, watch tries again.
func (n *node) powerOn() {
	if state, err := n.cluster.Sandbox.State(n.name); err != nil || state != sandbox.Off {
		return
	}
	if err := n.cluster.Boot(n.name); err != nil {
		n.recorder.Note("boot %s: %v", n.name, err)
	}
}

// follow samples the node's addresses until boot b ends or ctx is done.
func (n *node) follow(ctx context.Context, b *boot) {
	n.current.Store(b)
	// A fencing can reach the node before nemesis has attached to it, so the event has the time of the boot itself.
	n.recorder.Add(oracle.Event{At: max(n.recorder.At(b.begun), n.lastOff+1), Kind: oracle.PowerOn, Node: n.name})
	healthCtx, stopHealth := context.WithCancel(ctx)
	var health sync.WaitGroup
	health.Go(func() { n.watchHealth(healthCtx, b) })
	previous := n.recorder.Now()
	for ip := net.ParseIP(failover.VIP); ctx.Err() == nil; time.Sleep(sampleInterval) {
		before := n.recorder.Now()
		if before-previous > stallThreshold {
			n.recorder.Add(oracle.Event{At: before, Began: previous, Kind: history.Stall, Node: n.name})
		}
		previous = before
		has, err := b.addresses.Has(ip)
		if !b.powered() { // the network namespace, with its addresses, outlives the node
			n.lastOff = n.recorder.Now()
			off := oracle.Event{At: n.lastOff, Kind: oracle.PowerOff, Node: n.name}
			if n.keepOff.Load() {
				off.Name = history.PowerLoss
			}
			n.recorder.Add(off)
			n.log.setHung(false)
			break
		}
		switch {
		case err != nil:
			n.recorder.Note("list the addresses of %s: %v", n.name, err)
		case has:
			n.address.markSeen(before)
		default:
			n.address.withdraw()
		}
	}
	n.address.end()
	stopHealth()
	health.Wait()
	n.current.Store(nil)
	b.daemon.Close()
	b.addresses.Close()
	_ = b.network.Close() // the handle was only read, so the error does not matter
}

// signalDaemon sends a signal to the process that listens on the node's local socket, and returns its process ID.
// Other processes that run the same program, such as the self-fencing process, are not affected.
func (n *node) signalDaemon(signal unix.Signal) (int, error) {
	b := n.current.Load()
	if b == nil {
		return 0, sandbox.ErrNotRunning
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	defer unix.Close(fd)
	if err := unix.Connect(fd, &unix.SockaddrUnix{Name: b.root.Socket()}); err != nil {
		return 0, fmt.Errorf("connect to gpcsd on %s: %w", n.name, err)
	}
	peer, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil || peer.Pid <= 0 {
		return 0, errors.Join(fmt.Errorf("cannot identify gpcsd on %s", n.name), err)
	}
	return int(peer.Pid), unix.Kill(int(peer.Pid), signal)
}

// shell runs a command line on the node with a timeout.
func (n *node) shell(timeout time.Duration, line string) error {
	if n.current.Load() == nil {
		return fmt.Errorf("%s: %s: %w", n.name, line, sandbox.ErrNotRunning)
	}
	result, err := n.cluster.Do(n.name, "timeout", fmt.Sprint(timeout.Seconds()), "sh", "-c", line)
	if err == nil && result.Code != 0 {
		err = fmt.Errorf("%s: %s: status %d: %s", n.name, line, result.Code, result.Stderr)
	}
	return err
}
