package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"gpcs/internal/auth"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	alertrunner "gpcs/internal/engine/alert/runner"
	agentrunner "gpcs/internal/engine/runner"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/remoted"
	"gpcs/internal/server"
)

// remotePort is the default port of Pacemaker Remote.
const remotePort = 3121

// runRemote runs "gpcsd remote", which executes agents for a cluster that this host is not a member of. It reads the
// same environment variables as pacemaker-remoted.
func runRemote(ctx context.Context, debug bool, args []string) error {
	if actsAsInit() {
		return runAsInit(debug)
	}
	log := logging.New(os.Stderr, logLevel(debug)).With(logging.Key, logging.Remoted)
	root := paths.FromEnv()
	if os.Getenv(pid1Variable) == "vars" {
		if err := remoted.LoadEnvironment(root.InitEnvironment()); err != nil {
			log.Warn("failed to load some environment variables", "err", err)
		}
	}
	launch.Prepare()
	port := remotePort
	if text := os.Getenv("PCMK_remote_port"); text != "" {
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil || n == 0 {
			return fmt.Errorf("invalid PCMK_remote_port value '%s': expected a port from 1 to 65535", text)
		}
		port = int(n)
	}
	flags := flag.NewFlagSet("gpcsd remote", flag.ContinueOnError)
	flags.IntVar(&port, "port", port, "TCP port to listen on (PCMK_remote_port)")
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		return nil
	} else if err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q for gpcsd remote; see 'man gpcsd'", flags.Arg(0))
	}
	state := os.Getenv("PCMK_node_start_state")
	if state == "default" {
		state = ""
	}
	if state != "" && state != "online" && state != "standby" {
		return fmt.Errorf("invalid PCMK_node_start_state value '%s': expected online, standby or default", state)
	}
	// An image may contain the sample configuration of the corosync package.
	if _, err := os.Stat(root.CorosyncConf()); err == nil && !inContainer() {
		return fmt.Errorf("this host is configured as a cluster member (%s), so it cannot be a remote node. To remove it from its "+
			"cluster, run 'pcs cluster node remove' on another node, or 'pcs cluster destroy' on this host", root.CorosyncConf())
	}
	security := psktls.FromEnvironment(os.Getenv, root.PacemakerAuthkey())
	if security.LoadErr != nil {
		log.Warn("authentication key is missing; refusing connections until it is installed", "err", security.LoadErr)
	}
	l, err := net.Listen("tcp", net.JoinHostPort(os.Getenv("PCMK_remote_address"), strconv.Itoa(port)))
	if err != nil {
		return fmt.Errorf("listen for cluster nodes: %w", err)
	}
	defer l.Close()
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	runner, err := agentrunner.New(agentrunner.Options{Root: root, Node: name, Log: log})
	if err != nil {
		return err
	}
	defer runner.Close()
	alerts := alertrunner.New(alertrunner.Options{Log: log, Account: func() (uid, gid int, ok bool) { return auth.IDs(root) }})
	var work sync.WaitGroup
	defer work.Wait()
	workCtx, cancel := context.WithCancel(context.Background())
	defer cancel()
	work.Go(func() { _ = alerts.Run(workCtx) })
	options := remoted.Options{Log: log, Runner: runner, Alerts: alerts, Secure: security.Server, StartState: state}
	return serveRemote(ctx, root, name, l, runner, options)
}

// serveRemote handles connections from cluster nodes until ctx is done. It also starts SBD if SBD is enabled.
func serveRemote(ctx context.Context, root paths.Root, name string, l net.Listener, runner *agentrunner.Runner,
	options remoted.Options) error {
	log := options.Log
	session, err := selffence.Start(ctx, selffence.Options{Root: root, Node: name, Remote: true, Log: log,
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
	if err := serveTools(workCtx, &work, root, log, host); err != nil {
		return err
	}
	log.Info("gpcsd remote is listening", "version", version.Current().String(), "address", l.Addr())
	notify(daemon.SdNotifyReady)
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
func serveTools(ctx context.Context, work *sync.WaitGroup, root paths.Root, log *slog.Logger, host *remoted.Host) error {
	if err := os.MkdirAll(root.RunDir(), 0o755); err != nil {
		return err
	}
	passwords, err := auth.NewPasswords(root, time.Now, auth.Sleep)
	if err != nil {
		return err
	}
	socket, err := server.ListenLocal(root.RemoteSocket())
	if err != nil {
		return err
	}
	tools := server.New(server.Options{Root: root, Cluster: host.Cluster(), Passwords: passwords, Log: log})
	work.Go(func() {
		if err := tools.Serve(ctx, nil, socket); err != nil {
			log.Error("local socket failed; Pacemaker tools cannot reach the cluster", "err", err)
		}
	})
	return nil
}
