package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cli/sandbox"
	"gpcs/test/failover"
)

// fencing is the way in which a cluster fences its nodes.
type fencing int

const (
	noFencing fencing = iota
	bmcFencing
	diskFencing
	watchdogFencing
)

// setup describes one kind of cluster. No set-up configures a token, so that the default timeouts are tested.
type setup struct {
	name         string
	nodes        int // cluster members; the qnetd host is not included
	fencing      fencing
	quorumDevice bool
}

var setups = []setup{
	{name: "bmc", nodes: 2, fencing: bmcFencing},
	{name: "disk", nodes: 2, fencing: diskFencing},
	{name: "qdevice", nodes: 2, quorumDevice: true},
	{name: "qdevice-watchdog", nodes: 2, fencing: watchdogFencing, quorumDevice: true},
	{name: "watchdog", nodes: 3, fencing: watchdogFencing},
	{name: "unfenced", nodes: 3},
}

func setupNames() string {
	var names []string
	for _, s := range setups {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// selectSetups returns the set-ups in a comma-separated list. nodes is the size of those with more than two nodes.
func selectSetups(list string, nodes int) ([]setup, error) {
	if nodes < 3 || nodes%2 == 0 {
		return nil, fmt.Errorf("invalid -nodes value %d: expected an odd number, at least 3", nodes)
	}
	names := strings.Split(list, ",")
	var selected []setup
	for _, s := range setups {
		if s.nodes > 2 {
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

// takeoverTime returns roughly how long the cluster needs to replace a silent node. It only scales the duration
// of faults, so that they end before, during and after a takeover.
func (s setup) takeoverTime() time.Duration {
	switch {
	case s.hasWatchdog():
		return 15 * time.Second
	case s.fencing == bmcFencing, s.quorumDevice:
		return 6 * time.Second
	}
	return 3 * time.Second
}

// rebootDelay returns how long a node stays off before nemesis boots it. The delay is normally short, because the
// sandbox powers off a node that resets itself. With BMC fencing it is longer, so that the BMC can switch the node on
// first.
func (s setup) rebootDelay() time.Duration {
	if s.fencing == bmcFencing {
		return 10 * time.Second
	}
	return time.Second
}

// sandboxOptions returns the options for the sandbox. The qnetd host, if any, is its last node.
func (s setup) sandboxOptions(name string) sandbox.Options {
	const stateDiskBytes = 24 << 20 // small enough to fill quickly
	o := sandbox.Options{
		Name: name, Nodes: s.nodes, StateDisk: stateDiskBytes, OwnClocks: true,
		BMC: s.fencing == bmcFencing, Watchdog: s.hasWatchdog(),
	}
	if s.quorumDevice {
		o.Nodes++
	}
	return o
}

// startQnetd starts the qnetd server, which the sandbox's init does not do.
const startQnetd = "setsid gpcsd qnetd >>" + sharedDir + "/qnetd.log 2>&1 </dev/null &"

// commands returns the commands that create the cluster and its resources when run on the first node.
func (s setup) commands(nodes []string, qnetdHost string) []string {
	members := strings.Join(nodes, " ")
	lines := []string{
		"pcs host auth " + members + " " + qnetdHost + " -u hacluster -p " + sandbox.Password,
		"pcs cluster setup my_cluster " + members,
	}
	if s.quorumDevice {
		lines = append(lines, "pcs quorum device add model net algorithm=ffsplit host="+qnetdHost)
	}
	switch s.fencing {
	case diskFencing:
		lines = append(lines,
			"pcs stonith sbd device setup device="+sbdDisk+" watchdog-timeout=5 msgwait-timeout=10 --yes",
			"pcs stonith sbd enable device="+sbdDisk+" --force") // the disk is a regular file
	case watchdogFencing:
		lines = append(lines, "pcs stonith sbd enable SBD_WATCHDOG_TIMEOUT=5")
	}
	lines = append(lines, "pcs cluster start --all --wait=60", "pcs cluster enable --all")
	return slices.Concat(lines, s.fencingCommands(nodes), resourceCommands)
}

// sbdDisk is the path of the shared disk on the nodes.
const sbdDisk = sharedDir + "/" + sbdDiskFile

func (s setup) fencingCommands(nodes []string) []string {
	var lines []string
	switch s.fencing {
	case noFencing:
		return []string{"pcs property set stonith-enabled=false"}
	case bmcFencing:
		for i, node := range nodes {
			lines = append(lines, fmt.Sprintf(
				"pcs stonith create fence-%s fence_ipmilan ip=%s lanplus=1 username=%s password=%s pcmk_host_list=%[1]s",
				node, sandbox.BMCAddress(i+1), sandbox.BMCUser, sandbox.BMCPassword))
		}
	case diskFencing:
		lines = append(lines, "pcs stonith create sbd fence_sbd devices="+sbdDisk)
	case watchdogFencing:
		lines = append(lines, "pcs property set stonith-watchdog-timeout=10s")
	}
	return append(lines, "pcs property set stonith-enabled=true")
}

// resourceCommands create the two resources. There is no constraint between them, because waiting for one resource
// could hide an overlap of the other. Operation timeouts exceed the longest pause of a node.
var resourceCommands = []string{
	"pcs resource op defaults update timeout=120s",
	"pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=" + failover.VIP + " cidr_netmask=24 --no-default-ops" +
		" op monitor interval=10s",
	"pcs resource create writer ocf:nemesis:writer file=" + sharedDir + "/" + writesFile + " --no-default-ops" +
		" op monitor interval=10s role=Promoted monitor interval=11s role=Unpromoted promotable",
}
