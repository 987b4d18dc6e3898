package console

import (
	"context"

	"gpcs/internal/admin/command/accesscmd"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/cibacl"
)

// Permissions implements command.Env.
func (c *Call) Permissions(ctx context.Context) (api.Permissions, error) {
	daemon, err := c.Local()
	if err != nil {
		return api.Permissions{}, err
	}
	list, err := daemon.Permissions(ctx)
	if err != nil {
		return list, Fail("%s", ErrorReason(err))
	}
	return list, nil
}

// SetPermission implements command.Env. gpcsd records the change in the history.
func (c *Call) SetPermission(ctx context.Context, p auth.Permission, description string) error {
	if c.Plan != nil {
		nodes := []string{"this node"}
		if cluster := clustercmd.LocalCluster(c); cluster != nil {
			nodes = cluster.NodeNames()
		}
		c.Plan.Work = &rollout.Plan{Then: []rollout.Step{rollout.NewStep(description, nodes, nil, nil)}}
		return nil
	}
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	p.Allow = append([]string{}, p.Allow...) // never null
	result, err := daemon.SetPermission(ctx, api.PermissionChange{Permission: p, Reason: c.Reason(), User: UserName()})
	if err != nil {
		return Fail("%s", ErrorReason(err))
	}
	if result.Warning != "" {
		c.Report(report.NewWarning("PERMISSIONS_NOT_SYNCHRONIZED", result.Warning))
	}
	return nil
}

// WarnIfACLsLockOut reports a warning if the planned change would stop the requesting user from editing the ACLs. That
// is the user on whose behalf gpcsd runs this process.
func (c *Call) WarnIfACLsLockOut(p *Planned) {
	if daemons, err := c.Daemons(); err == nil && daemons.As != nil && !daemons.As.Super() {
		c.Report(accesscmd.ACLLockout(cibacl.Caller{User: daemons.As.Name, Groups: daemons.As.Groups}, p.First, p.Doc)...)
	}
}
