package qdevice

import (
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// Config holds the quorum device and cluster settings from corosync.conf. All durations are at least 1 ms.
type Config struct {
	Cluster string
	Self    uint32
	Nodes   []uint32 // IDs of the configured nodes, in ascending order
	Version uint64   // totem.config_version

	// Host is the qnetd server as host:port. IPVersion is force_ip_version, where 0 allows both versions.
	Host      string
	IPVersion int

	Votes      int // quorum.device.votes
	Algorithm  wire.Algorithm
	TieBreaker wire.TieBreaker
	KeepActive bool
	TLS        wire.TLS
	// TieBreakerSet is true if corosync.conf has tie_breaker. It is not part of the configuration's hash.
	TieBreakerSet bool `json:"-"`
	// Timeout is quorum.device.timeout, Sync is its sync_timeout, and Connect is the model's connect_timeout.
	Timeout, Sync, Connect time.Duration
	Heuristics             Heuristics

	// Token is totem.token, or one second if it is not set. The time that a node has to release its virtual IPs
	// derives from it.
	Token time.Duration
	// Tolerance is how long a silent member stays a member. The server should detect a dead node as quickly as the
	// node's peers do. It is not part of the configuration's hash.
	Tolerance time.Duration `json:"-"`
	// Tick is the tick length of the membership core, which measures time in ticks.
	Tick time.Duration
}

// Heuristics holds the settings in quorum.device.heuristics.
type Heuristics struct {
	Mode Mode
	// Timeout limits a regular run, and Sync limits a run after a membership change. Interval is the time between
	// regular runs.
	Timeout, Sync, Interval time.Duration
}

// Mode selects when heuristics run.
type Mode uint8

// Heuristics modes. The mode is also Off if no commands are configured.
const (
	Off       Mode = iota
	AtChanges      // after connecting, and after each membership change
	Always         // like AtChanges, and also at Heuristics.Interval
)
