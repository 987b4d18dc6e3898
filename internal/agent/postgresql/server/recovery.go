package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// This file runs the server without clients, until it has recovered its data and begun a new timeline.

// RecoverySignal is the file with which a restore requests a recovery from the archive.
const RecoverySignal = "recovery.signal"

// ownWALSignal is the content of a RecoverySignal that the agent has written for data that is not a restored backup.
const ownWALSignal = "# ocf:gpcs:postgresql replays only the WAL in pg_wal.\n"

// IsSignalOfRestore reports whether a RecoverySignal with the given content comes from a restore.
func IsSignalOfRestore(content []byte) bool { return string(content) != ownWALSignal }

// targetSettings are the settings that end a recovery early.
var targetSettings = []string{"recovery_target", "recovery_target_lsn", "recovery_target_name", "recovery_target_time", "recovery_target_xid"}

const settingTargetTimeline = "recovery_target_timeline"

// IsRestored reports whether the directory is a backup whose recovery has not ended.
func (s *Server) IsRestored() bool {
	signal, _ := os.ReadFile(s.inData(RecoverySignal)) // an unreadable file is not the agent's
	return s.AwaitsFirstStart() || exists(s.inData(RecoverySignal)) && IsSignalOfRestore(signal) && !s.IsStandby()
}

// ownSetting is like configured, but does not override the settings for a recovery.
func (s *Server) ownSetting(ctx context.Context, name string) (string, error) {
	return run(s.command(ctx, "postgres", "-C", name, "-D", s.DataDir, "-c", "config_file="+s.configFile(), "-c", "log_line_prefix="))
}

// RecoveryTarget returns the configured target as NAME=VALUE, or "" if there is none.
func (s *Server) RecoveryTarget(ctx context.Context) (string, error) {
	for _, name := range targetSettings {
		if value, err := s.ownSetting(ctx, name); value != "" || err != nil {
			return name + "=" + value, err
		}
	}
	return "", nil
}

// HighestTimeline returns the highest timeline ID that the data directory knows of.
func (s *Server) HighestTimeline(c Control) uint32 {
	ids, _ := s.Log(c).Timelines() // the control file has the ones that were used
	return slices.Max(append(ids, c.startTimeline()))
}

// startTimeline returns the timeline that a recovery must reach.
func (c Control) startTimeline() uint32 {
	return uint32(max(c.number("Latest checkpoint's TimeLineID"), c.number("Min recovery ending loc's timeline")))
}

// newestTimeline returns the last of the consecutive timelines after id that have a history file in pg_wal or in the archive.
func (s *Server) newestTimeline(ctx context.Context, restoreCommand string, id uint32) (uint32, error) {
	for ; ; id++ {
		if exists(s.inData("pg_wal", wal.HistoryFile(id+1))) {
			continue
		}
		if restoreCommand == "" {
			return id, nil
		}
		// An outage would end the recovery of a backup early. Other data needs no archive, and its promotion looks again.
		switch presence, err := s.lookUpHistory(ctx, restoreCommand, id+1); {
		case presence == postgresql.CommandFailed || presence == postgresql.ArchiveDown && s.IsRestored():
			return 0, err
		case presence != postgresql.Archived:
			return id, nil
		}
	}
}

// IsInPrivateRecovery reports whether the server that BeginRecovery has started is still running.
func (s *Server) IsInPrivateRecovery() bool {
	return strings.Contains(s.mainProcess().title, "\x00"+s.privateSocket()+"\x00")
}

func (s *Server) privateSocket() string { return "unix_socket_directories=" + s.Dir }

// BeginRecovery starts the stopped server without clients. A restored backup is recovered with its own restore_command and
// target. Any other data replays the WAL that it has, and a standby stops at its target.
// The new timeline gets an ID that is above usedTimeline, and that
// the archive lacks. FinishRecovery must follow.
func (s *Server) BeginRecovery(ctx context.Context, usedTimeline uint32) error {
	if err := errors.Join(s.Stop(ctx, 0), s.releaseTimelines(), s.DropSlots()); err != nil {
		return err
	}
	control, err := s.ReadControl(ctx)
	if err != nil {
		return err
	}
	restoreCommand, err := s.restoreCommand(ctx)
	if err != nil {
		return err
	}
	target, settings, err := s.prepareRecovery(ctx, control, restoreCommand)
	if err != nil {
		return err
	}
	last, err := s.newestTimeline(ctx, restoreCommand, max(usedTimeline, target, s.HighestTimeline(control)))
	if err == nil {
		err = s.SkipTimelines(target, last+1)
	}
	if err == nil {
		err = s.startPrivately(ctx, append(settings, fmt.Sprint(settingTargetTimeline, "=", target)))
	}
	if err != nil {
		return errors.Join(err, s.releaseTimelines())
	}
	return nil
}

// requestRecovery makes the server recover, and then promote itself. It must not be a standby: since PostgreSQL 16, a
// standby with a logical slot does not start without hot_standby.
func (s *Server) requestRecovery(signal string) error {
	if err := atomicfile.Write(s.inData(RecoverySignal), []byte(signal), 0o600); err != nil {
		return err
	}
	return removeIfExists(s.inData("standby.signal"))
}

// noArchive is a restore_command that finds no file. A recovery does not start without one.
const noArchive = "exit 1"

// prepareOwnWAL is prepareRecovery for data that is not a restored backup.
func (s *Server) prepareOwnWAL(ctx context.Context, control Control) (target uint32, settings []string, err error) {
	history, _, err := s.Log(control).End(0)
	if err != nil {
		return 0, nil, err
	}
	// A delayed standby must stop at its target. The data of a primary is past any target, which is left from an earlier restore.
	if s.kind(control) != postgresql.OfStandby {
		settings = slices.Clone(recoverySettings)
	} else if end, err := s.RecoveryTarget(ctx); err != nil {
		return 0, nil, err
	} else if end != "" { // a slot may be past the target, and its consumer would then skip new changes
		if err := s.dropSlots(s.ConsumerSlots()); err != nil {
			return 0, nil, err
		}
	}
	return history.Last().ID, append(settings, "restore_command="+noArchive), s.requestRecovery(ownWALSignal)
}

// prepareRecovery writes the signal file. It returns the timeline to follow, and the settings that suit the kind of data.
func (s *Server) prepareRecovery(ctx context.Context, control Control, restoreCommand string) (target uint32, settings []string, err error) {
	if !s.IsRestored() {
		return s.prepareOwnWAL(ctx, control)
	}
	wanted, err := s.ownSetting(ctx, settingTargetTimeline)
	if err != nil {
		return 0, nil, err
	}
	target = control.startTimeline()
	if number, notNumeric := strconv.ParseUint(wanted, 0, 32); notNumeric == nil {
		target = uint32(number)
	} else if wanted == "latest" {
		if target, err = s.newestTimeline(ctx, restoreCommand, target); err != nil {
			return 0, nil, err
		}
	}
	// The backlog of the backup lists files that the recovery is about to read from the archive.
	err = errors.Join(removeIfExists(s.inData(backlogFile)), s.requestRecovery(""))
	return target, []string{"restore_command=" + cmp.Or(restoreCommand, noArchive)}, err
}

// startPrivately starts a server that has no clients, no upstream and no background work. It leaves its WAL for the next
// primary's archiver, so that a timeline that is never adopted does not become the archive's latest.
func (s *Server) startPrivately(ctx context.Context, settings []string) error {
	if level, err := s.ownSetting(ctx, "wal_level"); err != nil {
		return err
	} else if level == "minimal" {
		settings = append(settings, "wal_level=replica")
	}
	return s.startAsItIs(ctx, 0, append(settings, "config_file="+s.configFile(), "listen_addresses=", s.privateSocket(),
		"hot_standby=off", "wal_log_hints=on", "recovery_target_action=promote", NoDelay, settingUpstream+"=", settingSlot+"=",
		"archive_command=", "archive_library=", "archive_cleanup_command=", "autovacuum=off", "max_worker_processes=0",
		"max_logical_replication_workers=0", "logging_collector=off", "log_destination=stderr", "lc_messages=C")...)
}

// FinishRecovery waits for the server that BeginRecovery has started, and shuts it down once it has begun its timeline. It
// returns false if the recovery is still running after limit.
func (s *Server) FinishRecovery(ctx context.Context, limit, shutdownLimit time.Duration) (isDone bool, err error) {
	isDone, err = PollFor(ctx, limit, func() (bool, error) {
		return s.readPIDFile().status == "ready", s.CheckAlive()
	})
	if !isDone && (err == nil || s.IsRunning()) {
		return false, err
	}
	if err := errors.Join(err, s.Stop(ctx, shutdownLimit), s.releaseTimelines()); err != nil {
		return false, err
	}
	// A later backup would have this target in addition to its own.
	_, err = editFile(s.inData("postgresql.auto.conf"), func(old string) string {
		return withoutSettings(old, append(slices.Clone(targetSettings), settingTargetTimeline)...)
	})
	return err == nil, err
}

// RecoveryProgress returns the title of the process that replays WAL, such as "recovering 000000010000000000000003".
func (s *Server) RecoveryProgress() string {
	for _, p := range s.processes() {
		if _, progress, ok := strings.Cut(p.title, " startup "); ok {
			return strings.Trim(progress, " \x00")
		}
	}
	return ""
}

// LastRecoveredCommit returns the time of the last commit that the latest recovery has replayed, or "".
func (s *Server) LastRecoveredCommit() string {
	const label = "last completed transaction was at log time "
	_, rest, found := strings.Cut(lastRun(s.logFile()), label)
	if !found {
		return ""
	}
	at, _, _ := strings.Cut(rest, "\n")
	return at
}
