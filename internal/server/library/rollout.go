package library

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
)

// runRollout runs a command that involves several nodes, and passes each report to call.Progress as it arrives.
// The command runs in gpcsd: it mostly waits for other nodes, and must be able to roll back when it is cancelled.
func (r *Runner) runRollout(ctx context.Context, user auth.User, c localCall, call Call) Outcome {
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
		job := command.Job{Request: c.precheck(), RequestTimeout: call.RequestTimeout}
		result, err := r.runWorker(ctx, user, job)
		if err != nil {
			return exception()
		}
		if emit(result.Reports...); result.Reports.Failed() {
			outcome.Finish = Fail
			return outcome
		}
	}
	allow := c.overrides
	env := &rollout.Env{Root: r.root, Peers: peers, Known: known, Report: emit, Force: allow.Force, SkipOffline: allow.SkipOffline}
	work, err := c.rollout(ctx, env)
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

// readLocalConf returns the contents of this node's corosync.conf, both raw and parsed.
func readLocalConf(e *rollout.Env) ([]byte, *conf.Corosync, error) {
	data, err := os.ReadFile(e.Root.CorosyncConf())
	if err != nil {
		return nil, nil, fmt.Errorf("read Corosync configuration: %w", err)
	}
	cluster, err := conf.ParseCorosync(data)
	return data, cluster, err
}

// clusterCommands returns the commands of API v1 and v2 that create a cluster or change its members.
func clusterCommands() []Command {
	return []Command{
		localCommand(command.API{Name: "cluster.setup", Need: auth.Super}, setup),
		localCommand(command.API{Name: "cluster.add_nodes", Need: auth.Full}, addNodes),
		localCommand(command.API{Name: "cluster.remove_nodes", Need: auth.Full}, removeNodes),
	}
}

func setup() localCall {
	var s rollout.Setup
	var noUUID bool
	call := localCall{overrides: new(command.NodeOverrides)}
	call.params = slices.Concat([]param.Param{
		param.ID("cluster_name", &s.Name),
		param.Custom("nodes", api.ParamJSON, func(p *param.Values, name string) {
			for _, n := range command.ReadNewNodes(p, name) {
				s.Nodes = append(s.Nodes, n.NewNode)
			}
		}),
		param.Text("transport_type", &s.Transport).Optional(), param.Map("transport_options", &s.TransportOp).Optional(),
		param.Custom("link_list", api.ParamJSON, func(p *param.Values, name string) {
			for _, item := range p.Items(name) {
				link, _ := item.(map[string]any)
				s.Links = append(s.Links, param.MapOf(p.PairsOf(name, link)))
			}
		}).Optional(),
		param.Map("compression_options", &s.Compression).Optional(), param.Map("crypto_options", &s.Crypto).Optional(),
		param.Map("totem_options", &s.Totem).Optional(), param.Map("quorum_options", &s.Quorum).Optional(),
	}, startupParams(&s.Startup), []param.Param{
		param.Bool("no_keys_sync", &s.KeepKeys).Optional(), param.Bool("no_cluster_uuid", &noUUID).Optional(),
		command.ForceFlagsParam(call.overrides).Untyped(),
	})
	call.rollout = func(ctx context.Context, e *rollout.Env) (_ *rollout.Plan, err error) {
		if !noUUID {
			if s.UUID, err = conf.NewUUID(rand.Reader); err != nil {
				return nil, err
			}
		}
		return e.Setup(ctx, s)
	}
	return call
}

func addNodes() localCall {
	var node rollout.NewNode
	call := localCall{overrides: new(command.NodeOverrides)}
	call.params = slices.Concat([]param.Param{
		param.Custom("nodes", api.ParamJSON, func(p *param.Values, name string) {
			if nodes := command.ReadNewNodes(p, name); len(nodes) == 1 {
				node = nodes[0]
			} else {
				p.WrongType(name, "list of one node: nodes are added one at a time")
			}
		}),
	}, startupParams(&node.Startup), []param.Param{
		param.Bool("no_watchdog_validation", &node.SBD.SkipWatchdogCheck).Optional(),
		command.ForceFlagsParam(call.overrides).Untyped(),
	})
	call.rollout = func(ctx context.Context, e *rollout.Env) (*rollout.Plan, error) {
		base, cluster, err := readLocalConf(e)
		if err != nil {
			return nil, err
		}
		return e.AddNode(ctx, base, cluster, node)
	}
	return call
}

func removeNodes() localCall {
	var names []string
	overrides := new(command.NodeOverrides)
	return localCall{
		params: []param.Param{
			param.List("node_list", &names).Label("Nodes").Refers("node"), command.ForceFlagsParam(overrides).Untyped(),
		},
		overrides: overrides,
		precheck:  func() command.Query { return command.CheckNodeRemoval{Nodes: names, Force: overrides.Force} },
		rollout: func(ctx context.Context, e *rollout.Env) (*rollout.Plan, error) {
			base, cluster, err := readLocalConf(e)
			if err != nil {
				return nil, err
			}
			return e.RemoveNodes(ctx, base, cluster, names)
		},
	}
}

// startupParams returns the parameters for enabling and starting new nodes. "wait" is a number of seconds, or true or
// null for rollout.DefaultWait.
func startupParams(s *rollout.Startup) []param.Param {
	readWait := func(p *param.Values, name string) {
		s.Wait = -1
		switch v, given := p.Raw(name); v := v.(type) {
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
			s.Wait = p.Seconds(name)
		default:
			p.WrongType(name, "bool or int")
		}
	}
	return []param.Param{param.Custom("wait", api.ParamJSON, readWait).Optional().Help(command.WaitHelp),
		param.Bool("start", &s.Start).Optional(), param.Bool("enable", &s.Enable).Optional()}
}
