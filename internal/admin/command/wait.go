package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/engine/explain"
	"gpcs/internal/report"
	"gpcs/internal/status"
)

// LongestWait is the timeout of a wait for which the user gave none.
const LongestWait = time.Hour

// Wait tells an operation to wait until the cluster has applied the change. The zero value does not wait.
type Wait struct {
	Enabled bool
	Timeout time.Duration // zero selects LongestWait
}

// WaitFor returns the Wait for a timeout. A negative timeout does not wait.
func WaitFor(timeout time.Duration) Wait {
	return Wait{Enabled: timeout >= 0, Timeout: max(timeout, 0)}
}

// Await waits for the cluster and reports where the resources run. If running is not nil, a resource in the other
// state is an error. Await does nothing if the Wait is not enabled.
func (w Wait) Await(ctx context.Context, env Env, ids []string, running *bool) error {
	if !w.Enabled {
		return nil
	}
	if err := WaitApplied(ctx, env, w.Timeout); err != nil || len(ids) == 0 {
		return err
	}
	view, err := readView(ctx, env)
	if err != nil {
		return err
	}
	var reports report.List
	for _, id := range ids {
		where := view.ByRole(id)
		r := runningReport(id, where)
		if running != nil && *running != (len(where.Nodes(false)) > 0) {
			r.Severity = report.Error
		}
		reports = append(reports, r)
	}
	return env.Conclude(reports)
}

// afterEdit applies an edit, waits for the cluster and reports where the resources run.
func (w Wait) afterEdit(ctx context.Context, env Env, ids []string, edit Edit) error {
	if err := env.EditCIB(ctx, edit); err != nil {
		return err
	}
	return w.Await(ctx, env, ids, nil)
}

// WaitApplied waits until the cluster is idle. A timeout of zero selects LongestWait.
func WaitApplied(ctx context.Context, env Env, timeout time.Duration) error {
	seconds, note := int(timeout/time.Second), ""
	if timeout > 0 {
		note = fmt.Sprintf(" (timeout: %d %s)", seconds, report.Plural(seconds, "second"))
	}
	env.Say(report.NewInfo("WAIT_FOR_IDLE_STARTED", "Waiting for the cluster to apply configuration changes"+note+"...").
		With(report.Payload{"timeout": seconds}))
	timeout = cmp.Or(timeout, LongestWait)
	if idle, err := env.WaitIdle(ctx, timeout); err != nil || idle {
		return err
	}
	return Errorf("WAIT_FOR_IDLE_TIMED_OUT", nil,
		"waiting timeout: the cluster still has something to do after %d seconds, see 'pcs status'%s",
		int(timeout/time.Second), PendingActions(ctx, env))
}

// PendingActions returns a newline and the actions that are still in progress, or "" if none are known.
func PendingActions(ctx context.Context, env Env) string {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return ""
	}
	pending := explain.Underway(doc, env.Clock())
	if len(pending) == 0 {
		return ""
	}
	return "\nNot done yet: " + strings.Join(pending, "; ")
}

func readView(ctx context.Context, env Env) (*status.View, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return status.New(doc, env.Clock())
}

// locate returns the nodes on which a resource is active.
func locate(ctx context.Context, env Env, id string) (status.ByRole, error) {
	view, err := readView(ctx, env)
	if err != nil {
		return nil, err
	}
	return view.ByRole(id), nil
}

func runningReport(id string, where status.ByRole) report.Report {
	return report.NewInfo("RESOURCE_RUNNING_ON_NODES", where.Text(id)).
		With(report.Payload{"resource_id": id, "roles_with_nodes": where})
}
