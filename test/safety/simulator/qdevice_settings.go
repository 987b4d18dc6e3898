package simulator

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/wire"
)

// qdeviceSettings holds the quorum device settings from corosync.conf.
type qdeviceSettings struct {
	algorithm  wire.Algorithm
	tie        wire.TieBreaker
	keepActive bool
	timeout    time.Duration
	heuristics qdevice.Mode
}

// setUpQuorumDevice creates the qnetd host, picks random quorum device settings, and returns the number of nodes.
func (w *world) setUpQuorumDevice() int {
	n := []int{2, 2, 2, 4, 4, 3}[w.rnd.IntN(6)]
	d := qdeviceSettings{algorithm: wire.FFSplit, keepActive: w.chance(2), timeout: []time.Duration{2 * token, 4 * token, 10 * token}[w.rnd.IntN(3)]}
	d.tie = []wire.TieBreaker{{Mode: wire.Lowest}, {Mode: wire.Highest}, {Mode: wire.ByID, Node: 1 + w.rnd.Uint32N(uint32(n))}}[w.rnd.IntN(3)]
	if w.chance(2) {
		d.heuristics = qdevice.Always
	}
	w.conf.votes.DeviceVotes = 1
	if w.chance(4) {
		d.algorithm, w.conf.votes.DeviceVotes = wire.LMS, n-1
	}
	w.conf.device = d
	w.qnetd = &qnetdHost{upstream: w.chance(2), tls: []wire.TLS{wire.TLSUnsupported, wire.TLSAvailable, wire.TLSRequired}[w.rnd.IntN(3)]}
	return n
}

// qdevice returns the configuration of a node's quorum device client, as package daemon would build it.
func (c *configuration) qdevice(self uint32, tolerance time.Duration) qdevice.Config {
	d := c.device
	return qdevice.Config{Cluster: clusterName, Self: self, Nodes: slices.Sorted(slices.Values(c.nodes)), Version: uint64(c.version + 1),
		Algorithm: d.algorithm, TieBreaker: d.tie, KeepActive: d.keepActive, TLS: wire.TLSAvailable,
		Timeout: d.timeout, Sync: 3 * d.timeout, Connect: cmp.Or(d.timeout*4/5, time.Second),
		Heuristics: qdevice.Heuristics{Mode: d.heuristics, Timeout: d.timeout / 2, Sync: d.timeout * 3 / 2, Interval: 3 * d.timeout},
		Token:      token, Tolerance: tolerance, Tick: tick, Votes: c.votes.DeviceVotes, Host: "arbiter:5403"}
}
