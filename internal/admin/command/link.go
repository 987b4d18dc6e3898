package command

import (
	"context"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// AddLink adds a link between the nodes. The cluster can be running.
type AddLink struct {
	Link conf.LinkChange
	NodeOverrides
}

// Run implements Change.
func (r AddLink) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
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
	if err := r.storeCorosyncConf(ctx, env, base, cluster, false); err != nil || env.DryRun() {
		return err
	}
	nodes.WarnAboutNetwork(ctx, cluster.NodeNames(), cluster.NodeNames())
	return nil
}

// AffectsResources implements NodeChange.
func (AddLink) AffectsResources() bool { return false }

var _ = declare(plain, func(r *AddLink) Descriptor {
	return Descriptor{
		Name:       "cluster link add",
		Usage:      "<node_name>=<node_address>... [options <link options>]",
		Summary:    "Add a link to the running cluster.",
		Details:    "Specify an address for every node.",
		Examples:   []string{"node1=198.51.100.11 node2=198.51.100.12 options linknumber=1"},
		Permission: auth.Super, Plan: PlanNodes,
		Syntax: r.syntax(forceAddressesHelp, linkArgs(&r.Link)),
		API: []API{endpoint("cluster.add_link", auth.Full,
			asLinkAddresses(param.Map("node_addr_map", &r.Link.Addrs)).Required(),
			param.Implicit(func(p *param.Values) { p.Require("node_addr_map", len(r.Link.Addrs)) }),
			linkOptionsParam(&r.Link), nodeOverridesParam(&r.NodeOverrides)).contactsHosts()},
	}
})

const forceAddressesHelp = "Allow addresses that cannot be resolved."

// syntax returns the terms for arguments, followed by those for --force, --request-timeout and --skip-offline.
func (o *NodeOverrides) syntax(forceHelp string, arguments ...Term) Syntax {
	return append(arguments, force(forceHelp, &o.Force), accepts(opt.RequestTimeout),
		flag(opt.SkipOffline, &o.SkipOffline))
}

// linkArgs returns the term for "<node>=<address>... [options <name>=<value>...]".
func linkArgs(link *conf.LinkChange) Term {
	parse := func(_ context.Context, in *Input) error {
		return grammar.Form{
			{Read: grammar.Map(&link.Addrs)},
			{Name: "options", Once: true, Read: grammar.Map(&link.Options)},
		}.Read(in.Args)
	}
	return irregular(1, parse, func(l Line) Line { return l.values("", link.Addrs).values("options", link.Options) })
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
	NodeOverrides
}

// Run implements Change.
func (r UpdateLink) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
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
	return r.storeCorosyncConf(ctx, env, base, cluster, true)
}

// AffectsResources implements NodeChange.
func (UpdateLink) AffectsResources() bool { return false }

var _ = declare(plain, func(r *UpdateLink) Descriptor {
	return Descriptor{
		Name:       "cluster link update",
		Usage:      "<linknumber> [<node_name>=<node_address>...] [options <link options>]",
		Summary:    "Change the addresses or the options of a link.",
		Details:    "The cluster must be stopped on all nodes.",
		Examples:   []string{"1 node2=198.51.100.22"},
		Permission: auth.Super, Plan: PlanNodes,
		Exempt: WhileStopped,
		Syntax: r.syntax(forceAddressesHelp, arg(&r.Link.Number), linkArgs(&r.Link)),
		API: []API{endpoint("cluster.update_link", auth.Full, param.ID("linknumber", &r.Link.Number),
			asLinkAddresses(param.Map("node_addr_map", &r.Link.Addrs)).Optional(), linkOptionsParam(&r.Link),
			requireChange(&r.Link.Addrs, &r.Link.Options), nodeOverridesParam(&r.NodeOverrides)).contactsHosts()},
	}
})

// RemoveLinks removes links. The cluster can be running.
type RemoveLinks struct {
	Numbers []string
	NodeOverrides
}

// Run implements Change.
func (r RemoveLinks) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := env.Conclude(cluster.ValidateRemoveLinks(r.Numbers)); err != nil {
		return err
	}
	cluster.RemoveLinks(r.Numbers)
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.RemoveLinks(ctx, base, cluster, r.Numbers) })
}

// AffectsResources implements NodeChange.
func (RemoveLinks) AffectsResources() bool { return false }

var _ = declare(plain, func(r *RemoveLinks) Descriptor {
	return Descriptor{
		Name:       "cluster link delete",
		Synonym:    "remove",
		Usage:      "<linknumber> [<linknumber>]...",
		Summary:    "Remove links from the running cluster.",
		Examples:   []string{"1"},
		Permission: auth.Super, Plan: PlanNodes,
		Syntax: r.syntax("Remove the links even if that partitions the cluster.", args(1, &r.Numbers)),
		API: []API{endpoint("cluster.remove_links", auth.Full,
			param.IDs("linknumber_list", &r.Numbers), nodeOverridesParam(&r.NodeOverrides))},
	}
})

// storeCorosyncConf sends next, which was derived from base, to all nodes. needsStop is true if the change requires a
// stopped cluster.
func (o NodeOverrides) storeCorosyncConf(ctx context.Context, env Env, base []byte, next *conf.Corosync, needsStop bool) error {
	return o.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.CorosyncConf(ctx, base, next, needsStop) })
}
