package actions

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"testing/fstest"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// modelServer stands in for the parts of server.Server. The methods that the model cannot reach are left to the nil
// interfaces.
type modelServer struct {
	*process
	logPart
	dataPart
	volumesPart
	peersPart
	sqlPart
	settingsPart
	moverPart
}

// These two parts have methods with the same names, so each needs its own type.
type (
	modelArchivePart struct {
		modelServer
		archivePart
	}
	modelSlotsPart struct{ slotsPart }
)

// newModelServer returns the server as one process sees it.
func newModelServer(p *process) *localServer {
	m := modelServer{process: p}
	return &localServer{
		Layout: server.Layout{ConfigDir: "/data", DataDir: "/data"}, Dir: p.node.agentDir(),
		Log: m, Processes: m, Data: m, Volumes: m, Config: m,
		Credentials: m, Sessions: m, Peers: m, SQL: m, Access: m, Slots: modelSlotsPart{},
		Settings: m, Upstream: m, Archive: modelArchivePart{modelServer: m}, Timelines: m, Lifecycle: m,
		Stash: m, Rewinder: m, Mover: m, Copier: m, Service: m,
	}
}

var (
	errNoConnection = errors.New("connection refused")
	errNoDatabase   = errors.New("no control file")
	errCannotStart  = errors.New("invalid value in postgresql.conf")
)

// local lets other processes run, and then returns the node.
func (m modelServer) local() *node {
	m.yield()
	return m.node
}

func errorIf(condition bool, err error) error {
	if condition {
		return err
	}
	return nil
}

func (m modelServer) IsRunning() bool { return m.local().server != nil }

func (m modelServer) Exist() bool { return m.IsRunning() }

func (m modelServer) IsReceiving() bool { return m.IsRunning() && m.node.server.source != nil }

func (m modelServer) IsStandby() bool { return m.local().data.isStandby }

func (m modelServer) AwaitsFirstStart() bool { return m.local().data.hasBackupLabel }

func (m modelServer) HasPartialCopy() bool { return m.local().data.hasPartialCopy }

func (m modelServer) Port() (int64, error) { return serverPort, m.CheckAlive() }

func (m modelServer) CheckAlive() error {
	return errorIf(!m.IsRunning(), errors.New("PostgreSQL has stopped"))
}

func (m modelServer) CheckRestart(ctx context.Context) error { return m.Check(ctx) }

func (m modelServer) Check(context.Context) error {
	return errorIf(m.local().cannotStart, errCannotStart)
}

func (m modelServer) MarkStandby() error {
	if !m.IsStandby() {
		m.node.data.isStandby = true
		m.endStep("mark as a standby")
	}
	return nil
}

func (m modelServer) MarkPrimary() error {
	m.local().data.isStandby = false
	m.endStep("mark as a primary")
	return nil
}

func (m modelServer) Release(context.Context) ([]string, error) {
	return nil, errors.Join(m.set(settings{}), m.MarkPrimary())
}

func (m modelServer) StartCommand() string { return "start" }

func (m modelServer) HasUnloggedData() bool { return m.local().data.hasUnloggedRows }

func (m modelServer) Start(ctx context.Context, limit time.Duration, _ ...string) error {
	if err := m.Check(ctx); err != nil {
		return err
	}
	n := m.node
	if n.server != nil || len(n.data.log) == 0 {
		return errors.New("PostgreSQL did not start")
	}
	if n.data.isTorn {
		m.w.failf("%s starts after an interrupted rewind", n.name)
	}
	n.data.releaseTimelines()
	n.data.hasUnloggedRows = n.data.hasUnloggedRows && !n.data.isStandby
	n.server = &postmaster{live: n.settings, isPrimary: !n.data.isStandby, commitsWait: n.settings.standbyNames != "",
		replayed: n.data.checkpoint + 1}
	m.endStep("start the server")
	m.await(limit, func() bool { return n.server == nil || n.server.isReady })
	return m.CheckAlive()
}

func (m modelServer) Stop(_ context.Context, limit time.Duration) error {
	n := m.local()
	s := n.server
	if s == nil {
		return nil
	}
	isClean := limit > 0 && s.isAccepting()
	if s.isStopping = true; isClean && s.isPrimary {
		n.data.checkpoint, n.data.state = n.data.write(n.data.last().timeline).index, "shut down"
		m.w.startProcess(n, "shutdown", func(p *process) { // it continues if the agent is killed
			isBehind := func(other *node) bool { return other.streamsFrom(n) && other.server.reported < len(n.data.log) }
			if p.await(limit, func() bool { return m.w.find(isBehind) == nil }); n.server == s {
				n.server = nil
			}
		})
		m.endStep("write the shutdown checkpoint")
		m.await(limit, func() bool { return n.server != s })
	} else if isClean {
		n.data.state = "shut down in recovery"
	}
	n.server = nil
	m.endStep("stop the server")
	return nil
}

func (m modelServer) Promote(ctx context.Context) error {
	if err := m.CheckAlive(); err != nil {
		return err
	}
	s := m.node.server
	s.isPromotionRequested = true
	m.endStep("request the promotion")
	for _, isDone := range []*bool{&s.isPromoting, &s.isPrimary} {
		err := server.Poll(ctx, func() (bool, error) {
			err := m.CheckAlive()
			return *isDone, err
		})
		if err != nil {
			return err
		}
		m.endStep("the promotion advances")
	}
	return nil
}

func (m modelServer) set(s settings) error {
	if n := m.local(); n.settings != s {
		n.settings = s
		m.endStep(fmt.Sprintf("wait for %q, stream as %q", s.standbyNames, s.applicationName))
	}
	return nil
}

func (m modelServer) nodeAt(peer server.Peer) *node {
	return m.w.find(func(n *node) bool { return n.address == peer.Host })
}

func (m modelServer) Configure(ctx context.Context, _ postgresql.Params, _ server.Control) ([]string, error) {
	if m.IsStandby() {
		return nil, errors.Join(m.Detach(), m.Check(ctx))
	}
	return nil, m.Check(ctx)
}

func (m modelServer) Detach() error { return m.set(settings{standbyNames: noStandby}) }

func (m modelServer) WaitFor(nodes []string) error {
	return m.set(settings{standbyNames: server.StandbyNames(nodes)})
}

func (m modelServer) WaitsFor(nodes []string) bool {
	return m.local().settings.standbyNames == server.StandbyNames(nodes)
}

func (m modelServer) Follow(primary server.Peer, name string) error {
	return m.set(settings{noStandby, m.nodeAt(primary), postgresql.StandbyName(name)})
}

func (m modelServer) Follows(primary server.Peer, name string) bool {
	return m.local().settings == settings{noStandby, m.nodeAt(primary), postgresql.StandbyName(name)}
}

func (m modelServer) FetchFrom(peer server.Peer) error {
	return m.set(settings{noStandby, m.nodeAt(peer), "catch-up"})
}

func (m modelServer) ReadControl(context.Context) (server.Control, error) {
	d := &m.local().data
	if len(d.log) == 0 {
		return nil, errNoDatabase
	}
	return server.Control{"Database cluster state": d.state, "Latest checkpoint location": positionOf(d.checkpoint).String()}, nil
}

func (m modelServer) WAL(server.Control) wal.Log {
	d, files := &m.local().data, fstest.MapFS{}
	for _, t := range d.histories {
		var text []byte
		for i, child := range t.history[1:] {
			text = fmt.Appendf(text, "%d\t%s\n", t.history[i].ID, child.Begin)
		}
		files[wal.HistoryFile(t.id())] = &fstest.MapFile{Data: text}
	}
	return wal.Log{Dir: files, CheckpointTimeline: d.log[d.checkpoint].timeline.id()}
}

func (m modelServer) Identify(context.Context) (postgresql.Data, server.Control, error) {
	switch d := &m.local().data; {
	case len(d.log) == 0:
		return postgresql.Data{Kind: postgresql.Empty}, nil, nil
	case d.state == "in production" || d.state == "shut down":
		return postgresql.Data{Kind: postgresql.OfPrimary, System: systemID}, nil, nil
	}
	return postgresql.Data{Kind: postgresql.OfStandby, System: systemID}, nil, nil
}

func (m modelServer) Describe(ctx context.Context, _ wal.LSN) (postgresql.Data, error) {
	found, _, err := m.Identify(ctx)
	if d := &m.node.data; d.hasBackupLabel {
		found.Kind, err = postgresql.Incomplete, errors.New("the backup has never been started")
	} else if len(d.log) > 0 {
		found.Timeline, found.Ancestors = d.history().Last(), postgresql.AncestorsIn(d.history())
		found.End, found.IsServed = d.end(), m.node.server != nil
	}
	return found, err
}

func (m modelServer) Ping(ctx context.Context) server.Availability {
	switch s := m.local().server; {
	case s == nil || s.isHung && ctx.Err() != nil:
		return server.Silent
	case !s.isAccepting():
		return server.Rejecting
	}
	return server.Accepting
}

func (m modelServer) Refusal(ctx context.Context) (postgresql.Refusal, string) {
	switch {
	case m.Ping(ctx) != server.Rejecting:
		return postgresql.Harmless, ""
	case m.node.server.isStopping:
		return postgresql.Stopping, ""
	}
	return postgresql.Recovering, strconv.Itoa(m.node.server.replayed)
}

// query calls run if the server opens a session.
func (m modelServer) query(ctx context.Context, run func(*postmaster)) error {
	if s := m.local().server; s != nil && s.isHung {
		m.await(forever, func() bool { return ctx.Err() != nil })
	} else if s.isAccepting() && ctx.Err() == nil {
		run(s)
		return nil
	}
	return errNoConnection
}

func (s *postmaster) asLive() server.Live {
	return server.Live{StandbyNames: s.live.standbyNames, Upstream: s.live.applicationName, IsStartedByHand: s.isStartedByHand}
}

func (m modelServer) ReadPrimary(ctx context.Context) (state server.PrimaryState, err error) {
	err = m.query(ctx, func(s *postmaster) {
		end := m.node.data.end()
		state = server.PrimaryState{Live: s.asLive(), Flushed: end, Inserted: end, Senders: m.w.senders(m.node), IsFull: s.isFull}
		if state.IsWritingWAL = s.isDiskFrozen; s.isDiskFrozen {
			state.Inserted++
		}
	})
	return state, err
}

func (m modelServer) ReadStandby(ctx context.Context) (state server.StandbyState, err error) {
	err = m.query(ctx, func(s *postmaster) {
		isBehind := s.replayed < len(m.node.data.log)
		state = server.StandbyState{Live: s.asLive(), Streaming: s.source != nil, Replayed: positionOf(s.replayed),
			Known: m.node.data.end(), IsPaused: s.hold == paused || s.hold == atTarget, HasTarget: s.hold == atTarget,
			IsDelayed: s.hold == delayed && isBehind, IsBlocked: s.hold == blocked && isBehind}
	})
	return state, err
}

func (modelServer) FindLacks(context.Context, string) ([]string, error) { return nil, nil }

func (m modelServer) ReadProgress(ctx context.Context) (server.Progress, error) {
	state, err := m.ReadStandby(ctx)
	return server.Progress{Streaming: state.Streaming, Replayed: state.Replayed}, err
}

func (m modelServer) ReleaseReplay(ctx context.Context) error {
	return m.query(ctx, func(s *postmaster) {
		switch s.hold {
		case paused, blocked:
			s.hold = ""
		case atTarget:
			s.isPromotionRequested = true
		}
	})
}

func (m modelServer) Checkpoint(ctx context.Context) error {
	return m.query(ctx, func(s *postmaster) {
		if d := &m.node.data; s.isPrimary {
			d.checkpoint, s.commitsWait = d.write(d.last().timeline).index, s.live.standbyNames != ""
		}
	})
}

func (m modelServer) DisconnectAllBut(ctx context.Context, names []string) error {
	return m.query(ctx, func(*postmaster) {
		for _, n := range m.w.nodes {
			if n.streamsFrom(m.node) && !slices.Contains(names, n.name) {
				n.server.source = nil
			}
		}
	})
}

func (m modelServer) Inspect(ctx context.Context, _ server.Live) postgresql.Inspection {
	in := postgresql.Inspection{Port: serverPort, HasClientRule: true}
	if err := m.Check(ctx); err != nil {
		in.FileError = err.Error()
	}
	return in
}

func (m modelServer) CanReach(_ context.Context, peer server.Peer) bool {
	return m.local().reaches(m.nodeAt(peer))
}

// remote returns the data of another node if its server is a primary.
func (m modelServer) remote(peer server.Peer) (*dataDir, error) {
	if other := m.nodeAt(peer); m.local().logsIn(other, m.node.password) && other.server.isPrimary {
		return &other.data, nil
	}
	return nil, errNoConnection
}

func (m modelServer) Register(_ context.Context, primary server.Peer, _ string) (server.PeerState, error) {
	d, err := m.remote(primary)
	if err != nil {
		return server.PeerState{}, err
	}
	upstream := postgresql.Upstream{History: d.history(), End: d.end()}
	return server.PeerState{Upstream: upstream, System: systemID, IsRewindSource: true}, nil
}

func (m modelServer) HasOtherWAL(_ context.Context, primary server.Peer, _ uint32, end wal.LSN) (bool, error) {
	d, err := m.remote(primary)
	if err != nil {
		return false, err
	}
	at := slices.IndexFunc(m.node.data.log, func(r *walRecord) bool { return positionOf(r.index+1) == end })
	return at >= 0 && !d.holds(m.node.data.log[at]), nil
}

func (m modelServer) Rewind(_ context.Context, primary server.Peer, progress func(int64)) error {
	source, err := m.remote(primary)
	if err != nil {
		return err
	}
	m.w.judgeRewind(m.node, source)
	m.node.data.isTorn = true
	return m.transfer("rewind", primary, progress)
}

func (m modelServer) Copy(_ context.Context, primary server.Peer, _, _ string, progress func(int64)) error {
	if _, err := m.remote(primary); err != nil {
		return err
	}
	m.node.data.hasPartialCopy = true
	return m.transfer("copy", primary, progress)
}

func (m modelServer) transfer(kind string, primary server.Peer, progress func(int64)) error {
	connected := m.nodeAt(primary).server
	m.endStep("begin the " + kind)
	m.sleep(m.w.upTo(2 * time.Second))
	progress(50)
	other := m.nodeAt(primary)
	if !m.local().reaches(other) || !other.server.isAccepting() || other.server != connected {
		return errNoConnection
	}
	source := &other.data
	if m.node.server != nil {
		m.w.failf("%s runs during a %s", m.node.name, kind)
	}
	m.node.data = source.clone()
	m.node.data.hasBackupLabel, m.node.data.isStandby = true, kind == "copy"
	m.w.noteUse(source.last().timeline)
	m.endStep("finish the " + kind)
	return nil
}

func (m modelServer) MoveAside(string) (string, error) {
	m.local().data = dataDir{}
	m.endStep("move the data aside")
	return "", nil
}

// The model has no users, access rules, slots, disk limits or backlog. The tests of package server cover those.

func (modelServer) RunsUnused(context.Context) bool { return false }

func (modelServer) ConnectionProblem() string { return errNoConnection.Error() }

func (modelServer) Reassert(server.Live) error { return nil }

func (modelServer) AllowReplication(context.Context, server.Live, []netip.Addr) error { return nil }

func (modelServer) CheckRules(context.Context) error { return nil }

func (modelServer) AwaitSession(context.Context, server.Peer) error { return nil }

func (modelSlotsPart) RemoveStandbySlots() error { return nil }

func (modelServer) IsLowOnSpace() bool { return false }

func (modelServer) FreeWALSpace() (int64, error) { return 1 << 40, nil }

func (modelServer) CheckRenamable() error { return nil }

func (modelServer) WALDir() string { return "" }

func (modelServer) SaveWAL(server.Control, wal.LSN, wal.LSN) (string, error) { return "saved", nil }

func (modelServer) Save(context.Context, server.Keep) error { return nil }

func (modelServer) Restore() error { return nil }

func (modelServer) HasBacklogFile() bool { return false }

func (m modelArchivePart) HasRefusedFiles() bool { return m.local().hasRefusedFiles }

func (modelArchivePart) RefusedDir() string { return "wal.refused" }

func (modelServer) LeaveBacklog() {}

func (modelArchivePart) Close(context.Context) error { return nil }

func (modelArchivePart) KeepUnarchived(postgresql.Params, postgresql.Size) error { return nil }

func (modelArchivePart) ApplyPlan(context.Context, postgresql.ArchivePlan) error { return nil }
