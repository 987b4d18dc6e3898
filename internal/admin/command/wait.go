package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// DefaultWaitTimeout is the default timeout for waiting on the cluster.
const DefaultWaitTimeout = time.Hour

// Wait tells an operation to wait until the cluster has applied the change. The zero value does not wait.
type Wait struct {
	Enabled bool
	Timeout time.Duration // zero selects DefaultWaitTimeout
	// ignored holds the resources whose pending actions do not prolong the wait.
	ignored Bystanders
}

// WaitFor returns a Wait with the given timeout. A negative timeout disables waiting.
func WaitFor(timeout time.Duration) Wait {
	return Wait{Enabled: timeout >= 0, Timeout: max(timeout, 0)}
}

// IgnoringBystanders returns a copy of w that is not prolonged by the pending actions of resources that are unrelated
// to the resources in ids.
func (w Wait) IgnoringBystanders(doc *cib.Document, ids []string, now time.Time) Wait {
	w.ignored = FindBystanders(doc, ids, now)
	return w
}

// Await waits for the cluster and reports where the resources run. It fails if running is true and a resource or one
// of its enabled members is not running, or if running is false and a resource is active. Await does nothing if the
// Wait is not enabled.
func (w Wait) Await(ctx context.Context, env Env, ids []string, running bool) error {
	if !w.Enabled {
		return nil
	}
	after, err := w.Settle(ctx, env)
	if err != nil {
		return err
	}
	var reports report.List
	view := after.View()
	for _, id := range ids {
		where := view.ByRole(id)
		reports = append(reports, RunningReport(id, where))
		if running != (len(where.Nodes(false)) > 0) {
			reports[len(reports)-1].Severity = report.Error
		} else if missing := after.missingMembers(id); running && len(missing) > 0 {
			reports = append(reports, after.NotRunning(missing, ""))
		}
	}
	return env.Conclude(reports)
}

// AfterEdit applies an edit. If the Wait is enabled, it waits for the cluster, reports where the resources run, and
// fails if a resource has failed in the meantime and is not running.
func (w Wait) AfterEdit(ctx context.Context, env Env, ids []string, edit Edit) error {
	return w.AfterEditCheck(ctx, env, ids, edit, func(_, _ *Snapshot) report.List { return nil })
}

// AfterEditCheck is like AfterEdit, but also runs a caller-supplied check on the resulting state.
func (w Wait) AfterEditCheck(ctx context.Context, env Env, ids []string, edit Edit, check func(before, after *Snapshot) report.List) error {
	if !w.Enabled {
		return env.EditCIB(ctx, edit)
	}
	before, err := Observe(ctx, env)
	if err != nil {
		return err
	}
	if err := env.EditCIB(ctx, edit); err != nil {
		return err
	}
	after, err := w.Settle(ctx, env)
	if err != nil {
		return err
	}
	var reports report.List
	view := after.View()
	for _, id := range ids {
		reports = append(reports, RunningReport(id, view.ByRole(id)))
	}
	return env.Conclude(slices.Concat(reports, after.BrokenSince(before, ids), check(before, after)))
}

// Settle waits until the cluster is idle and returns its state.
func (w Wait) Settle(ctx context.Context, env Env) (*Snapshot, error) {
	if err := w.Applied(ctx, env); err != nil {
		return nil, err
	}
	return Observe(ctx, env)
}

// WaitApplied waits until the cluster is idle. A timeout of zero selects DefaultWaitTimeout.
func WaitApplied(ctx context.Context, env Env, timeout time.Duration) error {
	return Wait{Timeout: timeout}.Applied(ctx, env)
}

// Applied waits until the cluster is idle, and fails if the timeout expires first.
func (w Wait) Applied(ctx context.Context, env Env) error {
	timeout := w.Timeout
	seconds, note := int(timeout/time.Second), ""
	if timeout > 0 {
		note = fmt.Sprintf(" (timeout: %d %s)", seconds, report.Plural(seconds, "second"))
	}
	env.Report(report.NewInfo("WAIT_FOR_IDLE_STARTED", "Waiting for the cluster to apply configuration changes"+note+"...").
		With(report.Payload{"timeout": seconds}))
	timeout = cmp.Or(timeout, DefaultWaitTimeout)
	if idle, err := w.ignored.WaitIdle(ctx, env, timeout); err != nil || idle {
		return err
	}
	return Errorf("WAIT_FOR_IDLE_TIMED_OUT", nil,
		"waiting timeout: the cluster still has pending actions after %d seconds. See 'pcs status'%s",
		int(timeout/time.Second), PendingActions(ctx, env))
}

// PendingActions lists the actions that are still in progress, preceded by a newline. It returns "" if none are known.
func PendingActions(ctx context.Context, env Env) string {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return ""
	}
	pending := decisions.InProgress(doc, env.Clock())
	if len(pending) == 0 {
		return ""
	}
	return "\nPending: " + strings.Join(pending, "; ")
}

// Locate returns the nodes on which a resource is active.
func Locate(ctx context.Context, env Env, id string) (status.ByRole, error) {
	s, err := Observe(ctx, env)
	if err != nil {
		return nil, err
	}
	return s.View().ByRole(id), nil
}

// View returns the status of the cluster in this state.
func (s *Snapshot) View() *status.View { return status.FromModel(s.Cluster, s.Doc, s.now) }

// RunningReport returns the report that says where a resource is running.
func RunningReport(id string, where status.ByRole) report.Report {
	return report.NewInfo("RESOURCE_RUNNING_ON_NODES", where.Text(id)).
		With(report.Payload{"resource_id": id, "roles_with_nodes": where})
}
