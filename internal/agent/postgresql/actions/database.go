package actions

import (
	"context"
	"net/netip"
	"os"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// database has the methods of server.Server that the actions and jobs use.
type database interface {
	// AssumeOwner is server.Owner.Assume. StopService and StartCommand belong to server.Service.
	AssumeOwner() error
	StopService(ctx context.Context, limit time.Duration) error
	StartCommand() string

	slotKeeper

	// Processes.
	IsRunning() bool
	HasProcesses() bool
	IsReceiving() bool
	Port() (int64, error)
	IsStandby() bool
	MarkStandby() error
	MarkPrimary() error
	Start(ctx context.Context, limit time.Duration, settings ...string) error
	Stop(ctx context.Context, limit time.Duration) error
	CheckAlive() error
	Promote(ctx context.Context) error
	OpenLog() (*os.File, error)
	ConnectionProblem() string
	Refusal(ctx context.Context) (refusal postgresql.Refusal, progress string)

	// The data directory.
	ReadControl(ctx context.Context) (server.Control, error)
	Log(c server.Control) wal.Log
	Identify(ctx context.Context) (postgresql.Data, server.Control, error)
	Describe(ctx context.Context, replayed wal.LSN) (postgresql.Data, error)
	AwaitsFirstStart() bool
	HasUnloggedData() bool
	IsLowOnSpace() bool
	FreeWALSpace() (int64, error)
	RunsUnused(ctx context.Context) bool

	// Settings and access.
	Reassert(live server.Live) error
	CheckConfiguration(ctx context.Context) error
	Configure(ctx context.Context, p postgresql.Params, control server.Control) (enforced []string, err error)
	Release(ctx context.Context) (notes []string, err error)
	ApplyParams(p postgresql.Params) error
	SavePassword(password string) error
	StoredPassword() string
	AcceptsPassword(ctx context.Context, peer server.Peer, password string) bool
	WaitsFor(nodes []string) bool
	WaitFor(nodes []string) error
	Follow(primary server.Peer, node string) error
	Follows(primary server.Peer, node string) bool
	FetchFrom(peer server.Peer) error
	FollowsWithOtherTLS(primary server.Peer, node string) bool
	CheckConnection(ctx context.Context, peer server.Peer) error
	Detach() error
	EndReceiver()
	WatchManualStarts(ctx context.Context)
	AllowReplication(ctx context.Context, live server.Live, from []netip.Addr) error
	Inspect(ctx context.Context, live server.Live) (in postgresql.Inspection)
	CanReach(ctx context.Context, peer server.Peer) bool

	// Queries.
	Ping(ctx context.Context) server.Availability
	ReadPrimary(ctx context.Context) (state server.PrimaryState, err error)
	ReadStandby(ctx context.Context) (server.StandbyState, error)
	ReleaseReplay(ctx context.Context) error
	PrepareForStandbys(ctx context.Context, password string, nodes []string) error
	DropSlot(ctx context.Context, slot postgresql.StandbySlot) error
	SynchronizeSubscription(ctx context.Context, database, name string) error
	DisconnectAllBut(ctx context.Context, nodes []string) error
	CheckAccessRules(ctx context.Context) error
	Checkpoint(ctx context.Context) error
	Register(ctx context.Context, primary server.Peer, node string) (server.PeerState, error)
	AwaitSession(ctx context.Context, primary server.Peer) error

	// Copies and rewinds.
	DropSlots() error
	SaveWAL(control server.Control, fork, end wal.LSN) (dir string, err error)
	Rewind(ctx context.Context, primary server.Peer, progress func(percent int64)) error
	HasPartialCopy() bool
	Copy(ctx context.Context, primary server.Peer, node, walDir string, progress func(percent int64)) error
	CopyScript() string
	HasCopyScript() bool
	CopyByScript(ctx context.Context, primary server.Peer, up server.PeerState, walDir string) error
	CatchUpSettings(ctx context.Context, timeline uint32) ([]string, error)
	WALDir() string
	CheckRoomForCopy() error
	CheckRenamable() error
	MoveAside(walDir string) (name string, err error)
	CompleteWAL(ctx context.Context, names []string) []string
	StashOwnFiles(ctx context.Context, keep server.Keep) error
	RestoreOwnFiles() error

	// The archive.
	HasBacklogFile() bool
	ListArchive() postgresql.ArchiveState
	ReadArchive(ctx context.Context, peer server.Peer) (postgresql.ArchiveState, error)
	FetchWAL(ctx context.Context, peer server.Peer, name string, size wal.SegmentSize) error
	RefusedDir() string
	HasRefusedFiles() bool
	ApplyArchivePlan(ctx context.Context, p postgresql.ArchivePlan) error
	CloseArchive(ctx context.Context) error
	HasRoomForBacklog(p postgresql.Params) bool
	KeepUnarchived(p postgresql.Params, configured postgresql.Size) error
	LeaveBacklog()
	WakeArchiver()
	MayReadArchive(ctx context.Context) bool
	IsContinuedInArchive(ctx context.Context, c server.Control) bool
	FindArchivedTimelines(ctx context.Context, current uint32) (highest uint32, err error)
	SkipTimelines(current, next uint32) error
}
