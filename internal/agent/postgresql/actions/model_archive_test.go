package actions

import (
	"context"
	"errors"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// This file models the archive's timelines, a backup, and the queue of the archiver.

// modelArchive is the archive of all nodes. With the zero value, archiving is off.
type modelArchive struct {
	isOn bool
	// highest is the last timeline that a test restore has archived.
	highest uint32
	// hasLaterWAL is true if the nodes have been restored to a state from before the archive's last file.
	hasLaterWAL bool
	// isHung makes each command wait forever.
	isHung bool
	// wakeups counts the signals to the archiver.
	wakeups int
	// backup is the data that the administrator's script restores, or nil without a script. restores counts its runs.
	backup   *dataDir
	restores int
}

func (d *dataDir) hasHistory(id uint32) bool {
	return slices.ContainsFunc(d.histories, func(t *timeline) bool { return t.id() == id })
}

// releaseTimelines removes the placeholders after the last real history file.
func (d *dataDir) releaseTimelines() {
	for len(d.histories) > 0 && len(d.histories[len(d.histories)-1].history) == 1 {
		d.histories = d.histories[:len(d.histories)-1]
	}
}

func (m modelServer) Skip(current, next uint32) error {
	for id := current + 1; id < next; id++ {
		if d := &m.local().data; !d.hasHistory(id) {
			d.histories = append(d.histories, &timeline{wal.History{{ID: id}}})
			m.endStep("skip a timeline")
		}
	}
	return nil
}

func (m modelServer) MayReadArchive(context.Context) bool { return m.w.archive.isOn }
func (m modelArchivePart) WakeArchiver()                  { m.w.archive.wakeups++ }

func (m modelServer) IsContinuedInArchive(context.Context, server.Control) bool {
	return m.w.archive.hasLaterWAL
}

func (m modelServer) FindArchived(ctx context.Context, current uint32) (uint32, error) {
	if m.yield(); m.w.archive.isHung {
		m.await(forever, func() bool { return ctx.Err() != nil })
		return 0, errors.New("restore_command has timed out")
	}
	if m.w.archive.highest <= current {
		return 0, nil
	}
	return m.w.archive.highest, nil
}

func (m modelArchivePart) List() postgresql.ArchiveState {
	if !m.w.archive.isHung {
		return postgresql.ArchiveState{}
	}
	waiting := map[string]bool{"000000020000000000000001": true}
	return postgresql.ArchiveState{Files: waiting, Ready: waiting}
}

func (m modelArchivePart) Read(_ context.Context, peer server.Peer) (postgresql.ArchiveState, error) {
	n := m.node
	if !m.w.archive.isOn {
		return postgresql.ArchiveState{Mode: "off"}, nil
	} else if m.yield(); peer.Host != "" {
		n = m.nodeAt(peer)
	}
	if !n.server.isAccepting() {
		return postgresql.ArchiveState{}, errNoConnection
	}
	return postgresql.ArchiveState{Mode: "on", IsPrimary: n.server.isPrimary, History: n.data.history(), Size: 16 << 20, End: n.data.end()}, nil
}

func (m modelServer) Script() string  { return "copy.sh" }
func (m modelServer) HasScript() bool { return m.w.archive.backup != nil }

func (modelServer) CatchUpSettings(context.Context, uint32) ([]string, error) { return nil, nil }

// CopyByScript fails if the backup is empty.
func (m modelServer) CopyByScript(context.Context, server.Peer, server.PeerState, string) error {
	m.local().data.hasPartialCopy = true
	m.w.archive.restores++
	m.endStep("begin the restore")
	if m.sleep(m.w.upTo(2 * time.Second)); len(m.w.archive.backup.log) == 0 {
		return errors.New("exit status 1")
	}
	m.node.data = m.w.archive.backup.clone()
	m.node.data.hasBackupLabel, m.node.data.isStandby = true, true
	m.endStep("finish the restore")
	return nil
}

// takeBackup makes all further copies begin with the primary's current data.
func (w *world) takeBackup() { w.archive.backup = new(w.named(w.recorded.Primary).data.clone()) }
