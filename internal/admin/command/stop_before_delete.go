package command

import (
	"cmp"
	"context"

	"gpcs/internal/admin/deletion"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/stopmark"
)

// deletingEdit is an edit that may delete active resources.
type deletingEdit struct {
	edit Edit
	kind stopmark.Kind
	// afterStop, if not nil, replaces edit once the command has begun to stop resources.
	afterStop Edit
	// deletesUnmanaged allows the deletion of resources that stay active because they are unmanaged.
	deletesUnmanaged bool
	// remedy says how to proceed if a resource does not stop. If it is empty, the error suggests --force.
	remedy string
	// check, if not nil, is called when the resources have stopped.
	check func() error
	// instead, if not nil, is stored in place of edit. It is for a caller that deletes the resources later.
	instead Edit
}

// stopBeforeDelete stops the resources that an edit deletes, as deletion.Next directs, and then stores the edit. If a
// step fails, the configuration is as it was before.
func stopBeforeDelete(ctx context.Context, env Env, d deletingEdit) error {
	if env.Offline() {
		return env.EditCIB(ctx, d.edit)
	}
	before, step, err := d.observe(ctx, env, nil)
	switch {
	case err != nil:
		return err
	case d.isReady(step):
		return d.store(ctx, env, nil)
	}
	if err := env.CheckEdit(ctx, d.edit); err != nil {
		return err
	}
	mark := func(doc *cib.Document) report.List { stopmark.Set(doc, step.Marks, step.Kind); return nil }
	if step.State != deletion.Stopping || len(step.Stuck) > 0 && !d.deletesUnmanaged {
		predicted, err := before.predict(env, mark)
		if err != nil {
			return err
		}
		if predicted.reliable {
			return env.Conclude(d.refusal(env, step.Stuck, predicted.why(step.Stuck...)))
		}
	}
	env.Report(report.NewInfo("STOPPING_RESOURCES_BEFORE_DELETING", "Stopping "+resourceList(step.Active)+" before deletion").
		With(report.Payload{"resource_id_list": step.Active}))
	if d.afterStop != nil {
		d.edit = d.afterStop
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
			"The target-role of "+resourceList(step.Active)+" has been restored. Nothing was deleted"))
	}
	return cmp.Or(err, stepErr)
}

// observe returns the current state and the next step. marks lists the resources that the command has marked.
func (d deletingEdit) observe(ctx context.Context, env Env, marks []string) (*snapshot, deletion.Step, error) {
	now, err := observe(ctx, env)
	if err != nil {
		return nil, deletion.Step{}, err
	}
	after := now.doc.Copy()
	stopmark.Clear(after, marks)
	if reports := d.edit(after); reports.Failed() {
		return nil, deletion.Step{}, env.Conclude(reports)
	}
	step, err := deletion.Next(now.doc, after, d.kind, now.now)
	if err != nil {
		return nil, step, simulationError(err)
	}
	return now, step, nil
}

// isReady reports whether the edit can be stored. A command does not wait for probes, so that a resource whose agent
// hangs can be deleted.
func (d deletingEdit) isReady(step deletion.Step) bool {
	return len(step.Active) == 0 || step.State == deletion.Unmanaged && d.deletesUnmanaged
}

// awaitStop waits for the cluster, and fails unless the edit can then be stored.
func (d deletingEdit) awaitStop(ctx context.Context, env Env, before *snapshot, marks []string) error {
	if err := (Wait{ignored: findBystanders(before.doc, marks, before.now)}).applied(ctx, env); err != nil {
		return err
	}
	now, step, err := d.observe(ctx, env, marks)
	if err != nil || d.isReady(step) {
		return err
	}
	return env.Conclude(d.refusal(env, step.Active, now.why(step.Active...)))
}

// store applies the edit and removes the marks in one change.
func (d deletingEdit) store(ctx context.Context, env Env, marks []string) error {
	if d.check != nil {
		if err := d.check(); err != nil {
			return err
		}
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		stopmark.Clear(doc, marks)
		if d.instead != nil {
			return d.instead(doc)
		}
		return d.edit(doc)
	})
}

// refusal returns the error about resources that do not stop.
func (d deletingEdit) refusal(env Env, ids []string, why string) report.List {
	const code = "CANNOT_STOP_RESOURCES_BEFORE_DELETING"
	text := "Cannot stop " + resourceList(ids) + " before deleting"
	failure := report.NewOverridable(code, text, report.Force, false)
	if d.remedy != "" {
		failure = report.NewError(code, text+". "+d.remedy)
	}
	return report.List{failure.With(report.Payload{"resource_id_list": ids}), report.NewInfo("", env.ChangeSummary()+why)}
}
