package postgresql

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// NamePrefix begins the names of the agent's replication slots and connections.
const NamePrefix = "gpcs_"

// StandbyName returns the name of a node's replication slot, which is also the application_name of its connection. A
// slot name has a maximum of 63 lower-case letters, digits and underscores.
func StandbyName(node string) string {
	const maxLength = 48
	name := strings.Map(func(r rune) rune {
		isLetter := r >= 'a' && r <= 'z'
		isDigit := r >= '0' && r <= '9'
		if isLetter || isDigit {
			return r
		}
		return '_'
	}, strings.ToLower(node))
	if name != node || len(name) > maxLength { // two nodes must not get the same name
		name = fmt.Sprintf("%.*s_%08x", maxLength, name, crc32.ChecksumIEEE([]byte(node)))
	}
	return NamePrefix + name
}

// Sender is a standby's connection, as the primary sees it.
type Sender struct {
	Name string // see StandbyName
	// Streaming is true if the standby has caught up with the primary's WAL.
	Streaming bool
	// Counts is true if the connection can confirm commits. It follows synchronous_standby_names only once its process
	// has reloaded the configuration.
	Counts bool
	// Flushed is the position up to which the standby has the WAL on its disk.
	Flushed wal.LSN
}

// reconnectTime is how long the primary waits for a running standby before it continues alone.
const reconnectTime = 10 * time.Second

// WantedStandbys returns the nodes that should form the synchronous set. alone is the time for which no standby has
// been streaming.
//
// The result only decides for which nodes commits wait. SyncChange keeps the record's invariant on the way to any set.
func (c Cluster) WantedStandbys(mode Mode, senders []Sender, alone time.Duration) (wanted []string) {
	if mode == Never {
		return nil
	}
	for _, n := range c.Nodes {
		if c.belongsInSyncSet(n, senders) {
			wanted = append(wanted, n.Name)
		}
	}
	// With an empty set, commits would not wait, and no other node could take over. The mode Always therefore keeps
	// the old set, and IfPossible does so while a member may be about to reconnect.
	mayReconnect := alone < reconnectTime && c.hasRunningMember()
	if len(wanted) == 0 && (mode == Always || mayReconnect) {
		return c.Record.Standbys
	}
	wanted = c.withoutFragile(wanted)
	slices.Sort(wanted)
	return wanted
}

// belongsInSyncSet reports whether a node should join the synchronous set, or stay in it. A failover needs the report
// of every member, so a node that cannot confirm commits should leave.
func (c Cluster) belongsInSyncSet(n Node, senders []Sender) bool {
	isMember := slices.Contains(c.Record.Standbys, n.Name)
	isConnected := slices.ContainsFunc(senders, func(s Sender) bool {
		return s.Name == StandbyName(n.Name) && s.Streaming
	})
	switch {
	case isMember && n.awaitsFencing():
		return true // until it is fenced, a lost node could regain quorum with the old record
	case n.IsReporting, !isConnected:
		return false
	case c.Node(c.Record.Primary).IsInMaintenance:
		return isMember // the standbys' statuses may be outdated, so none joins or leaves because of its status
	case n.isLeaving():
		return false // commits would wait from its disconnection until the next change of the set
	case n.Status.State == Streaming:
		return true
	}
	// A connection alone does not make a member: the data may not be consistent yet, or the node may be gone before the
	// connection has timed out. A member stays as long as its instance is started.
	return isMember && n.Started
}

// isLeaving reports whether a standby is about to stop its server on purpose. An unmanaged one takes no request.
func (n Node) isLeaving() bool {
	hasRequest := n.Request == Restart || n.Request == Rebuild
	return n.IsStopping || hasRequest && !n.IsUnmanaged
}

// hasRunningMember reports whether a member of the synchronous set has an instance that publishes a status, and that is
// not about to leave.
func (c Cluster) hasRunningMember() bool {
	return slices.ContainsFunc(c.Record.Standbys, func(member string) bool {
		n := c.Node(member)
		return n.Status.State != "" && !n.isLeaving()
	})
}

// withoutFragile removes the standbys that would stop in a failover, provided that a streaming one remains. A failover
// would have to wait for a commit that only such a standby has confirmed.
func (c Cluster) withoutFragile(standbys []string) []string {
	isFragile := func(name string) bool { return !c.Node(name).Status.SurvivesFailover() }
	isReliable := func(name string) bool { return !isFragile(name) && c.Node(name).Status.State == Streaming }
	if !slices.ContainsFunc(standbys, isReliable) {
		return standbys
	}
	return slices.DeleteFunc(standbys, isFragile)
}

// WantsAsynchronous returns the value that Record.Asynchronous should have. Until it is fenced, a lost node could
// regain quorum with the old record, so the record promises nothing new until then.
func (c Cluster) WantsAsynchronous(mode Mode) bool {
	if mode == Never {
		return true
	}
	return c.Record.Asynchronous && c.hasUncleanNode()
}

// leaveTime is how long the last synchronous standby waits for the primary to continue without it. A primary of release
// 0.5.0 never does, and neither does one that cannot change its record.
const leaveTime = 10 * time.Second

// IsLeavingSyncSet reports whether a standby should wait with its request until the primary has removed it from the
// synchronous set. waited is the time since it has first seen the request.
func (c Cluster) IsLeavingSyncSet(node string, mode Mode, waited time.Duration) bool {
	leaver := c.Node(node)
	canReplace := func(n Node) bool {
		isEligible := n.Status.State == Streaming && !n.isLeaving() && !n.IsReporting
		return isEligible && n.Name != node
	}
	switch {
	case !leaver.isLeaving(), !c.HasRunningPrimary(), !slices.Contains(c.Record.Standbys, node):
		return false
	case slices.ContainsFunc(c.Nodes, canReplace):
		// No failover is possible while a member has no data. A restart matters only if no other member confirms commits.
		return leaver.Request == Rebuild || c.CommitsWaitFor(node) && waited < leaveTime
	}
	return mode == IfPossible && leaver.Status.State == Streaming && waited < leaveTime
}

// CommitsWaitFor reports whether a disconnected standby is in the synchronous set, and no other member is streaming.
// The primary then acknowledges no commit until a member reconnects, or the set changes.
func (c Cluster) CommitsWaitFor(node string) bool {
	confirmsInstead := func(member string) bool { return member != node && c.Node(member).Status.State == Streaming }
	return slices.Contains(c.Record.Standbys, node) && !slices.ContainsFunc(c.Record.Standbys, confirmsInstead)
}

// SyncChange lists the steps from the recorded synchronous set to the wanted one. The primary records Before, makes the
// server wait for the wanted set, and then takes the steps that the other fields ask for, in their order.
//
// At every moment, each acknowledged commit is on a node of the recorded set, or that set is empty. The primary can
// therefore crash, or choose another set, after any step.
type SyncChange struct {
	// Before must be the recorded set before the server uses the wanted one.
	Before []string
	// NeedsCheckpoint is true if commits did not wait before. PostgreSQL's checkpointer makes them wait, and a
	// checkpoint shows that it has done so.
	NeedsCheckpoint bool
	// NeedsHandover is true if the wanted set is to be recorded afterwards, once one of its members has the commits
	// that were acknowledged without it; see HasTakenOver.
	NeedsHandover bool
}

// PlanSyncChange returns the steps from one synchronous set to another.
func PlanSyncChange(recorded, wanted []string) SyncChange {
	switch {
	case len(wanted) == 0: // the record withdraws its promise before commits stop waiting
		return SyncChange{}
	case len(recorded) == 0: // the record promises nothing until a standby has all earlier commits
		return SyncChange{NeedsCheckpoint: true, NeedsHandover: true}
	}
	// During the change, a node of either set may confirm a commit.
	union := slices.Clone(recorded)
	for _, name := range wanted {
		if !slices.Contains(union, name) {
			union = append(union, name)
		}
	}
	slices.Sort(union)
	removesMember := len(union) > len(wanted)
	return SyncChange{Before: union, NeedsHandover: removesMember}
}

// ConfirmsOnly reports whether no connection but those of the given nodes can confirm a commit. The setting alone does
// not show that, because the connection of a removed standby keeps counting until its process has reloaded it.
func ConfirmsOnly(nodes []string, senders []Sender) bool {
	return !slices.ContainsFunc(senders, func(s Sender) bool { return s.Counts && !s.belongsTo(nodes) })
}

// HasTakenOver reports whether one of the nodes has stored the WAL up to a position. If the primary was at that
// position after ConfirmsOnly became true, the nodes have every acknowledged commit.
func HasTakenOver(nodes []string, senders []Sender, position wal.LSN) bool {
	return slices.ContainsFunc(senders, func(s Sender) bool { return s.belongsTo(nodes) && s.Flushed >= position })
}

func (s Sender) belongsTo(nodes []string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool { return StandbyName(node) == s.Name })
}
