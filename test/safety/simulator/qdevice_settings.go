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

// setUpQuorumDevice creates the qnetd host for n nodes, and picks the quorum device settings.
func (w *world) setUpQuorumDevice(n int) {
	o := &w.settings
	d := qdeviceSettings{algorithm: wire.FFSplit, keepActive: o.flag("keep-active", w.chance(2)),
		timeout: max(o.duration("timeout", []time.Duration{2 * token, 4 * token, 10 * token}[w.rnd.IntN(3)], 10*token), token)}
	ties, names := []wire.TieBreaker{{Mode: wire.Lowest}, {Mode: wire.Highest}}, []string{"lowest", "highest"}
	for id := range uint32(n) {
		ties, names = append(ties, wire.TieBreaker{Mode: wire.ByID, Node: id + 1}), append(names, hostName(id+1))
	}
	d.tie = ties[o.choice("tie", []int{0, 1, 2 + w.rnd.IntN(n)}[w.rnd.IntN(3)], names...)]
	if o.flag("heuristics", w.chance(2)) {
		d.heuristics = qdevice.Always
	}
	w.conf.votes.DeviceVotes = 1
	drawnAlgorithm, oneInUpstream := w.rnd.IntN(4)/3, 2
	if w.opt.Pair { // mostly as 'pcs cluster protect' sets it up
		drawnAlgorithm, oneInUpstream = 0, 8
	}
	if o.choice("algorithm", drawnAlgorithm, "ffsplit", "lms") == 1 {
		d.algorithm, w.conf.votes.DeviceVotes = wire.LMS, n-1
	}
	w.conf.device = d
	w.qnetd = &qnetdHost{upstream: o.flag("upstream", w.chance(oneInUpstream)),
		isOutdated: o.flag("outdated-qnetd", w.opt.Pair && w.opt.Seed%10 == 9),
		tls:        []wire.TLS{wire.TLSUnsupported, wire.TLSAvailable, wire.TLSRequired}[o.choice("tls", w.rnd.IntN(3), "off", "on", "required")]}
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
