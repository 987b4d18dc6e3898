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

// StandbyName returns the name of a node's replication slot, which is also the application_name of its connection. A slot
// name has a maximum of 63 lower-case letters, digits and underscores.
func StandbyName(node string) string {
	const maxLength = 48
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToLower(node))
	if name != node || len(name) > maxLength {
		name = fmt.Sprintf("%.*s_%08x", maxLength, name, crc32.ChecksumIEEE([]byte(node)))
	}
	return NamePrefix + name
}

// Sender is a standby's connection, as the primary sees it.
type Sender struct {
	Name      string // see StandbyName
	Streaming bool
	Counts    bool // it can confirm commits
	Flushed   wal.LSN
}

// reconnectTime is how long the primary waits for a running standby before it continues alone.
const reconnectTime = 10 * time.Second

// WantedStandbys returns the nodes that should form the synchronous set. alone is the time for which no standby has been
// streaming.
func (c Cluster) WantedStandbys(mode Mode, senders []Sender, alone time.Duration) (wanted []string) {
	if mode == Never {
		return nil
	}
	mayReconnect := false
	for _, n := range c.Nodes {
		isMember := slices.Contains(c.Record.Standbys, n.Name)
		isConnected := !n.IsReporting &&
			slices.ContainsFunc(senders, func(s Sender) bool { return s.Name == StandbyName(n.Name) && s.Streaming })
		// Until it is fenced, a lost node could regain quorum with the old record.
		if isMember && n.Unclean || isConnected && n.Request != Rebuild && (n.Status.State == Streaming || isMember && n.Started) {
			wanted = append(wanted, n.Name)
		}
		mayReconnect = mayReconnect || isMember && n.Status.State != "" && alone < reconnectTime
	}
	if len(wanted) == 0 && (mode == Always || mayReconnect) {
		return c.Record.Standbys
	}
	// A failover would have to wait for a commit that only a fragile standby has confirmed.
	isFragile := func(name string) bool { return !c.Node(name).Status.SurvivesFailover() }
	if slices.ContainsFunc(wanted, func(name string) bool { return !isFragile(name) && c.Node(name).Status.State == Streaming }) {
		wanted = slices.DeleteFunc(wanted, isFragile)
	}
	slices.Sort(wanted)
	return wanted
}

// WantsAsynchronous returns the value that Record.Asynchronous should have. Until it is fenced, a lost node could regain
// quorum with the old record, so the record promises nothing new until then.
func (c Cluster) WantsAsynchronous(mode Mode) bool {
	return mode == Never || c.Record.Asynchronous && slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Unclean })
}

// IsLeavingSyncSet reports whether a node that is to be rebuilt should first wait for the primary to remove it from the
// synchronous set. No failover is possible while a member of that set has no data.
func (c Cluster) IsLeavingSyncSet(node string) bool {
	return slices.Contains(c.Record.Standbys, node) && slices.ContainsFunc(c.Nodes, func(n Node) bool {
		return n.Name != node && n.Status.State == Streaming && n.Request != Rebuild && !n.IsReporting
	})
}

// CommitsWaitFor reports whether a disconnected standby is in the synchronous set, and no other member is streaming.
func (c Cluster) CommitsWaitFor(node string) bool {
	return slices.Contains(c.Record.Standbys, node) && !slices.ContainsFunc(c.Record.Standbys, func(member string) bool {
		return member != node && c.Node(member).Status.State == Streaming
	})
}

// SyncChange lists the steps from the recorded synchronous set to the wanted one, in the order in which they must happen.
// At every moment, each acknowledged commit is on a node of the recorded set, or that set is empty.
type SyncChange struct {
	// Before must be the recorded set before the server uses the wanted one.
	Before []string
	// NeedsCheckpoint is true if commits did not wait before. PostgreSQL's checkpointer makes them wait, and a checkpoint
	// shows that it has done so.
	NeedsCheckpoint bool
	// NeedsHandover is true if the wanted set is to be recorded afterwards; see HasTakenOver.
	NeedsHandover bool
}

// PlanSyncChange returns the steps from one synchronous set to another.
func PlanSyncChange(recorded, wanted []string) SyncChange {
	switch {
	case len(wanted) == 0:
		return SyncChange{}
	case len(recorded) == 0:
		return SyncChange{NeedsCheckpoint: true, NeedsHandover: true}
	}
	before := slices.Clone(recorded)
	for _, name := range wanted {
		if !slices.Contains(before, name) {
			before = append(before, name)
		}
	}
	slices.Sort(before)
	return SyncChange{Before: before, NeedsHandover: len(before) > len(wanted)}
}

// ConfirmsOnly reports whether no connection but those of the given nodes can confirm a commit.
func ConfirmsOnly(nodes []string, senders []Sender) bool {
	return !slices.ContainsFunc(senders, func(s Sender) bool { return s.Counts && !s.belongsTo(nodes) })
}

// HasTakenOver reports whether one of the nodes has stored the WAL up to a position. If the primary was at that position
// after ConfirmsOnly became true, the nodes have every acknowledged commit.
func HasTakenOver(nodes []string, senders []Sender, position wal.LSN) bool {
	return slices.ContainsFunc(senders, func(s Sender) bool { return s.belongsTo(nodes) && s.Flushed >= position })
}

func (s Sender) belongsTo(nodes []string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool { return StandbyName(node) == s.Name })
}
