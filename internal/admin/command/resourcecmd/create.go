package resourcecmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// CreateResource creates a resource or a fence device.
type CreateResource struct {
	// Resource describes the resource. Run sets its fields Agent and AgentCheck.
	Resource   resource.New
	AgentName  string
	Stonith    bool
	Validation command.Validation
	Wait       command.Wait
}

// Run implements Change.
func (r CreateResource) Run(ctx context.Context, env command.Env) error {
	primitive, create := r.Resource, resource.Create
	name, reports := command.ResolveFenceAgent(r.AgentName)
	switch {
	case !r.Stonith:
		name, reports = command.ResolveAgent(env, r.AgentName)
	case primitive.Group != nil || primitive.Clone != nil || primitive.Bundle != nil:
		return command.Errorf(codeWrongKind, nil, "A fence device cannot be in a group, clone or bundle. Create it on its own.")
	default:
		create = resource.CreateStonith
	}
	if reports.Failed() {
		return env.Conclude(reports)
	}
	agent, more := command.LoadAgent(ctx, env, name, report.Force, primitive.Allow.AbsentAgent)
	if err := env.Conclude(append(reports, more...)); err != nil {
		return err
	}
	primitive.InFile = env.Offline()
	primitive.Agent, primitive.AgentCheck = agent, r.Validation.Check(ctx, env, agent)
	if err := env.EditCIB(ctx, func(doc *cib.Document) report.List { return create(doc, primitive) }); err != nil {
		return err
	}
	return r.Wait.Await(ctx, env, []string{primitive.ID}, primitive.Starts())
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *CreateResource) []command.Descriptor {
	n, w := &r.Resource, &CreateArgs{New: &r.Resource}
	forced := command.Force("Allow an agent that is not installed, and options that fail validation.", w.Overrides()...)
	disabled, noDefaultOps := command.Flag(opt.Disabled, &n.Disabled), command.Flag(opt.NoDefaultOps, &n.MonitorsOnly)
	rejected := func(o opt.Option) command.Term {
		return command.Accepts(o.WithHelp("Rejected, because a fence device cannot be in a group."))
	}
	return []command.Descriptor{{
		Name: "resource create",
		Usage: "<resource id> [<standard>:[<provider>:]]<type> [<resource options>] [op <operation " +
			"action> <operation options> [<operation action> <operation options>]...] [meta <meta options>] " +
			"[clone [<clone id>] [<clone meta options>] | promotable [<clone id>] [<promotable meta " +
			"options>] | --group <group id> [--before <resource id> | --after <resource id>] | bundle " +
			"<bundle id>] [--disabled] [--agent-validation] [--no-default-ops] [--if-not-exists] [--wait[=n]]",
		Summary: "Create a resource.",
		Details: "The resource can be placed in a new clone, in a group or in a bundle. 'pcs resource describe' " +
			"lists the options of an agent.",
		Examples: []string{
			"vip ocf:heartbeat:IPaddr2 ip=192.0.2.100 cidr_netmask=24 op monitor interval=10s",
			"web systemd:nginx --group frontend",
		},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed: command.Fixed(&r.Stonith, false),
		Syntax: command.Syntax{command.Arg(&n.ID), command.Arg(&r.AgentName), command.Irregular(0, w.parse, w.Print),
			command.Accepts(opt.After.WithHelp("With --group, insert the resource after this member."),
				opt.Before.WithHelp("With --group, insert the resource before this member.")),
			forced,
			command.Accepts(opt.Future.WithHelp("Use the newer syntax, in which 'meta' precedes clone options, and 'group <id> "+
				"[before <id>, or after <id>]' replaces --group."),
				opt.Group.WithHelp("Add the resource to this group. The group is created if necessary."), opt.File),
			command.ValidationOption(&r.Validation), disabled, command.Accepts(opt.IfNotExists), noDefaultOps, command.WaitOption(&r.Wait)},
		Form: w.form, FormAt: 2,
		API: []command.API{r.api(plainResource, "create"), r.apiInGroup(plainResource), r.apiAsClone()},
	}, {
		Name: "stonith create",
		Usage: "<stonith id> <stonith device type> [stonith device options] [op <operation action> " +
			"<operation options> [<operation action> <operation options>]...] [meta <meta options>] " +
			"[--disabled] [--agent-validation] [--if-not-exists] [--wait[=n]]",
		Summary: "Create a fence device.",
		Details: "'pcs stonith describe' lists the options of a fence agent.",
		Examples: []string{
			"fence-node1 fence_ipmilan ip=192.0.2.201 username=admin password_script=/root/ipmi-password pcmk_host_list=node1",
		},
		Permission: auth.Write, Plan: command.PlanCIB,
		Fixed: command.Fixed(&r.Stonith, true),
		Syntax: command.Syntax{command.RemovedOptions("--after", "--before", "--group"), command.RequireArgs(2),
			command.OptionalArg(&n.ID), command.OptionalArg(&r.AgentName), command.Irregular(0, w.ParsePrimitive, w.Print),
			forced, command.Accepts(opt.File), rejected(opt.After), command.ValidationOption(&r.Validation), rejected(opt.Before), disabled,
			rejected(opt.Group), command.Accepts(opt.IfNotExists), noDefaultOps, command.WaitOption(&r.Wait)},
		Form: func(*command.Input) grammar.Form { return primitiveForm(n) }, FormAt: 2,
		API: []command.API{r.api(fenceDevice, "create"), r.apiInGroup(fenceDevice)},
	}}
})

// api returns a command that has the parameters of every new resource, followed by more.
func (r *CreateResource) api(k resourceKind, name string, more ...param.Param) command.API {
	n := &r.Resource
	return command.NewAPI(k.group+"."+name, auth.Write, append([]param.Param{
		param.ID(k.id(), &n.ID).Label("Name"), param.ID(k.group+"_agent_name", &r.AgentName).Label("Agent"),
		k.operationsParam(&n.Operations), metaParam(&n.Meta), command.AttributesParam(&n.Attributes),
		param.Override("allow_absent_agent", &n.Allow.AbsentAgent),
		param.Override("allow_invalid_operation", &n.Allow.InvalidOperation),
		param.Override("allow_invalid_instance_attributes", &n.Allow.InvalidAttributes),
		param.Negated("use_default_operations", &n.MonitorsOnly).Optional(),
		param.Bool("ensure_disabled", &n.Disabled).Optional(), command.WaitParam(&r.Wait),
		param.Override("allow_not_suitable_command", &n.Allow.UnsuitableCommand),
		param.Custom("enable_agent_self_validation", api.ParamBoolean, func(p *param.Values, name string) {
			r.Validation = command.ValidationForCall(p, p.Bool(name))
		}).Optional(),
		param.Force(&n.Allow.IncompatibleCloneMeta),
	}, more...)...).InV1()
}

func (r *CreateResource) apiInGroup(k resourceKind) command.API {
	group := new(resource.GroupPosition)
	return r.api(k, "create_in_group",
		groupParam(&group.Group), adjacentParam(group), putAfterParam(group), command.SetParam(&r.Resource.Group, group))
}

func (r *CreateResource) apiAsClone() command.API {
	clone := new(resource.Clone)
	return r.api(plainResource, "create_as_clone", cloneOptionsParam(clone),
		param.Text("clone_id", &clone.ID).Optional().Label("Clone name").
			Help("The default is the resource's name followed by -clone."),
		param.Override("allow_incompatible_clone_meta_attributes", &r.Resource.Allow.IncompatibleCloneMeta),
		command.SetParam(&r.Resource.Clone, clone))
}
