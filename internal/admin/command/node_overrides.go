package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// NodeOverrides holds the --force and --skip-offline flags of an operation on several nodes.
type NodeOverrides struct {
	Force       bool
	SkipOffline bool // leave out nodes that cannot be reached
}

// RollOut creates a plan for several nodes with these overrides, and runs it.
func (o NodeOverrides) RollOut(ctx context.Context, env Env, plan func(*rollout.Env) (*rollout.Plan, error)) error {
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		return plan(o.ApplyTo(e))
	})
}

// ApplyTo sets the overrides in e, and returns e.
func (o NodeOverrides) ApplyTo(e *rollout.Env) *rollout.Env {
	e.Force, e.SkipOffline = o.Force, o.SkipOffline
	return e
}

// ReadCorosyncConf returns the raw and the parsed content of corosync.conf.
func ReadCorosyncConf(env Env) ([]byte, *conf.Corosync, error) {
	name, data, err := env.CorosyncConfFile()
	if err != nil {
		reason := err.Error()
		if errors.Is(err, fs.ErrNotExist) {
			reason = fmt.Sprintf("No such file or directory: '%s'", name)
		}
		return nil, nil, Errorf("FILE_IO_ERROR", report.Payload{"file_path": name, "operation": "read", "reason": reason},
			"Unable to read Corosync configuration '%s': %s", name, reason)
	}
	parsed, err := conf.ParseCorosync(data)
	if err != nil {
		return nil, nil, env.Conclude(report.List{report.NewError("PARSE_ERROR_COROSYNC_CONF", "Unable to parse corosync config: "+err.Error())})
	}
	return data, parsed, nil
}

// Syntax returns the terms for arguments, followed by those for --force, --request-timeout and --skip-offline.
func (o *NodeOverrides) Syntax(forceHelp string, arguments ...Term) Syntax {
	return append(arguments, Force(forceHelp, &o.Force), Accepts(opt.RequestTimeout),
		Flag(opt.SkipOffline, &o.SkipOffline))
}

// StoreCorosyncConf sends next, which was derived from base, to all nodes. needsStop is true if the change requires a
// stopped cluster.
func (o NodeOverrides) StoreCorosyncConf(ctx context.Context, env Env, base []byte, next *conf.Corosync, needsStop bool) error {
	return o.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.CorosyncConf(ctx, base, next, needsStop) })
}
