package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

// remoteNodeCommands returns the subcommands of "pcs cluster node" that add and remove remote and guest nodes, and
// those that rename nodes.
func remoteNodeCommands() []*subcommand.Command {
	return []*subcommand.Command{
		newClusterNodeAddRemote(),
		newRemoveRemote(),
		newClusterNodeAddGuest(),
		newRemoveGuest(),
		newClusterNodeRenameCIB(),
		newClusterNodeRenameCorosync(),
	}
}

func newClusterNodeAddRemote() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "add-remote <node name> [<node address>] [options] [op <operation action> <operation options> " +
			"[<operation action> <operation options>]...] [meta <meta options>] [--wait[=<n>]]",
		Summary: "Add a remote node, which runs resources without being a cluster member.",
		Details: "The host receives the Pacemaker Remote key and starts pacemaker_remote. The address defaults to " +
			"the one given to 'pcs host auth'.",
		Options: opt.List{
			opt.NoDefaultOps, opt.Wait, opt.File, opt.CorosyncConf, forceOptions,
			opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{"remote1 192.0.2.21"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanCIB,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.AtLeast(1, nodeAddRemote),
	})
}

func newClusterNodeAddGuest() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "add-guest <node name> <resource id> [options] [--wait[=<n>]]",
		Summary: "Turn a virtual machine or container resource into a guest node.",
		Details: "The guest receives the Pacemaker Remote key and starts pacemaker_remote.",
		Options: opt.List{
			opt.Force.WithHelp("Continue even if the host checks fail."),
			opt.Wait, opt.File, opt.CorosyncConf, opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{"guest1 vm1 remote-addr=192.0.2.31"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanCIB,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.AtLeast(2, nodeAddGuest),
	})
}

func newClusterNodeRenameCIB() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "rename-cib <old name> <new name>",
		Summary:    "Replace a node's name in constraints and fencing levels.",
		Options:    opt.List{opt.File, opt.Force.Ignored()},
		Examples:   []string{"node3 node4"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanCIB,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.Exactly(2, nodeRenameCIB),
	})
}

func newClusterNodeRenameCorosync() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "rename-corosync <old name> <new name> [--skip-offline]",
		Summary:    "Rename a node in corosync.conf on all nodes.",
		Details:    "The cluster must be stopped on all nodes.",
		Options:    opt.List{opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{"node3 node4"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanNodes,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.Exactly(2, subcommand.With(LibCorosyncConf, nodeRenameCorosync)),
	})
}

// corosyncNodesFor returns one entry for each address of each node in corosync.conf, for detecting conflicts with a new
// remote or guest node. With -f, it reports that the check is skipped and returns nil.
func corosyncNodesFor(c *console.Call) ([]edit.RemoteNode, error) {
	if c.Has("-f") {
		c.Report(report.NewInfo("COROSYNC_NODE_CONFLICT_CHECK_SKIPPED", "Unable to check if there is a conflict with nodes set in corosync "+
			"because the command does not run on a live cluster (e.g. -f was used)"))
		return nil, nil
	}
	cluster, err := LibCorosyncConf(c)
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
func defaultNodeAddress(c *console.Call, name string) string {
	addr := name
	if known, err := c.KnownHosts(); err == nil && len(known.Hosts[name].Dests) > 0 {
		addr = known.Hosts[name].Dests[0].Addr
	} else if len(known.Hosts) == 0 {
		warnNoKnownHosts(c)
	}
	c.Report(report.NewInfo("USING_DEFAULT_ADDRESS_FOR_HOST", fmt.Sprintf("No addresses specified for host '%s', using '%s'", name, addr)))
	return addr
}

// warnNoKnownHosts warns that this node has no known-hosts file, which holds the tokens and addresses of other hosts.
func warnNoKnownHosts(c *console.Call) {
	c.Report(report.NewWarning("FILE_IO_ERROR", fmt.Sprintf("Unable to read the known-hosts file: No such file or directory: '%s'",
		c.Root.KnownHosts())))
}

// remoteAddition describes a remote or guest node to add. resource is the ID of the resource that defines the node, and
// edit adds the node to the CIB. A negative wait means that the command does not wait for the resource to start.
type remoteAddition struct {
	node, resource string
	wait           time.Duration
	edit           func(*cib.Document) report.List
	allow          command.NodeOverrides
}

// add sets up the node's host and adds the node to the CIB. If the CIB is a file, it only edits the file.
func (n remoteAddition) add(ctx context.Context, c *console.Call) error {
	if usesCIBFile(c) {
		return c.EditCIBAndExpect(ctx, n.wait, n.resource, new(true), n.edit)
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	members, err := c.ClusterNodes()
	if err != nil {
		return err
	}
	node := rollout.NewRemoteNode{Name: n.node, Members: members, Others: edit.RemoteNodeNames(doc),
		AddToCIB: rollout.NewStep(fmt.Sprintf("add '%s' to the configuration", n.node), members, func(ctx context.Context) error { return c.EditCIB(ctx, n.edit) }, nil)}
	if invalid := n.edit(doc); invalid.Failed() {
		node.Validation = invalid
	} else if err := c.CheckEdit(ctx, n.edit); err != nil {
		return err
	}
	if n.wait >= 0 {
		node.Then = []rollout.Step{rollout.NewStep("wait for the cluster", members, func(ctx context.Context) error {
			return command.WaitFor(n.wait).Await(ctx, c, []string{n.resource}, true)
		}, nil)}
	}
	return runPlanWithEdit(ctx, c, n.edit, func(e *rollout.Env) (*rollout.Plan, error) {
		e.Force, e.SkipOffline = n.allow.Force, n.allow.SkipOffline
		return e.AddRemoteNode(ctx, node)
	})
}

// usesCIBFile reports whether the command works on a CIB file, in which case it contacts no hosts.
func usesCIBFile(c *console.Call) bool { return c.Has("-f") || c.Plan != nil && c.Plan.File }

// runPlanWithEdit runs a plan whose steps include edit. A dry run skips the steps, so runPlanWithEdit then applies edit
// itself to show its effect.
func runPlanWithEdit(ctx context.Context, c *console.Call, edit func(*cib.Document) report.List, plan func(*rollout.Env) (*rollout.Plan, error)) error {
	if err := c.RunRollout(ctx, plan); err != nil || c.Plan == nil {
		return err
	}
	return c.EditCIB(ctx, edit)
}

func nodeAddRemote(ctx context.Context, c *console.Call) error {
	addr, rest := "", c.Args[1:]
	if len(rest) > 0 && !strings.Contains(rest[0], "=") && !slices.Contains([]string{"op", "meta"}, rest[0]) {
		addr, rest = rest[0], rest[1:]
	}
	r := resource.NewPrimitive(c)
	if err := resource.PrimitiveForm(&r).Read(rest); err != nil {
		return err
	}
	wait, err := c.ResourceWait()
	if err != nil {
		return err
	}
	return AddRemoteNode(ctx, c, command.AddRemoteNode{Resource: r, Address: addr, NodeOverrides: c.NodeOverrides()}, wait)
}

// AddRemoteNode adds a remote node, for both the CLI and the APIs. If wait is negative, it does not wait for the
// connection.
func AddRemoteNode(ctx context.Context, c *console.Call, request command.AddRemoteNode, wait time.Duration) error {
	r, name, addr := request.Resource, request.Resource.ID, request.Address
	nodes, err := corosyncNodesFor(c)
	if err != nil {
		return err
	}
	agent, reports := command.LoadAgent(ctx, c, metadata.Name{Standard: "ocf", Provider: "pacemaker", Type: "remote"}, report.Never, false)
	if err := c.Conclude(reports); err != nil {
		return err
	}
	if addr == "" {
		addr = defaultNodeAddress(c, name)
	}
	r.Agent = agent
	return remoteAddition{name, name, wait, func(doc *cib.Document) report.List {
		return node.AddRemote(doc, r, addr, nodes, c.Has("-f"))
	}, request.NodeOverrides}.add(ctx, c)
}

func nodeAddGuest(ctx context.Context, c *console.Call) error {
	options, err := subcommand.ParsePairs(c.Args[2:])
	if err != nil {
		return err
	}
	wait, err := c.ResourceWait()
	if err != nil {
		return err
	}
	nodes, err := corosyncNodesFor(c)
	if err != nil {
		return err
	}
	if _, given := options.Get("remote-addr"); !given {
		options = options.With("remote-addr", defaultNodeAddress(c, c.Args[0]))
	}
	return remoteAddition{c.Args[0], c.Args[1], wait, func(doc *cib.Document) report.List {
		return node.AddGuest(doc, c.Args[0], c.Args[1], options, nodes, c.Has("-f"))
	}, c.NodeOverrides()}.add(ctx, c)
}
