package main

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/test/safety/oracle"
)

// healFunc ends a fault.
type healFunc func() error

func nothingToHeal() error { return nil }

// cut is the extent of a network fault.
type cut int

const (
	noCut    cut = iota
	cutAll       // the victims reach neither the other members nor the quorum device
	cutPeers     // the victims do not reach the other members
	cutLink      // the victims do not reach each other
)

// suspects returns a list for each member that the cluster may exclude because of the fault. The list holds the nodes that
// this member can be.
func (f fault) suspects(s setup, victims []string) (lists [][]string) {
	switch {
	case f.effect == "":
		return nil
	case f.effect == oracle.Impairment || f.cut == cutLink:
		return [][]string{victims}
	case s.nodes == 2 && (f.cut == cutPeers || f.cut == cutAll && !s.quorumDevice):
		return [][]string{s.members()}
	}
	for _, victim := range victims {
		lists = append(lists, []string{victim})
	}
	return lists
}

// severity states whether a fault can justify the loss of a node, and decides how long the fault lasts.
type severity int

const (
	// A severe fault lasts clearly longer than the tolerance.
	severe severity = iota
	// A brief fault silences nodes for less than the tolerance, or for about that long in a round of its own. It ends
	// before the next fault begins.
	brief
	// A mild fault silences no node, or only for as long as a daemon needs to restart.
	mild
)

type fault struct {
	name    string
	victims func(nodes int) int // returns the number of affected nodes in a cluster of the given size
	inject  func(r *run, victims []*node) (healFunc, error)
	// applies reports whether the fault can be injected in a set-up. If it is nil, the fault applies to all set-ups.
	applies  func(setup) bool
	severity severity
	// effect is the class of the fault. It is empty if inject records the fault's events itself.
	effect oracle.Effect
	// cut says which connections the fault breaks.
	cut cut
	// pauses is set if the fault stops all processes of its victim, cutsDevice if it takes away the quorum device, and
	// stopsServices if it stops the cluster services of its victim.
	pauses, cutsDevice, stopsServices bool
	// survivable is set if the cluster must provide its resources while this is the only fault.
	survivable bool
	// orderly is set for an administrator's commands. They explain the loss of no node.
	orderly bool
	// changesNodes is set if the fault changes the list of nodes, which requires that all nodes are online. Such a
	// fault spares the first node, because the clients store their data in its attributes.
	changesNodes bool
}

// The faults that other code refers to.
const (
	cutFault         = "cut"
	pauseFault       = "pause"
	slowDiskFault    = "slow-disks"
	failMonitorFault = "fail-monitor"
)

var allFaults = []fault{
	{name: "power", victims: one, inject: cutPower, effect: oracle.Loss, survivable: true},
	{name: "power-two", victims: two, inject: cutPower, effect: oracle.Loss},
	{name: "partition", victims: minority, inject: partition, effect: oracle.Silence, cut: cutPeers, survivable: true},
	{name: "split", victims: half, inject: partition, effect: oracle.Silence, cut: cutPeers, applies: hasTieBreaker,
		survivable: true},
	{name: cutFault, victims: one, inject: isolate, effect: oracle.Silence, cut: cutAll, survivable: true},
	{name: "one-way", victims: two, inject: dropOneWay, effect: oracle.Silence, cut: cutLink, survivable: true},
	{name: "deaf", victims: one, inject: dropInbound, effect: oracle.Silence, cut: cutAll, survivable: true},
	{name: "pair", victims: two, inject: dropBothWays, effect: oracle.Silence, cut: cutLink, survivable: true},
	{name: "loss", victims: one, inject: dropRandomly, effect: oracle.Instability},
	{name: "slow", victims: one, inject: throttle, effect: oracle.Instability},
	{name: "block-2224", victims: one, inject: blockPort, effect: oracle.Impairment, survivable: true},
	{name: pauseFault, victims: one, inject: pauseNode, effect: oracle.Silence, pauses: true, survivable: true},
	{name: "stop-daemon", victims: one, inject: stopDaemon, effect: oracle.Silence, survivable: true},
	{name: "crash-loop", victims: one, inject: crashLoop, survivable: true},
	{name: "qnetd-link", victims: one, inject: dropQnetdLink, effect: oracle.Impairment, cutsDevice: true, applies: hasQuorumDevice,
		survivable: true},
	{name: "qnetd-power", victims: none, inject: cutQnetdPower, effect: oracle.Impairment, cutsDevice: true, applies: hasQuorumDevice,
		survivable: true},

	{name: "short-cut", severity: brief, victims: one, inject: isolate, effect: oracle.Silence, cut: cutAll},
	{name: "short-cut-all", severity: brief, victims: all, inject: isolate, effect: oracle.Silence, cut: cutAll},
	{name: "short-one-way", severity: brief, victims: two, inject: dropOneWay, effect: oracle.Silence, cut: cutLink},
	{name: "short-pause", severity: brief, victims: one, inject: pauseNode, effect: oracle.Silence, pauses: true},
	{name: "short-restart", severity: brief, victims: one, inject: delayRestart},

	{name: "kill-daemon", severity: mild, victims: one, inject: restartDaemons(unix.SIGKILL), survivable: true},
	{name: "kill-all-daemons", severity: mild, victims: all, inject: restartDaemons(unix.SIGKILL)},
	{name: "restart-daemon", severity: mild, victims: one, inject: restartDaemons(unix.SIGTERM), survivable: true},
	{name: "hung-log", severity: mild, victims: one, inject: hangLog, effect: oracle.Impairment, survivable: true},
	{name: "disk-full", severity: mild, victims: minority, inject: fillDisks, effect: oracle.Impairment, survivable: true},
	{name: slowDiskFault, severity: mild, victims: all, inject: slowDisks, effect: oracle.Impairment, survivable: true},
	{name: failMonitorFault, severity: mild, victims: one, inject: failMonitor},
	{name: "leave", severity: mild, victims: one, inject: leave, stopsServices: true, survivable: true,
		orderly: true},
	{name: "standby", severity: mild, victims: one, inject: standby, survivable: true,
		orderly: true},
	{name: "maintenance", severity: mild, victims: one, inject: maintainCluster, survivable: true, orderly: true},
	{name: "node-maintenance", severity: mild, victims: one, inject: maintainNode, survivable: true, orderly: true},
	{name: "leave-in-maintenance", severity: mild, victims: one, inject: leaveInMaintenance, stopsServices: true,
		survivable: true, orderly: true},
	{name: "remove-add", severity: mild, victims: one, inject: removeAndAdd,
		applies: canShrink, survivable: true, orderly: true, changesNodes: true},
	{name: "token", severity: mild, victims: one, inject: changeToken, orderly: true},
	{name: "token-one", severity: mild, victims: one, inject: changeTokenOnOneNode, survivable: true, orderly: true},
	{name: "key", severity: mild, victims: one, inject: changeKey, applies: isPlain, orderly: true},
}

func none(int) int           { return 0 }
func one(int) int            { return 1 }
func two(int) int            { return 2 }
func minority(nodes int) int { return max(1, (nodes-1)/2) }
func half(nodes int) int     { return nodes / 2 }
func all(nodes int) int      { return nodes }

func hasQuorumDevice(s setup) bool { return s.quorumDevice }

func hasTieBreaker(s setup) bool { return s.tieBreaker }

// canShrink reports whether a node can be removed from the running cluster. With watchdogs, an even number of nodes
// needs a tie breaker, which cannot be enabled while the cluster runs.
func canShrink(s setup) bool { return s.nodes > 2 && (s.tieBreaker || !s.hasWatchdog()) }

// isPlain reports whether a set-up has neither fencing nor a quorum device.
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
