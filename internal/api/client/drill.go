package client

import (
	"context"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
)

// ControlDrill plans, starts or aborts a drill, and returns its report.
func (t *Target) ControlDrill(ctx context.Context, r api.DrillRequest) (report drilljob.Report, err error) {
	path := api.PathDrill
	if r.DryRun {
		path = api.PathDrillPlan
	}
	err = t.call(ctx, http.MethodPost, path, 0, r, &report)
	return report, err
}
