package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// Timelines makes a promotion skip the timeline IDs that the archive has. It relies on these facts about PostgreSQL:
//
//   - A promotion takes the first ID after its own for which pg_wal has no history file. It does not read those files.
//   - A running standby switches only to a timeline whose history file names its own timeline.
//   - A starting standby takes the last of those IDs as its target, and fails unless that history has its checkpoint.
//   - A standby fetches the history file of each ID up to the primary's, and fails if the primary lacks one.
//
// The archive's own files therefore never enter pg_wal. Each skipped ID gets a placeholder that names no ancestor. It
// stays once a later timeline has a real history file, and is otherwise removed before the next start.
type Timelines struct {
	*installation
	data   *Data
	config *Config
}

// placeholderHistory is the content of the history file of a skipped timeline.
const placeholderHistory = "# ocf:gpcs:postgresql has skipped this timeline, " +
	"which is not an ancestor of this database.\n"

// Skip makes the standby's promotion take the ID next, if pg_wal has no higher one. current is its timeline.
// It also restores the placeholders just before current, which pg_basebackup omits, and a follower may need.
func (t *Timelines) Skip(current, next uint32) error {
	first := current
	if history, _ := (wal.Log{Dir: os.DirFS(t.inData("pg_wal"))}).History(current); len(history) > 1 {
		// The server has read that file.
		first = history[len(history)-2].ID
	}
	for id := first + 1; id < next; id++ {
		if name := t.inData("pg_wal", wal.HistoryFile(id)); id != current && !exists(name) {
			if err := atomicfile.Write(name, []byte(placeholderHistory), t.fileMode()); err != nil {
				return fmt.Errorf("skip timeline %d: %w", id, err)
			}
		}
	}
	return nil
}

// release removes the placeholders that an interrupted promotion or connection has left after the last real history
// file.
func (t *Timelines) release() error {
	ids, _ := wal.Log{Dir: os.DirFS(t.inData("pg_wal"))}.Timelines() // the server reports an unreadable directory
	for _, id := range slices.Backward(ids) {
		name := t.inData("pg_wal", wal.HistoryFile(id))
		if text, _ := os.ReadFile(name); string(text) != placeholderHistory {
			break
		}
		if err := os.Remove(name); err != nil {
			return err
		}
	}
	return nil
}

// MayReadArchive reports whether the server archives its WAL, and has a restore_command.
func (t *Timelines) MayReadArchive(ctx context.Context) bool {
	command, _ := t.config.restoreCommand(ctx) // the server would not start after an error
	mode, _ := t.config.value(ctx, "archive_mode")
	return command != "" && mode != "off"
}

// FindArchived returns the last of the consecutive IDs after current whose history files are in the archive. It
// returns 0 if there is none, if the server archives nothing, or if it has no restore_command. After an error, the
// result is what it has found so far.
func (t *Timelines) FindArchived(ctx context.Context, current uint32) (highest uint32, err error) {
	command, err := t.config.restoreCommand(ctx)
	if err != nil || command == "" {
		return 0, err
	}
	mode, err := t.config.value(ctx, "archive_mode")
	if err != nil || mode == "off" {
		return 0, err
	}
	for id := current + 1; ; id++ {
		switch presence, err := t.lookUpHistory(ctx, command, id); {
		case presence != postgresql.Archived:
			return highest, err
		case mode == "always": // the standbys would archive the placeholders
			return 0, fmt.Errorf("the archive has timeline %d, which the agent cannot skip with archive_mode=always",
				id)
		}
		highest = id
	}
}

// lookUpHistory runs restore_command for the history file of a timeline. The error is nil only for Archived and
// NotArchived.
func (t *Timelines) lookUpHistory(ctx context.Context, command string, id uint32) (postgresql.Presence, error) {
	stored := t.readArchiveProfile(ctx, command)
	status, err := t.fetchArchived(ctx, command, wal.HistoryFile(id))
	if err != nil {
		return postgresql.CommandFailed, err
	}
	profile := stored
	presence := profile.Interpret(id, status, func(earlier uint32) bool {
		var status int
		status, err = t.fetchArchived(ctx, command, wal.HistoryFile(earlier))
		return err == nil && status == 0
	})
	if profile != stored {
		text, _ := json.Marshal(profile)                   // it has only plain fields
		_ = atomicfile.Write(t.profileFile(), text, 0o600) // the next lookup tries again
	}
	switch {
	case err != nil:
		return postgresql.CommandFailed, err
	case presence == postgresql.Archived || presence == postgresql.NotArchived:
		return presence, nil
	case profile.Fetched > 0:
		return presence, fmt.Errorf("restore_command has exited with status %d (see %s). "+
			"If you have emptied the archive, delete %s",
			status, t.fetchLog(), t.profileFile())
	}
	return presence, fmt.Errorf("restore_command has exited with status %d (see %s)", status, t.fetchLog())
}

// readArchiveProfile returns the stored profile, or a new one if the command or the database has changed.
func (t *Timelines) readArchiveProfile(ctx context.Context, command string) (p postgresql.ArchiveProfile) {
	control, _ := t.data.ReadControl(ctx) // after an error, the stored profile does not apply
	system := control["Database system identifier"]
	text, _ := os.ReadFile(t.profileFile()) // the first lookup has none
	if json.Unmarshal(text, &p) != nil || p.Command != command || p.System != system {
		return postgresql.ArchiveProfile{Command: command, System: system}
	}
	return p
}

func (t *Timelines) profileFile() string { return filepath.Join(t.fetchDir(), "profile.json") }

func (t *Timelines) fetchDir() string { return filepath.Join(t.Dir, "history.fetched") }

func (t *Timelines) fetchLog() string { return filepath.Join(t.fetchDir(), "log") }

// fetchArchived runs restore_command for a file, and returns its exit status. The file goes to the agent's directory.
func (t *Timelines) fetchArchived(ctx context.Context, command, name string) (status int, err error) {
	target := filepath.Join(t.fetchDir(), name)
	if err := errors.Join(os.MkdirAll(t.fetchDir(), 0o700), removeIfExists(target)); err != nil {
		return 0, err
	}
	log, err := os.OpenFile(t.fetchLog(), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return 0, err
	}
	defer log.Close()
	command = strings.NewReplacer("%%", "%", "%f", name, "%p", target, "%r", strings.Repeat("0", 24)).Replace(command)
	// The command has its own process group, so that all its processes can be killed. timeout(1) does that if the agent
	// is killed first.
	limit := fmt.Sprint(int(2 * postgresql.LookupTimeout / time.Second))
	cmd := t.shell(context.WithoutCancel(ctx), "-c", `exec timeout -s KILL "$0" /bin/sh -c "$1"`, limit, command)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setpgid = t.DataDir, log, log, true
	if err := AsRoot(cmd.Start); err != nil {
		return 0, err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	select {
	case <-ctx.Done(): // a process that waits for a dead file server may not exit even now
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // it may have exited
		return 0, errors.New("restore_command has timed out")
	case <-exited:
	}
	status = cmd.ProcessState.ExitCode()
	if status == 0 && !exists(target) {
		return 1, nil // PostgreSQL takes that for a missing file too
	}
	return status, nil
}

// IsContinuedInArchive reports whether the archive has the WAL file of the last checkpoint. A server that has shut down
// has not completed that file, so the data has been restored to an earlier state. An archive that cannot be read counts
// as having nothing.
func (t *Timelines) IsContinuedInArchive(ctx context.Context, c Control) bool {
	if !t.MayReadArchive(ctx) {
		return false
	}
	log := t.data.WAL(c)
	name := log.SegmentSize.File(log.CheckpointTimeline, log.Checkpoint)
	defer os.Remove(filepath.Join(t.fetchDir(), name))
	command, _ := t.config.restoreCommand(ctx) // MayReadArchive has read it
	status, err := t.fetchArchived(ctx, command, name)
	return err == nil && status == 0
}
