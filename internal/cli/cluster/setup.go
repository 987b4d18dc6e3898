package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

func newClusterSetup() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "setup <cluster name> (<node name> [addr=<node address>]...)... [transport knet|udp|udpu " +
			"[<transport options>] [link <link options>]... [compression <compression options>] [crypto " +
			"<crypto options>] ] [totem <totem options>] [quorum <quorum options>] [--no-cluster-uuid] " +
			"([--enable] [--start [--wait[=<n>]]] [--no-keys-sync]) | [--corosync_conf <path>]",
		Summary: "Create a cluster from the named nodes.",
		Details: "The configuration is written to all nodes or to none. A node's address defaults to the one given " +
			"to 'pcs host auth'.",
		Options: opt.List{
			opt.Force.WithHelp("Overwrite existing cluster configurations, and allow addresses that cannot be " +
				"resolved."),
			opt.NoClusterUUID.WithHelp("Do not generate a cluster UUID."),
			opt.Start.WithHelp("Start the cluster afterwards."),
			opt.Enable.WithHelp("Start cluster services at boot on all nodes."),
			opt.NoKeysSync.WithHelp("Do not create or distribute keys. The nodes keep their existing keys."),
			opt.CorosyncConf.WithHelp("Write the configuration to this file without contacting any node."),
			opt.Overwrite.WithHelp("With --corosync_conf, replace an existing file."),
			waitForStart, opt.RequestTimeout,
		},
		Examples: []string{
			"production node1 node2 node3 --start --enable",
			"production node1 addr=192.0.2.11 node2 addr=192.0.2.12 totem token=3000",
		},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        clusterSetup,
	})
}

func clusterSetup(ctx context.Context, c *console.Call) error {
	_, file := c.Value("--corosync_conf")
	if file && (c.Has("--wait") || c.Has("--start") || c.Has("--enable") || c.Has("--no-keys-sync")) {
		return console.Fail("Cannot specify any of '--enable', '--no-keys-sync', '--start', '--wait' when '--corosync_conf' is specified")
	}
	if !file && c.Has("--overwrite") {
		return console.Fail("Cannot specify '--overwrite' when '--corosync_conf' is not specified")
	}
	if len(c.Args) < 2 {
		return console.ErrUsage
	}
	setup, err := parseSetup(c.Args)
	if err != nil {
		return err
	}
	if !c.Has("--no-cluster-uuid") {
		if setup.UUID, err = conf.NewUUID(rand.Reader); err != nil {
			return err
		}
	}
	if file {
		return writeSetup(ctx, c, setup)
	}
	startup, err := parseStartup(c)
	if err != nil {
		return err
	}
	return c.RunRollout(ctx, func(nodes *rollout.Env) (*rollout.Plan, error) {
		return nodes.Setup(ctx, rollout.Setup{Setup: setup, KeepKeys: c.Has("--no-keys-sync"), Startup: startup})
	})
}

// parseStartup parses --enable, --start and --wait, which control how new nodes start after setup.
func parseStartup(c *console.Call) (rollout.Startup, error) {
	wait, err := startWait(c)
	if err != nil {
		err = c.Conclude(report.List{report.NewError("INVALID_TIMEOUT_VALUE", err.Error())})
	}
	return rollout.Startup{Enable: c.Has("--enable"), Start: c.Has("--start"), Wait: wait}, err
}

// parseSetup parses the arguments of "pcs cluster setup".
func parseSetup(args []string) (conf.Setup, error) {
	s := conf.Setup{Name: args[0]}
	err := grammar.Form{
		{Read: func(all *grammar.Clause) error { return parseNodes(&s, all.Args) }},
		{Name: "totem", Once: true, Read: grammar.Map(&s.Totem)},
		{Name: "quorum", Once: true, Read: grammar.Map(&s.Quorum)},
		{Name: "transport", Once: true, Read: func(t *grammar.Clause) error { return parseTransport(&s, t.Args) }},
	}.Read(args[1:])
	return s, err
}

// parseNodes parses a list of node names, each followed by its addresses, and appends the nodes to s.
func parseNodes(s *conf.Setup, args []string) error {
	if len(args) == 0 {
		return console.ErrUsage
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
			return n, console.Fail("Unknown options '%s' for node '%s'", o[0].Name, name)
		}
		n.Addrs = append(n.Addrs, o[0].Value)
	}
	return n, nil
}

func parseTransport(s *conf.Setup, args []string) error {
	if len(args) == 0 {
		return console.Fail("Transport type not defined")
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

// writeSetup validates s and writes the new configuration to the file of --corosync_conf, without contacting any node.
func writeSetup(ctx context.Context, c *console.Call, s conf.Setup) error {
	if _, err := os.Stat(c.Root.KnownHosts()); errors.Is(err, fs.ErrNotExist) {
		command.WarnNoKnownHosts(c)
	}
	known, _ := c.KnownHosts() // a user who cannot read known-hosts can specify the addresses
	offlineEnv := rollout.Env{Known: known, Report: c.Report}
	s.Nodes = offlineEnv.DefaultAddresses(s.Nodes, true)
	if err := c.Conclude(s.Validate(rollout.Resolves(ctx), c.Has("--force"))); err != nil {
		return err
	}
	name, _ := c.Value("--corosync_conf")
	if _, err := os.Stat(name); err == nil && !c.Has("--overwrite") {
		return console.Fail("Corosync configuration file '%s' already exists, use --overwrite to overwrite existing file(s)", name)
	}
	s.LogFile = c.Root.CorosyncLog()
	return writeCorosyncConf(c, name, s.Create())
}
