package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/files"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
)

// fakeSystemctl logs its subcommand. "show" prints the file "state", which "daemon-reload" replaces by the file "next".
const fakeSystemctl = `#!/bin/sh
cd "$(dirname "$0")"
case $1 in
show) cat state ;;
daemon-reload) echo $1 >>log; cp next state ;;
*) echo $1 >>log ;;
esac
`

func TestReload_TellsWhetherUnitNeedsRestart(t *testing.T) {
	const unit, dropIn = "/etc/systemd/system/app.service", "DropInPaths=/etc/systemd/system/app.service.d/a.conf\n"
	const restartDue = "true reloaded, but a restart is due"
	const outdated, reloadable = "NeedDaemonReload=yes\n", "CanReload=yes\n"
	for name, c := range map[string]struct {
		state, next          string
		isEdited, isInactive bool // isEdited: the unit file is newer than the start
		isEnvironmentEdited  bool
		wantCalls, want      string
	}{
		"unchanged":                {state: reloadable, wantCalls: "reload", want: "false reloaded"},
		"edited":                   {state: outdated, next: reloadable, isEdited: true, wantCalls: "daemon-reload reload", want: restartDue},
		"edited and loaded":        {state: reloadable, isEdited: true, wantCalls: "reload", want: restartDue},
		"drop-in deleted":          {state: outdated + dropIn, next: reloadable, wantCalls: "daemon-reload reload", want: restartDue},
		"another unit was enabled": {state: outdated + dropIn, next: reloadable + dropIn, wantCalls: "daemon-reload reload", want: "false reloaded"},
		"environment edited": {state: reloadable + "EnvironmentFiles=/etc/none (ignore_errors=yes)\nEnvironmentFiles=/etc/app env (ignore_errors=no)\n",
			isEnvironmentEdited: true, wantCalls: "reload", want: restartDue + ", because /etc/app env has changed"},
		"environment unchanged": {state: reloadable + "EnvironmentFiles=/etc/app env (ignore_errors=no)\n", wantCalls: "reload", want: "false reloaded"},
		"cannot reload":         {want: "true not reloaded"},
		"inactive":              {state: outdated, next: reloadable, isEdited: true, isInactive: true, wantCalls: "daemon-reload", want: "false "},
	} {
		root := paths.Root(t.TempDir())
		var now unix.Timespec
		must(t, errors.Join(os.MkdirAll(root.Join("/usr/bin"), 0o755), os.MkdirAll(root.Join("/etc/systemd/system"), 0o755),
			unix.ClockGettime(unix.CLOCK_MONOTONIC, &now)))
		started := time.Duration(now.Nano()) + map[bool]time.Duration{true: -time.Second, false: time.Hour}[c.isEdited || c.isEnvironmentEdited]
		common := fmt.Sprintf("FragmentPath=%s\nInactiveExitTimestampMonotonic=%d\n", unit, started.Microseconds())
		for name, text := range map[string]string{unit: "", "/etc/app env": "", "/usr/bin/systemctl": fakeSystemctl, "/usr/bin/log": "",
			"/usr/bin/state": c.state + common, "/usr/bin/next": c.next + common} {
			must(t, os.WriteFile(root.Join(name), []byte(text), 0o755))
		}
		set := files.Set{Unit: "app.service", Paths: []string{unit, unit + ".d"}, IsActive: !c.isInactive}
		if c.isEnvironmentEdited {
			must(t, os.Remove(root.Join(unit)))
		}
		result := Run(t.Context(), root, jobFor(set, api.FilesReload), io.Discard)
		log, err := os.ReadFile(root.Join("/usr/bin/log"))
		must(t, err)
		got, calls := fmt.Sprint(result.Response.NeedsRestart, " ", result.Response.Result), strings.Join(strings.Fields(string(log)), " ")
		if result.Error != "" || !strings.HasPrefix(got, c.want) || calls != c.wantCalls {
			t.Errorf("%s: result = %q after the calls %q with the error %q, want %q after %q", name, got, calls, result.Error, c.want, c.wantCalls)
		}
	}
}

type fakeDatabase struct {
	isStopped    bool
	availability server.Availability
	pending      server.Pending
}

func (d fakeDatabase) IsRunning() bool                                     { return !d.isStopped }
func (d fakeDatabase) Ping(context.Context) server.Availability            { return d.availability }
func (d fakeDatabase) ReloadFiles(context.Context) (server.Pending, error) { return d.pending, nil }

func TestReloadDatabase_ReportsOnlyWhatIsConfirmed(t *testing.T) {
	for want, db := range map[string]fakeDatabase{
		`false "reloaded" []`:                               {},
		`false "" []`:                                       {isStopped: true},
		`false "" [the reload is not confirmed,`:            {availability: server.Rejecting},
		`true "reloaded, but a restart is due for port" []`: {pending: server.Pending{Changed: []string{"port"}}},
		`false "reloaded. No restart is needed for port,`:   {pending: server.Pending{Withdrawn: []string{"port"}}},
	} {
		r, err := reloadDatabase(t.Context(), db)
		if got := fmt.Sprintf("%v %q %v", r.NeedsRestart, r.Result, r.Warnings); err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("reloadDatabase(%+v) = %s, %v, want %s", db, got, err, want)
		}
	}
}
