package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
)

const remoteUnit = "pacemaker_remote.service"

// remoteTimeout limits each unit command, and is close to the timeout of pcs. A stop may take longer, as it waits for
// the cluster to move the node's resources.
const remoteTimeout = 50 * time.Second

// RemoteNode controls pacemaker_remote.service, which makes this host a remote node. The unit may come from gpcs or
// from Pacemaker. Create a RemoteNode with NewRemoteNode.
type RemoteNode struct {
	connect func(context.Context) (manager, error)
	present func() bool    // reports whether systemd manages this host
	process *remoteProcess // fallback without systemd; nil if the root is not "/"
}

// NewRemoteNode returns a RemoteNode for the host with the given root directory.
func NewRemoteNode(root paths.Root) *RemoteNode {
	r := &RemoteNode{connect: connect, present: func() bool { return managed(root) }}
	if program, err := os.Executable(); err == nil && root.Join("/") == "/" {
		r.process = &remoteProcess{root, program}
	}
	return r
}

// Boot starts the remote node daemon if it is enabled and the host does not run systemd.
func (r *RemoteNode) Boot() error {
	if r.present() || r.process == nil || !r.process.service().Enabled {
		return nil
	}
	return r.process.start()
}

// Service returns the state of the unit in pcsd's format. A unit that is stopping counts as running, because the node
// may still have resources.
func (r *RemoteNode) Service(ctx context.Context) (api.Service, error) {
	if !r.present() {
		if r.process != nil {
			return r.process.service(), nil
		}
		return api.Service{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	conn, err := r.connect(ctx)
	if err != nil {
		return api.Service{}, fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	return remoteService(ctx, conn)
}

func remoteService(ctx context.Context, conn manager) (api.Service, error) {
	p, err := conn.GetUnitPropertiesContext(ctx, remoteUnit)
	if err != nil {
		return api.Service{}, fmt.Errorf("get properties of %s: %w", remoteUnit, err)
	}
	running := p["ActiveState"] != "inactive" && p["ActiveState"] != "failed"
	return api.Service{Installed: p["LoadState"] != "not-found", Enabled: p["UnitFileState"] == "enabled", Running: running}, nil
}

// Do enables, disables, starts or stops the unit.
func (r *RemoteNode) Do(ctx context.Context, command string) error {
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	if !r.present() {
		if r.process != nil {
			return r.process.do(ctx, command)
		}
		return errors.New("systemd does not manage this host, so nothing was changed. To start the remote node daemon, run 'gpcsd remote'")
	}
	conn, err := r.connect(ctx)
	if err != nil {
		return fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	switch service, err := remoteService(ctx, conn); {
	case err != nil:
		return err
	case !service.Installed:
		return errors.New(remoteUnit + " is not installed on this host, so nothing was changed. Install the gpcs or pacemaker-remote package")
	}
	switch command {
	case "enable", "disable":
		return startAtBoot(ctx, conn, command == "enable", remoteUnit)
	case "start":
		return runJob(ctx, conn.StartUnitContext, command)
	case "stop":
		return runJob(ctx, conn.StopUnitContext, command)
	}
	return invalidCommand(command)
}

func invalidCommand(command string) error {
	return fmt.Errorf("invalid command '%s' for %s: expected enable, disable, start or stop", command, remoteUnit)
}

// runJob queues a systemd job that starts or stops the unit, and waits for its result.
func runJob(ctx context.Context, begin func(context.Context, string, string, chan<- string) (int, error), command string) error {
	done := make(chan string, 1)
	if _, err := begin(ctx, remoteUnit, "replace", done); err != nil {
		return fmt.Errorf("failed to %s %s: %w", command, remoteUnit, err)
	}
	select {
	case result := <-done:
		if result != "done" {
			return fmt.Errorf("%s did not %s (%s). See 'journalctl -u pacemaker_remote' on this host", remoteUnit, command, result)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("timed out waiting for systemd to %s %s; the job is still running. See 'systemctl status "+
			"pacemaker_remote' on this host", command, remoteUnit)
	}
}
