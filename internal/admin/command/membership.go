package command

import (
	"context"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/internal/status/explain"
)

// AddNode adds a node to the cluster. This node must have a token for it.
type AddNode struct {
	Node rollout.NewNode
	NodeOverrides
}

// Run implements Change.
func (r AddNode) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.AddNode(ctx, base, cluster, r.Node) })
}

// AffectsResources implements NodeChange.
func (AddNode) AffectsResources() bool { return false }

var _ = declare(plain, func(r *AddNode) Descriptor {
	n := &r.Node
	return Descriptor{
		Print: r.print,
		API: []API{endpoint("cluster.node_add", auth.Full, hostNameParam(&n.Name),
			param.List("addresses", &n.Addrs).Optional().Label("Link addresses").
				Help("One address for each link, separated by spaces. The default is the login address."),
			param.Custom("watchdog", api.ParamString, func(p *param.Values, _ string) { n.SBD.Watchdog = readWatchdog(p) }).
				Optional().Help("Used only if SBD is enabled. The default is /dev/watchdog."),
			param.List("sbd_devices", &n.SBD.Devices).Optional().Label("SBD devices").
				Help("Used only if SBD uses shared disks. Separate the paths with spaces."),
			param.Bool("start", &n.Start).Optional().Label("Start cluster services on the node"),
			param.Bool("enable", &n.Enable).Optional().Label("Start cluster services at boot"),
			param.Bool("no_watchdog_validation", &n.SBD.SkipWatchdogCheck).Optional(),
			set(&n.Wait, -1), nodeOverridesParam(&r.NodeOverrides)).contactsHosts()},
	}
})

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

func (r *AddNode) print() Line {
	line := pcs("cluster", "node", "add", r.Node.Name)
	for _, address := range r.Node.Addrs {
		line = line.pair("addr", address)
	}
	if watchdog := r.Node.SBD.Watchdog; watchdog != nil {
		line = line.pair("watchdog", *watchdog)
	}
	for _, device := range r.Node.SBD.Devices {
		line = line.pair("device", device)
	}
	return line.flag("--start", r.Node.Start).flag("--enable", r.Node.Enable).wait(Wait{Timeout: r.Node.Wait}).
		flag("--no-watchdog-validation", r.Node.SBD.SkipWatchdogCheck).flag("--force", r.Force).flag("--skip-offline", r.SkipOffline)
}

// RemoveNodes stops nodes, deletes their cluster configuration and removes them from the cluster.
type RemoveNodes struct {
	Nodes []string
	NodeOverrides
}

// Run implements Change.
func (r RemoveNodes) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := CheckNodesRemovable(ctx, env, r.Nodes, r.Force); err != nil {
		return err
	}
	env.Assume(explain.NodesStop(r.Nodes))
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.RemoveNodes(ctx, base, cluster, r.Nodes) })
}

// AffectsResources implements NodeChange.
func (RemoveNodes) AffectsResources() bool { return true }

var _ = declare(plain, func(r *RemoveNodes) Descriptor {
	return Descriptor{
		Name:    "cluster node delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<node name> [<node name>]...",
		Summary:    "Remove nodes from the cluster.",
		Details:    "The resources on those nodes move to other nodes, and the cluster configuration is deleted from those nodes.",
		Examples:   []string{"node3"},
		Permission: auth.Full, Plan: PlanEffects | PlanNodes, Delegate: ToDaemon,
		Syntax: Syntax{args(1, &r.Nodes),
			force("Remove the nodes even if the cluster loses quorum, or unmanaged resources keep running on them.", &r.Force),
			flag(opt.SkipOffline, &r.SkipOffline), accepts(opt.RequestTimeout)},
		API: []API{endpoint("cluster.node_remove", auth.Full, nodeNamesParam(&r.Nodes),
			nodeOverridesParam(&r.NodeOverrides))},
	}
})

// CheckNodeRemoval runs the checks of RemoveNodes that need the CIB, and changes nothing.
type CheckNodeRemoval struct {
	Nodes []string
	Force bool
}

// Query implements Query.
func (r CheckNodeRemoval) Query(ctx context.Context, env Env) (any, error) {
	return nil, CheckNodesRemovable(ctx, env, r.Nodes, r.Force)
}

var _ = declare(plain, func(*CheckNodeRemoval) Descriptor {
	return Descriptor{}
})

// RenameNode replaces the name of a node in constraints and fencing levels.
type RenameNode struct{ Old, New string }

// Run implements Change.
func (r RenameNode) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return node.Rename(doc, r.Old, r.New) })
}

var _ = declare(configEdit, func(r *RenameNode) Descriptor {
	return Descriptor{
		Name:       "cluster node rename-cib",
		Usage:      "<old name> <new name>",
		Summary:    "Replace a node's name in constraints and fencing levels.",
		Examples:   []string{"node3 node4"},
		Permission: auth.Full, Plan: PlanCIB, Delegate: ToDaemon,
		Syntax: Syntax{arg(&r.Old), arg(&r.New), accepts(opt.File, opt.Force.Ignored())},
	}
})
