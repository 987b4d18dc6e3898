package clustercmd

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/report"
)

// The requests in this file write to another cluster with this node's tokens, so the APIs offer them only to a
// superuser.

// ReadSites reads the disaster recovery configuration of this node.
func ReadSites(env command.Env) (rollout.Sites, error) {
	var s rollout.Sites
	file := env.RootDir().DisasterRecovery()
	data, err := os.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s, env.Conclude(report.List{report.NewError("DR_CONFIG_DOES_NOT_EXIST", "Disaster-recovery is not configured")})
	case err != nil:
		return s, command.Errorf("FILE_IO_ERROR", nil, "Unable to read disaster-recovery configuration '%s': %s", file, command.PathReason(err))
	}
	if err := charset.JSON(data, &s); err != nil {
		return s, command.Errorf("PARSE_ERROR_JSON_FILE", nil, "Unable to parse disaster-recovery configuration '%s': %v", file, err)
	}
	return s, nil
}

// SetRecoverySite makes this cluster the primary site, and the cluster of Node the recovery site.
type SetRecoverySite struct{ Node string }

// Run implements Change.
func (r SetRecoverySite) Run(ctx context.Context, env command.Env) error {
	_, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.RecoverySite(ctx, cluster, r.Node) })
}

// AffectsResources implements NodeChange.
func (SetRecoverySite) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *SetRecoverySite) command.Descriptor {
	return command.Descriptor{
		Name:       "dr set-recovery-site",
		Usage:      "<recovery site node>",
		Summary:    "Make this cluster the primary site, and the named node's cluster the recovery site.",
		Examples:   []string{"backup-node1"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Arg(&r.Node), command.Accepts(opt.RequestTimeout)},
		API:    []command.API{command.NewAPI("dr.set_recovery_site", auth.Super, param.ID("node_name", &r.Node)).ContactsHosts()},
	}
})

// RemoveSites deletes the disaster recovery configuration from all sites.
type RemoveSites struct{ command.NodeOverrides }

// Run implements Change.
func (r RemoveSites) Run(ctx context.Context, env command.Env) error {
	sites, err := ReadSites(env)
	if err != nil {
		return err
	}
	_, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.RemoveSites(cluster, sites) })
}

// AffectsResources implements NodeChange.
func (RemoveSites) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RemoveSites) command.Descriptor {
	return command.Descriptor{
		Name:       "dr destroy",
		Summary:    "Delete the disaster recovery configuration from all sites.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Flag(opt.SkipOffline, &r.SkipOffline), command.Accepts(opt.RequestTimeout)},
		API:    []command.API{command.NewAPI("dr.destroy", auth.Super, command.SkipOfflineParam(&r.NodeOverrides)).ReadsRootFiles()},
	}
})
