package switchovercmd

import (
	"cmp"
	"context"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/database"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
)

// checkpointTimeout is how long a switchover waits for the checkpoint. The primary may have to move because its disk
// is slow.
const checkpointTimeout = 30 * time.Second

// checkpoint makes a PostgreSQL primary write its modified pages while it still serves its clients. The agent writes a
// checkpoint before a demotion too, but the virtual IP stops at the same time.
//
// An error only makes the outage longer, so it is ignored. A node with release 0.5.0 lacks the route.
func (r SwitchOver) checkpoint(ctx context.Context, env command.Env) {
	if env.DryRun() {
		return
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return
	}
	c, err := model.Unpack(doc, env.Clock().Unix())
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, min(checkpointTimeout, cmp.Or(r.Timeout, checkpointTimeout)))
	defer cancel()
	for _, d := range database.WithPrimary(c) {
		if d.Top != r.Resource && d.Primitive != r.Resource {
			continue
		}
		if target, err := command.DatabaseNode(ctx, env, d.Primary()); err == nil {
			env.Report(report.NewInfo(codeSwitchoverProgress, "Writing a checkpoint on "+d.Primary()))
			_ = target.CheckpointDatabase(ctx, command.DatabaseRequestFor(d))
		}
	}
}
