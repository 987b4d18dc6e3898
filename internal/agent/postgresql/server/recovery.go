package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// Recovery runs the server without clients, until it has recovered its data and begun a new timeline. An adoption
// uses it.
type Recovery struct {
	*installation
	log       *Log
	processes *Processes
	data      *Data
	config    *Config
	timelines *Timelines
	slots     *Slots
	lifecycle *Lifecycle
}

// RecoverySignal is the file with which a restore requests a recovery from the archive.
const RecoverySignal = "recovery.signal"

// ownWALSignal is the content of a RecoverySignal that the agent has written for data that is not a restored backup.
const ownWALSignal = "# ocf:gpcs:postgresql replays only the WAL in pg_wal.\n"

// IsSignalOfRestore reports whether a RecoverySignal with the given content comes from a restore.
func IsSignalOfRestore(content []byte) bool { return string(content) != ownWALSignal }

const settingTargetTimeline = "recovery_target_timeline"

// newestTimeline returns the last of the consecutive timelines after id that have a history file in pg_wal or in the
// archive.
func (r *Recovery) newestTimeline(ctx context.Context, restoreCommand string, id uint32) (uint32, error) {
	for ; ; id++ {
		if exists(r.inData("pg_wal", wal.HistoryFile(id+1))) {
			continue
		}
		if restoreCommand == "" {
			return id, nil
		}
		// An outage would end the recovery of a backup early. Other data needs no archive, and its promotion looks
		// again.
		switch presence, err := r.timelines.lookUpHistory(ctx, restoreCommand, id+1); {
		case presence == postgresql.CommandFailed, presence == postgresql.ArchiveDown && r.data.IsRestored():
			return 0, err
		case presence != postgresql.Archived:
			return id, nil
		}
	}
}

// IsRunning reports whether the server that Begin has started is still running.
func (r *Recovery) IsRunning() bool {
	return strings.Contains(r.processes.mainProcess().title, "\x00"+r.privateSocket()+"\x00")
}

func (r *Recovery) privateSocket() string { return "unix_socket_directories=" + r.Dir }

// Begin starts the stopped server without clients. A restored backup is recovered with its own restore_command and
// target. Any other data replays the WAL that it has, and a standby stops at its target.
// The new timeline gets an ID that is above usedTimeline, and that
// the archive lacks. Finish must follow.
func (r *Recovery) Begin(ctx context.Context, usedTimeline uint32) error {
	if err := errors.Join(r.lifecycle.Stop(ctx, 0), r.timelines.release(), r.slots.RemoveStandbySlots()); err != nil {
		return err
	}
	control, err := r.data.ReadControl(ctx)
	if err != nil {
		return err
	}
	restoreCommand, err := r.config.restoreCommand(ctx)
	if err != nil {
		return err
	}
	target, settings, err := r.prepare(ctx, control, restoreCommand)
	if err != nil {
		return err
	}
	last, err := r.newestTimeline(ctx, restoreCommand, max(usedTimeline, target, r.data.HighestTimeline(control)))
	if err == nil {
		err = r.timelines.Skip(target, last+1)
	}
	if err == nil {
		err = r.startPrivately(ctx, append(settings, fmt.Sprint(settingTargetTimeline, "=", target)))
	}
	if err != nil {
		return errors.Join(err, r.timelines.release())
	}
	return nil
}

// request makes the server recover, and then promote itself. It must not be a standby: since PostgreSQL 16, a
// standby with a logical slot does not start without hot_standby.
func (r *Recovery) request(signal string) error {
	if err := atomicfile.Write(r.inData(RecoverySignal), []byte(signal), 0o600); err != nil {
		return err
	}
	return removeIfExists(r.inData("standby.signal"))
}

// noArchive is a restore_command that finds no file. A recovery does not start without one.
const noArchive = "exit 1"

// prepareOwnWAL is prepare for data that is not a restored backup.
func (r *Recovery) prepareOwnWAL(ctx context.Context, control Control) (target uint32, settings []string, err error) {
	history, _, err := r.data.WAL(control).End(0)
	if err != nil {
		return 0, nil, err
	}
	// A delayed standby must stop at its target. The data of a primary is past any target, which is left from an
	// earlier restore.
	if r.data.kind(control) != postgresql.OfStandby {
		settings = slices.Clone(recoverySettings)
	} else if end, err := r.config.RecoveryTarget(ctx); err != nil {
		return 0, nil, err
	} else if end != "" { // a slot may be past the target, and its consumer would then skip new changes
		if err := r.slots.remove(r.slots.ConsumerNames()); err != nil {
			return 0, nil, err
		}
	}
	return history.Last().ID, append(settings, "restore_command="+noArchive), r.request(ownWALSignal)
}

// prepare writes the signal file. It returns the timeline to follow, and the settings that suit the kind of data.
func (r *Recovery) prepare(ctx context.Context, control Control,
	restoreCommand string) (target uint32, settings []string, err error) {
	if !r.data.IsRestored() {
		return r.prepareOwnWAL(ctx, control)
	}
	wanted, err := r.config.ownValue(ctx, settingTargetTimeline)
	if err != nil {
		return 0, nil, err
	}
	target = control.startTimeline()
	if number, notNumeric := strconv.ParseUint(wanted, 0, 32); notNumeric == nil {
		target = uint32(number)
	} else if wanted == "latest" {
		target, err = r.newestTimeline(ctx, restoreCommand, target)
		if err != nil {
			return 0, nil, err
		}
	}
	// The backlog of the backup lists files that the recovery is about to read from the archive.
	err = errors.Join(removeIfExists(r.inData(backlogFile)), r.request(""))
	return target, []string{"restore_command=" + cmp.Or(restoreCommand, noArchive)}, err
}

// startPrivately starts a server that has no clients, no upstream and no background work. It leaves its WAL for the
// next primary's archiver, so that a timeline that is never adopted does not become the archive's latest.
func (r *Recovery) startPrivately(ctx context.Context, settings []string) error {
	if level, err := r.config.ownValue(ctx, "wal_level"); err != nil {
		return err
	} else if level == "minimal" {
		settings = append(settings, "wal_level=replica")
	}
	return r.lifecycle.startAsItIs(ctx, 0, append(settings,
		"config_file="+r.configFile(), "listen_addresses=", r.privateSocket(),
		"hot_standby=off", "wal_log_hints=on", "recovery_target_action=promote",
		NoDelay, settingUpstream+"=", settingSlot+"=",
		"archive_command=", "archive_library=", "archive_cleanup_command=", "autovacuum=off", "max_worker_processes=0",
		"max_logical_replication_workers=0", "logging_collector=off", "log_destination=stderr", "lc_messages=C")...)
}

// Finish waits for the server that Begin has started, and shuts it down once it has begun its timeline. It
// returns false if the recovery is still running after limit.
func (r *Recovery) Finish(ctx context.Context, limit, shutdownLimit time.Duration) (isDone bool, err error) {
	isDone, err = PollFor(ctx, limit, func() (bool, error) {
		return r.processes.readPIDFile().status == "ready", r.processes.CheckAlive()
	})
	if !isDone && (err == nil || r.processes.IsRunning()) {
		return false, err
	}
	if err := errors.Join(err, r.lifecycle.Stop(ctx, shutdownLimit), r.timelines.release()); err != nil {
		return false, err
	}
	// A later backup would have this target in addition to its own.
	_, err = editFile(r.inData("postgresql.auto.conf"), func(old string) string {
		return withoutSettings(old, append(slices.Clone(targetSettings), settingTargetTimeline)...)
	})
	return err == nil, err
}

// Progress returns the title of the process that replays WAL, such as "recovering 000000010000000000000003".
func (r *Recovery) Progress() string {
	for _, p := range r.processes.list() {
		if _, progress, ok := strings.Cut(p.title, " startup "); ok {
			return strings.Trim(progress, " \x00")
		}
	}
	return ""
}

// LastCommit returns the time of the last commit that the latest recovery has replayed, or "".
func (r *Recovery) LastCommit() string {
	const label = "last completed transaction was at log time "
	_, rest, found := strings.Cut(lastRun(r.log.file()), label)
	if !found {
		return ""
	}
	at, _, _ := strings.Cut(rest, "\n")
	return at
}
