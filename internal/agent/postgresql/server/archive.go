package server

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// Archive reads and changes the queue of PostgreSQL's archiver, which is the directory pg_wal/archive_status. It also
// keeps and fetches the WAL files that have yet to be archived.
type Archive struct {
	*installation
	processes   *Processes
	data        *Data
	volumes     *Volumes
	config      *Config
	credentials *Credentials
	sessions    *Sessions
	settings    *Settings
}

// backlogFile holds the postgresql.Backlog. It is in the data directory, so that other nodes can read it, and so that
// it comes with a copy, a rewind or a snapshot.
const backlogFile = "gpcs-archive.json"

const (
	markDir   = "pg_wal/archive_status"
	markReady = ".ready"
	markDone  = ".done"
)

func parseArchive(backlog []byte, files, marks []string) (state postgresql.ArchiveState) {
	withSuffix := func(names []string, suffix string) map[string]bool {
		set := map[string]bool{}
		for _, name := range names {
			if name, ok := strings.CutSuffix(name, suffix); ok {
				set[name] = true
			}
		}
		return set
	}
	if json.Unmarshal(backlog, &state.Stored) != nil {
		state.Stored = postgresql.Backlog{}
	}
	state.Files = withSuffix(files, "")
	state.Ready = withSuffix(marks, markReady)
	state.Done = withSuffix(marks, markDone)
	return state
}

// List returns the fields Stored, Files, Ready, Done and Size of the local state. It runs no program.
func (a *Archive) List() postgresql.ArchiveState {
	backlog, _ := os.ReadFile(a.inData(backlogFile)) // without it, nothing is known
	files := listDir(a.inData("pg_wal"))
	state := parseArchive(backlog, files, listDir(a.inData(markDir)))
	for _, name := range files {
		if _, isSegment := state.Size.Start(name); isSegment && state.Size == 0 {
			state.Size = wal.SegmentSize(fileSize(a.inData("pg_wal", name)))
		}
	}
	return state
}

// archiveQuery reads the backlog before the marks, because the backlog says whether they can be believed. It reads the
// marks before the files, because a checkpoint removes a file before its mark.
const archiveQuery = `select case when not pg_is_in_recovery() then left(pg_walfile_name(pg_current_wal_lsn()), 8)
	else '' end as timeline \gset
select to_json(t) from (select current_setting('archive_mode') as "Mode", :'timeline' as "Timeline",
	encode(pg_read_binary_file('pg_wal/' || :'timeline' || '.history', 0, 100000000, true), 'escape') as "History",
	pg_size_bytes(current_setting('wal_segment_size')) as "Size",
	case when :'timeline' = '' then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end - '0/0' as "End",
	encode(pg_read_binary_file('` + backlogFile + `', 0, 100000000, true), 'escape') as "Backlog",
	array(select pg_ls_dir('` + markDir + `', true, false)) as "Marks",
	array(select pg_ls_dir('pg_wal', true, false)) as "Files",
	last_archived_wal as "LastArchived", last_failed_wal as "LastFailed", failed_count as "Failures",
	last_archived_time > coalesce(last_failed_time, '-infinity') as "IsWorking" from pg_stat_archiver) t`

// walKeepQuery returns the megabytes of wal_keep_size that would apply without the given file.
const walKeepQuery = `;
select json_build_object('WALKeep', pg_size_bytes(regexp_replace(setting, '(\d)$', '\1MB')) >> 20) from pg_file_settings
	where lower(name) = 'wal_keep_size' and sourcefile <> %s and setting ~ '^\d+(\.\d+)?( *[kMGT]B)?$'
	order by seqno desc limit 1`

// Read queries the server of a peer, or the local one if peer is the zero Peer.
func (a *Archive) Read(ctx context.Context, peer Peer) (postgresql.ArchiveState, error) {
	var row struct {
		postgresql.Archiver
		Mode, Timeline, History, Backlog string
		Size                             wal.SegmentSize
		End                              wal.LSN
		WALKeep                          postgresql.Size
		Marks, Files                     []string
	}
	conninfo := a.sessions.localConninfo()
	statements := archiveQuery + fmt.Sprintf(walKeepQuery, literal(a.settingsFile()))
	if peer != (Peer{}) {
		conninfo, statements = a.credentials.senderConninfo(peer), archiveQuery
	}
	if err := a.sessions.queryJSON(ctx, conninfo, statements, &row); err != nil {
		return postgresql.ArchiveState{}, err
	}
	state := parseArchive([]byte(row.Backlog), row.Files, row.Marks)
	state.Mode, state.Size, state.End, state.Archiver = row.Mode, row.Size, row.End, row.Archiver
	state.ConfiguredWALKeep = row.WALKeep
	state.IsPrimary = row.Timeline != ""
	if !state.IsPrimary {
		return state, nil
	}
	timeline, err := strconv.ParseUint(row.Timeline, 16, 32)
	if err == nil {
		state.History, err = wal.ParseHistory(uint32(timeline), row.History)
	}
	return state, err
}

// FetchWAL copies a complete file from the pg_wal of a peer. size is the segment size.
func (a *Archive) FetchWAL(ctx context.Context, peer Peer, name string, size wal.SegmentSize) error {
	const chunk = 1 << 20
	var statements strings.Builder
	file := literal("pg_wal/" + name)
	// The last read is beyond the end. It fails if the file has been recycled in the meantime.
	for at := wal.SegmentSize(0); at <= size; at += chunk {
		fmt.Fprintf(&statements, "select encode(pg_read_binary_file(%s, %d, %d, false), 'hex');\n", file, at, chunk)
	}
	text, err := a.sessions.psql(ctx, a.credentials.senderConninfo(peer), statements.String())
	if err != nil {
		return err
	}
	content, err := hex.DecodeString(strings.ReplaceAll(text, "\n", ""))
	if err != nil {
		return err
	}
	if _, isSegment := size.Start(name); isSegment && len(content) != int(size) {
		return fmt.Errorf("the file has %d bytes instead of %d", len(content), size)
	}
	return atomicfile.Write(a.inData("pg_wal", name), content, a.fileMode())
}

// RefusedDir returns the directory for the copies of postgresql.ArchivePlan.Refused.
func (a *Archive) RefusedDir() string { return filepath.Join(a.Dir, "wal.refused") }

// HasRefusedFiles reports whether RefusedDir has a file.
func (a *Archive) HasRefusedFiles() bool { return len(listDir(a.RefusedDir())) > 0 }

// ApplyPlan executes a plan. With the zero plan, the node stops keeping track of the archive.
func (a *Archive) ApplyPlan(ctx context.Context, p postgresql.ArchivePlan) (err error) {
	for _, name := range p.Refused {
		saved := filepath.Join(a.RefusedDir(), name)
		err = errors.Join(err, os.MkdirAll(a.RefusedDir(), 0o700), removeIfExists(saved),
			copyFile(a.inData("pg_wal", name), saved), atomicfile.SyncDir(a.RefusedDir()))
	}
	for _, name := range p.Unmark {
		err = errors.Join(err, a.unmark(name, markDone), a.unmark(name, markReady))
	}
	if err == nil && len(p.Unmark) > 0 {
		err = atomicfile.SyncDir(a.inData(markDir))
	}
	if err == nil {
		err = a.storeBacklog(p.Backlog)
	}
	if err != nil {
		return err
	}
	for _, name := range p.MarkDone {
		err = errors.Join(err, a.mark(name, markDone), a.unmark(name, markReady))
	}
	for _, name := range p.MarkReady {
		// The plan may have missed a mark that the archiver was renaming.
		if !exists(a.inData(markDir, name+markReady)) && !exists(a.inData(markDir, name+markDone)) {
			err = errors.Join(err, a.mark(name, markReady))
		}
	}
	if len(p.MarkReady) > 0 || len(p.MarkDone) > 0 || len(p.Backlog.Refusals) > 0 {
		a.WakeArchiver()
	}
	if err == nil && p.NeedsProbe { // an empty segment would not be switched
		_, err = a.sessions.query(ctx, "select pg_current_xact_id(); select pg_switch_wal()")
	}
	return err
}

func (a *Archive) mark(name, suffix string) error {
	return os.WriteFile(a.inData(markDir, name+suffix), nil, a.fileMode())
}

func (a *Archive) unmark(name, suffix string) error {
	return removeIfExists(a.inData(markDir, name+suffix))
}

func (a *Archive) storeBacklog(b postgresql.Backlog) error {
	if b.Through == "" {
		return removeIfExists(a.inData(backlogFile))
	}
	text, err := json.Marshal(b)
	if old, _ := os.ReadFile(a.inData(backlogFile)); err != nil || slices.Equal(old, text) {
		return err
	}
	return atomicfile.Write(a.inData(backlogFile), text, a.fileMode())
}

// WakeArchiver makes the archiver read its queue. It would do so within a minute anyway.
func (a *Archive) WakeArchiver() {
	for _, p := range a.processes.list() {
		if strings.Contains(p.title, ": archiver") {
			_ = syscall.Kill(p.pid, syscall.SIGUSR1) // it may have exited
		}
	}
}

// emptyQueue removes all .ready marks. The files still count as unarchived, because they have no .done mark either.
func (a *Archive) emptyQueue() (err error) {
	for name := range a.List().Ready {
		err = errors.Join(err, a.unmark(name, markReady))
	}
	return err
}

// Close prepares the stopped server for a start as a standby. A former primary stores its final backlog. The queue
// is emptied, because another primary may have archived those files by the time at which this server is promoted.
func (a *Archive) Close(ctx context.Context) error {
	state := a.List()
	if state.Stored.Through == "" && len(state.Ready) == 0 {
		return nil
	}
	control, err := a.data.ReadControl(ctx)
	if err == nil {
		state.Mode, err = a.config.value(ctx, "archive_mode")
	}
	if err != nil {
		return err
	}
	if a.data.kind(control) != postgresql.OfStandby && !a.data.AwaitsFirstStart() {
		state.History, state.End, err = a.data.WAL(control).End(0)
		if err != nil {
			return err
		}
		if err := a.storeBacklog(state.Backlog()); err != nil {
			return err
		}
	}
	if state.Mode != "on" || !a.data.HasBacklogFile() {
		return nil
	}
	return a.emptyQueue()
}

const settingWALKeep = "wal_keep_size"

// KeepUnarchived makes wal_keep_size cover the backlog, because a standby ignores the marks when it removes WAL. While
// the server runs, the setting grows only if the disk has enough space. configured is the administrator's value.
func (a *Archive) KeepUnarchived(p postgresql.Params, configured postgresql.Size) error {
	usual := a.volumes.usualWALKeep(p)
	wanted := postgresql.WALKeepSize(usual, a.List().UnarchivedSpan())
	current, _ := postgresql.ParseSize(a.settings.read()[settingWALKeep]) // 0 if it is missing
	if !a.volumes.HasRoomForBacklog(p) && a.processes.IsRunning() {
		wanted = min(wanted, max(current, usual))
	}
	if p.MaxWALKeep == 0 {
		wanted = max(wanted, configured)
	}
	if wanted > configured {
		changed, err := editFile(a.inData("postgresql.auto.conf"), func(text string) string {
			return withoutSettings(text, settingWALKeep)
		})
		if changed && err == nil {
			err = a.processes.reload()
		}
		if err != nil {
			return err
		}
	}
	if wanted == current {
		return nil
	}
	return a.settings.change(map[string]string{settingWALKeep: wanted.String()})
}

// keepUnarchivedAtStart calls KeepUnarchived after the agent's settings have been reset.
func (a *Archive) keepUnarchivedAtStart(ctx context.Context, p postgresql.Params) error {
	if !a.data.HasBacklogFile() {
		return nil
	}
	if mode, err := a.config.value(ctx, "archive_mode"); err != nil || mode == "off" {
		return err
	}
	megabytes, err := a.config.value(ctx, settingWALKeep)
	if err != nil {
		return err
	}
	configured, _ := postgresql.ParseSize(megabytes + "MB") // fails only for 0
	return a.KeepUnarchived(p, configured)
}
