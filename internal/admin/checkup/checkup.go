package checkup

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/conf"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/nodestate"
)

// Timeouts of a checkup. The network test runs after the node facts are collected, and takes a maximum of 1 s. The CIB
// is analyzed concurrently, and takes long only in a large cluster.
const (
	factsTimeout    = 1700 * time.Millisecond
	peerCIBTimeout  = time.Second
	doctorTimeout   = 2700 * time.Millisecond
	analysisTimeout = 15 * time.Second
)

// Checkup collects the input of package doctor from all nodes of a cluster.
type Checkup struct {
	// SkipAgents omits the checks that run resource agents or query systemd.
	SkipAgents bool

	root     paths.Root
	now      func() time.Time
	corosync *conf.Corosync
	local    *client.Target
	targets  map[string]*client.Target // by node name
	// delegated is true if gpcsd runs the command for another user. The local daemon must then authorize that user.
	delegated bool
}

// New returns a Checkup for the cluster in the given corosync.conf.
func New(nodes *rollout.Env, corosync *conf.Corosync, now func() time.Time) (*Checkup, error) {
	e := &Checkup{root: nodes.Root, now: now, corosync: corosync, local: nodes.Peers.Local(), targets: map[string]*client.Target{},
		delegated: nodes.Peers.As != nil}
	for _, name := range corosync.NodeNames() {
		e.targets[name] = nodes.Peers.Host(name, nodes.Known.Hosts[name])
	}
	if len(e.targets) == 0 {
		return nil, errors.New("corosync.conf lists no nodes")
	}
	return e, nil
}

// Target returns the client that the last call to Run used to contact node.
func (e *Checkup) Target(node string) *client.Target { return e.targets[node] }

// Run returns the findings of all checks that complete in time. If firewalld may be blocking a link, Run also waits for
// the lookup of its zones, which has a separate timeout.
func (e *Checkup) Run(ctx context.Context) (doctor.Report, error) {
	limited, cancel := context.WithTimeout(ctx, doctorTimeout)
	defer cancel()
	analysis := e.startAnalysis(limited, slices.Collect(maps.Values(e.targets)))
	deadline := time.After(analysisTimeout)
	nodes, err := e.collectFacts(limited)
	if err != nil {
		return doctor.Report{}, err
	}
	in := analysis.cluster()
	if e.retestDevices(ctx, in, nodes) {
		again, cancel := context.WithTimeout(ctx, doctorTimeout)
		defer cancel()
		analysis, deadline = e.startAnalysis(again, slices.Collect(maps.Values(e.targets))), time.After(analysisTimeout)
	}
	nodes = slices.DeleteFunc(nodes, func(n doctor.Node) bool { return in.IsRebooting(n.Name) })
	findings := probeNetwork(ctx, nodes, e.targets, api.ProbeRequest{VirtualIPs: true})
	now := e.now()
	tested := e.checkReadiness(ctx, nodes) // the other checks use the results too
	findings = slices.Concat(findings, doctor.CheckHosts(nodes, now), doctor.CheckNetwork(nodes), tested, doctor.CheckFiles(nodes, now))
	analyzed, finished := analysis.wait(ctx, deadline)
	report := doctor.NewReport(in, append(findings, analyzed...))
	report.Unfinished = !finished || slices.ContainsFunc(nodes, func(n doctor.Node) bool { return len(n.Readiness.Skipped) > 0 })
	return report, ctx.Err()
}

// probeNetwork sets the field Probe of the nodes that have reported their facts. It returns a note for each of those
// nodes that did not complete the test.
func probeNetwork(ctx context.Context, nodes []doctor.Node, targets map[string]*client.Target, request api.ProbeRequest) []finding.Finding {
	responding := map[string]*client.Target{}
	for _, n := range nodes {
		if n.Facts != nil {
			responding[n.Name] = targets[n.Name]
		}
	}
	var notes []finding.Finding
	probes := rollout.ProbeNetwork(ctx, responding, request)
	for i, n := range nodes {
		if nodes[i].Probe = probes[n.Name]; n.Facts != nil && probes[n.Name] == nil {
			notes = append(notes, doctor.Incomplete(n.Name+" did not complete the network test", n.Name))
		}
	}
	return notes
}

// collectFacts requests the facts of all nodes at once. This node is also contacted on its local socket, which works
// even if its name does not resolve or its token is invalid. It is an error if this node denies the caller access.
func (e *Checkup) collectFacts(ctx context.Context) ([]doctor.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, factsTimeout)
	defer cancel()
	var local doctor.Node
	var localErr error
	var requests sync.WaitGroup
	requests.Go(func() { local, localErr = requestFacts(ctx, e.local) })
	names := e.corosync.NodeNames()
	nodes := make([]doctor.Node, len(names))
	for i, name := range names {
		requests.Go(func() { nodes[i], _ = requestFacts(ctx, e.targets[name]) })
	}
	requests.Wait()
	if local.Failure == finding.NodeNotAuthenticated || localErr != nil && e.delegated {
		return nil, errors.New(client.Reason(localErr))
	}
	if local.Facts != nil {
		if i := slices.Index(names, local.Facts.State.Node); i >= 0 && nodes[i].Facts == nil {
			local.Name = names[i]
			nodes[i], e.targets[local.Name] = local, e.local
		}
	}
	return nodes, nil
}

func requestFacts(ctx context.Context, t *client.Target) (doctor.Node, error) {
	n := doctor.Node{Name: t.Name, Sent: time.Now()}
	facts, err := t.Facts(ctx)
	n.Facts, n.Received = facts, time.Now()
	if err == nil {
		return n, nil
	}
	n.Failure, n.Reason = finding.NodeUnreachable, client.Reason(err)
	var failure *client.Failure
	switch {
	case !errors.As(err, &failure):
	case failure.Status == http.StatusNotFound:
		n.Failure, n.Reason = finding.NodeTooOld, "its daemon does not support 'pcs doctor'"
	case failure.Layer == client.LayerName:
		n.Failure = finding.NameUnresolved
	case failure.Layer == client.LayerToken && acceptsToken(ctx, t):
		n.Failure, n.Reason = finding.NodeRunsCorosync, "its daemon is pcsd, which accepts the token but lacks the API of gpcs"
	case failure.Layer == client.LayerToken:
		n.Failure, n.Reason = finding.NodeNotAuthenticated, "the token is missing or was revoked"
	case failure.Layer == client.LayerPin, failure.Layer == client.LayerPermission:
		n.Failure = finding.NodeNotAuthenticated
	}
	return n, err
}

// acceptsToken reports whether a node accepts the token on a route of pcsd. pcsd rejects it on every other route.
func acceptsToken(ctx context.Context, t *client.Target) bool {
	_, err := t.Remote(ctx, "check_auth", nil)
	return err == nil
}

// loadCluster returns the live CIB from this node if it has quorum. Otherwise it prefers a peer that has quorum, because
// a node that is still joining has only its saved CIB. If no node runs cluster services, it returns the saved CIB.
func (e *Checkup) loadCluster(ctx context.Context, peers []*client.Target) (doctor.Cluster, error) {
	load := func(ctx context.Context, t *client.Target) (in doctor.Cluster, err error) {
		in = doctor.Cluster{Corosync: e.corosync, State: &api.State{}, Now: e.now()}
		if in.CIB, err = t.CIB(ctx, true); err != nil {
			return in, err
		}
		*in.State, err = t.State(ctx)
		in.FenceTests = nodestate.FenceTests(*in.State, in.CIB, in.Now)
		return in, err
	}
	in, err := load(ctx, e.local)
	if err != nil {
		in.CIB, in.State, in.FenceTests = nil, nil, nil
	} else if in.State.View.Quorate {
		return in, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peerCIBTimeout)
	defer cancel()
	client.Each(ctx, peers, load, func(_ *client.Target, remote doctor.Cluster, err error) {
		if err != nil || in.CIB != nil && (in.State.View.Quorate || !remote.State.View.Quorate) {
			return
		}
		if in = remote; in.State.View.Quorate {
			cancel()
		}
	})
	if in.CIB != nil {
		return in, nil
	}
	data, err := store.Newest(e.root.CIBDir())
	if err == nil {
		in.CIB, err = cib.Parse(data)
	}
	return in, err
}
