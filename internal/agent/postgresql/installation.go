package postgresql

import (
	"errors"

	"gpcs/internal/agent/postgresql/wal"
)

// The actions that gpcsd runs for a resource that does not exist yet. Each prints an Installation as JSON.
const (
	// ActionInspect changes nothing.
	ActionInspect = "inspect"
	// ActionPrepare stops the server, and keeps it from starting at boot.
	ActionPrepare = "prepare"
	// ActionMoveAside is like ActionPrepare, but also renames the data directory. The parameter SystemParameter must
	// have the Installation.System that the administrator has seen.
	ActionMoveAside = "move-aside"
	SystemParameter = "system"
)

// ActionCheckpoint makes the running primary write a checkpoint. gpcsd runs it before a switchover. It prints an
// Installation that has only a Problem.
const ActionCheckpoint = "checkpoint"

// ErrMinimalWAL says why data with Installation.HasMinimalWAL cannot become the database. Every server starts as a
// standby.
var ErrMinimalWAL = errors.New("PostgreSQL was last started with wal_level=minimal, so it cannot replicate. " +
	"Set wal_level=replica, and restart PostgreSQL once outside the cluster")

// Installation describes PostgreSQL on one node. Its JSON form is a part of the API.
type Installation struct {
	// Problem says why the agent could not run this server, or why the action has failed.
	Problem   string `json:"problem,omitempty"`
	ConfigDir string `json:"config_dir,omitempty"`
	DataDir   string `json:"data_dir,omitempty"`
	Version   string `json:"version,omitempty"` // the major version of the programs

	Kind      DataKind `json:"kind,omitempty"`
	System    string   `json:"system,omitempty"`
	Timeline  uint32   `json:"timeline,omitempty"`
	End       uint64   `json:"end,omitempty"`
	SizeBytes int64    `json:"size_bytes,omitempty"`
	// TimelineBegin is the position at which Timeline branches off the last of its Ancestors.
	TimelineBegin uint64    `json:"timeline_begin,omitempty"`
	Ancestors     Ancestors `json:"ancestors,omitempty"`
	// HasMinimalWAL is true if the server was last started with wal_level=minimal.
	HasMinimalWAL bool `json:"minimal_wal,omitempty"`
	// Databases has the names of the databases, without the templates. Only a running server reports them.
	Databases []string `json:"databases,omitempty"`
	// Checkpoint is the time of the last checkpoint, as pg_controldata prints it.
	Checkpoint string `json:"checkpoint,omitempty"`
	// UnloggedBytes is the size of the unlogged tables, which a start as a standby empties.
	UnloggedBytes int64 `json:"unlogged_bytes,omitempty"`
	// KeepsUnlogged is true if the first start in the cluster would keep their rows. It does not after a crash, in an
	// adoption, if the archive has later WAL, or with release 0.5.0.
	KeepsUnlogged bool `json:"keeps_unlogged,omitempty"`
	// HighestTimeline is the highest timeline ID in the data directory, or in the node's copy of the record.
	HighestTimeline uint32 `json:"highest_timeline,omitempty"`
	// Slots has the names of the consumers' replication slots.
	Slots []string `json:"slots,omitempty"`
	// IsRestored is true for a backup whose recovery has not ended. RecoveryTarget is the target of such a backup or of
	// a standby, as NAME=VALUE, if it has one.
	IsRestored     bool   `json:"restored,omitempty"`
	RecoveryTarget string `json:"recovery_target,omitempty"`
	// IsRecovering is true while the recovery of ActionRecover runs, and Progress then says what it is doing.
	// LastCommit is the time of the last commit that it has replayed, as PostgreSQL logs it.
	IsRecovering bool   `json:"recovering,omitempty"`
	Progress     string `json:"progress,omitempty"`
	LastCommit   string `json:"last_commit,omitempty"`
	// Immovable says why the data directory cannot be moved aside. MovedTo is its new name after ActionMoveAside.
	Immovable string `json:"immovable,omitempty"`
	MovedTo   string `json:"moved_to,omitempty"`
	// Reachability is nil if the node has no configuration, or runs release 0.5.0.
	Reachability *Reachability `json:"reachability,omitempty"`

	// IsManaged is true if the resource's own instance is started on the node. Apart from Problem, only the sizes and
	// RestartObstacle are set then. RestartObstacle says why a restart could not apply the configuration files.
	IsManaged       bool   `json:"managed,omitempty"`
	RestartObstacle string `json:"restart_obstacle,omitempty"`

	IsRunning bool `json:"running,omitempty"`
	// Upstream describes the server from which a running standby receives WAL, if there is one.
	Upstream string `json:"upstream,omitempty"`
	// Unit is the systemd unit in which the server runs.
	Unit string `json:"unit,omitempty"`
	// StartedBy lists the enabled units and the start.conf that would start the server outside the cluster.
	StartedBy []string `json:"started_by,omitempty"`
}

// Data returns the facts that FirstPrimary compares.
func (i Installation) Data() Data {
	d := Data{Kind: i.Kind, System: i.System, Timeline: wal.Timeline{ID: i.Timeline, Begin: wal.LSN(i.TimelineBegin)},
		Ancestors: i.Ancestors, End: wal.LSN(i.End)}
	if i.IsRunning && i.Kind == OfPrimary { // a standby that is inspected a moment later must not seem to be ahead
		d.End = ^wal.LSN(0)
	}
	return d
}

// DirectoryClaim is the claim of one resource to a data directory that several resources find on a node.
type DirectoryClaim struct {
	Cluster
	// HoldsData is true if the resource has run on the node, and the directory has its database.
	HoldsData bool
	// Position is the resource's index in the configuration.
	Position int
}

// Precedes reports whether the resource of other must leave the directory alone, even while the resource of c is
// stopped. Resources that are limited to different nodes can use the same path.
func (c DirectoryClaim) Precedes(other DirectoryClaim) bool {
	isEarlier := c.Position < other.Position
	if c.HoldsData || other.HoldsData {
		return c.HoldsData && (!other.HoldsData || isEarlier)
	}
	mayRunOnEveryNode := c.Instances == len(c.Nodes)
	isOlder := !other.Record.HasPrimary() && (c.Record.HasPrimary() || isEarlier)
	return mayRunOnEveryNode && isOlder
}
