package clustercmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// AddLink adds a link between the nodes. The cluster can be running.
type AddLink struct {
	Link conf.LinkChange
	command.NodeOverrides
}

// Run implements Change.
func (r AddLink) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	nodes, err := env.Rollout()
	if err != nil {
		return err
	}
	nodes.Force, nodes.SkipOffline = r.Force, r.SkipOffline
	others, missing := nodes.OtherNodes(ctx)
	reports := append(cluster.MissingNames(), missing...)
	resolves := rollout.Resolves(ctx, nodes.Peers.Machine)
	if err := env.Conclude(append(reports, cluster.ValidateAddLink(r.Link, others, resolves, r.Force)...)); err != nil {
		return err
	}
	cluster.AddLink(r.Link)
	if err := r.StoreCorosyncConf(ctx, env, base, cluster, false); err != nil || env.DryRun() {
		return err
	}
	nodes.WarnAboutNetwork(ctx, cluster.NodeNames(), cluster.NodeNames())
	return nil
}

// AffectsResources implements NodeChange.
func (AddLink) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *AddLink) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster link add",
		Usage:      "<node_name>=<node_address>... [options <link options>]",
		Summary:    "Add a link to the running cluster.",
		Details:    "Specify an address for every node.",
		Examples:   []string{"node1=198.51.100.11 node2=198.51.100.12 options linknumber=1"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: r.Syntax(forceAddressesHelp, linkArgs(&r.Link)),
		API: []command.API{command.NewAPI("cluster.add_link", auth.Full,
			asLinkAddresses(param.Map("node_addr_map", &r.Link.Addrs)).Required(),
			param.Implicit(func(p *param.Values) { p.Require("node_addr_map", len(r.Link.Addrs)) }),
			linkOptionsParam(&r.Link), command.NodeOverridesParam(&r.NodeOverrides)).ContactsHosts()},
	}
})

const forceAddressesHelp = "Allow addresses that cannot be resolved."

// linkArgs returns the term for "<node>=<address>... [options <name>=<value>...]".
func linkArgs(link *conf.LinkChange) command.Term {
	parse := func(_ context.Context, in *command.Input) error {
		return grammar.Form{
			{Read: grammar.Map(&link.Addrs)},
			{Name: "options", Once: true, Read: grammar.Map(&link.Options)},
		}.Read(in.Args)
	}
	return command.Irregular(1, parse, func(l command.Line) command.Line { return l.Values("", link.Addrs).Values("options", link.Options) })
}

func asLinkAddresses(p param.Param) param.Param {
	return p.Label("Addresses").Help("The address of each node on this link.")
}

func linkOptionsParam(link *conf.LinkChange) param.Param {
	return param.Map("link_options", &link.Options).Optional().Label("Options").Options("link")
}

// UpdateLink changes the addresses or options of a link. The cluster must be stopped.
type UpdateLink struct {
	Link conf.LinkChange
	command.NodeOverrides
}

// Run implements Change.
func (r UpdateLink) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	nodes, err := env.Rollout()
	if err != nil {
		return err
	}
	if err := env.Conclude(cluster.ValidateUpdateLink(r.Link, rollout.Resolves(ctx, nodes.Peers.Machine), r.Force)); err != nil {
		return err
	}
	cluster.UpdateLink(r.Link)
	return r.StoreCorosyncConf(ctx, env, base, cluster, true)
}

// AffectsResources implements NodeChange.
func (UpdateLink) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *UpdateLink) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster link update",
		Usage:      "<linknumber> [<node_name>=<node_address>...] [options <link options>]",
		Summary:    "Change the addresses or the options of a link.",
		Details:    "The cluster must be stopped on all nodes.",
		Examples:   []string{"1 node2=198.51.100.22"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Exempt: command.WhileStopped,
		Syntax: r.Syntax(forceAddressesHelp, command.Arg(&r.Link.Number), linkArgs(&r.Link)),
		API: []command.API{command.NewAPI("cluster.update_link", auth.Full, param.ID("linknumber", &r.Link.Number),
			asLinkAddresses(param.Map("node_addr_map", &r.Link.Addrs)).Optional(), linkOptionsParam(&r.Link),
			command.RequireChange(&r.Link.Addrs, &r.Link.Options), command.NodeOverridesParam(&r.NodeOverrides)).ContactsHosts()},
	}
})

// RemoveLinks removes links. The cluster can be running.
type RemoveLinks struct {
	Numbers []string
	command.NodeOverrides
}

// Run implements Change.
func (r RemoveLinks) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := env.Conclude(cluster.ValidateRemoveLinks(r.Numbers)); err != nil {
		return err
	}
	cluster.RemoveLinks(r.Numbers)
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.RemoveLinks(ctx, base, cluster, r.Numbers) })
}

// AffectsResources implements NodeChange.
func (RemoveLinks) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RemoveLinks) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster link delete",
		Synonym:    "remove",
		Usage:      "<linknumber> [<linknumber>]...",
		Summary:    "Remove links from the running cluster.",
		Examples:   []string{"1"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: r.Syntax("Remove the links even if that partitions the cluster.", command.Args(1, &r.Numbers)),
		API: []command.API{command.NewAPI("cluster.remove_links", auth.Full,
			param.IDs("linknumber_list", &r.Numbers), command.NodeOverridesParam(&r.NodeOverrides))},
	}
})
