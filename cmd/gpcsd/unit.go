package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/coreos/go-systemd/v22/daemon"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/base/paths"
)

// runUnit runs "gpcsd unit start|stop COMPONENT". Under systemd, "start" blocks until the unit is stopped, so that
// systemd shows the unit as "running".
func runUnit(ctx context.Context, action, component string) error {
	root := paths.FromEnv()
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGUSR1)
	if err := systemd.Control(ctx, root, action, component); err != nil || action == "stop" || os.Getenv("NOTIFY_SOCKET") == "" {
		return err
	}
	setProcessName(component)
	var terminated <-chan struct{}
	if component == systemd.Pcsd {
		terminated = ctx.Done()
	} else { // ignore signals, because systemd would stop the component if this process exited
		signal.Ignore(os.Interrupt, syscall.SIGTERM)
	}
	signal.Ignore(syscall.SIGHUP)
	notify(daemon.SdNotifyReady)
	select {
	case <-stopped:
		return nil
	case <-terminated:
		return systemd.StopAPI(context.WithoutCancel(ctx), root)
	}
}

// setProcessName gives the process the name of the daemon that it replaces, for pgrep and monitoring checks.
func setProcessName(component string) {
	if component == systemd.Pacemaker {
		component = "pacemakerd"
	}
	_ = os.WriteFile("/proc/self/comm", []byte(component), 0) // on failure, the process keeps its original name
}
