package rollout

import (
	"context"
	"fmt"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
)

// Repair returns a plan that runs a "pcs doctor" repair on the named nodes. Each node validates the request.
func (e *Env) Repair(names []string, repair api.Repair) (*Plan, error) {
	description := repair.Description()
	if description == "" {
		return nil, fmt.Errorf("unknown repair %q: use %s, or %s with a unit", repair.Do, api.RepairOpenFirewall, api.RepairDisableUnit)
	}
	targets, reports := e.Members(names, false)
	if err := e.Conclude(reports); err != nil {
		return nil, err
	}
	do := func(ctx context.Context) (err error) {
		client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (struct{}, error) {
			return struct{}{}, t.Repair(ctx, repair)
		}, func(t *client.Target, _ struct{}, failure error) {
			if failure != nil {
				err = ErrFailed
				e.Report(report.NewError("REPAIR_FAILED", fmt.Sprintf("%s: repair failed: %s", t.Name, client.Reason(failure))))
				return
			}
			e.Report(report.NewInfo("REPAIR_APPLIED", t.Name+": repair applied"))
		})
		return err
	}
	return &Plan{deliver: e.Report, Steps: []Step{e.group(targets).step(description, do, nil)}}, nil
}
