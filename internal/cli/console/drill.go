package console

import (
	"context"

	"gpcs/internal/admin/drill"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
)

// ControlDrill implements command.Env.
func (c *Call) ControlDrill(ctx context.Context, request api.DrillRequest) (*drilljob.Report, error) {
	daemon, err := c.Local()
	if err != nil {
		return nil, err
	}
	request.User, request.DryRun = UserName(), request.DryRun || c.Plan != nil
	if !request.DryRun {
		request.Reason = c.Reason()
	}
	report, err := daemon.ControlDrill(ctx, request)
	if err != nil {
		return nil, Fail("%s", ErrorReason(err))
	}
	if p := c.Plan; p != nil {
		p.HasEvents, p.Work = true, &rollout.Plan{}
		add := func(text string, nodes ...string) {
			p.Work.Then = append(p.Work.Then, rollout.NewStep(text, nodes, nil, nil))
		}
		if request.Do == api.DrillAbort {
			add("inject no further fault, and end the standby that the drill has set")
			return &report, nil
		}
		for _, step := range report.Steps {
			add(drill.Action(&report, step)+"; "+drill.Expectation(step), step.Node)
		}
	}
	return &report, nil
}
