package worker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/api"
	"gpcs/internal/base/launch"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/doctor"
)

// This file tests and reloads the service. Nothing in it may start a service: only the cluster decides where one runs.

const (
	testTimeout   = time.Minute
	reloadTimeout = 2 * time.Minute
)

// tester returns the service's own test, which adds its warnings to response. If isBeforeChange is true, the test also fails if the
// node's own values are no longer those of this moment.
func (r *resource) tester(ctx context.Context, response *api.FileResponse, isBeforeChange bool) func() error {
	var ownValues map[string]string
	if r.database != nil && isBeforeChange {
		ownValues = r.database.SharedFiles.OwnValues(ctx)
	}
	return func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, testTimeout)
		defer cancel()
		var warning string
		if r.database != nil {
			warning, err = r.testDatabase(ctx, ownValues)
		} else {
			warning, err = r.testServer(ctx)
		}
		if warning != "" {
			response.Warnings = append(response.Warnings, warning)
		}
		if err != nil {
			return fmt.Errorf("the test of %s has failed: %w", r.Server, err)
		}
		return nil
	}
}

func (r *resource) testDatabase(ctx context.Context, ownValues map[string]string) (warning string, err error) {
	isComplete, err := r.database.SharedFiles.TestFiles(ctx)
	if err != nil {
		return "", err
	}
	if ownValues != nil {
		now := r.database.SharedFiles.OwnValues(ctx)
		for _, name := range slices.Sorted(maps.Keys(ownValues)) {
			if now[name] != ownValues[name] {
				return "", fmt.Errorf("this node's %s would change from '%s' to '%s', because other files would be included", name, ownValues[name], now[name])
			}
		}
	}
	if !isComplete {
		warning = "pg_hba.conf and the preloaded libraries were not tested, because PostgreSQL does not run"
	}
	return warning, nil
}

// mainConfig returns the configuration file with which the server starts.
func (r *resource) mainConfig() string {
	if r.Config != "" {
		return r.Config
	}
	candidates := r.Defaults.Configs
	return r.root.Join(candidates[max(0, slices.IndexFunc(candidates, func(name string) bool { return exists(r.root.Join(name)) }))])
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// program returns the resource's own program, or else the first of the usual ones that is installed.
func (r *resource) program() string {
	if r.Program != "" && exists(r.Program) {
		return r.Program
	}
	for _, name := range r.Defaults.Programs {
		if found, err := launch.LookPath(name); err == nil {
			return found
		}
	}
	return r.Defaults.Programs[0]
}

// testCommand returns the arguments of the server's own test, or nil if there is none.
func (r *resource) testCommand() []string {
	switch r.Server {
	case trait.ServerNginx:
		return []string{r.program(), "-t", "-c", r.mainConfig()}
	case trait.ServerApache:
		if script, err := launch.LookPath("apache2ctl"); err == nil { // Debian's configuration needs the variables that it sets
			return []string{script, "-t", "-f", r.mainConfig()}
		}
		return []string{r.program(), "-t", "-f", r.mainConfig()}
	case trait.ServerHAProxy:
		args := []string{r.program(), "-c", "-f", r.mainConfig()}
		if dir := r.root.Join("/etc/haproxy/conf.d"); r.Unit != "" && exists(dir) { // RHEL's unit reads it
			args = append(args, "-f", dir)
		}
		return args
	}
	return nil
}

func (r *resource) testServer(ctx context.Context) (warning string, err error) {
	args := r.testCommand()
	if args == nil {
		return "", nil
	}
	output, err := runProgram(ctx, args...)
	listener, isForeign := doctor.ForeignListener(output, r.VirtualIPs)
	switch {
	case err == nil:
	case isForeign && len(r.VirtualIPs) > 0: // without any, an agent that gpcs does not know may add the address
		return "", fmt.Errorf("%s is neither an address of this node nor a virtual IP, so the server could not start here. "+
			"Listen on all addresses, or exclude the file with 'pcs resource files exclude': %w", listener, err)
	case !r.IsActive && strings.Contains(output, "syntax is ok") && strings.Contains(output, "(99: "):
		return "", nil // nginx also tries to bind its addresses, and the virtual IP is on another node
	case !r.IsActive && slices.ContainsFunc(r.Mounts, func(dir string) bool { return strings.Contains(output, dir) }):
		return "the configuration could not be tested, because it needs a file system that is mounted on another node", nil
	}
	return "", err
}

// runProgram returns the output of a program. The error quotes its end.
func runProgram(ctx context.Context, args ...string) (string, error) {
	const maxQuoted = 1500
	raw, err := launch.Command(args[0], args[1:]...).CombinedOutput(ctx)
	output := strings.TrimSpace(string(raw))
	if err != nil {
		err = fmt.Errorf("'%s' failed: %s", strings.Join(args, " "), cmp.Or(output[max(0, len(output)-maxQuoted):], err.Error()))
	}
	return output, err
}

// reload applies the files to the service, if it runs on this node.
func (r *resource) reload(ctx context.Context) (api.FileResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	switch {
	case r.Unit != "":
		return r.reloadUnit(ctx)
	case !r.IsActive:
		return api.FileResponse{}, nil
	case r.database != nil:
		return reloadDatabase(ctx, databaseParts{r.database.Processes, r.database.Sessions, r.database.SharedFiles})
	case r.Server == trait.ServerNginx || r.Server == trait.ServerApache:
		return reloaded, r.signalServer(ctx)
	}
	return notReloadable, nil
}

var (
	reloaded      = api.FileResponse{Result: "reloaded"}
	notReloadable = api.FileResponse{NeedsRestart: true, Result: "not reloaded, because gpcs knows no way to reload this service"}
)

// database has the methods that a reload uses.
type database interface {
	IsRunning() bool
	Ping(context.Context) server.Availability
	ReloadFiles(context.Context) (server.Pending, error)
}

// databaseParts implements database.
type databaseParts struct {
	*server.Processes
	*server.Sessions
	*server.SharedFiles
}

func reloadDatabase(ctx context.Context, db database) (api.FileResponse, error) {
	if !db.IsRunning() {
		return api.FileResponse{}, nil
	}
	isAccepting := db.Ping(ctx) == server.Accepting
	pending, err := db.ReloadFiles(ctx)
	response := reloaded
	if !isAccepting {
		response = api.FileResponse{Warnings: []string{"the reload is not confirmed, because PostgreSQL accepts no connections. Run the command again later"}}
	} else if len(pending.Changed) > 0 {
		response = api.FileResponse{NeedsRestart: true, Result: "reloaded, but a restart is due for " + strings.Join(pending.Changed, ", ")}
	}
	if len(pending.Withdrawn) > 0 {
		response.Result += ". No restart is needed for " + strings.Join(pending.Withdrawn, ", ") +
			", whose change was removed, but PostgreSQL shows pending_restart until its next start"
	}
	return response, err
}
