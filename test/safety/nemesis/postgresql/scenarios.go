package main

import (
	"os"
	"time"

	"gpcs/internal/agent/postgresql"
)

// scenario injects faults into a cluster with full redundancy. The run removes them afterwards.
type scenario struct {
	name string
	play func(*run)
}

var scenarios = []scenario{
	{"power-loss", func(r *run) {
		r.powerOff("power loss", r.pick(r.primary, r.standby()))
		r.pause(4 * time.Second)
	}},
	{"overlapping", func(r *run) {
		for _, node := range r.shuffled()[:2] {
			r.powerOff("power loss", node)
			r.pause(2 * time.Second)
		}
		r.powerOn(r.pick(r.Nodes()...))
		r.awaitWriter(r.takeoverTime() / 2)
	}},
	{"blackout", func(r *run) {
		for _, node := range r.shuffled() {
			r.powerOff("power loss", node)
			r.pause(time.Second)
		}
		for _, node := range r.shuffled()[1:] {
			r.powerOn(node)
		}
		r.awaitWriter(r.coldStartTime())
	}},
	// The old primary has the highest position, on the wrong timeline, and returns instead of its successor.
	{"staggered", func(r *run) {
		r.diverge()
		r.powerOff("power loss of a new primary", r.awaitWriter(r.takeoverTime()))
		r.powerOn(r.primary)
		r.awaitWriter(r.takeoverTime())
	}},
	// The standby that has missed commits returns, and the nodes that have them do not.
	{"outdated-returns", func(r *run) {
		outdated := r.standby()
		r.powerOff("power loss", outdated)
		r.awaitWriter(r.takeoverTime())
		r.pause(4 * time.Second)
		for _, node := range r.others(outdated) {
			r.powerOff("power loss", node)
		}
		r.powerOn(outdated)
		r.powerOn(r.pick(r.others(r.primary)...))
		r.awaitWriter(r.coldStartTime())
	}},
	{"lagging-standby", func(r *run) {
		lagging := r.others(r.primary)[0] // the scheduler prefers the first node
		r.blockReplication(lagging)
		r.awaitWriter(time.Second)
		r.pause(time.Second)
		r.powerOff("power loss", r.primary)
		r.unblockReplication(lagging)
		r.awaitWriter(r.takeoverTime())
	}},
	{"during-promotion", func(r *run) {
		r.powerOff("power loss", r.primary)
		var promoted string
		r.await(r.takeoverTime(), func() bool {
			for _, node := range r.others(r.primary) {
				_, requestErr := os.Stat(r.hostPath(node, r.data, "promote"))
				if _, err := os.Stat(r.hostPath(node, r.data, "standby.signal")); err != nil || requestErr == nil {
					promoted = node
				}
			}
			return promoted != ""
		})
		r.pause(300 * time.Millisecond)
		r.powerOff("power loss during a promotion", promoted)
		r.powerOn(r.primary)
		r.awaitWriter(r.takeoverTime() / 2)
	}},
	{"during-rewind", func(r *run) {
		r.diverge()
		successor := r.awaitWriter(r.takeoverTime())
		if r.powerOn(r.primary); r.awaitUnfinished(r.primary, postgresql.Rewinding) {
			r.disturb("rewind", successor, r.primary)
		}
	}},
	{"during-copy", func(r *run) {
		node := r.standby()
		r.request(node, postgresql.Rebuild)
		if r.awaitUnfinished(node, postgresql.Copying) {
			r.disturb("copy", r.primary, node)
		}
	}},
	// The standby is away for more WAL than the primary keeps.
	{"long-absence", func(r *run) {
		r.powerOff("power loss", r.standby())
		for range 4 {
			r.writeWAL(r.primary, 24)
			_, _ = r.query(r.ctx, r.primary, "checkpoint") // without it, more WAL is kept
		}
	}},
	{"partition", func(r *run) {
		r.partition(r.pick(r.primary, r.primary, r.standby()))
		r.pause(10 * time.Second)
		if r.random.IntN(2) == 0 {
			r.partition(r.pick(r.Sandbox.Nodes()...))
			r.pause(5 * time.Second)
		}
	}},
	{"full-disk", func(r *run) {
		r.fillDisk(r.pick(r.Nodes()...))
		r.writeWAL(r.primary, 24)
		if r.pause(6 * time.Second); r.random.IntN(2) == 0 {
			r.powerOff("power loss", r.primary)
			r.awaitWriter(r.takeoverTime() / 2)
		}
	}},
	{"crashes", func(r *run) {
		for range 3 {
			kill := r.pick("kill -9 $(head -1 "+disk+"/"+r.data+"/postmaster.pid)", "pkill -9 -f '^postgres: checkpointer'")
			if node := r.pick(r.primary, r.standby()); r.try(node, kill) {
				r.note("crash of PostgreSQL", node)
			}
			r.pause(3 * time.Second)
		}
	}},
	// The servers keep running while the daemons restart, and the primary can be lost meanwhile.
	{"daemon-restarts", func(r *run) {
		for _, node := range r.shuffled()[:2] {
			if r.try(node, "pkill -"+r.pick("KILL", "TERM")+" --oldest --exact gpcsd") {
				r.note("restart of gpcsd", node)
			}
			r.pause(2 * time.Second)
		}
		if r.random.IntN(2) == 0 {
			r.powerOff("power loss", r.primary)
			r.awaitWriter(r.takeoverTime())
		}
	}},
	{"pause", func(r *run) {
		r.freeze(r.pick(r.primary, r.primary, r.standby()))
		r.pause(12 * time.Second)
	}},
	{"cluster-restart", func(r *run) {
		r.note("restart of the cluster", "all nodes")
		r.try(r.standby(), "timeout 100 pcs cluster stop --all")
		for _, node := range r.shuffled() {
			r.try(node, "timeout 60 pcs cluster start")
			r.pause(2 * time.Second)
		}
	}},
	// The primary removes the standby from the synchronous set while both are members.
	{"during-standby-stop", func(r *run) {
		standby := r.standby()
		if r.random.IntN(3) == 0 {
			r.request(standby, postgresql.Restart)
			r.pause(3 * time.Second)
		} else {
			r.try(standby, "pcs node standby "+standby+" --for 5s")
			r.pause(800 * time.Millisecond)
		}
		if r.random.IntN(2) == 0 {
			r.powerOff("power loss during the stop of a standby", r.primary)
		} else {
			r.partition(r.primary)
		}
		r.awaitWriter(r.takeoverTime() / 2)
		r.pause(r.takeoverTime() / 2)
	}},
	{"during-switchover", func(r *run) {
		r.try(r.standby(), "setsid timeout 30 pcs resource switchover "+resource+"-clone >/dev/null 2>&1 </dev/null &")
		r.pause(2 * time.Second)
		r.powerOff("power loss during a switchover", r.pick(r.Nodes()...))
		r.awaitWriter(r.takeoverTime() / 2)
	}},
}
