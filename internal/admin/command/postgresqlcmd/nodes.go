package postgresqlcmd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/database"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
)

// This file inspects and prepares the PostgreSQL servers that a database is to consist of.

// databaseServers gives access to one server on each node.
type databaseServers struct {
	env     command.Env
	request api.DatabaseRequest
}

func serversOf(env command.Env, n database.New) databaseServers {
	if outer, ok := command.OutsideBatch(env); ok { // a batch may inspect, and its plan has no steps
		env = outer
	}
	get := func(name string) string { value, _ := n.Params.Get(name); return value }
	return databaseServers{env,
		api.DatabaseRequest{Resource: n.ID, PGData: get("pgdata"), BinDir: get("bindir"), User: get("system_user")}}
}

// inspect returns a finding for each node, also for one that cannot be inspected.
func (s databaseServers) inspect(ctx context.Context, c *model.Cluster, nodes []string) []database.Finding {
	findings := make([]database.Finding, len(nodes))
	var requests sync.WaitGroup
	for i, node := range nodes {
		f := &findings[i]
		f.Node = node
		switch target, err := command.DatabaseNode(ctx, s.env, node); {
		case !c.Node(node).Online:
			f.Skipped = "it is offline"
		case err != nil:
			f.Skipped = err.Error()
		default:
			requests.Go(func() {
				f.Installation, err = target.InspectDatabase(ctx, s.request)
				if failure := (*client.Failure)(nil); errors.As(err, &failure) && failure.Status == http.StatusNotFound {
					f.Skipped = "it runs an earlier release of gpcs"
					if !s.request.Existing {
						f.Skipped += ", which ignores from= and may take an unused database for data"
					}
				} else if err != nil {
					f.Skipped = client.Reason(err)
				}
			})
		}
	}
	requests.Wait()
	return findings
}

func newFinding(env command.Env, code, text string) report.Report {
	if env.DryRun() { // a preview omits info reports
		return report.NewWarning(code, text)
	}
	return report.NewInfo(code, text)
}

// reportFindings describes the servers that were inspected.
func reportFindings(env command.Env, findings []database.Finding) {
	for _, f := range findings {
		if f.Skipped == "" && f.Problem == "" {
			env.Report(newFinding(env, "POSTGRESQL_FOUND", f.String()).With(report.Payload{"node": f.Node, "installation": f.Installation}))
		}
	}
}

// reportPlan says what would happen to their data.
func reportPlan(env command.Env, plan database.Plan) {
	if plan.Node != "" {
		env.Report(newFinding(env, "POSTGRESQL_SOURCE", "The data on "+plan.Node+" becomes the database").With(report.Payload{"node": plan.Node}))
	}
	for _, text := range slices.Concat(plan.Warnings, plan.Losses) {
		env.Advise(report.NewWarning("POSTGRESQL_NOTE", text))
	}
}

// send runs an action that changes the server on a node.
func (s databaseServers) send(ctx context.Context, node string, request api.DatabaseRequest) (postgresql.Installation, error) {
	target, err := command.DatabaseNode(ctx, s.env, node)
	if err != nil {
		return postgresql.Installation{}, err
	}
	return target.PrepareDatabase(ctx, request)
}

// prepare runs one step of a plan.
func (s databaseServers) prepare(ctx context.Context, step database.Step) error {
	description := cmp.Or(step.Description(), "store the new record")
	return s.env.RunStep(ctx, description, []string{step.Node}, func() error {
		s.env.Report(report.NewInfo(codeDatabaseProgress, "Preparing "+step.Node+": "+description))
		request := s.request
		request.MoveAside, request.System = step.MovesAside, step.System
		result, err := s.send(ctx, step.Node, request)
		if err != nil {
			return command.Errorf(codeDatabaseFailed, report.Payload{"resource_id": request.Resource, "node": step.Node},
				"cannot prepare %s: %s", step.Node, client.Reason(err))
		}
		if result.MovedTo != "" {
			s.env.Report(report.NewInfo(codeDatabaseProgress, step.Node+": the old data is now in "+result.MovedTo))
		}
		return nil
	})
}
