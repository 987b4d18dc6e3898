package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/admin/backup"
	"gpcs/internal/admin/drill"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/admin/systemd"
	"gpcs/internal/admin/temporary"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/invariant"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/selinux"
	"gpcs/internal/base/version"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/conf"
	"gpcs/internal/daemon/jobs"
	"gpcs/internal/daemon/management"
	"gpcs/internal/daemon/nodesettings"
	"gpcs/internal/history"
	"gpcs/internal/server"
	"gpcs/internal/status/warnings"
)

// Options configures a Daemon.
type Options struct {
	Root paths.Root
	Log  *slog.Logger
	// Machine provides the clock, the sockets and the processes. It defaults to machine.Local.
	Machine machine.Machine
	// Host is this node's name. It defaults to the host name.
	Host string
	// Address is the address to listen on; empty means all addresses. Port is the pcsd port, which is the same on all
	// nodes. It defaults to 2224, which firewalld's high-availability service opens.
	Address string
	Port    int
	// Metrics is an optional address on which metrics are served without TLS or authentication. Clients with a token
	// can always read them on Port.
	Metrics string
	// History limits how much cluster history this node keeps.
	History history.Limit
	// DisableWebUI disables the web UI. SessionIdle is the idle timeout of its sessions; 0 selects the default.
	DisableWebUI bool
	SessionIdle  time.Duration
	// SettingsChanged reports whether a restart would give the daemon different settings or a different executable. It
	// may be nil.
	SettingsChanged func() bool
	// NoCgroups leaves the agents in the daemon's own cgroup. Tests set it, because they must not create cgroups.
	NoCgroups bool
	// Ready is called once the daemon is serving requests, in order to notify the service manager. It may be nil.
	Ready func()
}

// hostName returns o.Host, or else the current host name.
func (o Options) hostName() (string, error) {
	if o.Host != "" {
		return o.Host, nil
	}
	name, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("get hostname: %w", err)
	}
	return name, nil
}

// Daemon is the gpcsd process of a cluster member. It serves the API, and starts and stops cluster services.
type Daemon struct {
	opts Options
	log  *slog.Logger
	name string // host name when the daemon started

	hostWarnings *management.Warnings
	jobHost      *jobs.Host
	management   *management.API   // set by Run
	variables    map[string]string // see nodesettings.ProcessVariables

	ctx  context.Context    // set by Run; the parent context of every instance. It ends after the API has stopped
	exit context.CancelFunc // ends ctx
	life *lifeStore

	// started delays API requests until cluster services are ready, or a warning explains why they are not; see boot. A
	// restarted daemon would otherwise report its node as offline, and agents would miss their attributes.
	started     chan struct{}
	markStarted func() // closes started; may be called repeatedly

	// commands is held while cluster services are started or stopped.
	commands    chan struct{}
	ipcSessions *ipcserver.Sessions // libcorosync clients, kept while cluster services restart; guarded by commands
	units       *systemd.Keeper
	remote      *systemd.Service
	cancelRetry context.CancelFunc // cancels retryStart; may be nil; guarded by commands
	work        sync.WaitGroup     // background work that may outlive an instance; Run waits for it
	mu          sync.Mutex         // guards the following
	instance    *instance          // nil while cluster services are stopped
	// startWarning explains in the status why cluster services are not running, or what is delaying their startup. A
	// successful start or a stop clears it.
	startWarning string
	// isStarting is true if startWarning is about a start that is still in progress.
	isStarting bool
}

// New returns a daemon that is ready to run.
func New(opts Options) (*Daemon, error) {
	opts.Machine = machine.Or(opts.Machine)
	if opts.Port == 0 {
		opts.Port = auth.DefaultPort
	}
	host, err := opts.hostName()
	if err != nil {
		return nil, err
	}
	d := &Daemon{opts: opts, log: opts.Log, name: host, remote: systemd.NewRemoteNode(opts.Root), hostWarnings: management.NewWarnings(opts.Log)}
	d.commands, d.started = make(chan struct{}, 1), make(chan struct{})
	d.markStarted = sync.OnceFunc(func() { close(d.started) })
	d.life = &lifeStore{root: opts.Root, log: opts.Log}
	d.variables = nodesettings.ProcessVariables(opts.Root)
	d.units = systemd.New(systemd.Options{Root: opts.Root, Log: opts.Log, Want: d.unitState})
	d.jobHost = jobs.NewHost(opts.Machine, opts.Root, d.enabled)
	return d, nil
}

// unitState returns which of the systemd units that represent cluster services should be active.
func (d *Daemon) unitState() (s systemd.State) {
	_ = d.withCommandLock(func() error {
		if i := d.current(); i != nil {
			s = systemd.State{Corosync: true, Pacemaker: !i.resources.evacuator.Evacuated(),
				Qdevice: i.config.active.cfg.Device != nil && !i.config.active.cfg.DeviceStopped}
		}
		return nil
	})
	return s
}

// Run serves requests until ctx ends. It starts cluster services if they are enabled, or if they were running when the
// previous daemon exited. Resources keep running after Run returns.
func (d *Daemon) Run(ctx context.Context) error {
	srv, err := d.newServer()
	if err != nil {
		return err
	}
	tcp, local, err := d.listen()
	if err != nil {
		return err
	}
	// pcs lists this directory and fails if it is missing.
	if err := os.MkdirAll(d.opts.Root.UIDGIDDir(), 0o755); err != nil {
		d.log.Warn("failed to create the uidgid.d directory", "err", err)
	}
	if err := backup.RollBackInterrupted(d.opts.Root); err != nil {
		d.log.Error("failed to revert an interrupted restore", "err", err)
	}
	selinux.RestoreLabels(ctx, d.opts.Root, d.log)
	d.life.load()
	d.ctx, d.exit = context.WithCancel(context.WithoutCancel(ctx))
	defer d.exit()
	group, ctx := errgroup.WithContext(ctx)
	d.management = management.New(management.Options{Root: d.opts.Root, Log: d.log, Host: d.name, Server: srv,
		Warnings: d.hostWarnings, SettingsChanged: d.opts.SettingsChanged})
	if d.management.Apply(ctx) == nil { // Apply reports a failure as a warning
		go d.units.StartAPIUnit(ctx)
	}
	group.Go(func() error { return srv.Serve(ctx, tcp, local) })
	group.Go(func() error { return d.units.Run(ctx) })
	if d.opts.Metrics != "" {
		group.Go(func() error { return d.serveMetrics(ctx, srv) })
	}
	if err := d.remote.Boot(); err != nil {
		d.log.Error("failed to start pacemaker_remote", "err", err)
	}
	if err := systemd.NewQnetd(d.opts.Machine, d.opts.Root).Boot(); err != nil {
		d.log.Error("failed to start the qnetd server", "err", err)
	}
	d.takeOverClients()
	if d.shouldStartServices() {
		d.boot(ctx)
	} else {
		d.disconnectClients()
		d.markStarted()
	}
	if d.opts.Ready != nil {
		d.opts.Ready()
	}
	d.units.Changed()
	d.work.Go(func() { // earlier releases stored the certificates only as PEM files
		if err := certs.Node(d.opts.Root.QdeviceStore()).EnsureNSSDatabase(ctx); err != nil && ctx.Err() == nil {
			d.log.Warn("certutil cannot read the quorum device certificates", "err", err)
		}
	})
	err = group.Wait()
	d.endServices()
	_ = d.withCommandLock(func() error { d.handOverClients(); return nil })
	d.work.Wait()
	return err
}

// endServices ends cluster services for the next daemon to resume. The other nodes wait only briefly for that daemon, so
// this is the last step that may take time.
func (d *Daemon) endServices() {
	if i := d.current(); i != nil {
		i.reporting.alerts.Drain()
		i.resources.releases.Retract(d.ctx)
	}
	d.exit()
	_ = d.withCommandLock(func() error { d.shutDownInstance(); return nil })
}

// listen opens the TCP port and the local socket. If that fails on a cluster node, the daemon starts anyway and keeps
// retrying, because the node would otherwise be fenced. A socket that is in use is always an error, because it belongs
// to another daemon.
func (d *Daemon) listen() (tcp, local net.Listener, err error) {
	warn := func(component string) func(error) {
		return func(err error) {
			text := ""
			if err != nil {
				text = fmt.Sprintf("The management API of this node is not available on its %s: %v", component, err)
			}
			d.hostWarnings.Set(component, text)
		}
	}
	tcp, tcpErr := management.NewRetryListener(d.listenTCP, warn("TCP port"))
	listenLocal := func() (net.Listener, error) { return server.ListenLocal(d.opts.Machine, d.opts.Root.Socket()) }
	local, localErr := management.NewRetryListener(listenLocal, warn("local socket"))
	if err = errors.Join(tcpErr, localErr); err != nil && (errors.Is(err, server.ErrSocketInUse) || !exists(d.opts.Root.CorosyncConf())) {
		return nil, nil, errors.Join(err, tcp.Close(), local.Close())
	}
	// The directory tells the CLI that this host has gpcsd, even if Pacemaker is installed too.
	if err := os.MkdirAll(d.opts.Root.RunDir(), 0o755); err != nil {
		d.log.Warn("failed to create the run directory", "err", err)
	}
	return tcp, local, nil
}

func (d *Daemon) listenTCP() (net.Listener, error) {
	port := d.opts.Port
	l, err := d.opts.Machine.Listen("tcp", net.JoinHostPort(d.opts.Address, strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("cannot listen on port %d: %w; is pcsd running too? see 'ss -tlnp sport = :%d'", port, err, port)
	}
	return l, nil
}

// serveMetrics serves metrics on their dedicated port. Errors are only logged: a port that is in use, for example by an
// exporter, must not keep the cluster from running.
func (d *Daemon) serveMetrics(ctx context.Context, srv *server.Server) error {
	l, err := d.opts.Machine.Listen("tcp", d.opts.Metrics)
	if err != nil {
		d.log.Error("cannot listen on GPCS_METRICS_LISTEN; serving metrics only on the pcsd port", "err", err)
		return nil
	}
	if err := srv.ServeMetrics(ctx, l); err != nil {
		d.log.Error("metrics listener failed", "err", err)
	}
	return nil
}

func (d *Daemon) newServer() (*server.Server, error) {
	passwords, err := auth.NewPasswords(d.opts.Root, time.Now, ctxtime.Sleep)
	if err != nil {
		return nil, err
	}
	return server.New(server.Options{Root: d.opts.Root, Machine: d.opts.Machine, Cluster: d, Passwords: passwords, Profiles: true,
		Program: d.runCLI, FenceDevice: d.useFenceDevice, Streams: d.handleStream, RemoteNode: d.remote, DisableWebUI: d.opts.DisableWebUI,
		SessionIdle: d.opts.SessionIdle, Log: d.log, Now: time.Now, Warn: d.hostWarnings.Set, Started: d.started,
		Drained: d.endServices, Tested: d.rememberTests, FilesChanged: d.rescanFiles}), nil
}

func (d *Daemon) current() *instance {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.instance
}

// running returns the current instance, or an api.CodeNotRunning error if cluster services are stopped.
func (d *Daemon) running() (*instance, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.instance != nil {
		return d.instance, nil
	}
	next := "; start them with 'pcs cluster start'"
	if reason := d.whyNotRunningLocked(); reason != "" {
		next = ". " + reason
	}
	return nil, &api.Error{Code: api.CodeNotRunning, Message: "cluster services are not running on " + d.name + next}
}

// whyNotRunningLocked returns what prevents or delays the start of cluster services, or "".
func (d *Daemon) whyNotRunningLocked() string { return cmp.Or(d.startWarning, d.life.get().Reason) }

// dial opens a cluster connection to another node.
func (d *Daemon) dial(ctx context.Context, dialer *net.Dialer, _ uint32, host string) (net.Conn, error) {
	return d.opts.Machine.Dial(ctx, dialer, "tcp", net.JoinHostPort(host, strconv.Itoa(d.opts.Port)))
}

// handleStream passes a cluster connection from another node to cluster services. It closes the connection if they are
// stopped.
func (d *Daemon) handleStream(conn net.Conn) {
	if i := d.current(); i != nil {
		i.cluster.HandleStream(conn)
		return
	}
	_ = conn.Close() // the peer tries again
}

// State returns the state of this node, and of the cluster as this node sees it.
func (d *Daemon) State() api.State {
	s := api.State{Node: d.name, Daemon: version.PCS, Build: version.Current(), Enabled: d.enabled()}
	if data, err := os.ReadFile(d.opts.Root.CorosyncConf()); err == nil {
		if c, err := conf.ParseCorosync(data); err == nil {
			s.ClusterName = c.ClusterName()
		} else {
			s.Warn(api.Finding{Text: d.opts.Root.CorosyncConf() + " cannot be read: " + err.Error()})
		}
	}
	d.mu.Lock()
	i := d.instance
	s.Starting = i == nil && d.isStarting
	s.Warn(api.Warnings(d.whyNotRunningLocked())...)
	d.mu.Unlock()
	if i != nil {
		s.Running = !i.resources.evacuator.Evacuated()
		i.cluster.State().Fill(&s)
		for n, m := range s.View.Members {
			if m.Online {
				s.View.Members[n].SilentMS = time.Since(i.cluster.LastAcknowledged(m.ID)).Milliseconds()
			}
		}
		s.Fencing = fenceTests(i.fencing.service)
		s.ToleratedFailures = i.reporting.recorder.ToleratedFailures()
		s.Notices, s.ClientTests = i.reporting.notices.List(), i.reporting.clientTests.Results()
		s.StartObstacles, s.Outages = i.reporting.clientTests.Obstacles(), i.reporting.incidents.Outages()
		s.FileDifferences, s.ResourceErrors = i.reporting.files.Differences(), i.reporting.clientTests.Errors()
		s.Incidents, s.UnacknowledgedIncidents = i.reporting.incidents.Summary()
		s.Warn(i.reporting.warnings.List()...)
		s.Warn(temporary.RollbackWarnings(i.cluster.Document(), s.Warnings)...)
		s.Warn(api.Warnings(reboot.Warning(rebootjob.Read(i.cluster.Document())))...)
		if doc := i.cluster.Document(); drilljob.IsRunningIn(doc) {
			s.Warn(api.Warnings(drill.Warning(drilljob.Read(doc)))...)
		}
		s.Private = i.attributes.service.Private()
		s.Watchdog = i.fencing.watchdog.Device()
	}
	if s.InvariantViolations = invariant.Violations(); s.InvariantViolations > 0 {
		s.Warn(api.Finding{Text: "gpcsd on " + s.Node + " has detected a bug in gpcs and has continued. Report the entries of " +
			"'journalctl -u gpcsd --grep invariant', and restart gpcsd there"})
	}
	s.Warn(api.Warnings(d.hostWarnings.List()...)...)
	s.Warn(api.Warnings(warnings.LostChanges(d.opts.Root)...)...)
	return s
}
