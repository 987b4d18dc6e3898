package daemons

import (
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/causes"
)

// runFaults lets an administrator work while faults overlap. It then checks that the cluster recovers, and that
// its history states the right causes.
func (c *cluster) runFaults(r *rand.Rand) causes.Tally {
	const rounds = 3
	for round := 0; round < rounds && c.settle(); round++ {
		c.note("== round %d", round+1)
		var work sync.WaitGroup
		subject := c.nodes[r.IntN(c.members)]
		episode, shell := randomEpisode(r, c.layout, subject.Name, round, false), c.liveMember(r.IntN(c.members))
		pause := monitorInterval * time.Duration([]int{1, 1, 5}[r.IntN(3)])
		afterFirst := func() {}
		administer := func() {
			for _, e := range episode {
				e(&session{cluster: c, on: shell, isPatient: true})
				work.Go(afterFirst)
				afterFirst = func() {}
				time.Sleep(pause)
			}
		}
		switch fault := c.randomFault(r, subject); r.IntN(3) {
		case 0: // the administrator works on a node that is in trouble already
			work.Go(fault)
			time.Sleep(time.Duration(r.IntN(2000)) * time.Millisecond)
		case 1:
			afterFirst = fault
		}
		work.Go(administer)
		for range 1 + r.IntN(2) {
			target := c.awaitCall(r)
			work.Go(c.randomFault(r, []*node{target, target, subject}[r.IntN(3)]))
		}
		work.Wait()
		c.repair()
		if c.clearLostChanges() || c.mayHaveUsedOldCIB {
			administer()
			c.mayHaveUsedOldCIB = false
		}
		if c.settle() {
			c.checkStatus()
		}
		c.noteRecovery()
	}
	return c.judgeCauses()
}

// awaitCall waits until an agent call begins or ends, or for a few seconds. It returns the node of the call, or a random one.
func (c *cluster) awaitCall(r *rand.Rand) *node {
	called, skip := make(chan string, 1), r.IntN(8)
	c.locked(func() {
		c.onCall = func(what call, _ bool) {
			if skip--; skip == -1 {
				called <- what.node
			}
		}
	})
	defer c.locked(func() { c.onCall = nil })
	target, keepsTarget := c.nodes[r.IntN(len(c.nodes))], r.IntN(2) == 0
	select {
	case name := <-called:
		if !keepsTarget {
			target = c.node(name)
		}
	case <-time.After(time.Duration(r.IntN(6000)) * time.Millisecond):
	}
	if target.Name == guestNode {
		return c.nodes[0]
	}
	return target
}

// randomFault returns a function that injects a fault, and returns when the fault has ended.
func (c *cluster) randomFault(r *rand.Rand, n *node) func() {
	length, kind := time.Duration(r.IntN(15000))*time.Millisecond, r.IntN(7)
	if !n.isMember {
		kind = 3 + kind%2
	}
	silence := func(peers ...*node) {
		f := causes.Fault{Nodes: []string{n.Name}}
		for _, peer := range peers {
			f.Peers = append(f.Peers, peer.Name)
		}
		c.locked(func() { c.injectLocked(f) })
	}
	switch kind {
	case 0, 1:
		return func() {
			silence()
			c.restart(n, kind == 1)
		}
	case 2:
		return func() {
			silence()
			c.locked(func() { n.downtime = length })
			c.restart(n, true)
			time.Sleep(length)
		}
	case 3:
		from := [][]*node{c.nodes, c.nodes, c.nodes[:c.members], {c.nodes[r.IntN(len(c.nodes))]}}[r.IntN(4)]
		return func() {
			silence(from...)
			c.cut(n, from, length)
		}
	case 4:
		return func() {
			silence()
			c.powerOff(n)
			time.Sleep(bootTime + length)
			c.boot(n)
		}
	case 5:
		return func() { // cluster services fail to start until the key is back
			silence()
			check(os.WriteFile(n.Root().CorosyncAuthkey(), nil, 0o600))
			c.restart(n, false)
			time.Sleep(length)
			check(os.WriteFile(n.Root().CorosyncAuthkey(), []byte(clusterKey), 0o600))
		}
	}
	return func() { // the failed stop gets the node fenced
		c.locked(func() {
			n.failNext["solo stop"] = true
			c.injectLocked(causes.Fault{Resource: "solo", Operation: ophistory.Stop, Node: n.Name})
		})
		crashService("solo", false)(&session{cluster: c})
		time.Sleep(2 * monitorInterval)
		c.locked(func() { clear(n.failNext) })
	}
}

// cut drops the traffic between a node and others, and returns when it has restored it.
func (c *cluster) cut(n *node, others []*node, length time.Duration) {
	set := func(isCut bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, other := range others {
			if other != n {
				c.note("* %s is cut from %s: %t", n.Name, other.Name, isCut)
				c.world.SetCut(n.Host, other.Host, isCut)
				other.isolatedAt = time.Time{}
			}
		}
		if n.isolatedAt = (time.Time{}); isCut && n.isMember && len(others) >= c.members {
			n.isolatedAt = time.Now()
		}
	}
	set(true)
	time.Sleep(length)
	set(false)
}

// repair does what an administrator does after an incident: it switches on the nodes that are still off, restarts those
// that ask for it, and clears the failures that keep a resource from a node.
func (c *cluster) repair() {
	time.Sleep(2 * bootTime)
	for _, n := range c.nodes {
		if c.locked(func() { clear(n.failNext) }); n.isMember {
			c.rebootIfAsked(n)
		}
		if n.Name != guestNode {
			c.boot(n)
		}
	}
	command("resource cleanup")(&session{cluster: c, on: c.liveMember(0), isPatient: true})
}

func (c *cluster) rebootIfAsked(n *node) {
	if status, _ := c.pcs(n, "status"); strings.Contains(status, "Restart this machine") {
		c.powerOff(n)
		c.boot(n)
	}
}

// clearLostChanges reports whether a node warns that the cluster has discarded changes of its partition, and clears the warning.
// As in Pacemaker, a partition without quorum accepts changes.
func (c *cluster) clearLostChanges() (found bool) {
	for _, n := range c.nodes[:c.members] {
		if status, _ := c.pcs(n, "status"); strings.Contains(status, "pcs cluster lost-changes") {
			found = true
			c.pcs(n, "cluster lost-changes clear")
		}
	}
	return found
}
