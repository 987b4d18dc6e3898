package command

import (
	"context"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/service"
)

const codeOutageLikely = "OUTAGE_LIKELY"

// ThreatWarnings warns about each working service that a known fault would take down after a change from before to after.
func ThreatWarnings(ctx context.Context, env Env, before, after *cib.Document) (warnings report.List) {
	if !service.CanHaveThreats(before) {
		return nil
	}
	for _, f := range service.Threats(service.Cluster{CIB: before, Now: env.Clock(), StartObstacles: knownObstacles(ctx, env)}, after) {
		code := Choose(f.Code == finding.SlotAtRisk, "POSTGRESQL_SLOT_AT_RISK", codeOutageLikely)
		warnings = append(warnings, report.NewWarning(code, f.Statement()+". To fix that, "+f.Fix).With(report.Payload{"service": f.Resource}))
	}
	return warnings
}

func knownObstacles(ctx context.Context, env Env) []api.StartObstacle {
	if env.DryRunOnFile() {
		return nil
	}
	state, _ := env.LocalState(ctx) // a warning must not make a command fail
	return state.StartObstacles
}

// WarnAboutEvent warns about the services that a known fault would take down after an event. A plan warns when it simulates the event.
func WarnAboutEvent(ctx context.Context, env Env, event decisions.Event) {
	if env.DryRun() {
		return
	}
	if before, err := env.LiveCIB(ctx); err == nil && service.CanHaveThreats(before) { // otherwise cluster services do not run here
		after := before.Copy()
		event(after, env.Clock())
		env.Advise(append(ThreatWarnings(ctx, env, before, after), UnloggedTableWarnings(ctx, env, before, after)...)...)
	}
}

// WarnAboutObstacles warns about each of the running instances that could not start again. If mayMove is true, that includes the
// starts on other nodes.
func WarnAboutObstacles(ctx context.Context, env Env, running Instances, mayMove bool) {
	for _, o := range service.Obstacles(knownObstacles(ctx, env)) {
		if slices.ContainsFunc(running, func(i Instance) bool { return i.Primitive == o.Resource && (mayMove || i.Node == o.Node) }) {
			env.Advise(report.NewWarning(codeOutageLikely, "This will probably cause an outage: "+service.DescribeObstacle(o)+
				". To fix that, "+service.ObstacleRemedy(o)).With(report.Payload{"resource_id": o.Resource, "node": o.Node}))
		}
	}
}
