package runner

import (
	"context"
	"errors"
	"fmt"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/unitname"
	"gpcs/internal/cib/graph"
)

// CheckKill returns an error if Kill would find no process of the resource.
func (r *Runner) CheckKill(rsc graph.Resource) error {
	switch {
	case rsc.Class == "systemd":
		return r.checkSystemd()
	case r.cgroups == nil:
		return errors.New("its processes cannot be identified, because gpcsd cannot create cgroups")
	case len(r.cgroups.processes(rsc.ID)) == 0:
		return errors.New("its agent has left no process running")
	}
	return nil
}

// Kill sends SIGKILL to the processes of a resource, to simulate a crash. Only a monitor detects the failure.
func (r *Runner) Kill(ctx context.Context, rsc graph.Resource) error {
	if err := r.CheckKill(rsc); err != nil {
		return err
	}
	if rsc.Class != "systemd" {
		// Stop the processes first, so that a parent cannot replace a killed child.
		r.cgroups.signal(rsc.ID, unix.SIGSTOP)
		r.cgroups.signal(rsc.ID, unix.SIGKILL)
		return nil
	}
	conn, err := systemd.NewWithContext(ctx)
	if err != nil {
		return fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	return conn.KillUnitWithTarget(ctx, unitname.Full(rsc.Type), systemd.All, int32(unix.SIGKILL))
}
