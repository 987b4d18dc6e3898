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

// localServer is this node's PostgreSQL. Its fields are as in server.Server, which documents the parts and their
// methods. Each interface has only the methods that the actions and jobs use, so that the tests can put a model in
// its place.
type localServer struct {
	server.Layout
	Owner server.Owner
	Dir   string

	Log         logPart
	Processes   processesPart
	Data        dataPart
	Volumes     volumesPart
	Config      configPart
	Credentials credentialsPart
	Sessions    sessionsPart
	Peers       peersPart
	SQL         sqlPart
	Access      accessPart
	Slots       slotsPart
	Settings    settingsPart
	Upstream    upstreamPart
	Archive     archivePart
	Timelines   timelinesPart
	Lifecycle   lifecyclePart
	Stash       stashPart
	Rewinder    rewinderPart
	Mover       moverPart
	Copier      copierPart
	Service     servicePart
}

func newLocalServer(s *server.Server) *localServer {
	return &localServer{
		Layout: s.Layout, Owner: s.Owner, Dir: s.Dir,
		Log: s.Log, Processes: s.Processes, Data: s.Data, Volumes: s.Volumes, Config: s.Config,
		Credentials: s.Credentials, Sessions: s.Sessions, Peers: s.Peers, SQL: s.SQL, Access: s.Access, Slots: s.Slots,
		Settings: s.Settings, Upstream: s.Upstream, Archive: s.Archive, Timelines: s.Timelines, Lifecycle: s.Lifecycle,
		Stash: s.Stash, Rewinder: s.Rewinder, Mover: s.Mover, Copier: s.Copier, Service: s.Service,
	}
}

type logPart interface {
	Open() (*os.File, error)
	ConnectionProblem() string
}

type processesPart interface {
	IsRunning() bool
	Exist() bool
	IsReceiving() bool
	Port() (int64, error)
	CheckAlive() error
}

type dataPart interface {
	IsStandby() bool
	MarkStandby() error
	MarkPrimary() error
	ReadControl(ctx context.Context) (server.Control, error)
	WAL(c server.Control) wal.Log
	Identify(ctx context.Context) (postgresql.Data, server.Control, error)
	Describe(ctx context.Context, replayed wal.LSN) (postgresql.Data, error)
	AwaitsFirstStart() bool
	HasUnloggedData() bool
	CompleteWAL(ctx context.Context, names []string) []string
	HasBacklogFile() bool
}

type volumesPart interface {
	IsLowOnSpace() bool
	FreeWALSpace() (int64, error)
	WALDir() string
	HasRoomForBacklog(p postgresql.Params) bool
}

type configPart interface {
	Check(ctx context.Context) error
	CheckRestart(ctx context.Context) error
}

type credentialsPart interface {
	SavePassword(password string) error
	StoredPassword() string
}

type sessionsPart interface {
	Refusal(ctx context.Context) (refusal postgresql.Refusal, progress string)
	Ping(ctx context.Context) server.Availability
}

type peersPart interface {
	AcceptsPassword(ctx context.Context, peer server.Peer, password string) bool
	CheckConnection(ctx context.Context, peer server.Peer) error
	CanReach(ctx context.Context, peer server.Peer) bool
	Register(ctx context.Context, primary server.Peer, node string) (server.PeerState, error)
	HasOtherWAL(ctx context.Context, primary server.Peer, timeline uint32, end wal.LSN) (bool, error)
	AwaitSession(ctx context.Context, primary server.Peer) error
}

type sqlPart interface {
	RunsUnused(ctx context.Context) bool
	ReadPrimary(ctx context.Context) (state server.PrimaryState, err error)
	ReadStandby(ctx context.Context) (server.StandbyState, error)
	ReadProgress(ctx context.Context) (server.Progress, error)
	FindLacks(ctx context.Context, database string) (clauses []string, err error)
	ReleaseReplay(ctx context.Context) error
	PrepareForStandbys(ctx context.Context, password string, nodes []string) error
	SynchronizeSubscription(ctx context.Context, database, name string) error
	DisconnectAllBut(ctx context.Context, nodes []string) error
	Checkpoint(ctx context.Context) error
}

type accessPart interface {
	AllowReplication(ctx context.Context, live server.Live, from []netip.Addr) error
	Inspect(ctx context.Context, live server.Live) (in postgresql.Inspection)
	CheckRules(ctx context.Context) error
}

type slotsPart interface {
	DropStandbySlot(ctx context.Context, slot postgresql.StandbySlot) error
	RemoveStandbySlots() error
	ConsumerNames() []string
	Read(ctx context.Context, peer server.Peer) (server.SlotState, error)
	ApplyPlan(ctx context.Context, p postgresql.SlotPlan) error
	AdvanceOriginals(ctx context.Context, primary server.Peer, slots []postgresql.Slot) error
	Reserve(ctx context.Context, nodes []string) error
	LogSnapshot(ctx context.Context) error
}

type settingsPart interface {
	Reassert(live server.Live) error
	ApplyParams(p postgresql.Params) error
	WaitsFor(nodes []string) bool
	WaitFor(nodes []string) error
	SynchronizeSlots(isOn bool) error
}

type upstreamPart interface {
	Follow(primary server.Peer, node string) error
	Follows(primary server.Peer, node string) bool
	FetchFrom(peer server.Peer) error
	FollowsWithOtherTLS(primary server.Peer, node string) bool
	Detach() error
	EndReceiver()
	WatchManualStarts(ctx context.Context)
}

type archivePart interface {
	List() postgresql.ArchiveState
	Read(ctx context.Context, peer server.Peer) (postgresql.ArchiveState, error)
	FetchWAL(ctx context.Context, peer server.Peer, name string, size wal.SegmentSize) error
	RefusedDir() string
	HasRefusedFiles() bool
	ApplyPlan(ctx context.Context, p postgresql.ArchivePlan) error
	Close(ctx context.Context) error
	KeepUnarchived(p postgresql.Params, configured postgresql.Size) error
	WakeArchiver()
}

type timelinesPart interface {
	MayReadArchive(ctx context.Context) bool
	IsContinuedInArchive(ctx context.Context, c server.Control) bool
	FindArchived(ctx context.Context, current uint32) (highest uint32, err error)
	Skip(current, next uint32) error
}

type lifecyclePart interface {
	Start(ctx context.Context, limit time.Duration, settings ...string) error
	Stop(ctx context.Context, limit time.Duration) error
	Promote(ctx context.Context) error
	Configure(ctx context.Context, p postgresql.Params, control server.Control) (enforced []string, err error)
	LeaveBacklog()
	LeaveConsumers()
}

type stashPart interface {
	Save(ctx context.Context, keep server.Keep) error
	Restore() error
}

type rewinderPart interface {
	SaveWAL(control server.Control, fork, end wal.LSN) (dir string, err error)
	Rewind(ctx context.Context, primary server.Peer, progress func(percent int64)) error
}

type moverPart interface {
	CheckRoomForCopy() error
	CheckRenamable() error
	MoveAside(walDir string) (name string, err error)
}

type copierPart interface {
	HasPartialCopy() bool
	Copy(ctx context.Context, primary server.Peer, node, walDir string, progress func(percent int64)) error
	Script() string
	HasScript() bool
	CopyByScript(ctx context.Context, primary server.Peer, up server.PeerState, walDir string) error
	CatchUpSettings(ctx context.Context, timeline uint32) ([]string, error)
}

type servicePart interface {
	Stop(ctx context.Context, limit time.Duration) error
	StartCommand() string
	Release(ctx context.Context) (notes []string, err error)
}
