package clustercmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// DeauthenticateHosts deletes hosts from known-hosts on all nodes of this node's cluster.
type DeauthenticateHosts struct {
	Names []string // empty for all hosts
}

// Run implements Change. If only some of the hosts are known, it deletes those and then fails.
func (r DeauthenticateHosts) Run(ctx context.Context, env command.Env) error {
	nodes, err := env.Rollout()
	if err != nil {
		return err
	}
	known, names := nodes.Known.Names(), r.Names
	if len(names) == 0 {
		names = known
	}
	missing := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(known, name) })
	if len(missing) < len(names) {
		cluster := LocalCluster(env)
		err = env.RunStep(ctx, "delete the stored tokens of "+report.Quote(names), NodesSharingTokens(cluster), func() error {
			return nodes.ChangeHosts(ctx, cluster, nil, names)
		})
	}
	if len(missing) > 0 {
		return errors.Join(grammar.Fail("Following hosts were not found: '%s'", strings.Join(missing, "', '")), err)
	}
	return err
}

// AffectsResources implements NodeChange.
func (DeauthenticateHosts) AffectsResources() bool { return false }

// NodesSharingTokens returns the nodes on which a change of known-hosts is stored. It returns nil, meaning only this
// node, if cluster is nil.
func NodesSharingTokens(cluster *conf.Corosync) []string {
	if cluster == nil {
		return nil
	}
	return cluster.NodeNames()
}

var _ = command.Declare(command.Plain, func(r *DeauthenticateHosts) command.Descriptor {
	return command.Descriptor{
		Name:       "host deauth",
		Usage:      "[<host name>]...",
		Summary:    "Delete the stored tokens of the named hosts, or of all hosts.",
		Examples:   []string{"node3"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon,
		Syntax: command.Syntax{command.Args(0, &r.Names), command.Accepts(opt.RequestTimeout)},
		API:    []command.API{command.NewAPI("host.deauth", auth.Full, param.IDs("host_names", &r.Names)).ReadsRootFiles()},
	}
})
