package library

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
)

// planFunc creates the plan of a command that involves several nodes.
type planFunc func(context.Context, *rollout.Env, *params) (*rollout.Plan, error)

// runRollout runs a command that involves several nodes, and passes each report to call.Progress as it arrives.
// The command runs in gpcsd: it mostly waits for other nodes, and must be able to roll back when it is cancelled.
func (r *Runner) runRollout(ctx context.Context, user auth.User, c Command, p *params, call Call) Outcome {
	known, err := auth.LoadKnownHosts(r.root.KnownHosts())
	if err != nil {
		r.log.Error("failed to read known-hosts", "err", err)
		return exception()
	}
	peers := client.New(client.Options{Root: r.root, Timeout: call.RequestTimeout, As: &user})
	defer peers.Close()
	outcome := Outcome{Finish: Success, Reports: []Report{}}
	emit := func(reports ...report.Report) {
		for _, converted := range convertReports(reports) {
			outcome.Reports = append(outcome.Reports, converted)
			if call.Progress != nil {
				call.Progress(converted)
			}
		}
	}
	if c.precheck != nil {
		job := command.Job{Request: c.precheck(p), RequestTimeout: call.RequestTimeout}
		if p.err != nil {
			return invalidPayload(p.err)
		}
		result, err := r.runWorker(ctx, user, job)
		if err != nil {
			return exception()
		}
		if emit(result.Reports...); result.Reports.Failed() {
			outcome.Finish = Fail
			return outcome
		}
	}
	allow := p.nodeOverrides()
	env := &rollout.Env{Root: r.root, Peers: peers, Known: known, Report: emit, Force: allow.Force, SkipOffline: allow.SkipOffline}
	work, err := c.rollout(ctx, env, p)
	if p.err != nil {
		return invalidPayload(p.err)
	}
	if err == nil {
		err = work.Run(ctx)
	}
	if err == nil {
		return outcome
	}
	if !errors.Is(err, rollout.ErrFailed) {
		emit(report.NewError("COMMAND_FAILED", err.Error()))
	}
	outcome.Finish = Fail
	return outcome
}

func setup(ctx context.Context, e *rollout.Env, p *params) (*rollout.Plan, error) {
	s := rollout.Setup{KeepKeys: p.isTrue("no_keys_sync"), Startup: p.startup(), Setup: conf.Setup{Name: p.id("cluster_name"),
		Transport: p.text("transport_type"), TransportOp: p.stringMap("transport_options"), Compression: p.stringMap("compression_options"),
		Crypto: p.stringMap("crypto_options"), Totem: p.stringMap("totem_options"), Quorum: p.stringMap("quorum_options")}}
	for _, n := range p.nodes() {
		s.Nodes = append(s.Nodes, n.NewNode)
	}
	for _, item := range p.items("link_list") {
		link, _ := item.(map[string]any)
		s.Links = append(s.Links, pairMap(p.pairsOf("link_list", link)))
	}
	if !p.isTrue("no_cluster_uuid") {
		var err error
		if s.UUID, err = conf.NewUUID(rand.Reader); err != nil {
			return nil, err
		}
	}
	if p.err != nil {
		return nil, p.err
	}
	return e.Setup(ctx, s)
}

func addNodes(ctx context.Context, e *rollout.Env, p *params) (*rollout.Plan, error) {
	nodes, startup, untested := p.nodes(), p.startup(), p.isTrue("no_watchdog_validation")
	if len(nodes) != 1 {
		p.wrongType("nodes", "list of one node: nodes are added one at a time")
	}
	if p.err != nil {
		return nil, p.err
	}
	nodes[0].Startup, nodes[0].SBD.SkipWatchdogCheck = startup, untested
	base, cluster, err := readLocalConf(e)
	if err != nil {
		return nil, err
	}
	return e.AddNode(ctx, base, cluster, nodes[0])
}

func removeNodes(ctx context.Context, e *rollout.Env, p *params) (*rollout.Plan, error) {
	names := p.list("node_list")
	if p.err != nil {
		return nil, p.err
	}
	base, cluster, err := readLocalConf(e)
	if err != nil {
		return nil, err
	}
	return e.RemoveNodes(ctx, base, cluster, names)
}

// readLocalConf returns the contents of this node's corosync.conf, both raw and parsed.
func readLocalConf(e *rollout.Env) ([]byte, *conf.Corosync, error) {
	data, err := os.ReadFile(e.Root.CorosyncConf())
	if err != nil {
		return nil, nil, fmt.Errorf("read Corosync configuration: %w", err)
	}
	cluster, err := conf.ParseCorosync(data)
	return data, cluster, err
}

// startup returns the options for enabling and starting new nodes. The parameter "wait" is a number of seconds, or true
// or null for rollout.DefaultWait.
func (p *params) startup() rollout.Startup {
	s := rollout.Startup{Enable: p.isTrue("enable"), Start: p.isTrue("start"), Wait: -1}
	switch v, given := p.values["wait"]; v := v.(type) {
	case nil:
		if given {
			s.Wait = rollout.DefaultWait
		}
	case bool:
		if v {
			s.Wait = rollout.DefaultWait
		}
	case float64:
		s.Wait = value.Seconds(v)
	case string: // "pcs cluster node add-outside" of pcs passes the text of --wait
		s.Wait = p.seconds("wait")
	default:
		p.wrongType("wait", "bool or int")
	}
	return s
}

// nodes returns the parameter "nodes": the new nodes with their addresses and SBD settings.
func (p *params) nodes() []rollout.NewNode {
	var list []rollout.NewNode
	for _, item := range p.items("nodes") {
		object, _ := item.(map[string]any)
		nested := &params{values: object}
		node := rollout.NewNode{NewNode: conf.NewNode{Name: nested.id("name"), Addrs: nested.list("addrs")}, SBD: rollout.NewNodeSBD{Devices: nested.list("devices")}}
		if w := nested.text("watchdog"); w != "" {
			node.SBD.Watchdog = &w
		}
		if nested.err != nil {
			p.wrongType("nodes", "list of nodes with names")
		}
		list = append(list, node)
	}
	return list
}
