package nodecmd

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// AddRemoteNode sets up Pacemaker Remote on a host and creates its connection resource, whose ID is the node's name.
type AddRemoteNode struct {
	Resource resource.New
	Address  string // the default is the host's address in known-hosts
	Wait     command.Wait
	command.NodeOverrides
}

// Run implements Change.
func (r AddRemoteNode) Run(ctx context.Context, env command.Env) error {
	nodes, err := corosyncNodesFor(env)
	if err != nil {
		return err
	}
	name := metadata.Name{Standard: "ocf", Provider: "pacemaker", Type: "remote"}
	agent, reports := command.LoadAgent(ctx, env, name, report.Never, false)
	if err := env.Conclude(reports); err != nil {
		return err
	}
	if r.Resource.Agent = agent; r.Address == "" {
		r.Address = defaultNodeAddress(env, r.Resource.ID)
	}
	return remoteAddition{r.Resource.ID, r.Resource.ID, r.Wait, func(doc *cib.Document) report.List {
		return node.AddRemote(doc, r.Resource, r.Address, nodes, env.Offline())
	}, r.NodeOverrides}.add(ctx, env)
}

var _ = command.Declare(command.Plain, func(r *AddRemoteNode) command.Descriptor {
	n, w := &r.Resource, &resourcecmd.CreateArgs{New: &r.Resource}
	return command.Descriptor{
		Name: "cluster node add-remote",
		Usage: "<node name> [<node address>] [options] [op <operation action> <operation options> " +
			"[<operation action> <operation options>]...] [meta <meta options>] [--wait[=<n>]]",
		Summary: "Add a remote node, which runs resources without being a cluster member.",
		Details: "The host receives the Pacemaker Remote key and starts pacemaker_remote. The address defaults to " +
			"the one given to 'pcs host auth'.",
		Examples:   []string{"remote1 192.0.2.21"},
		Permission: auth.Full, Plan: command.PlanCIB, Delegate: command.ToDaemon,
		Syntax: command.Syntax{command.Arg(&n.ID), command.Irregular(0, r.parseAddress, func(l command.Line) command.Line { return l.Arg(r.Address) }),
			command.Irregular(0, w.ParsePrimitive, w.Print), command.Flag(opt.NoDefaultOps, &n.MonitorsOnly), command.WaitOption(&r.Wait),
			command.Accepts(opt.File, opt.CorosyncConf), command.Flag(opt.ForceValidation, append(w.Overrides(), &r.Force)...),
			command.Accepts(opt.RequestTimeout), command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API: []command.API{command.NewAPI("cluster.node_add_remote", auth.Full, command.HostNameParam(&n.ID),
			param.Text("server", &r.Address).Optional().Label("Connection address").
				Help("The address to which the cluster connects. The default is the login address."),
			param.Implicit(func(p *param.Values) { n.Allow = resource.ForceCreate(p.Force) }),
			command.NodeOverridesParam(&r.NodeOverrides)).ContactsHosts()},
	}
})

func (r *AddRemoteNode) parseAddress(_ context.Context, in *command.Input) error {
	if len(in.Args) > 0 && !strings.Contains(in.Args[0], "=") && in.Args[0] != "op" && in.Args[0] != "meta" {
		r.Address = in.Next()
	}
	return nil
}

// AddGuestNode sets up Pacemaker Remote in a virtual machine or container, and turns its resource into a guest node.
type AddGuestNode struct {
	Node, Resource string
	Options        edit.Pairs
	Wait           command.Wait
	command.NodeOverrides
}

// Run implements Change.
func (r AddGuestNode) Run(ctx context.Context, env command.Env) error {
	nodes, err := corosyncNodesFor(env)
	if err != nil {
		return err
	}
	if !r.Options.Has("remote-addr") {
		r.Options = r.Options.With("remote-addr", defaultNodeAddress(env, r.Node))
	}
	return remoteAddition{r.Node, r.Resource, r.Wait, func(doc *cib.Document) report.List {
		return node.AddGuest(doc, r.Node, r.Resource, r.Options, nodes, env.Offline())
	}, r.NodeOverrides}.add(ctx, env)
}

var _ = command.Declare(command.Plain, func(r *AddGuestNode) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster node add-guest",
		Usage:      "<node name> <resource id> [options] [--wait[=<n>]]",
		Summary:    "Turn a virtual machine or container resource into a guest node.",
		Details:    "The guest receives the Pacemaker Remote key and starts pacemaker_remote.",
		Examples:   []string{"guest1 vm1 remote-addr=192.0.2.31"},
		Permission: auth.Full, Plan: command.PlanCIB, Delegate: command.ToDaemon,
		Via: []string{"/run_pcs"},
		Syntax: command.Syntax{command.Arg(&r.Node), command.Arg(&r.Resource), command.PairArgs(0, &r.Options),
			command.Force("Continue even if the host checks fail.", &r.Force), command.WaitOption(&r.Wait),
			command.Accepts(opt.File, opt.CorosyncConf, opt.RequestTimeout), command.Flag(opt.SkipOffline, &r.SkipOffline)},
	}
})

// corosyncNodesFor returns one entry for each address of each node in corosync.conf, for detecting conflicts with a new
// remote or guest node. With -f, it reports that the check is skipped and returns nil.
func corosyncNodesFor(env command.Env) ([]edit.RemoteNode, error) {
	if env.Offline() {
		env.Report(report.NewInfo("COROSYNC_NODE_CONFLICT_CHECK_SKIPPED",
			"Unable to check if there is a conflict with nodes set in corosync "+
				"because the command does not run on a live cluster (e.g. -f was used)"))
		return nil, nil
	}
	_, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return nil, err
	}
	var nodes []edit.RemoteNode
	for _, n := range cluster.Nodes() {
		for _, a := range n.Addrs {
			nodes = append(nodes, edit.RemoteNode{Name: n.Name, Addr: a.Addr})
		}
	}
	return nodes, nil
}

// defaultNodeAddress returns the address to use for a node if none was given, and reports the choice. It is the node's
// address in known-hosts, or else its name.
func defaultNodeAddress(env command.Env, name string) string {
	addr := name
	if known, err := auth.LoadKnownHosts(env.RootDir().KnownHosts()); err == nil && len(known.Hosts[name].Dests) > 0 {
		addr = known.Hosts[name].Dests[0].Addr
	} else if len(known.Hosts) == 0 {
		WarnNoKnownHosts(env)
	}
	env.Report(report.NewInfo("USING_DEFAULT_ADDRESS_FOR_HOST",
		fmt.Sprintf("No addresses specified for host '%s', using '%s'", name, addr)))
	return addr
}

// WarnNoKnownHosts warns that this node has no known-hosts file, which holds the tokens and addresses of other hosts.
func WarnNoKnownHosts(env command.Env) {
	env.Report(report.NewWarning("FILE_IO_ERROR",
		fmt.Sprintf("Unable to read the known-hosts file: No such file or directory: '%s'",
			env.RootDir().KnownHosts())))
}

// remoteAddition describes a remote or guest node to add. resource is the ID of the resource that defines the node, and
// edit adds the node to the CIB.
type remoteAddition struct {
	node, resource string
	wait           command.Wait
	edit           func(*cib.Document) report.List
	allow          command.NodeOverrides
}

// add sets up the node's host and adds the node to the CIB. If the CIB is a file, it only edits the file.
func (n remoteAddition) add(ctx context.Context, env command.Env) error {
	if usesCIBFile(env) {
		if err := env.EditCIB(ctx, n.edit); err != nil {
			return err
		}
		return n.wait.Await(ctx, env, []string{n.resource}, true)
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	members, err := env.ClusterNodes()
	if err != nil {
		return err
	}
	node := rollout.NewRemoteNode{Name: n.node, Members: members, Others: edit.RemoteNodeNames(doc),
		AddToCIB: rollout.NewStep(fmt.Sprintf("add '%s' to the configuration", n.node), members,
			func(ctx context.Context) error { return env.EditCIB(ctx, n.edit) }, nil)}
	if invalid := n.edit(doc); invalid.Failed() {
		node.Validation = invalid
	} else if err := env.CheckEdit(ctx, n.edit); err != nil {
		return err
	}
	if n.wait.Enabled {
		node.Then = []rollout.Step{rollout.NewStep("wait for the cluster", members, func(ctx context.Context) error {
			return n.wait.Await(ctx, env, []string{n.resource}, true)
		}, nil)}
	}
	return runPlanWithEdit(ctx, env, n.edit, func(e *rollout.Env) (*rollout.Plan, error) {
		e.Force, e.SkipOffline = n.allow.Force, n.allow.SkipOffline
		return e.AddRemoteNode(ctx, node)
	})
}

// usesCIBFile reports whether the command works on a CIB file, in which case it contacts no hosts.
func usesCIBFile(env command.Env) bool { return env.Offline() || env.DryRunOnFile() }

// runPlanWithEdit runs a plan whose steps include edit. A dry run skips the steps, so runPlanWithEdit then applies edit
// itself to show its effect.
func runPlanWithEdit(ctx context.Context, env command.Env, edit func(*cib.Document) report.List,
	plan func(*rollout.Env) (*rollout.Plan, error)) error {
	if err := env.RunRollout(ctx, plan); err != nil || !env.DryRun() {
		return err
	}
	return env.EditCIB(ctx, edit)
}
