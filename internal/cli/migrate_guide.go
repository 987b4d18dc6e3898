package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/migration"
	"gpcs/internal/admin/replay"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cli/console"
	"gpcs/internal/conf"
)

const (
	defaultGuideWait  = 2 * time.Minute
	guidePollInterval = 500 * time.Millisecond
	// guideRequestTimeout is the default time that one node has for each response.
	guideRequestTimeout = 20 * time.Second
	// guideIdleTimeout limits one wait for an idle gpcs cluster. A cluster that is still busy is examined as it is.
	guideIdleTimeout = 5 * time.Second
	// guideAttempts is the maximum number of plans for the end of maintenance mode. Each change of the CIB voids a plan.
	guideAttempts = 20
)

// guideMigration implements "pcs migrate next" and "pcs migrate back".
func guideMigration(ctx context.Context, c *console.Call, back bool) error {
	if err := checkMigrateFormat(c); err != nil {
		return err
	}
	timeout, err := c.WaitSeconds()
	switch {
	case err != nil:
		return err
	case timeout < 0:
		timeout = defaultGuideWait
	case timeout == 0:
		timeout = console.DefaultWaitTimeout
	}
	if _, err := pacemakerVersion(c); err != nil {
		return err
	}
	cluster := migration.Cluster{Back: back, Force: c.Has("--force")}
	if cluster.Nodes, cluster.Local, err = examineNodes(ctx, c, back); err != nil {
		return err
	}
	step, err := awaitStep(ctx, c, &cluster, timeout)
	if err != nil {
		return err
	}
	if step.EndsMaintenance {
		if step, err = endMaintenance(ctx, c, &cluster, timeout); err != nil {
			return err
		}
	}
	return printMigration(c, step, len(step.Problems) == 0)
}

// endMaintenance probes all resources again, because nothing has monitored them since the cluster started. It then ends
// maintenance mode if the new plan allows that, and if the CIB is still the one of that plan.
func endMaintenance(ctx context.Context, c *console.Call, cluster *migration.Cluster, timeout time.Duration) (migration.Step, error) {
	if err := c.Refresh(ctx, api.RefreshRequest{}); err != nil {
		return migration.Step{}, console.Fail("cannot probe the resources again: %v. Maintenance mode stays on", err)
	}
	for range guideAttempts {
		step, err := awaitStep(ctx, c, cluster, timeout)
		if err != nil || !step.EndsMaintenance {
			return step, err
		}
		c.PlannedOn = cluster.Live
		if err := c.Execute(ctx, configcmd.SetProperties{Values: migration.EndOfMaintenance}); !errors.Is(err, cib.ErrConflict) {
			return step.Ended(), err
		}
	}
	return migration.Step{}, console.Fail("the cluster has changed during each of %d plans. Maintenance mode stays on. "+
		"Pause whatever updates the configuration or the node attributes, and try again", guideAttempts)
}

// awaitStep reads the live cluster into cluster until its step has no problem that ends by itself, or until timeout.
func awaitStep(ctx context.Context, c *console.Call, cluster *migration.Cluster, timeout time.Duration) (migration.Step, error) {
	deadline, hasWaited := time.Now().Add(timeout), false
	for {
		if err := readLiveCluster(ctx, c, cluster); err != nil {
			return migration.Step{}, err
		}
		step := migration.Guide(*cluster)
		if step.Awaited() == "" || time.Now().After(deadline) {
			return step, ctx.Err()
		}
		if !hasWaited {
			hasWaited = true
			fmt.Fprintf(c.Stderr, "Waiting up to %v, because %s.\n", timeout, step.Awaited())
		}
		if !ctxtime.Sleep(ctx, guidePollInterval) {
			return step, console.Fail("interrupted. Nothing was changed")
		}
	}
}

// readLiveCluster sets the fields of cluster that describe the cluster services on this node.
func readLiveCluster(ctx context.Context, c *console.Call, cluster *migration.Cluster) error {
	cluster.Live, cluster.LiveStack, cluster.PacemakerGraph, cluster.Now = nil, "", nil, c.Clock()
	stack := migration.Pacemaker
	if !c.BesidePacemaker() {
		if state, err := c.LocalState(ctx); err != nil || !state.Running {
			cluster.LiveError = cmp.Or(err, errors.New("cluster services are stopped")).Error()
			return nil
		}
		stack = migration.Gpcs
		_, _ = c.WaitIdle(ctx, guideIdleTimeout) // the CIB shows whatever is still pending
	}
	doc, err := c.LiveCIB(ctx)
	if err != nil {
		cluster.LiveError = err.Error()
		return nil
	}
	cluster.Live, cluster.LiveStack, cluster.Now = doc, stack, c.Clock()
	if stack == migration.Gpcs || !migration.Guide(*cluster).IsResumable() {
		return nil
	}
	// Pacemaker will make the decisions, so its own scheduler must agree.
	simulator, err := replay.FindSimulator(ctx, c.Root)
	if err == nil {
		cluster.PacemakerGraph, err = simulator.Graph(ctx, migration.WithoutMaintenance(doc).Bytes())
	}
	if err != nil {
		return console.Fail("cannot compute what Pacemaker would do after maintenance mode: %v. Nothing was changed", err)
	}
	return nil
}

// examineNodes returns the state of each node in corosync.conf, and the name of this node.
func examineNodes(ctx context.Context, c *console.Call, back bool) (nodes []migration.Node, local string, err error) {
	corosync, err := c.CorosyncConf()
	if err != nil {
		return nil, "", console.Fail("%v. Run the command on a cluster node", err)
	}
	e := examiner{Call: c, back: back}
	if e.known, err = c.KnownHosts(); err != nil {
		return nil, "", err
	}
	if e.timeout, err = c.RequestTimeout(guideRequestTimeout); err != nil {
		return nil, "", err
	}
	// Call.Daemons refuses to work on a Pacemaker host. This client sends only two requests, which change nothing.
	options := client.Options{Root: c.Root, Machine: c.Machine, Timeout: e.timeout}
	if c.Has("--debug") {
		options.Debug = c.Stderr
	}
	e.peers = client.New(options)
	defer e.peers.Close()

	members := corosync.Nodes()
	nodes = make([]migration.Node, len(members))
	host, _ := os.Hostname() // without it, the addresses decide
	var requests sync.WaitGroup
	for i, n := range members {
		name := nodeName(c, n)
		isLocal := local == "" && isLocalNode(host, n, len(members) == 1)
		if isLocal {
			local = name
		}
		requests.Go(func() { nodes[i] = e.examine(ctx, name, n.Name != "", isLocal) })
	}
	requests.Wait()
	if local == "" {
		return nil, "", console.Fail("no node in %s has this host's name or one of its addresses. Run the command on a cluster node", c.Root.CorosyncConf())
	}
	return nodes, local, nil
}

// nodeName returns the name of a node. If corosync.conf has none, it is the name in the stored CIB.
func nodeName(c *console.Call, n conf.Node) string {
	if n.Name != "" {
		return n.Name
	}
	id := strconv.Itoa(int(n.ID))
	data, _ := store.Newest(c.Root.CIBDir()) // without a CIB, the name is unknown
	if doc, err := cib.Parse(data); err == nil {
		for _, e := range cib.Nodes(doc) {
			if cib.ID(e) == id {
				return cib.NodeName(e)
			}
		}
	}
	return "node " + id
}

// examiner asks the nodes which stack they have. Both pcsd and gpcsd respond to that request.
type examiner struct {
	*console.Call
	back    bool
	known   auth.KnownHosts
	peers   *client.Client
	timeout time.Duration
}

func (e examiner) examine(ctx context.Context, name string, isNamed, isLocal bool) migration.Node {
	n := migration.Node{Name: name}
	target := e.peers.Host(name, e.known.Hosts[name])
	var host api.Host
	if !isNamed {
		n.Error = "it has no name in corosync.conf, so 'pcs cluster stop --all' would skip it. Add the name on all nodes"
		return n
	} else if err := target.RemoteJSON(ctx, "check_host", nil, &host); err != nil {
		n.Error = client.Reason(err)
		return n
	}
	switch {
	case host.GPCS:
		n.Stack = migration.Gpcs
	case host.Services["pacemaker"].Installed && host.Services["corosync"].Installed:
		n.Stack = migration.Pacemaker
	default:
		n.Error = "its pcsd reports that Pacemaker or Corosync is not installed"
		return n
	}
	n.Running, n.SBD = host.Services["pacemaker"].Running || host.Services["corosync"].Running, host.Services["sbd"].Enabled
	var err error
	switch {
	case isLocal && (n.Stack == migration.Gpcs || !e.back):
		n.Check, err = e.checkLocally()
	case n.Stack == migration.Gpcs:
		n.Check, err = e.checkRemotely(ctx, target)
	}
	if err != nil {
		n.Error = client.Reason(err)
	}
	return n
}

func (e examiner) checkLocally() (*migration.Result, error) {
	if e.back {
		facts, err := migrationBackFacts(e.Call)
		if err != nil {
			return nil, err
		}
		return new(migration.CheckBack(facts)), nil
	}
	facts, err := migrationFacts(e.Call)
	if err != nil {
		return nil, err
	}
	return new(migration.Check(facts)), nil
}

// checkRemotely makes the daemon of a gpcs node run "pcs migrate check".
func (e examiner) checkRemotely(ctx context.Context, t *client.Target) (*migration.Result, error) {
	options := []string{"--output-format=json", "--inputs=0"}
	if e.back {
		options[1] = "--back"
	}
	if version, given := e.Value("--pacemaker-version"); given {
		options = append(options, "--pacemaker-version="+version)
	}
	encoded, _ := json.Marshal(options) // marshaling strings cannot fail
	ctx, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	out, err := t.RunPCS(ctx, url.Values{"command": {`["migrate","check"]`}, "options": {string(encoded)}})
	switch {
	case err != nil:
		return nil, err
	case out.Status == api.RunPCSBadCommand:
		return nil, errors.New("its gpcs is older than this one. Install the same version on all nodes")
	case out.Status == api.RunPCSAccessDenied:
		return nil, errors.New("the token for it lacks the 'full' permission")
	case out.Status != api.RunPCSOK:
		return nil, errors.New("its daemon failed to run the check")
	case out.Data.Code != 0 && out.Data.Code != exitUnsupported:
		return nil, errors.New(strings.TrimPrefix(strings.TrimSpace(out.Data.Stderr), "Error: "))
	}
	var result migration.Result
	if err := json.Unmarshal([]byte(out.Data.Stdout), &result); err != nil {
		return nil, fmt.Errorf("decode its result: %w", err)
	}
	return &result, nil
}
