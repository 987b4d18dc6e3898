package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/safety/oracle"
)

// fencing is the way in which a cluster fences its nodes.
type fencing int

const (
	noFencing fencing = iota
	bmcFencing
	diskFencing
	watchdogFencing
	fabricFencing
)

// setup describes one kind of cluster.
type setup struct {
	name         string
	nodes        int // cluster members; the qnetd host is not included
	fencing      fencing
	quorumDevice bool
	// tieBreaker is set if "pcs stonith sbd enable" turns on auto_tie_breaker, which it does for an even number of
	// nodes.
	tieBreaker bool
	token      time.Duration // totem.token, or 0 for the default
	resizable  bool          // the option -nodes applies
}

var setups = []setup{
	{name: "bmc", nodes: 2, fencing: bmcFencing},
	{name: "disk", nodes: 2, fencing: diskFencing},
	{name: "qdevice", nodes: 2, quorumDevice: true},
	{name: "qdevice-watchdog", nodes: 2, fencing: watchdogFencing, quorumDevice: true},
	{name: "watchdog", nodes: 3, fencing: watchdogFencing, resizable: true},
	{name: "tie-breaker", nodes: 4, fencing: watchdogFencing, tieBreaker: true},
	{name: "token", nodes: 3, fencing: bmcFencing, token: 5 * time.Second},
	{name: "fabric", nodes: 3, fencing: fabricFencing},
	{name: "unfenced", nodes: 3, resizable: true},
}

func setupNames() string {
	var names []string
	for _, s := range setups {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// selectSetups returns the set-ups in a comma-separated list. nodes is the size of the resizable ones.
func selectSetups(list string, nodes int) ([]setup, error) {
	if nodes < 3 || nodes%2 == 0 {
		return nil, fmt.Errorf("invalid -nodes value %d: expected an odd number, at least 3", nodes)
	}
	names := strings.Split(list, ",")
	var selected []setup
	for _, s := range setups {
		if s.resizable {
			s.nodes = nodes
		}
		if list == "all" || slices.Contains(names, s.name) {
			selected = append(selected, s)
		}
	}
	if list != "all" && len(selected) != len(names) {
		return nil, fmt.Errorf("invalid -setup value %q: expected all, or distinct names from %s", list, setupNames())
	}
	return selected, nil
}

func (s setup) hasWatchdog() bool { return s.fencing == diskFencing || s.fencing == watchdogFencing }

// watchdogTimeout is the timeout of the watchdogs. The peers of a lost node wait twice as long.
const watchdogTimeout = 5 * time.Second

// baseToken returns totem.token or its default, without token_coefficient.
func (s setup) baseToken() time.Duration {
	if s.fencing == noFencing {
		return cmp.Or(s.token, time.Second)
	}
	return cmp.Or(s.token, 3*time.Second)
}

// tolerance returns how long a silent member must stay a member.
func (s setup) tolerance() time.Duration { return s.toleranceWith(s.token) }

// toleranceWith returns token + consensus for a value of totem.token, which is 0 if it is not set. The formula is that
// of corosync.conf(5), and deliberately not taken from the daemon's code. Without fencing, gpcs has defaults of its
// own.
func (s setup) toleranceWith(token time.Duration) time.Duration {
	coefficient := time.Duration(s.nodes-2) * 650 * time.Millisecond
	switch {
	case s.fencing != noFencing:
		return (cmp.Or(token, s.baseToken()) + coefficient) * 22 / 10
	case token > 0:
		return token + coefficient
	}
	return max(s.baseToken(), time.Duration(s.nodes)*125*time.Millisecond)
}

// tokenValue returns a token in the format of corosync.conf. The empty value for 0 deletes the option.
func tokenValue(token time.Duration) string {
	if token == 0 {
		return ""
	}
	return strconv.FormatInt(token.Milliseconds(), 10)
}

// takeoverTime returns roughly how long the cluster needs to replace a silent node once the tolerance has passed. It
// only scales the duration of faults, so that they end before, during and after a takeover.
func (s setup) takeoverTime() time.Duration {
	switch {
	case s.hasWatchdog():
		return 2*watchdogTimeout + 2*time.Second
	case s.quorumDevice:
		return 5 * time.Second
	}
	return 3 * time.Second
}

// heartbeatAge is what a node adds to the length of a fault. It measures a silence from the last heartbeat before the fault to
// the first one after it.
const heartbeatAge = 750 * time.Millisecond

// toleratedSilence returns the longest silence that must cause no action.
func toleratedSilence(tolerance time.Duration) time.Duration {
	return tolerance - min(tolerance*4/10, heartbeatAge)
}

// toleratedPause returns the longest pause of a node that must cause no action. A node feeds its watchdog once a second.
func (s setup) toleratedPause() time.Duration {
	if s.hasWatchdog() {
		return min(toleratedSilence(s.tolerance()), watchdogTimeout-time.Second-injectionTime)
	}
	return toleratedSilence(s.tolerance())
}

func (s setup) members() (names []string) {
	for i := range s.nodes {
		names = append(names, fmt.Sprintf("node%d", i+1))
	}
	return names
}

// hasQuorum reports whether the running members have quorum after the others have left.
func (s setup) hasQuorum(running []string, reachesDevice bool) bool {
	if s.nodes == 2 && (reachesDevice || !s.quorumDevice) {
		return true
	}
	return 2*len(running) > s.nodes || 2*len(running) == s.nodes && s.tieBreaker && running[0] == s.members()[0]
}

// stopTime returns how long two writers may overlap without fencing. It covers the detection of the fault, and a demotion that
// takes up to a second. A partitioned node that is connecting to a quorum device first waits for its connect_timeout.
func (s setup) stopTime() time.Duration {
	const detectAndDemote, connectTimeout = 10 * time.Second, 8 * time.Second
	if s.quorumDevice {
		return detectAndDemote + connectTimeout
	}
	return detectAndDemote
}

// describe returns the set-up in the oracle's terms, for a tolerance that a command may have changed.
func (s setup) describe(tolerance time.Duration) *oracle.Cluster {
	return &oracle.Cluster{
		Members: s.members(), Fencing: s.fencing != noFencing, Tolerated: toleratedSilence(tolerance),
		Recovery: recoveryTimeout, Reaction: reactionTime, StopTime: s.stopTime(),
	}
}

// rebootDelay returns how long a node stays off before nemesis boots it. The sandbox powers off a node that resets
// itself. Most such nodes return at once, and the others only after a takeover. With BMC fencing, the delay lets the
// BMC switch the node on first.
func (s setup) rebootDelay() time.Duration {
	switch {
	case s.fencing == bmcFencing:
		return 10 * time.Second
	case s.hasWatchdog() && rand.IntN(3) == 0:
		return s.tolerance() + s.takeoverTime()
	}
	return time.Second
}

// sandboxOptions returns the options for the sandbox. The qnetd host, if any, is its last node.
func (s setup) sandboxOptions(name string) sandbox.Options {
	o := sandbox.Options{
		Name: name, Nodes: s.nodes, StateDisk: stateDiskBytes, OwnClocks: true,
		BMC: s.fencing == bmcFencing, Watchdog: s.hasWatchdog(),
	}
	if s.quorumDevice {
		o.Nodes++
	}
	return o
}

func (s setup) layout() failover.Layout {
	l, watchdog := failover.Layout{HasQuorumDevice: s.quorumDevice}, int(watchdogTimeout.Seconds())
	if s.token > 0 {
		l.Options = "totem token=" + tokenValue(s.token)
	}
	switch s.fencing {
	case diskFencing:
		l.BeforeStart = []string{
			fmt.Sprintf("pcs stonith sbd device setup device=%s watchdog-timeout=%d msgwait-timeout=%d --yes",
				sbdDisk, watchdog, 2*watchdog),
			// The disk is a regular file. The nodes boot in less than msgwait-timeout; see docs/fencing/sbd.md.
			"pcs stonith sbd enable device=" + sbdDisk + " SBD_DELAY_START=yes --force",
		}
	case watchdogFencing:
		l.BeforeStart = []string{fmt.Sprintf("pcs stonith sbd enable SBD_WATCHDOG_TIMEOUT=%d", watchdog)}
	}
	return l
}

// sbdDisk is the path of the shared disk on the nodes.
const sbdDisk = sharedDir + "/" + sbdDiskFile

func (s setup) fencingCommands(c *failover.Cluster) []string {
	var lines []string
	switch s.fencing {
	case noFencing:
		// The writer counts as having data, but this set-up tests the short tolerance.
		return []string{"pcs property set corosync-timeouts=false"}
	case bmcFencing:
		for _, node := range c.Nodes() {
			lines = append(lines, c.BMCCommand(node))
		}
	case diskFencing:
		// The agent can need longer to write its message than the default delay of a fence race.
		lines = append(lines, "pcs stonith create sbd fence_sbd devices="+sbdDisk+" pcmk_delay_base=node1:5s")
	case fabricFencing:
		lines = append(lines, "pcs stonith create fabric fence_fabric pcmk_host_list="+strings.Join(c.Nodes(), ",")+" meta provides=unfencing")
	case watchdogFencing:
		lines = append(lines, fmt.Sprintf("pcs property set stonith-watchdog-timeout=%v", 2*watchdogTimeout))
	}
	return append(lines, "pcs property set stonith-enabled=true")
}

// resourceCommands create the two resources. There is no constraint between them, because waiting for one resource
// could hide an overlap of the other. Operation timeouts exceed the longest pause of a node. The stickiness keeps
// a node's return from moving a resource, so that every move needs a cause on the node that the resource leaves.
var resourceCommands = []string{
	"pcs resource defaults update resource-stickiness=100",
	"pcs resource op defaults update timeout=120s",
	"pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=" + failover.VIP + " cidr_netmask=24 --no-default-ops" +
		" op monitor interval=10s",
	"pcs resource create writer ocf:nemesis:writer file=" + sharedDir + "/" + writesFile + " --no-default-ops" +
		" op monitor interval=10s role=Promoted monitor interval=11s role=Unpromoted promotable" +
		" meta health-port=" + healthPort + " health-drain-time=500ms",
}
