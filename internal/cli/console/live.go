package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io/fs"
	"net"
	"os"
	"os/user"
	"sync"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/cib/value"
)

// Daemons returns the command's client for gpcsd, configured with --request-timeout and --debug. It creates the client
// on first use. In a dry run, the client is read-only.
func (c *Call) Daemons() (*client.Client, error) {
	if c.daemons != nil {
		return c.daemons, nil
	}
	if c.BesidePacemaker() {
		return nil, ErrNeedsDaemon
	}
	as, err := client.CallerFromEnv(os.Getenv)
	if err != nil {
		return nil, Fail("%s", err)
	}
	o := client.Options{Root: c.Root, Machine: c.Machine, Socket: c.Socket, As: as, ExpectDaemon: c.servicesStarted}
	if o.Timeout, err = c.RequestTimeout(c.Job.RequestTimeout); err != nil {
		return nil, err
	}
	if c.Has("--debug") {
		o.Debug = c.Stderr
	}
	o.ReadOnly = c.Plan != nil
	if c.Progress != nil {
		o.Waiting = c.Progress.beginRequest
	}
	c.daemons = client.New(o)
	return c.daemons, nil
}

// servicesStarted reports whether cluster services were started on this node and have not been stopped since. That is
// also the case while gpcsd is down.
func (c *Call) servicesStarted() bool {
	_, err := os.Stat(systemd.RunningMarker(c.Root))
	return err == nil
}

// daemonAbsent reports whether no daemon listens on this node's socket.
func (c *Call) daemonAbsent() bool {
	conn, err := machine.Or(c.Machine).Dial(context.Background(), &net.Dialer{}, "unix", cmp.Or(c.Socket, c.Root.Socket()))
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return client.IsDaemonAbsent(err)
}

// CloseConnections closes the command's connections to daemons.
func (c *Call) CloseConnections() {
	if c.daemons != nil {
		c.daemons.Close()
	}
}

// Local returns a client for this node's daemon.
func (c *Call) Local() (*client.Target, error) {
	p, err := c.Daemons()
	if err != nil {
		return nil, err
	}
	return p.Local(), nil
}

// OnRemoteNode reports whether this host is a remote node: it has no corosync.conf, and its remote-node socket accepts
// connections.
func (c *Call) OnRemoteNode() bool {
	if _, err := os.Stat(c.Root.CorosyncConf()); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	conn, err := machine.Or(c.Machine).Dial(context.Background(), &net.Dialer{}, "unix", c.Root.RemoteSocket())
	if err != nil {
		return false
	}
	return conn.Close() == nil
}

// Cluster returns a client for the daemon through which this host reaches its cluster. On a cluster node, that is the
// local daemon. On a remote node, it is the socket that forwards requests over the cluster's connection.
func (c *Call) Cluster() (*client.Target, error) {
	p, err := c.Daemons()
	if err != nil {
		return nil, err
	}
	if c.Socket == "" && c.OnRemoteNode() {
		return p.At(c.Root.RemoteSocket()), nil
	}
	return p.Local(), nil
}

// LiveCIB requests the cluster's current CIB through this node's daemon, or from Pacemaker.
func LiveCIB(ctx context.Context, c *Call) (*cib.Document, error) {
	if c.BesidePacemaker() {
		return c.pacemakerCIB(ctx)
	}
	daemon, err := c.Cluster()
	if err != nil {
		return nil, err
	}
	doc, err := daemon.CIB(ctx, false)
	if err != nil {
		return nil, command.Errorf("CIB_LOAD_ERROR", report.Payload{"reason": ErrorReason(err)}, "unable to get cib: %s", ErrorReason(err))
	}
	// Until the command has written, every CIB that it reads must have the expected version. The write names the CIB
	// that was read as its base, and the DC rejects it if another change came first. After the first write, the
	// expected version no longer applies: later writes (such as removing a temporary constraint) must succeed on any
	// version.
	expected, actual := c.Job.Version, doc.Version().Configuration()
	if expected != "" && expected != actual && !c.edits.applied && !c.edits.uncertain {
		return nil, command.VersionConflict(expected, actual)
	}
	return doc, nil
}

// ErrorReason returns the text to show for an error from this node's daemon. For a client.Failure, it returns only the
// reason, without the node's name.
func ErrorReason(err error) string {
	var f *client.Failure
	if !errors.As(err, &f) {
		return err.Error()
	}
	switch f.Layer {
	case client.LayerToken:
		return "only root and members of group haclient may use the cluster"
	case client.LayerPermission:
		if f.Code == "" {
			return "permission denied"
		}
	}
	return f.Reason
}

// conflictRetries is the maximum number of attempts at an edit that conflicts with concurrent changes to the
// configuration.
const conflictRetries = 20

// editLiveCIB applies edit to the live CIB and retries after a conflict. It prints only the reports of the last
// attempt, once the outcome is known.
func editLiveCIB(ctx context.Context, c *Call, edit func(*cib.Document) report.List) error {
	daemon, err := c.Cluster()
	if err != nil {
		return err
	}
	for range conflictRetries {
		old, err := LiveCIB(ctx, c)
		if err != nil {
			return err
		}
		base := old.Base()
		if c.PlannedOn != nil {
			base = c.PlannedOn.Base()
			base.IncludesStatus = true
		}
		edited := old.Copy()
		reports := edit(edited)
		diff := cib.Diff(old, edited)
		if reports.Failed() {
			return c.Conclude(reports)
		}
		expiries, err := c.expiriesToSend(ctx, old, edited)
		if err != nil {
			return err
		}
		if cib.DiffEmpty(diff) && len(expiries) == 0 {
			c.recordUnchanged(ctx, old)
			return c.Conclude(reports)
		}
		if c.ConfirmWithin > 0 && !cib.DiffEmpty(diff) {
			if err := c.requireConfirmation(old, edited); err != nil {
				return err
			}
			diff = cib.Diff(old, edited)
		} else if c.undoesUnconfirmed(old) {
			unconfirmed.Write(edited, nil)
			diff = cib.Diff(old, edited)
		}
		c.adviseOnce(command.UnloggedTableWarnings(ctx, c, old, edited))
		_, err = daemon.Change(ctx, txn.Request{ID: RandomID(), Client: "cibadmin", User: UserName(), Command: c.HistoryLine, Reason: c.Reason(), Base: base,
			Invocation: c.Invocation,
			Undoes:     append([]string{}, c.Undoes...), // never nil, which would mean "unknown"
			Ops:        changeOps(diff, expiries)})
		c.edits.record(err)
		c.edits.before = cmp.Or(c.edits.before, old)
		if errors.Is(err, cib.ErrConflict) && c.PlannedOn != nil {
			return cib.ErrConflict
		} else if errors.Is(err, cib.ErrConflict) {
			continue
		}
		if err != nil {
			return c.pushError(err)
		}
		c.unconfirmed = unconfirmed.Read(edited)
		c.WarnAboutChange(old, edited)
		c.adviseOnce(command.ThreatWarnings(ctx, c, old, edited))
		reports = append(reports, command.ReleaseDatabases(context.WithoutCancel(ctx), c, old, edited)...)
		return c.Conclude(append(reports, c.expiryReports(ctx, expiries)...))
	}
	return Fail("Unable to update cib\nthe configuration was changed concurrently %d times in a row. Try again\n%s",
		conflictRetries, c.edits.summary())
}

// Reason returns the text of --reason, or the job's reason. The caller must record it in the history: after this call,
// WarnUnusedReason prints nothing.
func (c *Call) Reason() string {
	c.reasonUsed = true
	text, _ := c.Value("--reason")
	return cmp.Or(text, c.Job.Reason)
}

// WarnUnusedReason prints a warning if a reason was given but the command recorded nothing in the history.
func (c *Call) WarnUnusedReason() {
	if (c.Has("--reason") || c.Job.Reason != "") && !c.reasonUsed && c.Plan == nil {
		c.Report(report.NewWarning("", "The reason was not recorded: this command made no change that the history tracks"))
	}
}

// RandomID returns a new request ID, which lets the daemon apply a resent request only once.
func RandomID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// UserName returns the user to record as the author of a change. That is the user on whose behalf gpcsd runs the
// command, if any, and otherwise the user of this process.
func UserName() string {
	if as, err := client.CallerFromEnv(os.Getenv); err == nil && as != nil {
		return as.Name
	}
	if os.Geteuid() == 0 {
		return "root"
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
}

// WaitIdle waits until the cluster has no pending actions, for at most timeout. It reports whether the cluster became
// idle. In a dry run, it simulates the pending actions instead.
func (c *Call) WaitIdle(ctx context.Context, timeout time.Duration) (bool, error) {
	if c.Plan != nil {
		return true, c.Plan.Simulate(ctx, c)
	}
	daemon, err := c.Cluster()
	if err != nil {
		return false, err
	}
	c.hasWaited = true
	if c.Progress != nil {
		progressCtx, done := context.WithCancel(ctx)
		var updater sync.WaitGroup
		updater.Go(func() { c.showPendingActions(progressCtx) })
		defer func() { done(); updater.Wait(); c.Progress.setPending(nil) }()
	}
	idle, err := daemon.Idle(ctx, timeout)
	if err != nil {
		return false, Fail("unable to wait for the cluster: %s", ErrorReason(err))
	}
	return idle, nil
}

// ErrNoDaemon indicates that gpcsd does not respond on this node.
var ErrNoDaemon = command.ErrNoDaemon

// LocalState returns the state that this node's daemon reports. The error is ErrNoDaemon if the daemon is not
// listening.
func (c *Call) LocalState(ctx context.Context) (api.State, error) {
	if c.BesidePacemaker() {
		cluster, err := c.pacemakerVotes(ctx)
		return cluster.State, err
	}
	daemon, err := c.Cluster()
	if err != nil {
		return api.State{}, err
	}
	state, err := daemon.State(ctx)
	var f *client.Failure
	switch {
	case err == nil:
		return state, nil
	case errors.As(err, &f) && f.Layer == client.LayerPort && !errors.Is(err, os.ErrPermission):
		return api.State{}, ErrNoDaemon
	}
	return api.State{}, Fail("%s", ErrorReason(err))
}

// Fence sends a request to this node's daemon to fence a node, confirm that it is off, or clear fencing history. In a
// dry run, it simulates the request.
func (c *Call) Fence(ctx context.Context, request api.FenceRequest) error {
	if c.Plan != nil {
		return c.Plan.fence(ctx, c, request)
	}
	daemon, err := c.Cluster()
	if err != nil {
		return err
	}
	request.User, request.Command, request.Reason = UserName(), c.HistoryLine, c.Reason()
	if err := daemon.Fence(ctx, request); err != nil {
		return Fail("%s", ErrorReason(err))
	}
	return nil
}

// RunOnLocalNode tells this node's daemon to run a cluster command, such as start or stop. failure is the prefix of the error
// message. In a dry run, it adds the command to the plan.
func (c *Call) RunOnLocalNode(ctx context.Context, request api.ClusterCommand, failure string) error {
	if c.Plan != nil {
		return c.Plan.planLocalCommand(ctx, c, request)
	}
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	return c.recorded(ctx, c.localNodeEffect(ctx, request), func() error {
		if err := daemon.Do(ctx, request); err != nil && !systemd.DoneWithoutDaemon(c.Root, request.Do, err) {
			return Fail("%s: %s", failure, ErrorReason(err))
		}
		return nil
	})
}

// RequestTimeout returns the value of --request-timeout, or fallback if the option is not given. As in pcs, the value
// is a number of seconds.
func (c *Call) RequestTimeout(fallback time.Duration) (time.Duration, error) {
	text, given := c.Value("--request-timeout")
	if !given {
		return fallback, nil
	}
	valid := strict.Count{Min: 1}
	seconds, ok := valid.Parse(text)
	if !ok {
		return 0, Fail("%s", strict.Invalid(valid, "--request-timeout", text))
	}
	return value.Seconds(seconds), nil
}
