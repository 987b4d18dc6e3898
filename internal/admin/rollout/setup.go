package rollout

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

// Setup describes a cluster to create.
type Setup struct {
	conf.Setup
	KeepKeys bool // the nodes already have their keys
	Startup
}

// Startup specifies how nodes are started after they have received their configuration.
type Startup struct {
	Enable bool // start the cluster at boot
	Start  bool
	Wait   time.Duration // timeout for the nodes to come online; negative disables waiting
}

// DefaultWait is the default timeout for nodes to come online.
const DefaultWait = 15 * time.Minute

// check returns an error report if Wait is set without Start.
func (s Startup) check() report.List {
	if s.Wait < 0 || s.Start {
		return nil
	}
	return report.List{report.NewError("WAIT_FOR_NODE_STARTUP_WITHOUT_START", "Cannot specify '--wait' without specifying '--start'")}
}

// Setup validates the nodes and returns a plan that creates a cluster. The plan writes corosync.conf last, because that
// file makes a node a cluster member.
func (e *Env) Setup(ctx context.Context, s Setup) (*Plan, error) {
	var names []string
	for _, n := range s.Nodes {
		names = append(names, n.Name)
	}
	targets, reports := e.Members(names, false)
	e.Report(reports...)
	s.Nodes = e.DefaultAddresses(s.Nodes, false)
	valid := append(s.Validate(Resolves(ctx, e.Peers.Machine), e.Force), s.check()...)
	e.Report(valid...)
	hosts, inCluster := e.checkHosts(ctx, targets)
	e.Report(hosts...)
	if reports.Failed() || valid.Failed() || hosts.Failed() {
		return nil, ErrFailed
	}
	keys, err := newKeys()
	if err != nil {
		return nil, err
	}
	g := e.group(targets)
	s.LogFile = e.Root.CorosyncLog()
	cluster := s.Create()
	p := &Plan{deliver: e.Report, Steps: []Step{
		g.step("stop cluster services, remove all cluster configuration", g.destroy, func(context.Context) {
			if inCluster {
				e.Report(report.NewError("", "The cluster has not been set up. Because --force was specified, the previous cluster configuration "+
					"was removed from the nodes that reported 'Successfully destroyed cluster'"))
			}
		}),
		g.step("store the tokens of all nodes", func(ctx context.Context) error { return g.shareHosts(ctx, g.names) }, g.removeWritten),
		g.step("remove old pcsd permissions", func(ctx context.Context) error {
			return g.remove(ctx, "pcsd settings", "pcsd_settings")
		}, nil),
	}}
	if !s.KeepKeys {
		p.Steps = append(p.Steps, g.step("store new keys", func(ctx context.Context) error { return g.put(ctx, keys) }, nil))
	}
	p.Steps = append(p.Steps, e.withNetworkCheck(g.step("store corosync.conf", func(ctx context.Context) error {
		return g.put(ctx, []file{{"corosync.conf", "corosync.conf", api.File{Type: "corosync_conf", Data: string(cluster.Bytes())}}})
	}, nil), names))
	p.Done = append(report.List{report.NewInfo("CLUSTER_SETUP_SUCCESS", "Cluster has been successfully set up.")},
		ignored.Warnings(ignored.Introduced(nil, cluster))...)
	p.Then = g.startup(s.Startup)
	return p, nil
}

// group is a set of nodes that receive the same requests.
type group struct {
	*Env
	targets  []*client.Target
	names    []string            // sorted
	written  map[string][]string // files written to each node, for the rollback report
	maySkip  bool                // SkipOffline turns a failed request into a warning
	mayForce bool                // Force turns an error in a node's response into a warning
}

func (e *Env) group(targets []*client.Target) *group {
	return &group{Env: e, targets: targets, names: namesOf(targets), written: map[string][]string{}}
}

func (g *group) step(description string, do func(context.Context) error, undo func(context.Context)) Step {
	return Step{Description: description, Nodes: g.names, do: do, undo: undo}
}

// all sends a command to all nodes concurrently. done, if not nil, converts each successful response to reports.
func (g *group) all(ctx context.Context, command string, form url.Values, done func(node, text string) report.List) error {
	ctx, cancel := withResponseGrace(ctx)
	defer cancel()
	var err error
	call := Remote(command, 0, form)
	if command == "cluster_destroy" { // a running node stops its resources first, which can take a long time
		call = retryOnTimeout(command, form)
	}
	client.Each(ctx, g.targets, call, func(t *client.Target, text string, failure error) {
		var reports report.List
		if failure != nil {
			reports = report.List{g.failureReport(failure)}
		} else if done != nil {
			reports = done(t.Name, text)
		}
		if g.Conclude(reports) != nil {
			err = ErrFailed
		}
	})
	return err
}

func (g *group) failureReport(err error) report.Report {
	if g.maySkip {
		return offline(CallFailed(err), g.SkipOffline)
	}
	return CallFailed(err)
}

// applyForce makes an error from a node's response overridable by Force, if the group allows that.
func (g *group) applyForce(r report.Report) report.Report {
	if g.mayForce && r.Severity == report.Error {
		return report.NewOverridable(r.Code, r.Text, report.Force, g.Force)
	}
	return r
}

// Remote returns a function that sends a pcsd command to a node. See [client.Target.RemoteWithin] for limit.
func Remote(command string, limit time.Duration, form url.Values) func(context.Context, *client.Target) (string, error) {
	return func(ctx context.Context, t *client.Target) (string, error) {
		return t.RemoteWithin(ctx, limit, command, form)
	}
}

func infoOf(text string) func(string, string) report.List {
	return func(node, _ string) report.List { return report.List{report.NewInfo("", node+": "+text)} }
}

func (g *group) destroy(ctx context.Context) error {
	g.info("Destroying cluster on hosts: %s...", report.Quote(g.names))
	return g.all(ctx, "cluster_destroy", nil, infoOf("Successfully destroyed cluster"))
}

// removeWritten destroys the partly configured cluster on the nodes, and reports which files had been written to each
// node.
func (g *group) removeWritten(ctx context.Context) {
	client.Each(ctx, g.targets, Remote("cluster_destroy", 0, nil), func(t *client.Target, _ string, err error) {
		files := "no files had been written"
		if w := g.written[t.Name]; len(w) > 0 {
			files = report.Quote(w) + " had been written"
		}
		if err == nil {
			g.info("%s: rolled back (%s). The node is not in a cluster", t.Name, files)
			return
		}
		g.Report(report.NewError("", fmt.Sprintf("%s: unable to roll back (%s). Last known state: %s. When the node is reachable, run "+
			"'pcs cluster destroy' on it", t.Name, reasonOf(t, err), files)))
	})
}

// newKeys generates the corosync and Pacemaker keys for a new cluster.
func newKeys() ([]file, error) {
	corosync, err1 := conf.NewKey(rand.Reader)
	pacemaker, err2 := conf.NewKey(rand.Reader)
	return []file{corosyncKey(corosync), pacemakerKey(pacemaker)}, errors.Join(err1, err2)
}

func corosyncKey(key []byte) file {
	return file{"corosync authkey", "corosync authkey", api.File{Type: "corosync_authkey", Data: base64.StdEncoding.EncodeToString(key), Rewrite: true}}
}

func pacemakerKey(key []byte) file {
	return file{"pacemaker_remote authkey", "pacemaker authkey",
		api.File{Type: "pcmk_remote_authkey", Data: base64.StdEncoding.EncodeToString(key), Rewrite: true}}
}
