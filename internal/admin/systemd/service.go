package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

const remoteUnit = "pacemaker_remote.service"

// QnetdUnit is the unit of the qnetd server.
const QnetdUnit = "corosync-qnetd.service"

// server describes a long-running command of gpcsd that has a unit of its own.
type server struct {
	unit     string
	command  string // the argument of gpcsd
	what     string // its name in messages
	packages string // the packages that have the unit
}

var (
	remoteServer = server{remoteUnit, "remote", "remote node daemon", "gpcs or pacemaker-remote"}
	qnetdServer  = server{QnetdUnit, "qnetd", "qnetd server", "gpcs"}
)

// serviceTimeout limits each unit command, and is close to the timeout of pcs. A stop may take longer, as it waits for
// the cluster to move the node's resources.
const serviceTimeout = 50 * time.Second

// Service controls the unit of a server on this host. Create one with NewRemoteNode or NewQnetd.
type Service struct {
	server
	connect func(context.Context) (manager, error)
	present func() bool     // reports whether systemd manages this host
	process *serviceProcess // fallback without systemd; nil under an alternate root of a real machine
}

// NewRemoteNode returns the Service that makes the host a remote node. The unit may come from gpcs or from Pacemaker.
func NewRemoteNode(root paths.Root) *Service { return newService(machine.Local, root, remoteServer) }

// NewQnetd returns the Service of the qnetd server.
func NewQnetd(m machine.Machine, root paths.Root) *Service { return newService(m, root, qnetdServer) }

func newService(m machine.Machine, root paths.Root, s server) *Service {
	r := &Service{server: s, connect: connect, present: func() bool { return managed(root) }}
	if program, err := os.Executable(); err == nil && (root.Join("/") == "/" || !m.HasKernel()) {
		r.process = &serviceProcess{s, m, root, program}
	}
	return r
}

// Boot starts the server if it is enabled and the host does not run systemd.
func (r *Service) Boot() error {
	if r.present() || r.process == nil || !r.process.service().Enabled {
		return nil
	}
	return r.process.start()
}

// Service returns the state of the unit in pcsd's format. A unit that is stopping counts as running, because the node
// may still have resources.
func (r *Service) Service(ctx context.Context) (api.Service, error) {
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
	return r.state(ctx, conn)
}

func (r server) state(ctx context.Context, conn manager) (api.Service, error) {
	p, err := conn.GetUnitPropertiesContext(ctx, r.unit)
	if err != nil {
		return api.Service{}, fmt.Errorf("get properties of %s: %w", r.unit, err)
	}
	running := p["ActiveState"] != "inactive" && p["ActiveState"] != "failed"
	return api.Service{Installed: p["LoadState"] != "not-found", Enabled: p["UnitFileState"] == "enabled", Running: running}, nil
}

// Do enables, disables, starts or stops the unit.
func (r *Service) Do(ctx context.Context, command string) error {
	ctx, cancel := context.WithTimeout(ctx, serviceTimeout)
	defer cancel()
	if !r.present() {
		if r.process != nil {
			return r.process.do(ctx, command)
		}
		return fmt.Errorf("systemd does not manage this host, so nothing was changed. To start the %s, run 'gpcsd %s'", r.what, r.command)
	}
	conn, err := r.connect(ctx)
	if err != nil {
		return fmt.Errorf("connect to systemd: %w", err)
	}
	defer conn.Close()
	switch service, err := r.state(ctx, conn); {
	case err != nil:
		return err
	case !service.Installed:
		return errors.New(r.unit + " is not installed on this host, so nothing was changed. Install the " + r.packages + " package")
	}
	switch command {
	case "enable", "disable":
		return startAtBoot(ctx, conn, command == "enable", r.unit)
	case "start":
		return r.runJob(ctx, conn.StartUnitContext, command)
	case "stop":
		return r.runJob(ctx, conn.StopUnitContext, command)
	}
	return r.invalidCommand(command)
}

func (r server) invalidCommand(command string) error {
	return fmt.Errorf("invalid command '%s' for %s: expected enable, disable, start or stop", command, r.unit)
}

// runJob queues a systemd job that starts or stops the unit, and waits for its result.
func (r server) runJob(ctx context.Context, begin func(context.Context, string, string, chan<- string) (int, error), command string) error {
	done := make(chan string, 1)
	if _, err := begin(ctx, r.unit, "replace", done); err != nil {
		return fmt.Errorf("failed to %s %s: %w", command, r.unit, err)
	}
	select {
	case result := <-done:
		if result != "done" {
			return fmt.Errorf("%s did not %s (%s). See 'journalctl -u %s' on this host", r.unit, command, result, r.name())
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("timed out waiting for systemd to %s %s; the job is still running. See 'systemctl status "+
			"%s' on this host", command, r.unit, r.name())
	}
}

func (r server) name() string { return strings.TrimSuffix(r.unit, ".service") }
