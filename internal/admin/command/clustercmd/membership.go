package clustercmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/internal/status/decisions"
)

// AddNode adds a node to the cluster. This node must have a token for it.
type AddNode struct {
	Node rollout.NewNode
	command.NodeOverrides
}

// Run implements Change.
func (r AddNode) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.AddNode(ctx, base, cluster, r.Node) })
}

// AffectsResources implements NodeChange.
func (AddNode) AffectsResources() bool { return false }

// PlanRollout implements DaemonRollout.
func (r AddNode) PlanRollout(ctx context.Context, e *rollout.Env) (*rollout.Plan, error) {
	base, cluster, err := readLocalConf(e)
	if err != nil {
		return nil, err
	}
	return r.ApplyTo(e).AddNode(ctx, base, cluster, r.Node)
}

const addNodeUsage = "<node name> [addr=<node address>]... [watchdog=<watchdog path>] " +
	"[device=<SBD device path>]... [--start [--wait[=<n>]]] [--enable] [--no-watchdog-validation]"

var _ = command.Declare(command.Plain, func(r *AddNode) command.Descriptor {
	n := &r.Node
	skipWatchdogCheck := param.Bool("no_watchdog_validation", &n.SBD.SkipWatchdogCheck).Optional()
	return command.Descriptor{
		Name:    "cluster node add",
		Usage:   addNodeUsage,
		Summary: "Add a node to the cluster.",
		Details: "The new configuration is applied to all nodes or to none. The address defaults to the one given " +
			"to 'pcs host auth'.",
		Examples:   []string{"node3 addr=192.0.2.13 --start --enable"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon,
		Syntax: r.syntax(),
		API: []command.API{
			command.NewAPI("cluster.node_add", auth.Full, command.HostNameParam(&n.Name),
				param.List("addresses", &n.Addrs).Optional().Label("Link addresses").
					Help("One address for each link, separated by spaces. The default is the login address."),
				param.Custom("watchdog", api.ParamString,
					func(p *param.Values, _ string) { n.SBD.Watchdog = readWatchdog(p) }).
					Optional().Help("Used only if SBD is enabled. The default is /dev/watchdog."),
				param.List("sbd_devices", &n.SBD.Devices).Optional().Label("SBD devices").
					Help("Used only if SBD uses shared disks. Separate the paths with spaces."),
				param.Bool("start", &n.Start).Optional().Label("Start cluster services on the node"),
				param.Bool("enable", &n.Enable).Optional().Label("Start cluster services at boot"),
				skipWatchdogCheck, command.SetParam(&n.Wait, -1), command.NodeOverridesParam(&r.NodeOverrides)).ContactsHosts(),
			command.NewAPI("cluster.add_nodes", auth.Full, slices.Concat(
				[]param.Param{param.Custom("nodes", api.ParamJSON, r.readNode)}, startupParams(&n.Startup),
				[]param.Param{skipWatchdogCheck, command.ForceFlagsParam(&r.NodeOverrides).Untyped()})...).RunInDaemon(),
		},
	}
})

func (r *AddNode) readNode(p *param.Values, name string) {
	if nodes := ReadNewNodes(p, name); len(nodes) == 1 {
		r.Node = nodes[0]
	} else {
		p.WrongType(name, "list of one node: nodes are added one at a time")
	}
}

// readWatchdog returns the parameter "watchdog", or nil if it is empty.
func readWatchdog(p *param.Values) *string {
	if path := p.Text("watchdog"); path != "" {
		return &path
	}
	return nil
}

// ReadNewNodes returns a parameter that lists new nodes with their addresses and SBD settings.
func ReadNewNodes(p *param.Values, name string) []rollout.NewNode {
	var list []rollout.NewNode
	for _, item := range p.Items(name) {
		p.RefuseUnknown(name, item, "name", "addrs", "devices", "watchdog")
		nested := param.NewValues(item)
		list = append(list, rollout.NewNode{
			NewNode: conf.NewNode{Name: nested.ID("name"), Addrs: nested.List("addrs")},
			SBD:     rollout.NewNodeSBD{Devices: nested.List("devices"), Watchdog: readWatchdog(nested)},
		})
		if nested.Err != nil {
			p.WrongType(name, "list of nodes with names")
		}
	}
	return list
}

func (r *AddNode) syntax() command.Syntax {
	n := &r.Node
	return command.Syntax{command.Irregular(1, r.parse, r.print),
		command.Force("Add the node even if it already has a cluster configuration, or its address cannot be resolved.",
			&r.Force),
		command.Flag(opt.Start.WithHelp("Start cluster services on the new node."), &n.Start),
		command.Flag(opt.Enable.WithHelp("Start cluster services at boot on the new node."), &n.Enable),
		command.Flag(opt.SkipOffline, &r.SkipOffline), startupWaitOption(&n.Startup),
		command.Flag(opt.NoWatchdogValidation, &n.SBD.SkipWatchdogCheck), command.Accepts(opt.RequestTimeout)}
}

func (r *AddNode) parse(_ context.Context, in *command.Input) (err error) {
	name := in.Next()
	if strings.Contains(name, "=") {
		return grammar.Fail("Invalid character '=' in node name '%s'", name)
	}
	var rest []string
	for _, arg := range in.Args {
		switch option, value, _ := strings.Cut(arg, "="); option {
		case "watchdog":
			r.Node.SBD.Watchdog = &value
		case "device":
			r.Node.SBD.Devices = append(r.Node.SBD.Devices, value)
		default:
			rest = append(rest, arg)
		}
	}
	r.Node.NewNode, err = parseNode(name, rest)
	return err
}

func (r *AddNode) print(l command.Line) command.Line {
	l = printNode(l, r.Node.NewNode)
	if watchdog := r.Node.SBD.Watchdog; watchdog != nil {
		l = l.Pair("watchdog", *watchdog)
	}
	for _, device := range r.Node.SBD.Devices {
		l = l.Pair("device", device)
	}
	return l
}

// AddNodeFromOutside tells a cluster member to add a node to its cluster.
type AddNodeFromOutside struct {
	Member string
	Add    AddNode
}

var _ = command.Declare(command.Plain, func(r *AddNodeFromOutside) command.Descriptor {
	return command.Descriptor{
		Name:    "cluster node add-outside",
		Usage:   "<cluster node> " + addNodeUsage,
		Summary: "Tell a cluster node to add a node to its cluster.",
		Details: "Run this command on a host outside the cluster, such as the new node. This host must be " +
			"authenticated to the cluster node, and the cluster node to the new node; see 'pcs host auth'.",
		Examples:   []string{"node1 node3 --start --enable"},
		Permission: auth.Super,
		Via:        []string{"cluster.add_nodes"},
		Exempt: command.Exemptions{Plan: "it runs outside the cluster; plan 'cluster node add' on a member instead",
			History: "it runs outside the cluster"},
		Hidden: true, // as in pcs
		Syntax: append(command.Syntax{command.Arg(&r.Member)}, r.Add.syntax()...),
	}
})

// RemoveNodes stops nodes, deletes their cluster configuration and removes them from the cluster.
type RemoveNodes struct {
	Nodes []string
	command.NodeOverrides
}

// Run implements Change.
func (r RemoveNodes) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := nodecmd.CheckNodesRemovable(ctx, env, r.Nodes, r.Force); err != nil {
		return err
	}
	env.Assume(decisions.NodesStop(r.Nodes))
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.RemoveNodes(ctx, base, cluster, r.Nodes) })
}

// AffectsResources implements NodeChange.
func (RemoveNodes) AffectsResources() bool { return true }

// Precheck implements Prechecked.
func (r RemoveNodes) Precheck() command.Query {
	return CheckNodeRemoval{Nodes: r.Nodes, Force: r.Force}
}

// PlanRollout implements DaemonRollout.
func (r RemoveNodes) PlanRollout(ctx context.Context, e *rollout.Env) (*rollout.Plan, error) {
	base, cluster, err := readLocalConf(e)
	if err != nil {
		return nil, err
	}
	return r.ApplyTo(e).RemoveNodes(ctx, base, cluster, r.Nodes)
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

var _ = command.Declare(command.Plain, func(r *RemoveNodes) command.Descriptor {
	return command.Descriptor{
		Name:    "cluster node delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<node name> [<node name>]...",
		Summary:    "Remove nodes from the cluster.",
		Details:    "The resources on those nodes move to other nodes, and the cluster configuration is deleted from those nodes.",
		Examples:   []string{"node3"},
		Permission: auth.Full, Plan: command.PlanEffects | command.PlanNodes, Delegate: command.ToDaemon,
		Syntax: command.Syntax{command.Args(1, &r.Nodes),
			command.Force("Remove the nodes even if the cluster loses quorum, or unmanaged resources keep running on them.", &r.Force),
			command.Flag(opt.SkipOffline, &r.SkipOffline), command.Accepts(opt.RequestTimeout)},
		API: []command.API{
			command.NewAPI("cluster.node_remove", auth.Full, command.NodeNamesParam(&r.Nodes), command.NodeOverridesParam(&r.NodeOverrides)),
			command.NewAPI("cluster.remove_nodes", auth.Full, param.List("node_list", &r.Nodes).Label("Nodes").Refers("node"),
				command.ForceFlagsParam(&r.NodeOverrides).Untyped()).RunInDaemon(),
		},
	}
})

// CheckNodeRemoval runs the checks of RemoveNodes that need the CIB, and changes nothing.
type CheckNodeRemoval struct {
	Nodes []string
	Force bool
}

// Query implements Query.
func (r CheckNodeRemoval) Query(ctx context.Context, env command.Env) (any, error) {
	return nil, nodecmd.CheckNodesRemovable(ctx, env, r.Nodes, r.Force)
}

var _ = command.Declare(command.Plain, func(*CheckNodeRemoval) command.Descriptor {
	return command.Descriptor{}
})

// RenameNode replaces the name of a node in constraints and fencing levels.
type RenameNode struct{ Old, New string }

// Run implements Change.
func (r RenameNode) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return node.Rename(doc, r.Old, r.New) })
}

var _ = command.Declare(command.ConfigEdit, func(r *RenameNode) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster node rename-cib",
		Usage:      "<old name> <new name>",
		Summary:    "Replace a node's name in constraints and fencing levels.",
		Examples:   []string{"node3 node4"},
		Permission: auth.Full, Plan: command.PlanCIB, Delegate: command.ToDaemon,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Arg(&r.Old), command.Arg(&r.New), command.Accepts(opt.File, opt.Force.Ignored())},
	}
})
