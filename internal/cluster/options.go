package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/conf"
)

// Node is an entry in the nodelist of corosync.conf.
type Node struct {
	ID        uint32
	Name      string   // empty if the nodelist gives none; see conf.Node.ClusterName
	Addresses []string // ring0_addr, ring1_addr, ...; empty for a link that is not configured
	Votes     int      // quorum_votes; the default is 1
}

// Config holds the cluster settings from corosync.conf. Its JSON encoding is hashed to compare the configurations of
// nodes, so the encoding must stay the same across releases.
type Config struct {
	Name string // totem.cluster_name
	// Token is totem.token with its coefficient, or one second if it is not set.
	Token time.Duration
	// Fenced and Unfenced are the timeouts with the defaults of Corosync and with the short defaults; see node.Timing. A
	// zero value means Token without a consensus timeout.
	Fenced, Unfenced conf.Timing `json:"-"`
	// TokenSet is true if corosync.conf sets totem.token.
	TokenSet bool `json:"-"`
	// ListenTime and CorosyncGroups describe the traffic of a node that runs Corosync; see conf.Corosync.ListenTime and
	// MulticastGroups.
	ListenTime     time.Duration `json:"-"`
	CorosyncGroups []netip.Addr  `json:"-"`
	// Ports holds totem.interface.mcastport by link number. A missing or zero entry means 5405 plus the link number.
	Ports      []int
	Nodes      []Node
	Expected   int   // quorum.expected_votes; 0 means the sum of the votes
	TwoNode    bool  // quorum.two_node
	WaitForAll *bool // quorum.wait_for_all; nil means the value of TwoNode
	TieBreaker *quorum.TieBreaker
	// Window is the last_man_standing_window option. It is 0 if last_man_standing is off.
	Window      time.Duration
	ActiveLinks bool // totem.link_mode: active
	// Priorities holds knet_link_priority by link number. A missing entry means 1. Unless ActiveLinks is set, the
	// working link with the highest priority is used.
	Priorities  []int
	DeviceVotes int  // quorum.device.votes; 0 if there is no device
	Tracking    bool // quorum.expected_votes_tracking
	Downscale   bool // quorum.allow_downscale
	// Device holds the settings of the quorum device client. If it is nil, this node does not request the device's
	// vote.
	Device *Device `json:",omitempty"`
	// IPVersion is totem.ip_version. Config.fileID omits it.
	IPVersion string `json:"-"`
	// Version is totem.config_version. DeviceError describes what is wrong with the quorum device settings, if
	// anything. Config.fileID omits both.
	Version     uint64 `json:"-"`
	DeviceError string `json:"-"`
	// DeviceStopped is true if the administrator has stopped the quorum device client on this node.
	DeviceStopped bool `json:"-"`
}

// Store writes the CIB to disk. cib/store.Store implements it.
type Store interface {
	// Save returns when the CIB and its lineage are durably on disk.
	Save(doc *cib.Document, lineage []byte) error
	// Checkpoint performs deferred work, such as updating cib.xml from the journal. It is called after a pause between
	// saves, periodically during continuous saves, and when Run returns.
	Checkpoint() error
	// LastWrite returns when the disk last completed a write of a file. It may be called during Save and Checkpoint.
	LastWrite() time.Time
}

// Options holds the parameters of New.
type Options struct {
	Root    paths.Root // locates the files with this node's membership state
	Log     *slog.Logger
	Machine machine.Machine
	Self    uint32 // this node's id in Config
	Host    string // this node's name if Config gives none
	Config  Config
	Key     []byte // content of Corosync's authkey
	// Document and Lineage are the stored CIB and its metadata. Both are nil for a new cluster. The CIB's status
	// section is discarded, because it dates from before this daemon started.
	Document *cib.Document
	Lineage  []byte
	// IsUnstored is true if Document and Lineage are from LoadUnstored, and so have yet to be written to disk.
	IsUnstored bool
	// IsResumed is true if the previous daemon exited while cluster services were running.
	IsResumed bool
	// Status holds the elements of the status section that a daemon has just left; see package cib/snapshot.
	Status []*cib.Element
	// Departed holds the node_state elements of nodes that had left cleanly or been fenced before this daemon started.
	Departed []*cib.Element
	Store    Store
	// Schema and FeatureSet are used to create the CIB of a new cluster.
	Schema, FeatureSet string
	// Dial opens a TCP connection to pcsd's port on a node. Package link adds TLS and the proof of the cluster key.
	Dial link.DialFunc
	// Receive is called with each message that a node has sent with Send. Calls are sequential, and in order for each
	// sender. Receive may block, which delays later messages.
	Receive func(from uint32, kind string, payload []byte)
	// OnLeaseLost is called by the heartbeat thread when this node loses its lease. It must release the node's resources
	// without blocking on anything else. State reports the loss shortly afterwards. It may be nil.
	OnLeaseLost func()
	// OnExcluded is called when this node learns that a later view has excluded it; see membership.LeaseTerms.Revoked. It
	// runs in the loop, so the node joins no view before it has returned. It may be nil.
	OnExcluded func()
	// OnEdit is called when the configuration has changed, before it is published or stored, and again when it is confirmed; see
	// replica.Core.BeforeUnconfirmed. It runs in the loop. It may be nil.
	OnEdit func(doc *cib.Document, isConfirmed bool)
	// BeforeStop is called when Run is about to end. The node stays a member until it has returned. It may be nil.
	BeforeStop func()
	// OnConfigMismatch is called repeatedly while another node uses a different configuration, because this node may
	// have missed a change of its own files. It runs in the loop, so it must not wait for the Cluster. If it is nil,
	// different configurations are not reported.
	OnConfigMismatch func()
	// OnEvent is called with each replica.Changed, Installed, Resumed and CIBReplaced in order, for the history
	// recorder. It must not block, and it may be nil.
	OnEvent func(news any)
	// Features overrides the supported feature levels, so that tests can simulate older and newer releases. The zero
	// value means this release's levels and FeatureSet.
	Features membership.Features
}

// FeatureLevel is the feature level of this release. OldestLevel is the level of the oldest release with which it can
// form a cluster during a rolling upgrade.
const (
	FeatureLevel = 9
	OldestLevel  = 8
)

func (o *Options) complete() error {
	o.Config, o.Machine = o.Config.withDefaults(), machine.Or(o.Machine)
	if o.Features == (membership.Features{}) {
		o.Features = membership.Features{Level: FeatureLevel, Oldest: OldestLevel, Set: o.FeatureSet}
	}
	if o.Document == nil {
		o.Document = cib.NewCluster(o.Schema, o.FeatureSet)
	}
	if len(o.Key) == 0 {
		return errors.New("the cluster key is empty")
	}
	self, ok := o.Config.node(o.Self)
	if !ok {
		return fmt.Errorf("node id %d of this node is not in the nodelist of corosync.conf", o.Self)
	}
	if self.Name == "" {
		o.Features.Name = o.Host
	}
	return nil
}

func (c Config) withDefaults() Config {
	c.Token = cmp.Or(c.Token, time.Second)
	c.Fenced, c.Unfenced = cmp.Or(c.Fenced, conf.Timing{Token: c.Token}), cmp.Or(c.Unfenced, conf.Timing{Token: c.Token})
	return c
}

func (c Config) timing() node.Timing {
	return node.Timing{Fenced: c.Fenced.Tolerance(), Unfenced: c.Unfenced.Tolerance(), Grace: c.grace(), Listen: c.ListenTime}
}

// grace returns how long a member's daemon may take to restart, if that is longer than the tolerance.
func (c Config) grace() time.Duration { return 3 * c.Unfenced.Token }

// fileID returns a hash of the configuration. Nodes exchange it in hellos to detect different copies of corosync.conf.
func (c Config) fileID() uint64 {
	h := fnv.New64a()
	_ = json.NewEncoder(h).Encode([]any{c, c.Fenced, c.Unfenced}) // encoding strings, numbers and slices cannot fail
	return h.Sum64()
}

func (c Config) hasUnnamed() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Name == "" })
}

func (c Config) node(id uint32) (Node, bool) {
	for _, n := range c.Nodes {
		if n.ID == id {
			return n, true
		}
	}
	return Node{}, false
}

func (c Config) ids() []uint32 {
	var out []uint32
	for _, n := range c.Nodes {
		out = append(out, n.ID)
	}
	return out
}

func (c Config) windowTicks() int { return membership.Ticks(c.Window) }

func (c Config) quorum() quorum.Config {
	q := quorum.Config{Votes: map[uint32]int{}, Expected: c.Expected, TwoNode: c.TwoNode, WaitForAll: c.WaitForAll,
		TieBreaker: c.TieBreaker, LastManStanding: c.Window > 0, DeviceVotes: c.DeviceVotes,
		Tracking: c.Tracking, Downscale: c.Downscale}
	for _, n := range c.Nodes {
		q.Votes[n.ID] = n.Votes
	}
	return q
}

// linkConfig returns the part of the configuration that package link needs.
func (c Config) linkConfig(key []byte) link.Change {
	out := link.Change{Key: key, Grace: c.grace(), Ports: c.Ports, Active: c.ActiveLinks, Priorities: c.Priorities,
		IPVersion: c.IPVersion}
	for _, n := range c.Nodes {
		out.Nodes = append(out.Nodes, link.Node{ID: n.ID, Name: cmp.Or(n.Name, fmt.Sprint(n.ID)), Addresses: n.Addresses})
	}
	return out
}
