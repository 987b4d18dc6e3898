package command

import (
	"context"
	"errors"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// draft is the Env of the steps of a Batch. It edits a CIB in memory, and refuses everything that would act on the
// cluster. It does not embed the outer Env, so a method that is added to Env cannot reach the cluster unnoticed.
type draft struct {
	outer   Env
	doc     *cib.Document
	edits   []Edit      // the edits of all steps so far
	reports report.List // the reports of the current step
}

// OutsideBatch reports whether env is the environment of a batch step. If so, it returns the environment of the batch
// itself.
func OutsideBatch(env Env) (outer Env, isBatch bool) {
	if d, ok := env.(*draft); ok {
		return d.outer, true
	}
	return nil, false
}

var (
	// errReported is returned for a failed step whose error details are in draft.reports.
	errReported = errors.New("the step failed")

	errOutsideCIB = Errorf(CodeNotBatchable, nil, "the command does more than edit the configuration, "+
		"so it cannot be part of a batch. Run it on its own")
	ErrMustWait = Errorf(CodeNotBatchable, nil, "the command has to wait for the cluster, "+
		"so it cannot be part of a batch. Omit 'wait', or run the command on its own")
	errMustStop = Errorf(CodeNotBatchable, nil, "the resource is active and has to stop before it is deleted, "+
		"which a batch cannot wait for. Stop the resource first, or run the command on its own")
)

// replay applies the edits of all steps so far to another CIB.
func (d *draft) replay(doc *cib.Document) report.List {
	for _, edit := range d.edits {
		if reports := edit(doc); reports.Failed() {
			return reports
		}
	}
	return nil
}

func (d *draft) Report(reports ...report.Report) { d.reports = append(d.reports, reports...) }

func (d *draft) Advise(reports ...report.Report) { d.Report(reports...) }

func (d *draft) Conclude(reports report.List) error {
	if d.Report(reports...); reports.Failed() {
		return errReported
	}
	return nil
}

// EditCIB validates the CIB after each edit, so that an error can name its step. A failed edit may leave the CIB
// partly changed, but it also ends the batch.
func (d *draft) EditCIB(_ context.Context, edit Edit) error {
	before := d.doc.Copy()
	if err := d.Conclude(edit(d.doc)); err != nil {
		return err
	}
	d.edits = append(d.edits, edit)
	if err := cib.CheckChange(before, d.doc); err != nil {
		return Errorf("CIB_PUSH_ERROR", nil, "%v", err)
	}
	if violations := d.doc.Violations(); violations != nil && before.Violations() == nil {
		return Errorf("CIB_PUSH_ERROR", nil, "the result does not conform to the CIB's schema: %s", violations[0].String())
	}
	return nil
}

func (d *draft) CheckEdit(_ context.Context, edit Edit) error {
	return d.Conclude(Quietly(edit)(d.doc.Copy()))
}

func (d *draft) ReadCIB(context.Context) (*cib.Document, error)     { return d.doc.Copy(), nil }
func (d *draft) LiveCIB(ctx context.Context) (*cib.Document, error) { return d.ReadCIB(ctx) }
func (d *draft) ChangeSummary() string                              { return d.outer.ChangeSummary() }

// DryRun is false even in a preview, so that a preview rejects the same steps as a real run.
func (d *draft) DryRun() bool            { return false }
func (d *draft) DryRunOnFile() bool      { return false }
func (d *draft) DryRunOnPacemaker() bool { return false }
func (d *draft) Assume(decisions.Event)  {}

func (d *draft) Clock() time.Time                                  { return d.outer.Clock() }
func (d *draft) Agents() catalog.Finder                            { return d.outer.Agents() }
func (d *draft) RootDir() paths.Root                               { return d.outer.RootDir() }
func (d *draft) Offline() bool                                     { return d.outer.Offline() }
func (d *draft) LocalState(ctx context.Context) (api.State, error) { return d.outer.LocalState(ctx) }
func (d *draft) ClusterNodes() ([]string, error)                   { return d.outer.ClusterNodes() }
func (d *draft) CorosyncConfFile() (string, []byte, error)         { return d.outer.CorosyncConfFile() }

func (d *draft) Temporarily(context.Context, Edit, Edit, func()) error { return errMustStop }
func (d *draft) WaitIdle(context.Context, time.Duration) (bool, error) { return false, ErrMustWait }

func (d *draft) ConfirmChange(context.Context, string) (*unconfirmed.Record, error) {
	return nil, errOutsideCIB
}
func (d *draft) ClusterView(context.Context, error) (*status.View, error) { return nil, errOutsideCIB }
func (d *draft) RunOnLocalNode(context.Context, api.ClusterCommand, string) error {
	return errOutsideCIB
}
func (d *draft) Fence(context.Context, api.FenceRequest) error     { return errOutsideCIB }
func (d *draft) Refresh(context.Context, api.RefreshRequest) error { return errOutsideCIB }
func (d *draft) Rollout() (*rollout.Env, error)                    { return nil, errOutsideCIB }

func (d *draft) SetTransientAttribute(context.Context, *model.Node, string, string, string) error {
	return errOutsideCIB
}

func (d *draft) RunRollout(context.Context, func(*rollout.Env) (*rollout.Plan, error)) error {
	return errOutsideCIB
}

func (d *draft) RunStep(context.Context, string, []string, func() error) error { return errOutsideCIB }
func (d *draft) RunBooth(context.Context, ...string) error                     { return errOutsideCIB }

func (d *draft) Permissions(context.Context) (api.Permissions, error) {
	return api.Permissions{}, errOutsideCIB
}

func (d *draft) RequireWholeConfiguration(ctx context.Context) error {
	return d.outer.RequireWholeConfiguration(ctx)
}

func (d *draft) SetPermission(context.Context, auth.Permission, string) error { return errOutsideCIB }

func (d *draft) UseFenceDevice(context.Context, api.FenceDeviceRequest) error { return errOutsideCIB }

func (d *draft) ControlDrill(context.Context, api.DrillRequest) (*drilljob.Report, error) {
	return nil, errOutsideCIB
}

func (d *draft) Acknowledge(context.Context, api.AcknowledgeRequest) ([]string, error) {
	return nil, errOutsideCIB
}

func (d *draft) TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error) {
	return nil, errOutsideCIB
}

func (d *draft) RebootHosts(context.Context) ([]api.RebootHost, error) { return nil, errOutsideCIB }

func (d *draft) ControlReboot(context.Context, api.RebootRequest, []reboot.NodePlan) error {
	return errOutsideCIB
}
