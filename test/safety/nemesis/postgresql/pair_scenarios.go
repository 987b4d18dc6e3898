package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/test/testutil/wait"
)

const (
	shortestPause, longestPause = 5 * time.Second, 25 * time.Second
	// repairTime is how long a primary may take to notice that the witness has lost its state, and to repair that.
	repairTime = 20 * time.Second
)

// pairScenarios has one scenario for each kind of fault in the pair of the guide.
var pairScenarios = []scenario{
	mixedVersions,
	{"downgraded-node", (*run).downgradeNode},
	{"short-stall", func(r *run) { r.disturbBriefly("a stall", r.pauseHost) }},
	{"short-outage", func(r *run) { r.disturbBriefly("a network outage", r.cutOff) }},
	{"lost-node", func(r *run) {
		if node := r.either(); node == r.primary && r.coin() {
			r.diverge()
		} else {
			r.powerOff("power loss", node)
		}
		r.requireServices(time.Now())
	}},
	{"paused-node", func(r *run) {
		node := r.either()
		if r.coin() {
			r.holdWatchdog(node)
		}
		resume := r.pauseHost(node)
		time.Sleep(r.between(shortestPause, longestPause))
		resume()
	}},
	{"paused-primary-returns", func(r *run) { r.returnOutdated(r.primary, nil) }},
	{"paused-standby-returns", func(r *run) { r.returnOutdated(r.standby(), nil) }},
	{"isolated-with-clients", func(r *run) { r.failNode(r.isolate) }},
	{"isolated-without-clients", func(r *run) { r.failNode(r.cutOff) }},
	{"split", func(r *run) { r.failNode(r.split) }},
	{"hung-gpcsd", func(r *run) { r.failNode(r.hangDaemon) }},
	{"killed-gpcsd", func(r *run) { r.failNode(r.killDaemon) }},
	{"restarted-gpcsd", func(r *run) {
		r.requireNoChange("a restart of gpcsd", func() { r.restartDaemon(r.either()) })
		node := r.either()
		r.pickFailure()(node)
		r.pause(r.tolerance + 2*time.Second)
		r.restartDaemon(r.pick(node, r.peer(node)))
		r.observe()
	}},
	{"restarted-witness", func(r *run) {
		r.requireNoChange("a restart of the witness", r.restartWitness)
		r.pickFailure()(r.either())
		r.pause(r.tolerance + 2*time.Second)
		r.restartWitness()
		r.observe()
	}},
	{"full-witness", func(r *run) { r.pauseWithFailedDisk(r.fillWitness) }},
	{"read-only-witness", func(r *run) { r.pauseWithFailedDisk(r.writeProtectWitness) }},
	{"erased-witness", func(r *run) { r.damageWitness(r.eraseWitness) }},
	{"reverted-witness", func(r *run) {
		r.backUpWitness()
		r.damageWitness(r.revertWitness)
	}},
	{"maintenance", (*run).failInMaintenance},
	{"stop-without-witness", (*run).stopWithoutWitness},
	{"only-primary-boots", func(r *run) {
		r.blackOut()
		r.powerOn(r.primary)
		if r.awaitWriter(r.coldStartTime()) == "" && r.ctx.Err() == nil {
			r.report(errors.New("the last primary has a current record, but has not been promoted after its boot"))
		}
	}},
	{"only-standby-boots", func(r *run) {
		r.blackOut()
		r.powerOn(r.standby())
		r.awaitWriter(r.coldStartTime())
	}},
	{"only-outdated-node-boots", func(r *run) {
		outdated := r.either()
		r.powerOff("power loss", outdated)
		r.requireCommits(time.Now())
		r.powerOn(outdated) // it waits for SBD_DELAY_START
		r.powerOff("power loss", r.peer(outdated))
		r.awaitWriter(r.coldStartTime())
	}},
}

// harmlessTime returns the length of a stall or an outage that must change nothing.
func (r *run) harmlessTime() time.Duration {
	if strings.Contains(r.protectArgs, "--fast") {
		return 1500 * time.Millisecond
	}
	return 5 * time.Second
}

// disturbBriefly applies a fault to each host in turn, for a time that the cluster must tolerate.
func (r *run) disturbBriefly(what string, fault func(host string) (remove func())) {
	for _, host := range r.Sandbox.Nodes() {
		r.requireNoChange(fmt.Sprintf("%s of %v on %s,", what, r.harmlessTime(), r.withRole(host)), func() {
			r.pause(time.Second) // to hit different phases of the heartbeats
			end := time.Now().Add(r.harmlessTime())
			remove := fault(host)
			time.Sleep(time.Until(end))
			remove()
		})
	}
}

// pickFailure returns a fault after which a node keeps running without its lease.
func (r *run) pickFailure() func(node string) (remove func()) {
	failures := []func(string) func(){r.isolate, r.cutOff, r.split, r.hangDaemon}
	return failures[r.random.IntN(len(failures))]
}

// failNode applies a fault to a node. The fault ends near the end of the lease, between the takeover and the node's
// reset, or after that reset.
func (r *run) failNode(fault func(node string) (remove func())) {
	remove := fault(r.either())
	defer remove()
	if r.random.IntN(3) == 0 {
		time.Sleep(r.between(r.tolerance-time.Second, r.tolerance+2*time.Second))
		return
	}
	r.requireServices(time.Now())
	r.pause(20 * time.Second)
}

// observe lets a fault last for a random time. The takeover may or may not have happened by then.
func (r *run) observe() { r.pause(3 * r.tolerance) }

// leaveAlone cuts the power of a paused node's peer, and resumes the node. The node gets the time to receive the vote,
// to fence its peer, and to acknowledge a commit.
func (r *run) leaveAlone(node string, resume func()) {
	r.powerOff("power loss", r.peer(node))
	resume()
	isQuorate := wait.Holds(r.takeoverTime(), 200*time.Millisecond, func() bool {
		state, err := r.State(node)
		return !r.isOn(node) || r.ctx.Err() != nil || err == nil && state.View.Quorate && countOnline(state) == 1
	})
	if !isQuorate || !r.hasVote(node) {
		return
	}
	r.counts["(resumed nodes that got the vote alone)"]++
	if r.coin() { // this is true, and shortens the round
		r.try(node, "timeout 20 pcs stonith confirm "+r.peer(node)+" --force")
	}
	_ = r.AwaitIdle(node, r.takeoverTime()) // a refused promotion may be repeated forever
	r.awaitWriter(r.tolerance)
}

func countOnline(state api.State) (count int) {
	for _, member := range state.View.Members {
		if member.Online {
			count++
		}
	}
	return count
}

func (r *run) hasVote(node string) bool {
	state, err := r.State(node)
	return err == nil && state.Device != nil && state.Device.Votes
}

// returnOutdated pauses a node until its peer has acknowledged commits alone. The peer then loses power, and the node
// resumes with a record that it believes to be current. No watchdog interferes, so only the witness can stop it.
//
// meanwhile, if not nil, runs before the power loss. If it returns false, the peer stays on.
func (r *run) returnOutdated(node string, meanwhile func() bool) {
	resume := r.pauseUnfenced(node)
	if !r.requireCommits(time.Now()) || meanwhile != nil && !meanwhile() {
		return
	}
	r.pause(3 * time.Second)
	r.leaveAlone(node, resume)
}

// pauseWithFailedDisk is like returnOutdated after a failure of the witness's disk. The takeover may block, so the power
// loss follows at a random time.
func (r *run) pauseWithFailedDisk(failDisk func()) {
	failDisk()
	node := r.either()
	resume := r.pauseUnfenced(node)
	time.Sleep(r.between(shortestPause, longestPause))
	r.leaveAlone(node, resume)
}

// damageWitness makes the witness lose state, either before a failover or after one.
func (r *run) damageWitness(damage func()) {
	if r.coin() {
		r.requireNoChangeOfService(damage)
		r.powerOff("power loss", r.either())
		r.requireServices(time.Now())
		return
	}
	node := r.either()
	r.returnOutdated(node, func() bool {
		damage()
		// A reverted witness would let the paused node continue. No guarantee holds until the primary has repaired it.
		time.Sleep(repairTime)
		if r.awaitWriter(r.tolerance) != "" {
			return true
		}
		r.counts["(lone primaries that a witness without its state has stopped)"]++
		r.await(r.coldStartTime(), func() bool { // the paused node must find its peer
			time.Sleep(time.Second)
			r.check(r.boot(r.peer(node)))
			return r.hasVote(r.peer(node))
		})
		return false
	})
}

// requireNoChangeOfService runs damage, and waits for the repair. The record may change, but no address may move.
func (r *run) requireNoChangeOfService(damage func()) {
	before := r.addresses.changeCount()
	damage()
	time.Sleep(repairTime)
	if r.addresses.changeCount() != before {
		r.report(errors.New("an address has moved because the witness has lost state"))
	}
}

// failInMaintenance combines a failure with the beginning and the end of a maintenance.
func (r *run) failInMaintenance() {
	node := r.either()
	begin := "timeout 10 pcs " + r.pick("property set maintenance-mode=true", "node maintenance "+node, "node maintenance "+r.peer(node))
	r.note("maintenance", begin)
	if r.coin() {
		r.must(node, begin)
		r.pause(2 * time.Second)
		r.pickFailure()(node)
	} else { // the node may never learn of the change, or be the only one that has it
		r.pickFailure()(node)
		r.pause(r.tolerance)
		r.try(r.pick(r.Nodes()...), begin)
	}
	r.pause(2 * r.tolerance)
	r.try(r.peer(node), endMaintenance)
	r.observe()
}

// stopWithoutWitness stops one node cleanly while the witness is down. The other node must continue. The leaver then
// returns together with the witness, but cannot reach its peer.
func (r *run) stopWithoutWitness() {
	leaver := r.either()
	r.powerOff("power loss of the witness", r.QnetdNode)
	r.pause(2 * r.tolerance)
	r.note("stop without the witness", r.withRole(leaver))
	r.must(leaver, "pcs cluster stop")
	r.requireServices(time.Now())
	from, to := "ip saddr "+r.addressSet(r.peer(leaver)), "ip daddr "+r.addressSet(r.peer(leaver))
	r.filter("split", leaver, from, to)
	r.powerOn(r.QnetdNode)
	r.must(leaver, "pcs cluster start")
	r.observe()
}

// blackOut cuts the power of both nodes within a time in which neither can react.
func (r *run) blackOut() {
	for _, node := range r.shuffled() {
		r.powerOff("power loss", node)
		r.pause(r.tolerance / 4)
	}
}
