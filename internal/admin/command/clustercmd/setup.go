package clustercmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// SetupCluster creates a cluster. This node must have a token for each of its nodes.
type SetupCluster struct {
	Setup  rollout.Setup // without the UUID
	NoUUID bool
	command.NodeOverrides
}

// Run implements Change.
func (r SetupCluster) Run(ctx context.Context, env command.Env) error {
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return r.PlanRollout(ctx, e) })
}

// PlanRollout implements DaemonRollout.
func (r SetupCluster) PlanRollout(ctx context.Context, e *rollout.Env) (*rollout.Plan, error) {
	s, err := r.WithUUID()
	if err != nil {
		return nil, err
	}
	return r.ApplyTo(e).Setup(ctx, s)
}

// WithUUID returns the settings of the cluster. They have a new UUID, unless NoUUID is set.
func (r SetupCluster) WithUUID() (_ rollout.Setup, err error) {
	if !r.NoUUID {
		r.Setup.UUID, err = conf.NewUUID(rand.Reader)
	}
	return r.Setup, err
}

var _ = command.Declare(command.Plain, func(r *SetupCluster) command.Descriptor {
	s := &r.Setup
	return command.Descriptor{
		Name: "cluster setup",
		Usage: "<cluster name> (<node name> [addr=<node address>]...)... [transport knet|udp|udpu " +
			"[<transport options>] [link <link options>]... [compression <compression options>] [crypto " +
			"<crypto options>] ] [totem <totem options>] [quorum <quorum options>] [--no-cluster-uuid] " +
			"([--enable] [--start [--wait[=<n>]]] [--no-keys-sync]) | [--corosync_conf <path>]",
		Summary: "Create a cluster from the named nodes.",
		Details: "The configuration is written to all nodes or to none. A node's address defaults to the one given " +
			"to 'pcs host auth'.",
		Examples: []string{
			"production node1 node2 node3 --start --enable",
			"production node1 addr=192.0.2.11 node2 addr=192.0.2.12 totem token=3000",
		},
		Permission: auth.Super, Plan: command.PlanNodes,
		Exempt: command.Exemptions{History: "the cluster does not exist yet; with --start, it is recorded afterwards"},
		Syntax: command.Syntax{command.Check(checkSetupOptions), command.RequireArgs(2), command.Irregular(0, r.parse, r.print),
			command.Force("Overwrite existing cluster configurations, and allow addresses that cannot be resolved.", &r.Force),
			command.Flag(opt.NoClusterUUID.WithHelp("Do not generate a cluster UUID."), &r.NoUUID),
			command.Flag(opt.Start.WithHelp("Start the cluster afterwards."), &s.Start),
			command.Flag(opt.Enable.WithHelp("Start cluster services at boot on all nodes."), &s.Enable),
			command.Flag(opt.NoKeysSync.WithHelp("Do not create or distribute keys. The nodes keep their existing keys."),
				&s.KeepKeys),
			command.Accepts(opt.CorosyncConf.WithHelp("Write the configuration to this file without contacting any node."),
				opt.Overwrite.WithHelp("With --corosync_conf, replace an existing file.")),
			startupWaitOption(&s.Startup), command.Accepts(opt.RequestTimeout)},
		API: []command.API{command.NewAPI("cluster.setup", auth.Super, r.params()...).RunInDaemon()},
	}
})

func (r *SetupCluster) params() []param.Param {
	s := &r.Setup
	return slices.Concat([]param.Param{
		param.ID("cluster_name", &s.Name),
		param.Custom("nodes", api.ParamJSON, func(p *param.Values, name string) {
			for _, n := range ReadNewNodes(p, name) {
				s.Nodes = append(s.Nodes, n.NewNode)
			}
		}),
		param.Text("transport_type", &s.Transport).Optional(),
		param.Map("transport_options", &s.TransportOp).Optional(),
		param.Custom("link_list", api.ParamJSON, func(p *param.Values, name string) {
			for _, item := range p.Items(name) {
				link, _ := item.(map[string]any)
				s.Links = append(s.Links, param.MapOf(p.PairsOf(name, link)))
			}
		}).Optional(),
		param.Map("compression_options", &s.Compression).Optional(), param.Map("crypto_options", &s.Crypto).Optional(),
		param.Map("totem_options", &s.Totem).Optional(), param.Map("quorum_options", &s.Quorum).Optional(),
	}, startupParams(&s.Startup), []param.Param{
		param.Bool("no_keys_sync", &s.KeepKeys).Optional(), param.Bool("no_cluster_uuid", &r.NoUUID).Optional(),
		command.ForceFlagsParam(&r.NodeOverrides).Untyped(),
	})
}

// checkSetupOptions rejects the options that apply only with, or only without, --corosync_conf.
func checkSetupOptions(_ context.Context, in *command.Input) error {
	switch toFile := in.Has("--corosync_conf"); {
	case toFile && len(in.Given("--enable", "--no-keys-sync", "--start", "--wait")) > 0:
		return grammar.Fail("Cannot specify any of '--enable', '--no-keys-sync', '--start', '--wait' when " +
			"'--corosync_conf' is specified")
	case !toFile && in.Has("--overwrite"):
		return grammar.Fail("Cannot specify '--overwrite' when '--corosync_conf' is not specified")
	}
	return nil
}

func (r *SetupCluster) parse(_ context.Context, in *command.Input) error {
	s := &r.Setup.Setup
	s.Name = in.Next()
	return grammar.Form{
		{Read: func(all *grammar.Clause) error { return parseNodes(s, all.Args) }},
		{Name: "totem", Once: true, Read: grammar.Map(&s.Totem)},
		{Name: "quorum", Once: true, Read: grammar.Map(&s.Quorum)},
		{Name: "transport", Once: true, Read: func(t *grammar.Clause) error { return parseTransport(s, t.Args) }},
	}.Read(in.Args)
}

func (r *SetupCluster) print(l command.Line) command.Line {
	s := r.Setup
	l = l.Arg(s.Name)
	for _, n := range s.Nodes {
		l = printNode(l, n)
	}
	options := command.Line{}.Values("", s.TransportOp)
	for _, link := range s.Links {
		options = options.Arg("link").Values("", link)
	}
	options = options.Values("compression", s.Compression).Values("crypto", s.Crypto)
	if s.Transport != "" || len(options.Args) > 0 {
		l = l.Arg("transport", cmp.Or(s.Transport, "knet")).Arg(options.Args...)
	}
	return l.Values("totem", s.Totem).Values("quorum", s.Quorum)
}

// printNode appends the name and the addresses of a new node.
func printNode(l command.Line, n conf.NewNode) command.Line {
	l = l.Arg(n.Name)
	for _, address := range n.Addrs {
		l = l.Pair("addr", address)
	}
	return l
}

// parseNodes parses a list of node names, each followed by its addresses, and appends the nodes to s.
func parseNodes(s *conf.Setup, args []string) error {
	if len(args) == 0 {
		return grammar.ErrUsage
	}
	nodes, order, err := groupArgsByName(args, "node name")
	if err != nil {
		return err
	}
	for _, name := range order {
		n, err := parseNode(name, nodes[name])
		if err != nil {
			return err
		}
		s.Nodes = append(s.Nodes, n)
	}
	return nil
}

// parseNode parses the "addr=..." arguments of one node.
func parseNode(name string, args []string) (conf.NewNode, error) {
	n := conf.NewNode{Name: name}
	for _, w := range args {
		o, err := grammar.ParsePairs([]string{w})
		if err != nil {
			return n, err
		}
		if o[0].Name != "addr" {
			return n, grammar.Fail("Unknown options '%s' for node '%s'", o[0].Name, name)
		}
		n.Addrs = append(n.Addrs, o[0].Value)
	}
	return n, nil
}

func parseTransport(s *conf.Setup, args []string) error {
	if len(args) == 0 {
		return grammar.Fail("Transport type not defined")
	}
	s.Transport = args[0]
	return grammar.Form{
		{Read: grammar.Map(&s.TransportOp)},
		{Name: "compression", Read: grammar.Map(&s.Compression)},
		{Name: "crypto", Read: grammar.Map(&s.Crypto)},
		{Name: "link", Read: func(l *grammar.Clause) error {
			for _, args := range l.Occurrences {
				link, err := grammar.ParseMap(args)
				if err != nil {
					return err
				}
				s.Links = append(s.Links, link)
			}
			return nil
		}},
	}.Read(args[1:])
}
