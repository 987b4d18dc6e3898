package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/tree"
	"gpcs/internal/api"
)

// This file reloads a systemd unit.

// unitState holds the properties of a unit that a reload depends on.
type unitState struct {
	needsDaemonReload, canReload bool
	files                        string    // the paths of the loaded unit file and drop-ins
	startedAt                    time.Time // zero if the unit has never started
	environmentFiles             []string
}

func (r *resource) systemctl(ctx context.Context, args ...string) (string, error) {
	return runProgram(ctx, append([]string{r.root.Join("/usr/bin/systemctl")}, args...)...)
}

func (r *resource) readUnit(ctx context.Context) (s unitState, err error) {
	text, err := r.systemctl(ctx, "show", "--property=NeedDaemonReload,CanReload,FragmentPath,DropInPaths,EnvironmentFiles,"+
		"InactiveExitTimestampMonotonic", "--", r.Unit)
	values := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if values[name] = value; name == "EnvironmentFiles" { // one line for each file
			file, _, _ := strings.Cut(value, " (ignore_errors=")
			s.environmentFiles = append(s.environmentFiles, file)
		}
	}
	s.needsDaemonReload, s.canReload = values["NeedDaemonReload"] == "yes", values["CanReload"] == "yes"
	for _, name := range strings.Fields(values["FragmentPath"] + " " + values["DropInPaths"]) {
		if files.IsUnitFile(name) {
			s.files += name + " "
		}
	}
	var now unix.Timespec
	micros, _ := strconv.ParseInt(values["InactiveExitTimestampMonotonic"], 10, 64) // 0 means never
	if micros > 0 && unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) == nil {
		s.startedAt = time.Now().Add(time.Duration(micros*1000 - now.Nano()))
	}
	return s, err
}

// unitFilesChangedAt returns the time of the last change of the unit file and its drop-ins.
func (r *resource) unitFilesChangedAt() (time.Time, error) {
	t := &tree.Tree{Base: r.root, Excludes: r.Excludes}
	t.Roots = slices.DeleteFunc(slices.Clone(r.tree.Roots), func(root tree.Root) bool { return !files.IsUnitFile(root.Path) })
	defer t.Close()
	listing, err := t.List()
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMilli(listing.ChangedMS), nil
}

// loadReplacedUnitFiles makes systemd read the unit files if one has been replaced after the given time, and returns warnings. A copy
// keeps its modification time, and systemd overlooks a file that is older than the one it has read.
func (r *resource) loadReplacedUnitFiles(ctx context.Context, after time.Time) (warnings []string) {
	const clockTick = 20 * time.Millisecond // the time of a file lags behind the clock
	if r.Unit == "" || !exists(r.root.Join("/run/systemd/system")) {
		return nil
	}
	changedAt, err := r.unitFilesChangedAt()
	if err == nil && changedAt.After(after.Add(-clockTick)) {
		_, err = r.systemctl(ctx, "daemon-reload")
	}
	if err != nil {
		return []string{"systemd may not have read the unit files: " + err.Error()}
	}
	return nil
}

// reloadUnit makes systemd read changed unit files, and reloads the unit if it is active. "systemctl reload" starts no unit.
func (r *resource) reloadUnit(ctx context.Context) (response api.FileResponse, err error) {
	before, err := r.readUnit(ctx)
	state := before
	if err == nil && state.needsDaemonReload {
		if _, err = r.systemctl(ctx, "daemon-reload"); err == nil {
			state, err = r.readUnit(ctx)
		}
	}
	if err != nil || !r.IsActive {
		return response, err
	} else if !state.canReload {
		return notReloadable, nil
	}
	if _, err = r.systemctl(ctx, "reload", "--", r.Unit); err != nil {
		return response, errors.Join(err, fmt.Errorf("see 'journalctl -u %s'", r.Unit))
	}
	// NeedDaemonReload does not tell whether a restart is due: "systemctl edit" and an earlier run have cleared it.
	changedAt, err := r.unitFilesChangedAt()
	if state.files != before.files || !state.startedAt.IsZero() && changedAt.After(state.startedAt) {
		return api.FileResponse{NeedsRestart: true, Result: "reloaded, but a restart is due, because the unit file or a drop-in has changed"}, err
	}
	if file := r.changedSince(state.environmentFiles, state.startedAt); file != "" {
		return api.FileResponse{NeedsRestart: true, Result: "reloaded, but a restart is due, because " + file + " has changed"}, err
	}
	if r.Server == "" && !r.HasOnlyUnitFiles() {
		return api.FileResponse{Result: "'systemctl reload' has succeeded. Files that the service reads only at its start need a restart"}, err
	}
	return reloaded, err
}

// changedSince returns one of the files that has been written or replaced after a unit's start, or "".
func (r *resource) changedSince(names []string, startedAt time.Time) string {
	for _, name := range names {
		var info unix.Stat_t
		if !startedAt.IsZero() && unix.Stat(r.root.Join(name), &info) == nil && time.Unix(info.Ctim.Unix()).After(startedAt) {
			return name
		}
	}
	return ""
}
