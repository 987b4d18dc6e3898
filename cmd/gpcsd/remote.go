package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"strconv"

	"github.com/coreos/go-systemd/v22/daemon"

	"gpcs/internal/base/invariant"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/paths"
	"gpcs/internal/daemon/remotehost"
	"gpcs/internal/remote/remoted"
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
	invariant.LogTo(log)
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
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	return remotehost.Run(ctx, remotehost.Options{Root: root, Log: log, Host: name, StartState: state,
		Address: net.JoinHostPort(os.Getenv("PCMK_remote_address"), strconv.Itoa(port)),
		Ready:   func() { notify(daemon.SdNotifyReady) }})
}
