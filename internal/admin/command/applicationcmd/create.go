// Package applicationcmd declares the command that creates an application, and restarts applications for deployments.
package applicationcmd

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/application"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
)

// CreateApplication runs a systemd unit behind a virtual IP that follows its health.
type CreateApplication struct{ Application application.New }

// Run implements Change.
func (r CreateApplication) Run(ctx context.Context, env command.Env) error {
	n := r.Application
	var reports report.List
	load := func(name metadata.Name) metadata.Agent {
		agent, more := command.LoadAgent(ctx, env, name, report.Never, false)
		if name.Standard == "systemd" && !env.Agents().Installed(name) {
			more = report.List{report.NewError(application.CodeRefused, fmt.Sprintf(
				"the unit %s is not installed on this node. Install it on all nodes, or name another one", unitname.Full(name.Type)))}
		}
		reports = append(reports, more...)
		return agent
	}
	agents := application.Agents{Unit: load(n.UnitAgent()), Address: load(metadata.Name(trait.IPaddr2)), Check: load(resource.CheckName)}
	if n.Web != "" {
		agents.Web = load(n.WebAgent())
	}
	if err := env.Conclude(reports); err != nil {
		return err
	}
	now := env.Clock()
	create := func(doc *cib.Document) report.List { return application.Create(doc, n, agents, now) }
	if env.Offline() || env.DryRun() || command.MustOnlyEditCIB(env) {
		return env.EditCIB(ctx, create)
	}
	before, err := command.Observe(ctx, env)
	if err == nil {
		err = env.EditCIB(ctx, create)
	}
	if err != nil {
		return err
	}
	return r.awaitHealth(ctx, env, before)
}

// awaitHealth waits until the check passes wherever the application runs, and reports the node that has the address.
func (r CreateApplication) awaitHealth(ctx context.Context, env command.Env, before *command.Snapshot) error {
	n := r.Application
	failure := func(reason string) error {
		return command.Errorf("APPLICATION_UNHEALTHY", report.Payload{"resource_id": n.ID}, "'%s' was created, but %s", n.ID, reason)
	}
	s, err := command.Wait{}.IgnoringBystanders(before.Doc, nil, env.Clock()).Settle(ctx, env)
	if err != nil {
		return err
	}
	for _, f := range s.FailuresSince(before) {
		if id := f.Resource.ConfiguredID(); slices.Contains([]string{n.ID, n.WebID(), n.CheckID(), n.AddressID()}, id) {
			return failure(describeFailure(f) + ". After a repair, run 'pcs resource cleanup " + id + "'")
		}
	}
	health := Health{Env: env, ID: n.ID, Checks: []string{n.CheckID()}}
	for _, instance := range s.Running(n.ID) {
		env.Report(report.NewInfo("APPLICATION_PROGRESS", fmt.Sprintf("%s: waiting for the health check", instance.Node)))
		if err := health.await(ctx, before, instance.Node, 0); err != nil {
			return failure(err.Error())
		}
	}
	if s, err = command.Observe(ctx, env); err != nil {
		return err
	}
	address := s.Running(n.AddressID())
	if len(address) == 0 {
		return failure("its address is not running" + s.Why(n.AddressID()))
	}
	env.Report(report.NewInfo("APPLICATION_CREATED", fmt.Sprintf("'%s' is healthy, and %s has its address", n.ID, address[0].Node)))
	return nil
}

// options returns the fields that the command line sets, by name.
func (r *CreateApplication) options() []command.Keyword {
	n := &r.Application
	return []command.Keyword{{Name: "ip", Field: &n.IP}, {Name: "health", Field: &n.Health}, {Name: "unit", Field: &n.Unit},
		{Name: "web", Field: &n.Web}, {Name: "volume", Field: &n.Volume}}
}

var _ = command.Declare(command.ConfigEdit, func(r *CreateApplication) command.Descriptor {
	n := &r.Application
	return command.Descriptor{
		Name:    "application create",
		Usage:   "<resource id> ip=<address>[/<prefix length>] health=<url> [unit=<unit>] [web=<unit>] [volume=<resource id>]",
		Summary: "Run a systemd unit behind a virtual IP, and recover it when its health check fails.",
		Details: "unit defaults to the resource id. web adds the unit of a web server, which applications can share. Each node requests the " +
			"health URL from itself, and expects a status below 400. Without volume, the application must have no local data: it runs on all " +
			"nodes, and only the address moves. With volume, it runs on the node on which that resource has mounted its data. " +
			"The command waits until the check passes.",
		Examples: []string{"shop ip=192.0.2.100 health=http://127.0.0.1/health web=nginx",
			"wiki ip=192.0.2.102/24 health=http://127.0.0.1:8080/ unit=gollum volume=wiki-data"},
		Permission: auth.Write, Plan: command.PlanCIB, NotInPcs: true,
		Syntax: command.Syntax{command.Arg(&n.ID), command.KeywordArgs(r.options()...), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("application.create", auth.Write, param.ID("resource_id", &n.ID).Label("Name"),
			param.Text("ip", &n.IP).Label("Virtual IP").Help("A prefix length is optional."),
			param.Text("health", &n.Health).Label("Health URL").Help("Each node requests it from itself, so its host is usually 127.0.0.1."),
			param.Text("unit", &n.Unit).Optional().Label("systemd unit").Help("The default is the name."),
			param.Text("web", &n.Web).Optional().Label("Web server's unit").Help("For example, nginx."),
			param.Text("volume", &n.Volume).Optional().Label("Volume").Refers("resource").
				Help("The resource that mounts the application's local data. Without it, the application runs on all nodes."))},
	}
})
