package actions

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file keeps the backlog of the WAL archive on every node, and makes the primary archive it. The work is done in
// rounds. A round connects to other nodes, so it runs in the background, where a dead peer delays no action.

const (
	// roundTimeout limits a round, and fetchTime is how long it may begin to fetch further files.
	roundTimeout = 2 * time.Minute
	fetchTime    = 2 * time.Second
	// peerTimeout limits the query of another node.
	peerTimeout = 5 * time.Second
)

// archiveRound is the current or last round since the start of the server.
type archiveRound struct {
	Record postgresql.Record
	// Peers lists the nodes to query, and Sources the peers whose WAL is known to be on the primary's history.
	Peers, Sources []string
	Instances      int

	IsOff bool // archive_mode changes only with a restart
	Error string
	// WALKeep is the administrator's wal_keep_size, or nil until a round has read it.
	WALKeep *postgresql.Size
}

// tendArchive starts a round if there is work for one. The instance must be the primary, or stream from it. An error is
// only logged, because the database works without its archive.
func (i *instance) tendArchive(v *view) {
	var last archiveRound
	i.runDir.load(archiveProcess.file, &last)
	if last.IsOff || v.me.IsUnmanaged {
		return
	}
	if last.WALKeep != nil {
		if err := i.server.Archive.KeepUnarchived(i.params, *last.WALKeep); err != nil {
			i.logf("cannot keep the unarchived WAL: %v", err)
		}
	}
	state := i.server.Archive.List()
	hasQueue := i.session.IsPrimary && len(state.Ready) > 0
	isIdle := state.IsSettled() && !hasQueue && !i.isLookupDue()
	if isIdle && last.Record.Timeline == v.Record.Timeline && last.Error == "" {
		return
	}
	next := archiveRound{Record: v.Record, Instances: v.Instances, Error: last.Error, WALKeep: last.WALKeep}
	for _, n := range v.Nodes {
		if n.Name == i.node() || !n.Started {
			continue
		}
		next.Peers = append(next.Peers, n.Name)
		if n.Status.State == postgresql.Streaming {
			next.Sources = append(next.Sources, n.Name)
		}
	}
	if !i.isActive(archiveProcess) {
		if err := i.host.spawn(i, archiveProcess, next); err != nil {
			i.logf("%v", err)
		}
	}
}

// watchFile is in the run directory, and holds the postgresql.ArchiveWatch of the primary.
const watchFile = "archive-watch"

// isArchiveFailing returns the value of Status.IsArchiveFailing for the primary.
func (i *instance) isArchiveFailing() bool {
	var round archiveRound
	var last, next postgresql.ArchiveWatch
	i.runDir.load(archiveProcess.file, &round)
	i.runDir.load(watchFile, &last)
	if !round.IsOff { // the marks from the time before have no meaning
		next = last.Next(i.server.Archive.List(), time.Now())
	}
	if next.HasRetried && !last.HasRetried {
		i.server.Archive.WakeArchiver()
	}
	if next != last {
		if err := i.runDir.store(watchFile, next); err != nil {
			i.logf("%v", err)
		}
	}
	return next.IsFailing(time.Now())
}

// archiveAdvice returns a note for the status about the archive or the backups, or "".
func (i *instance) archiveAdvice() string {
	if !i.server.Archive.HasRefusedFiles() {
		return cmp.Or(i.damageAdvice(), i.timelineAdvice(), i.scriptAdvice())
	}
	return fmt.Sprintf("the archive has refused the WAL files in %s. "+
		"Delete them once you have verified that it has them in full", i.server.Archive.RefusedDir())
}

// damageAdvice returns a note for the status if the last copy has found wrong checksums, or "".
func (i *instance) damageAdvice() string {
	file := filepath.Join(i.server.Dir, server.DamageFile)
	names, err := i.host.readFile(file)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("its source had wrong checksums in %s, so both servers have damaged pages. Find the table with "+
		"pg_filenode_relation(), restore or rewrite it on the primary, and delete %s", bytes.TrimSpace(names), file)
}

// closeArchive ends any round, and prepares the stopped server for a start as a standby.
func (i *instance) closeArchive(ctx context.Context) {
	err := errors.Join(i.kill(ctx, archiveProcess), i.runDir.remove(watchFile), i.server.Archive.Close(ctx))
	if err != nil {
		i.logf("cannot update the backlog of the archive: %v", err) // the stored one is still true
	}
}

// leaveWorkToSuccessor shortens the shutdown of the primary if a standby can serve the consumers, and if every standby
// would archive the remaining files.
func (i *instance) leaveWorkToSuccessor(v *view) {
	stopping := strings.Fields(i.meta("notify_stop_uname"))
	standbys := slices.DeleteFunc(slices.Clone(v.Nodes), func(n postgresql.Node) bool {
		return n.Status.State != postgresql.Streaming || slices.Contains(stopping, n.Name) || n.IsReporting
	})
	if len(standbys) == 0 {
		return
	}
	i.server.Lifecycle.LeaveConsumers()
	if !slices.ContainsFunc(standbys, func(n postgresql.Node) bool { return !n.Status.HasBacklog }) {
		i.server.Lifecycle.LeaveBacklog()
	}
}

// runArchiveRound is the main function of a round's process.
func (i *instance) runArchiveRound(ctx context.Context) error {
	var r archiveRound
	i.runDir.load(archiveProcess.file, &r)
	if i.session == nil || !r.Record.HasPrimary() {
		return fmt.Errorf("the action %s is only for the agent's own use", archiveProcess.action)
	}
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	local, err := i.server.Archive.Read(ctx, server.Peer{})
	if err == nil {
		r.WALKeep = &local.ConfiguredWALKeep
	}
	switch {
	case err != nil:
	case local.IsOff():
		r.IsOff = true
		err = i.server.Archive.ApplyPlan(ctx, postgresql.ArchivePlan{})
	case local.IsPrimary:
		err = i.archiveBacklog(ctx, r, local)
	default:
		err = i.copyBacklog(ctx, r.Record, local)
		if i.isLookupDue() {
			i.lookUpTimelines(ctx, r.Record.Timeline.ID, postgresql.LookupTimeout)
		}
	}
	if err == nil {
		r.Error = ""
	} else if r.Error != err.Error() {
		r.Error = err.Error()
		i.logf("gpcs: cannot update the backlog of the archive: %v", err)
	}
	return i.runDir.store(archiveProcess.file, r)
}

// peerArchive is the state of another node.
type peerArchive struct {
	postgresql.ArchiveState
	peer server.Peer
}

func (i *instance) readPeerArchive(ctx context.Context, r postgresql.Record, node string) (a peerArchive, err error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	a.peer, err = i.peer(r, node)
	if err == nil {
		a.ArchiveState, err = i.server.Archive.Read(ctx, a.peer)
	}
	if err != nil || node != r.Primary {
		return a, err
	}
	if !a.IsPrimary || a.History.Last() != r.Timeline {
		return a, fmt.Errorf("%s is no longer the primary", node)
	}
	return a, nil
}

// copyBacklog gives a standby the primary's backlog, and the listed files that the standby lacks.
func (i *instance) copyBacklog(ctx context.Context, r postgresql.Record, local postgresql.ArchiveState) error {
	primary, err := i.readPeerArchive(ctx, r, r.Primary)
	if err != nil {
		return err
	}
	backlog := primary.Backlog(local.Stored)
	if err := i.server.Archive.ApplyPlan(ctx, postgresql.ArchivePlan{Backlog: backlog}); err != nil {
		return err
	}
	return i.fetchPending(ctx, backlog, local, []peerArchive{primary})
}

// archiveBacklog gives the inherited files to the primary's archiver.
func (i *instance) archiveBacklog(ctx context.Context, r archiveRound, local postgresql.ArchiveState) error {
	var standbys []postgresql.ArchiveState
	var sources []peerArchive
	if local.HasInherited() {
		for _, node := range r.Peers {
			standby, err := i.readPeerArchive(ctx, r.Record, node)
			if err != nil { // the next round tries again
				continue
			}
			standbys = append(standbys, standby.ArchiveState)
			if slices.Contains(r.Sources, node) {
				sources = append(sources, standby)
			}
		}
	}
	plan := local.PlanArchive(standbys, len(sources) >= r.Instances-1)
	if err := i.server.Archive.ApplyPlan(ctx, plan); err != nil {
		return err
	}
	for _, name := range plan.Refused {
		i.logf("gpcs: the archive refuses %s but accepts other files, so it probably has that file. A copy is in %s",
			name, i.server.Archive.RefusedDir())
	}
	if lost := plan.Lost; len(lost) > 0 {
		i.logf("gpcs: the archive may lack %d WAL files from %s to %s, which no node has. Take a new base backup",
			len(lost), lost[0], lost[len(lost)-1])
	}
	return i.fetchPending(ctx, plan.Backlog, local, sources)
}

// fetchPending copies unarchived files that this node lacks, because they are older than its last copy or rewind.
func (i *instance) fetchPending(ctx context.Context, b postgresql.Backlog, local postgresql.ArchiveState,
	sources []peerArchive) (problems error) {
	began := time.Now()
	isArchiverIdle := local.IsPrimary && len(local.Ready) == 0
	for _, name := range b.Pending {
		if local.Files[name] || !local.HasPassed(name) {
			continue
		}
		// A primary with little free space still fetches one file at a time.
		hasRoom := i.server.Volumes.HasRoomForBacklog(i.params) || (isArchiverIdle && !i.server.Volumes.IsLowOnSpace())
		if time.Since(began) > fetchTime || !hasRoom {
			break
		}
		for _, source := range sources {
			if !source.HasComplete(name) {
				continue
			}
			err := i.server.Archive.FetchWAL(ctx, source.peer, name, local.Size)
			if err == nil {
				isArchiverIdle = false
				break
			}
			problems = errors.Join(problems, fmt.Errorf("fetch %s from %s: %w", name, source.peer.Host, err))
		}
	}
	return problems
}
