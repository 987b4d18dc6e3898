package clustercmd

import (
	"context"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
)

// handoverTimeout limits how long AwaitHandover delays the stop of a node.
const handoverTimeout = 2 * time.Minute

// AwaitHandover is called after nodes have stopped their resources, and before they leave the cluster. If the other
// nodes will then freeze for lack of quorum, it waits until they have taken the resources over, as AssumeStop predicts.
// A frozen partition starts and promotes nothing.
func AwaitHandover(ctx context.Context, env command.Env, nodes []string) {
	if env.DryRun() {
		return
	}
	state, err := env.LocalState(ctx)
	if err != nil || !state.View.Quorate {
		return
	}
	doc, err := env.LiveCIB(ctx)
	if err != nil || !rollout.StopLosesQuorum(state, nodes) {
		return
	}
	if c, err := model.Unpack(doc.Copy(), env.Clock().Unix()); err != nil || c.Config.NoQuorumPolicy != model.QuorumFreeze {
		return
	}
	if idle, err := env.WaitIdle(ctx, handoverTimeout); err != nil || !idle {
		env.Report(report.NewWarning("", "The remaining nodes may not have taken over all resources, and they cannot start resources without quorum. "+
			"Check 'pcs status' on one of them"))
	}
}
