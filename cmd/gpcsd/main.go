// Command gpcsd is the gpcs daemon. It serves the pcsd REST API on port 2224, and runs the cluster services once they
// are started.
package main

import (
	"context"
	"crypto/fips140"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"gpcs/internal/base/invariant"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	"gpcs/internal/cib/rule"
	gpcsd "gpcs/internal/daemon"
	"gpcs/internal/daemon/jobs/update"
	"gpcs/internal/engine/runner"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/history"
)

// memProfileRate is the runtime's default rate of heap samples. Linking runtime/pprof turns sampling on in every process
// that runs this executable, but only the daemon of a cluster member serves profiles.
var memProfileRate = runtime.MemProfileRate

func main() {
	runtime.MemProfileRate = 0
	// A panic in gpcsd-watchdog or gpcsd-disk would reset the node. The daemons replace this logger with their own.
	invariant.LogTo(slog.New(slog.NewTextHandler(journalWriter{}, nil)))
	if len(os.Args) > 1 && os.Args[1] == selffence.Command { // dispatch this before any other code reads the system disk
		exitOnError(selffence.Main(paths.FromEnv(), os.Args[2:]))
		return
	}
	if len(os.Args) == 3 && os.Args[1] == volume.HelperCommand {
		volume.ServeHelper(os.Args[2], os.Stdin, os.Stdout)
		return
	}
	if len(os.Args) == 3 && os.Args[1] == update.SupervisorCommand {
		exitOnError(update.Supervise(paths.FromEnv(), os.Args[2]))
		return
	}
	if len(os.Args) > 1 && os.Args[1] == runner.TimerCommand {
		exitOnError(runTimer(os.Args[2:]))
		return
	}
	volume.UseHelpers()
	// Go reads the zone file on first use. That must not happen while the cluster's loop evaluates a rule.
	_, _ = time.Now().Zone()
	rule.SetZone(time.Local)
	readSettings(paths.FromEnv())
	var o options
	o.define(flag.CommandLine)
	flag.Parse()
	if o.printVersion(os.Stdout) {
		return
	}
	err := enableFIPSIfRequired(paths.FromEnv())
	if err == nil {
		err = dispatch(o.debug, flag.Args())
	}
	exitOnError(err)
}

func exitOnError(err error) {
	flushed := logging.Flush()
	if err != nil {
		if flushed { // if the flush failed, stderr is blocked and printing would hang forever
			fmt.Fprintln(os.Stderr, "Error:", err)
		}
		os.Exit(1)
	}
}

// dispatch runs the subcommand in args:
//
//   - none: the daemon of a cluster member
//   - "remote": the daemon of a remote node
//   - "qnetd": the qnetd server
//   - "hold COUNT": the process that keeps libcorosync sockets open during a restart
//   - "unit start|stop COMPONENT": the command of a systemd unit that represents one component of the daemon
func dispatch(debug bool, args []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	switch {
	case len(args) == 0:
		return run(ctx, debug)
	case args[0] == "remote":
		return runRemote(ctx, debug, args[1:])
	case args[0] == "hold" && len(args) == 2:
		return gpcsd.Hold(args[1])
	case args[0] == "qnetd":
		return runQnetd(ctx, debug, args[1:])
	case len(args) == 3 && args[0] == "unit":
		return runUnit(ctx, args[1], args[2])
	}
	return fmt.Errorf("invalid arguments %q; see 'man gpcsd'", args)
}

func run(ctx context.Context, debug bool) error {
	runtime.MemProfileRate = memProfileRate
	launch.Prepare()
	log := logging.New(os.Stderr, logLevel(debug))
	invariant.LogTo(log)
	log.Info("gpcsd starts", "version", version.Current().String(), "fips", fips140.Enabled())
	historyLimit, err := history.ParseLimit(os.Getenv("GPCS_HISTORY_SIZE"), os.Getenv("GPCS_HISTORY_DAYS"))
	if err != nil {
		log.Warn("ignoring invalid GPCS_HISTORY_SIZE or GPCS_HISTORY_DAYS", "err", err)
	}
	d, err := gpcsd.New(gpcsd.Options{Root: paths.FromEnv(), Log: log, Metrics: os.Getenv("GPCS_METRICS_LISTEN"), History: historyLimit,
		DisableWebUI: envIsTrue("PCSD_DISABLE_GUI"), SessionIdle: sessionIdleTimeout(log), SettingsChanged: watchInstallation(paths.FromEnv()),
		Ready: func() { notify(daemon.SdNotifyReady) }})
	if err != nil {
		return err
	}
	var feeding sync.WaitGroup
	defer feeding.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	feeding.Go(func() { feedWatchdog(ctx, d, paths.FromEnv()) })
	return d.Run(ctx)
}

// sessionIdleTimeout returns the idle timeout of web UI sessions from PCSD_SESSION_LIFETIME, or 0 for the default.
func sessionIdleTimeout(log *slog.Logger) time.Duration {
	text := os.Getenv("PCSD_SESSION_LIFETIME")
	seconds, err := strconv.Atoi(text)
	if text != "" && (err != nil || seconds <= 0) {
		log.Warn("ignoring invalid PCSD_SESSION_LIFETIME; expected a positive number of seconds", "value", text)
		return 0
	}
	return time.Duration(seconds) * time.Second
}

func logLevel(debug bool) slog.Level {
	if debug {
		return slog.LevelDebug
	}
	return slog.LevelInfo
}
