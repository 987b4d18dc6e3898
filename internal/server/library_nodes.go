package server

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/client"
	"gpcs/internal/conf"
	"gpcs/internal/report"
	"gpcs/internal/rollout"
)

// makePlan plans work on several nodes.
type makePlan func(context.Context, *rollout.Env, *params) (*rollout.Plan, error)

// carryOutPlan has a plan made and carried out for a user. Each report is told as it
// comes.
func (s *Server) carryOutPlan(ctx context.Context, u auth.User, plan makePlan, p *params, timeout time.Duration, tell func(reportDTO)) outcome {
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		s.Log.Error("known-hosts cannot be read", "err", err)
		return outcome{finish: finishException, reports: []reportDTO{}}
	}
	peers := client.New(client.Options{Root: s.Root, Timeout: timeout, As: &u})
	defer peers.Close()
	done := outcome{finish: finishSuccess, reports: []reportDTO{}}
	say := func(reports ...report.Report) {
		for _, r := range reports {
			dto := itemDTO(api.Item(r))
			done.reports = append(done.reports, dto)
			tell(dto)
		}
	}
	forced := p.list("force_flags")
	env := &rollout.Env{Root: s.Root, Peers: peers, Known: known, Say: say,
		Force: slices.Contains(forced, forceCodes["--force"]), SkipOffline: slices.Contains(forced, forceCodes["--skip-offline"])}
	work, err := plan(ctx, env, p)
	if p.err != nil {
		return invalidPayload(p.err)
	}
	if err == nil {
		err = work.Run(ctx)
	}
	if err == nil {
		return done
	}
	if !errors.Is(err, rollout.ErrFailed) {
		say(report.NewError("COMMAND_FAILED", err.Error()))
	}
	done.finish = finishFail
	return done
}

func setup(ctx context.Context, e *rollout.Env, p *params) (*rollout.Plan, error) {
	s := rollout.Setup{KeepKeys: p.on("no_keys_sync"), Startup: p.startup(), Setup: conf.Setup{Name: p.id("cluster_name"),
		Transport: p.text("transport_type"), TransportOp: p.texts("transport_options"), Compression: p.texts("compression_options"),
		Crypto: p.texts("crypto_options"), Totem: p.texts("totem_options"), Quorum: p.texts("quorum_options")}}
	for _, n := range p.nodes() {
		s.Nodes = append(s.Nodes, n.NewNode)
	}
	for _, item := range p.items("link_list") {
		link, _ := item.(map[string]any)
		s.Links = append(s.Links, textsOf(p.pairsOf("link_list", link)))
	}
	if !p.on("no_cluster_uuid") {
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
	nodes, startup, untested := p.nodes(), p.startup(), p.on("no_watchdog_validation")
	if len(nodes) != 1 {
		p.wrong("nodes", "list of one node: they are added one after the other")
	}
	if p.err != nil {
		return nil, p.err
	}
	nodes[0].Startup, nodes[0].SBD.Untested = startup, untested
	base, cluster, err := ownCluster(e)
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
	base, cluster, err := ownCluster(e)
	if err != nil {
		return nil, err
	}
	return e.RemoveNodes(ctx, base, cluster, names)
}

// ownCluster reads this node's corosync.conf.
func ownCluster(e *rollout.Env) ([]byte, *conf.Corosync, error) {
	data, err := os.ReadFile(e.Root.CorosyncConf())
	if err != nil {
		return nil, nil, errors.New("Unable to read Corosync configuration: " + reasonOf(err))
	}
	cluster, err := conf.ParseCorosync(data)
	return data, cluster, err
}

// startup is what new nodes do: wait is true or null for as long as it takes.
func (p *params) startup() rollout.Startup {
	s := rollout.Startup{Enable: p.on("enable"), Start: p.on("start"), Wait: -1}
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
		s.Wait = time.Duration(v * float64(time.Second))
	default:
		p.wrong("wait", "bool or int")
	}
	return s
}

// texts are the values of an object by their names.
func (p *params) texts(name string) map[string]string { return textsOf(p.pairs(name)) }

func textsOf(pairs []string) map[string]string {
	texts := map[string]string{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		texts[name] = value
	}
	return texts
}

// nodes are new nodes with their addresses and what they need for SBD.
func (p *params) nodes() []rollout.NewNode {
	var list []rollout.NewNode
	for _, item := range p.items("nodes") {
		object, _ := item.(map[string]any)
		of := &params{values: object}
		node := rollout.NewNode{NewNode: conf.NewNode{Name: of.id("name"), Addrs: of.list("addrs")}, SBD: rollout.NewNodeSBD{Devices: of.list("devices")}}
		if w := of.text("watchdog"); w != "" {
			node.SBD.Watchdog = &w
		}
		if of.err != nil {
			p.wrong("nodes", "list of nodes with names")
		}
		list = append(list, node)
	}
	return list
}
