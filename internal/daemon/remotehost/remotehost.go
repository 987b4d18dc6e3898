// Package remotehost creates and runs the components of "gpcsd remote", which executes agents for a cluster that this
// host is not a member of.
package remotehost

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	alertrunner "gpcs/internal/engine/alert/runner"
	agentrunner "gpcs/internal/engine/runner"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/remoted"
	"gpcs/internal/server"
)

// Options configures Run.
type Options struct {
	Root    paths.Root
	Log     *slog.Logger
	Machine machine.Machine
	Host    string // this host's name
	Address string // the TCP address on which cluster nodes connect
	// StartState is described in remoted.Options.
	StartState string
	// Ready is called once the daemon accepts connections. It may be nil.
	Ready func()
}

// Run serves the cluster until ctx ends; see remoted.Host.Run.
func Run(ctx context.Context, o Options) error {
	o.Machine = machine.Or(o.Machine)
	security := psktls.FromEnvironment(os.Getenv, o.Root.PacemakerAuthkey())
	if security.LoadErr != nil {
		o.Log.Warn("authentication key is missing; refusing connections until it is installed", "err", security.LoadErr)
	}
	l, err := o.Machine.Listen("tcp", o.Address)
	if err != nil {
		return fmt.Errorf("listen for cluster nodes: %w", err)
	}
	defer l.Close()
	runner, err := agentrunner.New(agentrunner.Options{Root: o.Root, Machine: o.Machine, Node: o.Host, Log: o.Log})
	if err != nil {
		return err
	}
	defer runner.Close()
	alerts := alertrunner.New(alertrunner.Options{Log: o.Log, Machine: o.Machine,
		Account: func() (uid, gid int, ok bool) { return auth.IDs(o.Root) }})
	var work sync.WaitGroup
	defer work.Wait()
	workCtx, cancel := context.WithCancel(context.Background())
	defer cancel()
	work.Go(func() { _ = alerts.Run(workCtx) })
	return serve(ctx, o, l, runner, remoted.Options{Log: o.Log, Runner: runner, Alerts: alerts, Secure: security.Server, StartState: o.StartState})
}

// serve handles connections from cluster nodes until ctx is done. It also starts SBD if SBD is enabled.
func serve(ctx context.Context, o Options, l net.Listener, runner *agentrunner.Runner, options remoted.Options) error {
	log := o.Log
	session, err := selffence.Start(ctx, selffence.Options{Root: o.Root, Machine: o.Machine, Node: o.Host, Remote: true, Log: log,
		Warn: func(text string) { log.Warn(text) }, Waiting: func(what string) { log.Info("waiting " + what) }})
	if err != nil {
		return fmt.Errorf("start SBD: %w; fix it, or run 'systemctl disable sbd sbd_remote'", err)
	}
	if session != nil {
		options.SelfFence = session
	}
	host := remoted.New(options)
	ctx, exit := context.WithCancel(ctx)
	defer exit()
	var work sync.WaitGroup
	defer work.Wait()
	workCtx, cancel := context.WithCancel(context.Background())
	defer cancel()
	// A remote node holds no membership lease, so it reports a missing virtual IP and does not restore it.
	work.Go(func() { runner.WatchAddresses(workCtx, agentrunner.AddressSupervisor{Monitor: host.Hasten}) })
	if session != nil {
		work.Go(func() {
			if err := session.Run(workCtx, remoteNode{host, exit}); err != nil {
				log.Error("failed to disarm the watchdog", "err", err)
			}
		})
	}
	if err := serveTools(workCtx, &work, o, host); err != nil {
		return err
	}
	log.Info("gpcsd remote is listening", "version", version.Current().String(), "address", l.Addr())
	if o.Ready != nil {
		o.Ready()
	}
	return host.Run(ctx, l)
}

// remoteNode implements selffence.Node. A remote node has no status output for warnings, so it logs them.
type remoteNode struct {
	*remoted.Host
	exit func()
}

func (remoteNode) Fenced()          {}
func (n remoteNode) Exit()          { n.exit() }
func (remoteNode) WarningsChanged() {}

// serveTools serves the local socket through which Pacemaker tools, called by agents, reach the cluster.
func serveTools(ctx context.Context, work *sync.WaitGroup, o Options, host *remoted.Host) error {
	root, log := o.Root, o.Log
	if err := os.MkdirAll(root.RunDir(), 0o755); err != nil {
		return err
	}
	passwords, err := auth.NewPasswords(root, time.Now, ctxtime.Sleep)
	if err != nil {
		return err
	}
	socket, err := server.ListenLocal(o.Machine, root.RemoteSocket())
	if err != nil {
		return err
	}
	cluster := claimingCluster{host.Cluster(), make(chan struct{}, 1)}
	cluster.claimed <- struct{}{} // a command may have outlived the previous daemon
	work.Go(func() { cluster.watchOwners(ctx, o) })
	tools := server.New(server.Options{Root: root, Cluster: cluster, Passwords: passwords, Log: log})
	work.Go(func() {
		if err := tools.Serve(ctx, nil, socket); err != nil {
			log.Error("local socket failed; Pacemaker tools cannot reach the cluster", "err", err)
		}
	})
	return nil
}
