package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/sandbox"
)

// This file has the faults of a pair. A fault that lasts returns the function that removes it. The run calls that
// function at the end of the round, unless the scenario has done so.

// lasting registers the removal of a fault.
func (r *run) lasting(remove func()) func() {
	once := sync.OnceFunc(remove)
	r.repairs = append(r.repairs, func() error { once(); return nil })
	return once
}

// must runs a command on a node that no fault has reached yet.
func (r *run) must(node, line string) {
	_, err := r.Sh(node, line)
	r.check(err)
}

func (r *run) peer(node string) string { return r.others(node)[0] }

func (r *run) either() string { return r.pick(r.primary, r.primary, r.standby()) }

func (r *run) coin() bool { return r.random.IntN(2) == 0 }

// between returns a random duration.
func (r *run) between(shortest, longest time.Duration) time.Duration {
	return shortest + time.Duration(r.random.Int64N(int64(longest-shortest)))
}

// withRole returns the name of a host, and its role at the beginning of the round.
func (r *run) withRole(host string) string {
	switch host {
	case r.primary:
		return host + ", the primary"
	case r.QnetdNode:
		return host + ", the witness"
	}
	return host + ", the standby"
}

// disconnect drops all frames from and to a host.
func (r *run) disconnect(host string) (reconnect func()) {
	_, err := r.Cut(host)
	r.check(err)
	return r.lasting(func() { _ = r.Heal(host) }) // a host that is off boots connected
}

// pauseHost stops all processes of a host. Its clocks and its watchdog keep running. Its kernel still queues packets,
// so in half of the pauses the host is also disconnected.
func (r *run) pauseHost(host string) (resume func()) {
	return r.pauseUntil(host, func() { _ = r.Resume(host) }) // it may have been reset
}

// pauseUnfenced is like pauseHost, but nothing resets the node before the end of the round. That stands for a long
// watchdog timeout, or for a clock that stops during the pause. gpcsd-watchdog stays paused, because it would notice
// the time since its last feed.
func (r *run) pauseUnfenced(node string) (resume func()) {
	r.holdWatchdog(node)
	resume = r.pauseUntil(node, func() { r.try(node, "kill -CONT $(pgrep --inverse --exact gpcsd-watchdog) 2>/dev/null; true") })
	r.lasting(func() {
		_ = r.Resume(node) // the node then resets itself
		time.Sleep(time.Second)
	})
	return resume
}

// pauseUntil pauses a host, and returns a function that resumes it with continueProcesses.
func (r *run) pauseUntil(host string, continueProcesses func()) (resume func()) {
	reconnect := func() {}
	if r.coin() {
		reconnect = r.disconnect(host)
	}
	endPause := r.addresses.beginPause()
	r.check(r.Pause(host))
	r.must(host, "kill -CONT 1") // init emulates the watchdog
	r.note("pause", r.withRole(host))
	return r.lasting(func() {
		reconnect()
		continueProcesses()
		endPause()
		r.logf("resume: %s", host)
	})
}

// holdWatchdog keeps the watchdog of a node from expiring. A hypervisor does that when it pauses a machine together
// with its emulated watchdog.
func (r *run) holdWatchdog(node string) (release func()) {
	device, err := r.Path(node, "/dev/watchdog")
	r.check(err)
	ctx, cancel := context.WithCancel(r.ctx)
	var feeding sync.WaitGroup
	feeding.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			if pipe, err := os.OpenFile(device, os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil {
				_, _ = pipe.WriteString(".") // the node may have reset itself
				pipe.Close()
			}
		}
	})
	return r.lasting(func() { cancel(); feeding.Wait() })
}

// filter drops those packets of a node that match an nft expression. An empty expression drops nothing.
func (r *run) filter(fault, node, incoming, outgoing string) (heal func()) {
	rules := "add table ip cut"
	for _, chain := range []struct{ hook, match string }{{"input", incoming}, {"output", outgoing}} {
		if chain.match != "" {
			rules += fmt.Sprintf("; add chain ip cut %[1]s { type filter hook %[1]s priority 0; }; add rule ip cut %[1]s %[2]s drop",
				chain.hook, chain.match)
		}
	}
	r.must(node, "nft '"+rules+"'")
	r.note(fault, r.withRole(node))
	return r.lasting(func() {
		_, _ = r.Sh(node, "nft delete table ip cut") // a reset has the same effect
		r.logf("heal: %s", node)
	})
}

// addressSet returns the addresses of hosts in the syntax of nft.
func (r *run) addressSet(hosts ...string) string {
	var addresses []string
	for _, host := range hosts {
		addresses = append(addresses, sandbox.Address(slices.Index(r.Sandbox.Nodes(), host)+1))
	}
	return "{ " + strings.Join(addresses, ", ") + " }"
}

// isolate separates a node from its peer and the witness. The client still reaches the node.
func (r *run) isolate(node string) (heal func()) {
	hosts := r.addressSet(r.peer(node), r.QnetdNode)
	return r.filter("partition of a node with the clients", node, "ip saddr "+hosts, "ip daddr "+hosts)
}

// cutOff separates a node from all hosts and the client.
func (r *run) cutOff(node string) (heal func()) {
	heal = r.disconnect(node)
	r.note("partition of a node without the clients", r.withRole(node))
	return heal
}

// split separates the nodes from each other. Both still reach the witness and the client.
func (r *run) split(node string) (heal func()) {
	from, to := "ip saddr "+r.addressSet(r.peer(node)), "ip daddr "+r.addressSet(r.peer(node))
	switch r.random.IntN(3) {
	case 0:
		return r.filter("split in one direction", node, from, "")
	case 1: // only the cluster notices this one, and the old primary's commits still reach its standby
		const notReplication = " th sport != 5432 th dport != 5432"
		return r.filter("split that spares the replication", node, from+notReplication, to+notReplication)
	}
	return r.filter("split", node, from, to)
}

// daemonPID is a shell expression for the ID of the gpcsd that a host's init has started.
const daemonPID = "$(pgrep --parent 1 --full '^gpcsd$' | head -n 1)"

func (r *run) hangDaemon(node string) (resume func()) {
	r.must(node, "kill -STOP "+daemonPID)
	r.note("hung gpcsd", r.withRole(node))
	return r.lasting(func() { _, _ = r.Sh(node, "kill -CONT "+daemonPID) }) // the node may have been reset
}

// killDaemon kills gpcsd, and keeps init from restarting it.
func (r *run) killDaemon(node string) (restart func()) {
	const program = "$(realpath /usr/sbin/gpcsd)"
	r.must(node, "touch /run/empty && mount --bind /run/empty "+program+" && kill -KILL "+daemonPID)
	r.note("killed gpcsd", r.withRole(node))
	return r.lasting(func() { _, _ = r.Sh(node, "umount "+program) }) // a reset has the same effect
}

func (r *run) restartDaemon(node string) {
	if r.try(node, "kill -"+r.pick("TERM", "KILL")+" "+daemonPID) {
		r.note("restart of gpcsd", r.withRole(node))
	}
}

// stopQnetd returns a script that ends a host's qnetd server with a signal, if the host has one. Without systemd, the
// next gpcsd starts the server again.
func stopQnetd(signal string) string {
	return "if pid=$(cat /run/gpcs/qnetd.pid 2>/dev/null); then kill -" + signal + " $pid; " +
		"while [ -e /proc/$pid ]; do sleep 0.05; done; fi"
}

// restartWitness restarts the qnetd server, or its whole host.
func (r *run) restartWitness() {
	if r.coin() {
		r.powerOff("power loss of the witness", r.QnetdNode)
		r.check(r.boot(r.QnetdNode))
		return
	}
	r.must(r.QnetdNode, stopQnetd(r.pick("TERM", "KILL"))+"; kill -TERM "+daemonPID)
	r.note("restart of the witness", r.QnetdNode)
}

// editWitnessState runs a script in the witness's state directory. $backup is the path of its backup.
func (r *run) editWitnessState(script string) {
	r.check(r.WithStateDisk(r.QnetdNode, func(dir string) error {
		cmd := exec.Command("sh", "-ec", script+"; sync -f .")
		cmd.Dir = filepath.Join(dir, "gpcs")
		cmd.Env = append(cmd.Environ(), "backup="+filepath.Join(r.shared, "witness.tar"))
		if output, err := cmd.CombinedOutput(); err != nil {
			return errors.Join(fmt.Errorf("edit the state of the witness: %s", output), err)
		}
		return nil
	}))
}

// eraseState deletes all that the witness knows. The file that stays stands for the enabled systemd unit.
const eraseState = "find . -mindepth 1 ! -name qnetd-enabled -delete"

// backUpWitness copies the state of the running witness.
func (r *run) backUpWitness() {
	r.editWitnessState(`tar --warning=no-file-changed -cf "$backup" . || [ $? = 1 ]`) // 1 means that a file has changed
}

func (r *run) eraseWitness() { r.rebootWitnessWith("erased witness", eraseState) }

func (r *run) revertWitness() {
	r.rebootWitnessWith("reverted witness", eraseState+`; tar -xpf "$backup"`)
}

func (r *run) rebootWitnessWith(fault, script string) {
	r.powerOff(fault, r.QnetdNode)
	r.editWitnessState(script)
	r.check(r.boot(r.QnetdNode))
}

func (r *run) fillWitness() {
	r.check(r.FillDisk(r.QnetdNode))
	r.note("full witness", r.QnetdNode)
	r.repairs = append(r.repairs, func() error { return r.FreeDisk(r.QnetdNode) })
}

// writeProtectWitness makes every write of the witness fail. A full disk still lets it overwrite a file.
func (r *run) writeProtectWitness() {
	r.must(r.QnetdNode, "mount -o remount,bind,ro /var/lib/gpcs")
	r.note("read-only witness", r.QnetdNode)
	r.lasting(func() { r.must(r.QnetdNode, "mount -o remount,bind,rw /var/lib/gpcs") })
}
