package rollout

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/status/decisions"
)

// services controls cluster services on a set of nodes. It prints the nodes' responses verbatim, as the older pcs
// commands do.
type services struct {
	*Env
	names []string
}

// services returns a controller for cluster services on the named nodes, which need not be in a cluster. A node that is
// not in known-hosts is contacted by its name.
func (e *Env) services(names []string) services {
	var mu sync.Mutex // ReportPendingStops reports concurrently with the responses
	guarded := *e
	guarded.Report = func(reports ...report.Report) {
		mu.Lock()
		defer mu.Unlock()
		e.Report(reports...)
	}
	return services{&guarded, names}
}

// send sends a request to nodes and reports each response. It returns the output lines of the nodes that failed, by
// node name.
func (s services) send(ctx context.Context, names []string, request func(context.Context, *client.Target) (string, error)) (failed map[string]string) {
	var targets []*client.Target
	for _, n := range names {
		targets = append(targets, s.Peers.Host(n, s.Known.Hosts[n]))
	}
	failed = map[string]string{}
	client.Each(ctx, targets, request, func(t *client.Target, text string, err error) {
		if err != nil {
			text = client.Legacy(err).Error()
		}
		line := t.Name + ": " + strings.TrimSpace(text)
		s.Report(report.NewInfo("", line))
		if err != nil {
			failed[t.Name] = line
		}
	})
	return failed
}

// all is like send, but returns an error that starts with problem if any node failed.
func (s services) all(ctx context.Context, names []string, problem string, request func(context.Context, *client.Target) (string, error)) error {
	return s.joinFailures(problem, s.send(ctx, names, request))
}

// joinFailures returns an error that consists of problem and the failures in node order, or nil if there are no
// failures.
func (s services) joinFailures(problem string, failed map[string]string) error {
	lines := []string{problem}
	for _, n := range s.names {
		if l, ok := failed[n]; ok {
			lines = append(lines, l)
		}
	}
	if len(lines) == 1 {
		return nil
	}
	return errors.New(strings.Join(lines, "\n"))
}

func (s services) plan(description string, do func(context.Context) error) *Plan {
	return &Plan{deliver: s.Report, Then: []Step{{Description: description, Nodes: s.names, do: do}}}
}

// Start returns a plan that starts the cluster on nodes. wait is the timeout for the nodes to come online. If it is
// negative, the plan does not wait.
func (e *Env) Start(nodes []string, wait time.Duration) *Plan {
	s := e.services(nodes)
	p := s.plan("start the cluster", func(ctx context.Context) error {
		return s.all(ctx, nodes, "unable to start all nodes", startRequest(startTimeout(e.Peers, len(nodes))))
	})
	p.Then[0] = e.withNetworkCheck(p.Then[0], e.clusterOf(nodes))
	if wait >= 0 {
		p.Then = append(p.Then, Step{Description: "wait for the cluster", Nodes: nodes, do: func(ctx context.Context) error {
			s.Report(report.NewInfo("WAIT_FOR_NODE_STARTUP_STARTED", "Waiting for node(s) to start..."))
			if failed := s.send(ctx, nodes, WaitStarted(wait)); len(failed) > 0 {
				return errors.New("unable to verify all nodes have started")
			}
			return nil
		}})
	}
	return p
}

// SetAutostart returns a plan that enables or disables starting the cluster at boot on nodes.
func (e *Env) SetAutostart(nodes []string, on bool) *Plan {
	s := e.services(nodes)
	if on {
		return s.plan("start the cluster at boot", func(ctx context.Context) error {
			return s.all(ctx, nodes, "unable to enable all nodes", Remote("cluster_enable", 0, nil))
		})
	}
	return s.plan("do not start the cluster at boot", func(ctx context.Context) error {
		return s.all(ctx, nodes, "unable to disable all nodes", Remote("cluster_disable", 0, nil))
	})
}

// startRequest returns a request that starts cluster services. Like a stop, it is repeated if gpcsd restarts meanwhile.
func startRequest(timeout time.Duration) func(context.Context, *client.Target) (string, error) {
	return func(ctx context.Context, t *client.Target) (text string, err error) {
		err = client.AcrossRestarts(ctx, func() (err error) {
			text, err = t.RemoteWithin(ctx, timeout, "cluster_start", nil)
			return err
		})
		return text, err
	}
}

// stopRequest returns a request that stops a component of cluster services. The request is retried if it times out.
func stopRequest(component string) func(context.Context, *client.Target) (string, error) {
	return retryOnTimeout("cluster_stop", url.Values{"component": {component}, "force": {"1"}})
}

// forcedStopRequest is like stopRequest, but sets api.ClusterCommand.Force.
func forcedStopRequest(component string) func(context.Context, *client.Target) (string, error) {
	return retryOnTimeout("cluster_stop", url.Values{"component": {component}, "force": {"1"}, "force_disarm": {"1"}})
}

// IsVoteNotCeded reports whether a node has refused to leave because its peer would lose quorum.
func IsVoteNotCeded(err error) bool {
	return err != nil && strings.Contains(err.Error(), api.VoteNotCeded)
}

// ForcedDisarmWarning returns the warning for a forced stop of node. ok is false unless err is the refusal that
// api.ClusterCommand.Force overrides.
func ForcedDisarmWarning(node string, err error) (text string, ok bool) {
	return fmt.Sprintf("Resources keep running on '%s' without a watchdog, and other nodes do not know it. Start the cluster on "+
			"'%[1]s' before any other node, or power it off. Otherwise a resource can be started twice.", node),
		err != nil && strings.Contains(err.Error(), api.StopDisarmsWatchdog)
}

// stopResources is a request that stops the component pacemaker. It obeys e.Force.
func (e *Env) stopResources(ctx context.Context, t *client.Target) (string, error) {
	text, err := stopRequest("pacemaker")(ctx, t)
	warning, isRefused := ForcedDisarmWarning(t.Name, err)
	if !isRefused || !e.Force {
		return text, err
	}
	text, err = forcedStopRequest("pacemaker")(ctx, t)
	return text + "Warning: " + warning, err
}

// Stop returns a plan that stops the cluster on nodes. cluster lists all members. Unless Force is set, Stop fails if
// the remaining nodes would lose quorum. The plan first stops the resources on all the nodes, while the cluster still
// has quorum. Then it calls beforeLeaving, unless that is nil, and the nodes leave.
func (e *Env) Stop(ctx context.Context, cluster, nodes []string, beforeLeaving func(context.Context)) (*Plan, error) {
	if !e.Force && len(nodes) < len(cluster) {
		if err := e.checkQuorumKept(ctx, nodes); err != nil {
			return nil, err
		}
	}
	s := e.services(nodes)
	var failed map[string]string // nodes that failed to stop their resources
	return &Plan{deliver: s.Report, Then: []Step{
		{Description: "stop the resources", Nodes: nodes, do: func(ctx context.Context) error {
			defer s.ReportPendingStops(ctx, nodes)()
			failed = s.send(ctx, nodes, e.stopResources)
			if err := s.joinFailures("unable to stop all nodes", failed); err != nil {
				if len(failed) == len(nodes) {
					return err
				}
				s.Report(report.NewError("", err.Error()))
			}
			return nil
		}},
		{Description: "leave the cluster", Nodes: nodes, do: func(ctx context.Context) error {
			if beforeLeaving != nil {
				beforeLeaving(ctx)
			}
			return s.leave(ctx, failed, e.Force)
		}},
	}}, nil
}

// leave stops corosync on the nodes that have stopped their resources. With force, a node leaves even if it cannot cede
// its vote.
func (s services) leave(ctx context.Context, failed map[string]string, force bool) error {
	var reachable []string
	for _, n := range s.names {
		if failure, hasFailed := failed[n]; hasFailed {
			if !strings.Contains(failure, api.StopDisarmsWatchdog) {
				s.info("%s: Not stopping cluster - node is unreachable", n)
			}
			continue
		}
		reachable = append(reachable, n)
	}
	err := s.all(ctx, reachable, "unable to stop all nodes", func(ctx context.Context, t *client.Target) (text string, err error) {
		err = client.AwaitDaemon(ctx, func() (err error) {
			text, err = stopRequest("corosync")(ctx, t)
			if force && IsVoteNotCeded(err) {
				text, err = forcedStopRequest("corosync")(ctx, t)
			}
			return err
		})
		return text, err
	})
	if err == nil && len(failed) > 0 {
		err = errors.New("unable to stop all nodes")
	}
	return err
}

// checkQuorumKept returns an error if stopping nodes would cause a loss of quorum, or if that cannot be determined.
func (e *Env) checkQuorumKept(ctx context.Context, nodes []string) error {
	var targets []*client.Target
	for _, n := range nodes {
		targets = append(targets, e.Peers.Host(n, e.Known.Hosts[n]))
	}
	loss, unknown := askQuorumLoss(ctx, targets, nodes, StopLosesQuorum)
	switch loss {
	case quorumLost:
		return pcsErrorf("Stopping the node(s) will cause a loss of the quorum, use --force to override")
	case quorumUnknown:
		reasons := []string{"Unable to determine whether stopping the nodes will cause a loss of the quorum, use --force to override"}
		for _, u := range unknown {
			reasons = append(reasons, u.node+": "+client.Legacy(u.err).Error())
		}
		return errors.New(strings.Join(reasons, "\n"))
	}
	return nil
}

// Destroy returns a plan that destroys the cluster on nodes and deconfigures the remote and guest hosts in remote.
// Resources are stopped first, while the cluster still has quorum. A node on which that fails is still destroyed, which
// kills its remaining cluster processes.
func (e *Env) Destroy(ctx context.Context, nodes, remote []string) *Plan {
	s := e.services(nodes)
	p := &Plan{deliver: s.Report, Then: []Step{{Description: "stop the resources", Nodes: nodes, do: func(ctx context.Context) error {
		s.send(ctx, nodes, stopRequest("pacemaker"))
		return nil
	}}}}
	if len(remote) > 0 {
		p.Then = append(p.Then, e.destroyRemote(ctx, remote)...)
	}
	p.Then = append(p.Then, Step{Description: "stop cluster services, remove all cluster configuration", Nodes: nodes, do: func(ctx context.Context) error {
		return s.all(ctx, nodes, "unable to destroy cluster", retryOnTimeout("cluster_destroy", nil))
	}})
	return p
}

// Sync returns a plan that overwrites corosync.conf on nodes with file, without checking for concurrent changes.
func (e *Env) Sync(nodes []string, file []byte) *Plan {
	s := e.services(nodes)
	p := s.plan("store corosync.conf, but do not reload it", func(ctx context.Context) error {
		return s.all(ctx, nodes, "Unable to set corosync config", Remote("set_corosync_conf", 0, url.Values{"corosync_conf": {string(file)}}))
	})
	p.Finally = report.List{report.NewWarning("", "Corosync configuration has been synchronized, please reload corosync daemon using "+
		"'pcs cluster reload corosync' command.")}
	return p
}

// maxStopAttempts is the maximum number of times that a stop request is sent if it times out. As in pcs, the request is
// retried because resources can take a long time to stop.
const maxStopAttempts = 15

// retryOnTimeout returns a request that is repeated as long as it times out, up to maxStopAttempts times.
func retryOnTimeout(command string, form url.Values) func(context.Context, *client.Target) (string, error) {
	return func(ctx context.Context, t *client.Target) (text string, err error) {
		for range maxStopAttempts {
			err = client.AcrossRestarts(ctx, func() (err error) {
				text, err = t.Remote(ctx, command, form)
				return err
			})
			var f *client.Failure
			if !errors.As(err, &f) || f.Layer != client.LayerTimeout || !f.Sent() || ctx.Err() != nil {
				break
			}
		}
		return text, err
	}
}

// A cluster stop reports the resources that it is waiting for after pendingStopDelay, and then checks for changes every
// pendingStopInterval.
const (
	pendingStopDelay    = 10 * time.Second
	pendingStopInterval = 5 * time.Second
)

// ReportPendingStops periodically reports the resources that nodes are waiting for while they stop. Call the returned
// function to end the reporting.
func (e *Env) ReportPendingStops(ctx context.Context, nodes []string) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		reported := map[string]bool{}
		for wait := pendingStopDelay; ; wait = pendingStopInterval {
			if !ctxtime.Sleep(ctx, wait) {
				return
			}
			doc, err := e.Peers.Local().CIB(ctx, true)
			if err != nil {
				continue // this node has already stopped, so the CIB is unavailable
			}
			list, err := decisions.WhyStillActive(doc, nodes, fix.ApplyStep, time.Now())
			if err != nil {
				continue
			}
			for _, r := range list {
				if text := r.Sentence(); !reported[text] && ctx.Err() == nil {
					reported[text] = true
					e.Report(report.NewInfo("WAITING", "Waiting: "+text))
				}
			}
		}
	}()
	return func() { cancel(); <-ended }
}
