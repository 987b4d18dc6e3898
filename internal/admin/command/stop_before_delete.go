package command

import (
	"cmp"
	"context"

	"gpcs/internal/admin/deletion"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/stopmark"
)

// DeletingEdit is an edit that may delete active resources.
type DeletingEdit struct {
	Edit Edit
	Kind stopmark.Kind
	// AfterStop, if not nil, replaces edit once the command has begun to stop resources.
	AfterStop Edit
	// DeletesUnmanaged allows the deletion of resources that stay active because they are unmanaged.
	DeletesUnmanaged bool
	// Remedy says how to proceed if a resource does not stop. If it is empty, the error suggests --force.
	Remedy string
	// check, if not nil, is called when the resources have stopped.
	Check func() error
	// instead, if not nil, is stored in place of edit. It is for a caller that deletes the resources later.
	Instead Edit
}

// StopBeforeDelete stops the resources that an edit deletes, as deletion.Next directs, and then stores the edit. If a
// step fails, the configuration is as it was before.
func StopBeforeDelete(ctx context.Context, env Env, d DeletingEdit) error {
	if env.Offline() {
		return env.EditCIB(ctx, d.Edit)
	}
	before, step, err := d.observe(ctx, env, nil)
	switch {
	case err != nil:
		return err
	case d.isReady(step):
		return d.store(ctx, env, nil)
	}
	if err := env.CheckEdit(ctx, d.Edit); err != nil {
		return err
	}
	mark := func(doc *cib.Document) report.List { stopmark.Set(doc, step.Marks, step.Kind); return nil }
	if step.State != deletion.Stopping || len(step.Stuck) > 0 && !d.DeletesUnmanaged {
		predicted, err := before.Predict(env, mark)
		if err != nil {
			return err
		}
		if predicted.Reliable {
			return env.Conclude(d.refusal(env, step.Stuck, predicted.Why(step.Stuck...)))
		}
	}
	env.Report(report.NewInfo("STOPPING_RESOURCES_BEFORE_DELETING", "Stopping "+ResourceList(step.Active)+" before deletion").
		With(report.Payload{"resource_id_list": step.Active}))
	if d.AfterStop != nil {
		d.Edit = d.AfterStop
	}
	var isStored bool
	var stepErr error
	unmark := func(doc *cib.Document) report.List { stopmark.Clear(doc, step.Marks); return nil }
	err = env.Temporarily(ctx, mark, unmark, func() {
		if stepErr = d.awaitStop(ctx, env, before, step.Marks); stepErr == nil {
			stepErr = d.store(ctx, env, step.Marks)
		}
		isStored = stepErr == nil
	})
	switch {
	case isStored:
		return nil
	case err == nil:
		env.Report(report.NewInfo("TARGET_ROLES_RESTORED",
			"The target-role of "+ResourceList(step.Active)+" has been restored. Nothing was deleted"))
	}
	return cmp.Or(err, stepErr)
}

// observe returns the current state and the next step. marks lists the resources that the command has marked.
func (d DeletingEdit) observe(ctx context.Context, env Env, marks []string) (*Snapshot, deletion.Step, error) {
	now, err := Observe(ctx, env)
	if err != nil {
		return nil, deletion.Step{}, err
	}
	after := now.Doc.Copy()
	stopmark.Clear(after, marks)
	if reports := d.Edit(after); reports.Failed() {
		return nil, deletion.Step{}, env.Conclude(reports)
	}
	step, err := deletion.Next(now.Doc, after, d.Kind, now.now)
	if err != nil {
		return nil, step, SimulationError(err)
	}
	return now, step, nil
}

// isReady reports whether the edit can be stored. A command does not wait for probes, so that a resource whose agent
// hangs can be deleted.
func (d DeletingEdit) isReady(step deletion.Step) bool {
	return len(step.Active) == 0 || step.State == deletion.Unmanaged && d.DeletesUnmanaged
}

// awaitStop waits for the cluster, and fails unless the edit can then be stored.
func (d DeletingEdit) awaitStop(ctx context.Context, env Env, before *Snapshot, marks []string) error {
	if err := (Wait{ignored: FindBystanders(before.Doc, marks, before.now)}).Applied(ctx, env); err != nil {
		return err
	}
	now, step, err := d.observe(ctx, env, marks)
	if err != nil || d.isReady(step) {
		return err
	}
	return env.Conclude(d.refusal(env, step.Active, now.Why(step.Active...)))
}

// store applies the edit and removes the marks in one change.
func (d DeletingEdit) store(ctx context.Context, env Env, marks []string) error {
	if d.Check != nil {
		if err := d.Check(); err != nil {
			return err
		}
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		stopmark.Clear(doc, marks)
		if d.Instead != nil {
			return d.Instead(doc)
		}
		return d.Edit(doc)
	})
}

// refusal returns the error about resources that do not stop.
func (d DeletingEdit) refusal(env Env, ids []string, why string) report.List {
	const code = "CANNOT_STOP_RESOURCES_BEFORE_DELETING"
	text := "Cannot stop " + ResourceList(ids) + " before deleting"
	failure := report.NewOverridable(code, text, report.Force, false)
	if d.Remedy != "" {
		failure = report.NewError(code, text+". "+d.Remedy)
	}
	return report.List{failure.With(report.Payload{"resource_id_list": ids}), report.NewInfo("", env.ChangeSummary()+why)}
}
