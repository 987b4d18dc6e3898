package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/coreos/go-systemd/v22/daemon"

	"gpcs/internal/base/invariant"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	"gpcs/internal/cluster/qnetd"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/server"
)

// qnetdPort is the default port of corosync-qnetd.
const qnetdPort = 5403

// qnetdOptions holds the command-line options of corosync-qnetd(8).
type qnetdOptions struct {
	network, address, tls, clientCert string
	port, maxClients                  int
	store, socket                     string
	keepActive                        bool
	ignored                           []string // names of the -S settings that have no effect in gpcs
}

// runQnetd runs "gpcsd qnetd", the quorum device server for clusters that this host is not a member of.
func runQnetd(ctx context.Context, debug bool, args []string) error {
	root := paths.FromEnv()
	o := qnetdOptions{network: "tcp", store: root.QnetdStore(), socket: root.QnetdSocket()}
	if err := o.parse(&debug, args); errors.Is(err, flag.ErrHelp) {
		return nil
	} else if err != nil {
		return err
	}
	log := logging.New(os.Stderr, logLevel(debug)).With(logging.Key, logging.Qnetd)
	invariant.LogTo(log)
	if len(o.ignored) > 0 {
		log.Warn("ignoring unsupported -S settings", "settings", o.ignored)
	}
	support, secure, err := o.loadTLS(ctx, log)
	if err != nil {
		return err
	}
	listener, err := net.Listen(o.network, net.JoinHostPort(o.address, strconv.Itoa(o.port)))
	if err != nil {
		return fmt.Errorf("listen for cluster nodes: %w", err)
	}
	defer listener.Close()
	if err := os.MkdirAll(filepath.Dir(o.socket), 0o750); err != nil {
		return err
	}
	local, err := server.ListenLocal(machine.Local, o.socket)
	if err != nil {
		return err
	}
	defer local.Close()
	if err := os.Chmod(o.socket, 0o600); err != nil {
		return err
	}
	displayAddress := o.address
	if displayAddress == "" {
		displayAddress = "*"
	}
	srv := qnetd.New(qnetd.Options{Log: log, TLS: support, Secure: secure, MaxClients: o.maxClients, KeepActive: o.keepActive,
		Holders: root.QnetdHolders(), Nonces: root.QnetdNonces(),
		Address: net.JoinHostPort(displayAddress, strconv.Itoa(o.port))})
	log.Info("gpcsd qnetd is listening", "version", version.Current().String(), "address", listener.Addr())
	notify(daemon.SdNotifyReady)
	go func() {
		if err := certs.Store(o.store).EnsureNSSDatabase(ctx); err != nil {
			log.Warn("certutil cannot read the qnetd certificates", "err", err)
		}
	}()
	return srv.Serve(ctx, listener, local)
}

func (o *qnetdOptions) parse(debug *bool, args []string) error {
	flags := flag.NewFlagSet("gpcsd qnetd", flag.ContinueOnError)
	four, six := flags.Bool("4", false, "listen on IPv4 only"), flags.Bool("6", false, "listen on IPv6 only")
	flags.BoolVar(debug, "d", *debug, "enable debug logging")
	flags.Bool("f", true, "run in the foreground (always the case)")
	flags.StringVar(&o.address, "l", "", "address to listen on (default all)")
	flags.IntVar(&o.port, "p", qnetdPort, "TCP port to listen on")
	flags.StringVar(&o.tls, "s", "on", "TLS: on, off or required")
	flags.StringVar(&o.clientCert, "c", "on", "require a client certificate: on or off")
	flags.IntVar(&o.maxClients, "m", 0, "maximum number of connected nodes (default unlimited)")
	flags.Func("S", "advanced settings: NAME=VALUE,...", o.parseAdvanced)
	err := flags.Parse(args)
	switch {
	case err != nil:
		return err
	case flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q for gpcsd qnetd; see 'man gpcsd'", flags.Arg(0))
	case o.tls != "on" && o.tls != "off" && o.tls != "required":
		return fmt.Errorf("invalid -s value '%s': expected on, off or required", o.tls)
	case o.clientCert != "on" && o.clientCert != "off":
		return fmt.Errorf("invalid -c value '%s': expected on or off", o.clientCert)
	case o.port < 1 || o.port > 65535:
		return fmt.Errorf("invalid -p value %d: expected a port from 1 to 65535", o.port)
	case o.maxClients < 0:
		return fmt.Errorf("invalid -m value %d: the number of nodes must not be negative", o.maxClients)
	case *four && *six:
		return errors.New("-4 and -6 are mutually exclusive; omit both to listen on IPv4 and IPv6")
	case *four:
		o.network = "tcp4"
	case *six:
		o.network = "tcp6"
	}
	return nil
}

// parseAdvanced parses the comma-separated settings of the -S option.
func (o *qnetdOptions) parseAdvanced(list string) error {
	for _, setting := range strings.Split(list, ",") {
		name, value, ok := strings.Cut(setting, "=")
		switch {
		case !ok:
			return fmt.Errorf("%q is not NAME=VALUE", setting)
		case name == "nss_db_dir":
			o.store = value
		case name == "local_socket_file":
			o.socket = value
		case name == "keep_active_partition_tie_breaker":
			o.keepActive = value == "on" || value == "1" || value == "yes"
		default:
			o.ignored = append(o.ignored, name)
		}
	}
	return nil
}

// loadTLS returns the TLS mode and, unless TLS is off, a configuration with the server's certificates. It imports an
// existing corosync-qnetd database on first use.
func (o *qnetdOptions) loadTLS(ctx context.Context, log *slog.Logger) (wire.TLS, *tls.Config, error) {
	if o.tls == "off" {
		return wire.TLSUnsupported, nil, nil
	}
	store := certs.Store(o.store)
	if !store.Ready() && store.Initialized() {
		if err := store.Adopt(ctx); err != nil {
			return 0, nil, err
		}
		log.Info("imported corosync-qnetd certificates", "directory", o.store)
	}
	config, err := store.Server(o.clientCert == "on")
	if o.tls == "required" {
		return wire.TLSRequired, config, err
	}
	return wire.TLSAvailable, config, err
}
