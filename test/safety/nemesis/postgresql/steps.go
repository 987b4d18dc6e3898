package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

// note counts a fault.
func (r *run) note(fault, node string) {
	r.logf("%s: %s", fault, node)
	r.counts[fault]++
	r.faults++
}

func (r *run) check(err error) { r.err = errors.Join(r.err, err) }

// try runs a command whose failure is part of the scenario, because its node may be fenced at any time.
func (r *run) try(node, line string) bool {
	_, err := r.Sh(node, line)
	if err != nil {
		r.logf("  %s", strings.Join(strings.Fields(err.Error()), " "))
	}
	return err == nil
}

func (r *run) request(node string, request postgresql.Request) {
	r.try(node, "crm_attribute --lifetime reboot --name "+postgresql.RequestAttribute(resource)+" --update "+string(request))
}

func (r *run) pick(nodes ...string) string { return nodes[r.random.IntN(len(nodes))] }

func (r *run) others(than ...string) []string {
	return slices.DeleteFunc(slices.Clone(r.Nodes()), func(node string) bool { return slices.Contains(than, node) })
}

func (r *run) standby() string { return r.pick(r.others(r.primary)...) }

func (r *run) shuffled() []string {
	nodes := slices.Clone(r.Nodes())
	r.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// pause waits for a random time, so that the next step hits different phases of a recovery.
func (r *run) pause(limit time.Duration) { time.Sleep(time.Duration(r.random.Int64N(int64(limit)))) }

// await waits for a condition that may never become true.
func (r *run) await(limit time.Duration, isMet func() bool) bool {
	return wait.Poll(limit, 2*time.Millisecond, func() error {
		if r.ctx.Err() == nil && !isMet() {
			return errors.New("not yet")
		}
		return nil
	}) == nil
}

// awaitWriter returns the node that acknowledges a new commit within the limit, or "".
func (r *run) awaitWriter(limit time.Duration) (node string) {
	since := time.Now()
	r.await(limit, func() bool {
		node = r.clients.writerSince(since)
		return node != ""
	})
	return node
}

// takeoverTime is how long a scenario waits for a takeover that may be refused.
const takeoverTime = 15 * time.Second

// watchdogTime is how much longer the protected pair can wait after the loss of a node, and after a boot.
const watchdogTime = 45 * time.Second

func (r *run) takeoverTime() time.Duration {
	if r.isProtected {
		return watchdogTime + takeoverTime
	}
	return takeoverTime
}

// coldStartTime is the takeoverTime after all nodes were off. The cluster waits 20 seconds before it fences those that
// are missing.
func (r *run) coldStartTime() time.Duration {
	const startupWait = 20 * time.Second
	if r.isProtected {
		return watchdogTime + startupWait + r.takeoverTime()
	}
	return startupWait + takeoverTime
}

func (r *run) powerOff(fault, node string) {
	if node == "" || !r.isOn(node) {
		return
	}
	if _, err := r.Kill(node); !errors.Is(err, sandbox.ErrNotRunning) { // a fencing may have been faster
		r.check(err)
		r.note(fault, node)
	}
	if node != r.QnetdNode {
		r.lastOff = node
	}
}

func (r *run) powerOn(node string) {
	r.logf("boot: %s", node)
	if err := r.boot(node); err != nil {
		r.logf("  %v", err) // it was fenced while it booted
	}
}

func (r *run) partition(node string) {
	if _, err := r.Cut(node); err == nil {
		r.note("partition", node)
		r.repairs = append(r.repairs, func() error {
			_ = r.Heal(node) // a node that is off boots connected
			return nil
		})
	}
}

// freeze stops all processes of a node until the end of the round.
func (r *run) freeze(node string) {
	if r.isProtected {
		r.pauseHost(node)
	} else if r.Pause(node) == nil {
		r.note("pause", node)
		r.repairs = append(r.repairs, func() error {
			_ = r.Resume(node) // it may have been fenced
			return nil
		})
	}
}

// blockReplication drops the WAL that a node would receive, and leaves the cluster's traffic alone.
func (r *run) blockReplication(node string) {
	const rule = `nft 'add table ip stall; add chain ip stall input { type filter hook input priority 0; }; add rule ip stall input tcp sport 5432 drop'`
	if r.try(node, rule) {
		r.note("blocked replication", node)
		r.repairs = append(r.repairs, func() error { r.unblockReplication(node); return nil })
	}
}

func (r *run) unblockReplication(node string) {
	_, _ = r.Sh(node, "nft delete table ip stall") // a reboot has the same effect
}

// writeWAL makes a primary write about the given number of megabytes that nobody waits for.
func (r *run) writeWAL(node string, megabytes int) {
	_, err := r.query(r.ctx, node, fmt.Sprintf(`set synchronous_commit = local; insert into filler select repeat('x', 1000)
		from generate_series(1, %d); truncate filler`, megabytes*1000))
	if err != nil {
		r.logf("  %v", err)
	}
}

// diverge gives the primary WAL that no standby has, and powers it off.
func (r *run) diverge() {
	for _, node := range r.others(r.primary) {
		r.blockReplication(node)
	}
	r.writeWAL(r.primary, 3)
	r.powerOff("power loss of a diverged primary", r.primary)
	for _, node := range r.others(r.primary) {
		r.unblockReplication(node)
	}
}

func (r *run) fillDisk(node string) {
	r.check(r.FillDisk(node))
	r.note("full disk", node)
	r.repairs = append(r.repairs, func() error { return r.FreeDisk(node) })
}

// awaitUnfinished waits until a node is in the middle of a rewind or copy.
func (r *run) awaitUnfinished(node string, state postgresql.State) bool {
	return r.await(2*r.takeoverTime(), func() bool {
		text, _ := os.ReadFile(r.hostPath(node, agentDir, "origin.json")) // a new node has none
		_, err := os.Stat(r.hostPath(node, r.data, "gpcs-partial-copy"))
		return strings.Contains(string(text), string(state)) || state == postgresql.Copying && err == nil
	})
}

// disturb interrupts the transfer from a primary to a node.
func (r *run) disturb(transfer, primary, node string) {
	r.pause(150 * time.Millisecond)
	switch r.random.IntN(5) {
	case 0, 1:
		r.powerOff("power loss during its "+transfer, node)
	case 2, 3:
		r.powerOff("power loss of the source of a "+transfer, primary)
		r.awaitWriter(r.takeoverTime() / 2)
	default:
		r.counts["(full disks during a "+transfer+")"]++
		r.fillDisk(node)
		r.pause(5 * time.Second)
	}
}
