package daemons

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/causes"
	"gpcs/test/safety/oracle"
)

// faultState holds the injected faults. cluster.mu guards it.
type faultState struct {
	injected []causes.Fault
	serial   int
	cuts     map[[2]*node]int // the number of cuts in effect, by link
	// touched holds, for each node that a fault of this period has hit, the total length of those faults.
	touched map[*node]time.Duration
	// failNext lists the actions that fail once. The node of an entry is "" if it applies to any node.
	failNext []call
}

// forever is the length of a power loss in faultState.touched.
const forever = time.Hour

// link returns the key of the link between two nodes.
func link(a, b *node) [2]*node {
	if a.Name > b.Name {
		return [2]*node{b, a}
	}
	return [2]*node{a, b}
}

// beginFaultLocked tells the oracle about a fault for which the cluster may exclude one of the nodes, and returns its ID.
func (c *cluster) beginFaultLocked(effect oracle.Effect, name string, length time.Duration, nodes ...*node) string {
	c.faults.serial++
	e := oracle.Event{Kind: oracle.Fault, ID: fmt.Sprint(c.faults.serial), Name: name, Effect: effect}
	if c.faults.touched == nil {
		c.faults.touched = map[*node]time.Duration{}
	}
	if effect == oracle.Loss {
		length = forever
	}
	for _, n := range nodes {
		if n == c.witness {
			continue
		}
		e.Scope.Nodes = append(e.Scope.Nodes, n.Name)
		if c.faults.touched[n] += length; c.faults.touched[n] > c.tolerated() {
			c.forgetParametersLocked(n)
		}
		if !n.isMember { // its connection fails after the timeout of a monitor
			e.Tolerated = 5 * time.Second
		}
	}
	if len(e.Scope.Nodes) == 0 && len(c.runningMembersLocked()) == len(c.admin.members) { // the witness is not needed
		e.Effect = oracle.Impairment
	}
	c.note("* %s", name)
	c.emitLocked(e)
	return e.ID
}

func (c *cluster) endFaultLocked(id string) {
	c.emitLocked(oracle.Event{Kind: oracle.FaultEnd, ID: id})
	c.agents.lastChange = time.Now()
}

// restart sends SIGTERM or SIGKILL to gpcsd, if it runs. The next daemon starts after downtime, or as soon as systemd would start
// it. The time that the daemon takes to exit is not part of the fault.
func (c *cluster) restart(n *node, kill bool, downtime time.Duration) {
	id, downtime := "", max(downtime, restartDelay)
	c.world.Quietly(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if n.daemon == nil || n.isHung {
			return
		}
		signal := map[bool]string{true: "SIGKILL", false: "SIGTERM"}[kill]
		id, n.downtime = c.beginFaultLocked(oracle.Silence, signal+" for the daemon on "+n.Name, downtime, n), downtime
		if !n.isMember && n != c.witness { // the cluster cannot tell this from the loss of the node
			c.endFaultLocked(id)
			id = c.beginFaultLocked(oracle.Loss, "the connection to "+n.Name+" ends", 0, n)
		}
		c.injectLossLocked(n)
		c.emitLocked(oracle.Event{Kind: oracle.DaemonDown, Node: n.Name, Name: map[bool]string{true: oracle.Crash}[kill]})
		if kill {
			n.Crash(n.daemon)
		} else {
			n.daemon.Terminate()
		}
	})
	if id != "" {
		c.inBackground(func() {
			time.Sleep(downtime)
			c.locked(func() { c.endFaultLocked(id) })
		})
	}
}

// upgrade is like restart, but the next daemon finds no ID for its run of cluster services. Its node is therefore probed.
func (c *cluster) upgrade(n *node, downtime time.Duration) {
	check(os.RemoveAll(filepath.Join(n.Root().RunDir(), "services.json")))
	c.restart(n, false, downtime)
}

// powerOff cuts the power of a node. The cluster must recover without that node, so the fault ends at once.
func (c *cluster) powerOff(n *node) { c.powerCycle(n, 0) }

// powerCycle cuts the power of a node, and boots it after length, unless that is zero.
func (c *cluster) powerCycle(n *node, length time.Duration) {
	var id string
	c.locked(func() {
		id = c.beginFaultLocked(oracle.Loss, n.Name+" loses its power", 0, n)
		c.injectLossLocked(n)
	})
	if c.switchOff(n); length > 0 {
		time.Sleep(length)
		c.boot(n)
	}
	c.locked(func() { c.endFaultLocked(id) })
}

// cut drops the traffic between a node and others, and returns when it has restored it.
func (c *cluster) cut(n *node, others []*node, length time.Duration) {
	others = slices.DeleteFunc(slices.Clone(others), func(other *node) bool { return other == n })
	set := func(by int) {
		for _, other := range others {
			c.faults.cuts[link(n, other)] += by
			c.world.SetCut(n.Host, other.Host, c.faults.cuts[link(n, other)] > 0)
		}
		for _, m := range c.nodes[:c.members] {
			hasPeer := slices.ContainsFunc(c.hosts(), func(peer *node) bool {
				return peer != m && (peer.isMember || peer == c.witness) && c.faults.cuts[link(m, peer)] == 0
			})
			if hasPeer {
				m.isolatedAt = time.Time{}
			} else if m.isolatedAt.IsZero() {
				m.isolatedAt = time.Now()
			}
		}
	}
	var id string
	c.locked(func() {
		if c.faults.cuts == nil {
			c.faults.cuts = map[[2]*node]int{}
		}
		f := causes.Fault{Nodes: []string{n.Name}}
		for _, other := range others {
			f.Peers = append(f.Peers, other.Name)
		}
		c.injectLocked(f)
		id = c.beginFaultLocked(oracle.Silence, n.Name+" is cut from "+strings.Join(f.Peers, ", "), length, c.victimsLocked(n, others)...)
		set(1)
	})
	time.Sleep(length)
	c.locked(func() {
		c.note("* the cut of %s ends", n.Name)
		set(-1)
		c.endFaultLocked(id)
	})
}

// victimsLocked returns the nodes of which the cluster may exclude one after a cut. If the other members keep a majority without
// n, it must be n.
func (c *cluster) victimsLocked(n *node, others []*node) (victims []*node) {
	isCutFromAll := !slices.ContainsFunc(c.hosts(), func(peer *node) bool {
		return peer != n && (peer.isMember || peer == c.witness) && !slices.Contains(others, peer)
	})
	hasMajority := isCutFromAll && (len(c.admin.members) > 2 || c.isProtected)
	needsWitness := len(c.runningMembersLocked()) < len(c.admin.members)
	for _, other := range others {
		switch {
		case (n == c.witness || other == c.witness) && !needsWitness:
		case !n.isMember && n != c.witness:
			victims = append(victims, n)
		case !other.isMember && other != c.witness:
			victims = append(victims, other)
		case hasMajority && n.isMember:
			victims = append(victims, n)
		default:
			victims = append(victims, n, other)
		}
	}
	slices.SortFunc(victims, func(a, b *node) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(victims)
}

// breakKey restarts gpcsd without the cluster's key, so that its cluster services fail to start until the key is back.
func (c *cluster) breakKey(n *node, length time.Duration) {
	var id string
	c.locked(func() { id = c.beginFaultLocked(oracle.Loss, n.Name+" lacks its key", 0, n) })
	key, err := os.ReadFile(n.Root().CorosyncAuthkey())
	if err == nil && len(key) > 0 {
		check(os.WriteFile(n.Root().CorosyncAuthkey(), nil, 0o600))
		c.restart(n, false, 0)
		time.Sleep(length)
		if now, err := os.ReadFile(n.Root().CorosyncAuthkey()); err == nil && len(now) == 0 { // a command may have replaced it
			check(os.WriteFile(n.Root().CorosyncAuthkey(), key, 0o600))
		}
	}
	c.locked(func() { c.endFaultLocked(id) })
}

// hang stops a node's kernel. Its services keep their addresses and data. Unless a device or its watchdog has reset the node after
// length, the administrator does.
func (c *cluster) hang(n *node, length time.Duration) {
	id := ""
	c.world.Quietly(func() {
		c.locked(func() {
			if n.IsOn() && !n.isHung {
				id, n.isHung = c.beginFaultLocked(oracle.Loss, n.Name+" hangs", 0, n), true
				c.injectLossLocked(n)
				c.emitLocked(oracle.Event{Kind: oracle.DaemonDown, Node: n.Name})
				c.emitLocked(oracle.Event{Kind: oracle.Pause, Node: n.Name})
				n.Hang()
			}
		})
	})
	if id == "" {
		return
	}
	time.Sleep(length)
	isHung := false
	if c.locked(func() { isHung = n.isHung }); isHung {
		c.switchOff(n)
		c.boot(n)
	}
	c.locked(func() { c.endFaultLocked(id) })
}

// failDisk makes a node's system disk fail for some time.
func (c *cluster) failDisk(n *node, length time.Duration) {
	var id string
	set := func(by int) {
		c.world.Quietly(func() {
			c.locked(func() {
				n.diskFaults += by
				n.SetDiskFailed(n.diskFaults > 0)
			})
		})
	}
	c.locked(func() { id = c.beginFaultLocked(oracle.Impairment, "the disk of "+n.Name+" fails", 0, n) })
	set(1)
	time.Sleep(length)
	set(-1)
	c.locked(func() { c.endFaultLocked(id) })
}

// crash ends a service on a node. If on is "", it ends the only instance, or the promoted one.
func (c *cluster) crash(rsc, on string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasCrashed := false
	for _, n := range c.nodes {
		if i := n.instances[rsc]; i != nil && (n.Name == on || on == "" && (i.isPromoted || c.agents.resources[rsc].IsExclusive)) {
			hasCrashed = true
			c.note("* %s crashes on %s", rsc, n.Name)
			c.setInstanceLocked(n, rsc, nil)
			n.vanished[rsc], c.agents.lastChange = i, time.Now()
			c.injectFailureLocked(failure{node: n, rsc: rsc, action: ophistory.Monitor})
			c.explainLocked("the crash of "+rsc, oracle.Scope{})
		}
	}
	if !hasCrashed {
		c.failedSteps = append(c.failedSteps, "no instance of "+rsc+" can crash")
	}
}

// takeFailureLocked reports whether an action must fail.
func (c *cluster) takeFailureLocked(n *node, rsc, action string) bool {
	i := slices.IndexFunc(c.faults.failNext, func(f call) bool { return f == call{n.Name, rsc, action} || f == call{"", rsc, action} })
	if i >= 0 {
		c.faults.failNext = slices.Delete(c.faults.failNext, i, i+1)
	}
	return i >= 0
}

// renumber changes the node list in corosync.conf and reloads it. A member without an ID is removed, and must be stopped.
func (c *cluster) renumber(ids ...int) {
	for _, n := range c.nodes[:len(ids)] {
		check(os.WriteFile(n.Root().CorosyncConf(), []byte(c.corosyncConf(ids)), 0o600))
	}
	c.administer(c.liveMember(), []string{"cluster", "reload", "corosync"})
}
