package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/database"
	"gpcs/internal/admin/switchover"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/service"
)

// This file finds out whether a planned change of a PostgreSQL primary would empty unlogged tables.

// CodeUnloggedTables is the code of the warnings about unlogged tables.
const CodeUnloggedTables = "POSTGRESQL_UNLOGGED_TABLES"

// primaryInspectTimeout is short, because the command may be meant to evacuate a node that does not respond.
const primaryInspectTimeout = 5 * time.Second

// DatabaseRequestFor returns the request that selects the server of a database on one of its nodes.
func DatabaseRequestFor(d *database.Database) api.DatabaseRequest {
	params, _ := d.Locate(nil)
	get := func(name string) string { value, _ := params.Get(name); return value }
	return api.DatabaseRequest{Resource: d.Primitive, PGData: get("pgdata"), BinDir: get("bindir"), User: get("system_user")}
}

// InspectPrimary asks the node of a database's running primary what a restart or a demotion would do to it.
func InspectPrimary(ctx context.Context, env Env, d *database.Database) (found postgresql.Installation, err error) {
	if env.DryRunOnFile() {
		return found, errors.New("the CIB is a file")
	}
	target, err := DatabaseNode(ctx, env, d.Primary())
	if err != nil {
		return found, err
	}
	ctx, cancel := context.WithTimeout(ctx, primaryInspectTimeout)
	defer cancel()
	found, err = target.InspectDatabase(ctx, DatabaseRequestFor(d))
	switch {
	case err != nil:
		return found, errors.New(client.Reason(err))
	case !found.IsManaged:
		return found, errors.New("its agent does not report them")
	}
	return found, nil
}

// UnloggedTableWarning returns a warning if another primary would, or might, lack rows of unlogged tables. isCertain is false
// if the primary cannot be inspected.
func UnloggedTableWarning(ctx context.Context, env Env, d *database.Database) (warnings report.List, isCertain bool) {
	if env.DryRunOnFile() {
		return nil, false
	}
	found, err := InspectPrimary(ctx, env, d)
	text := fmt.Sprintf("The unlogged tables of '%s' are emptied when the primary moves away from %s, because PostgreSQL does not "+
		"replicate them. To keep their rows, run ALTER TABLE ... SET LOGGED before the primary moves", d.Primitive, d.Primary())
	if err != nil {
		text = fmt.Sprintf("If '%s' has unlogged tables, they are emptied when the primary moves. %s was not checked for them: %v",
			d.Primitive, d.Primary(), err)
	} else if found.UnloggedBytes == 0 {
		return nil, true
	}
	return report.List{report.NewWarning(CodeUnloggedTables, text).With(report.Payload{"resource_id": d.Primitive})}, err == nil
}

// WarnAboutUnloggedTables reports that warning for each running primary that is about to be moved or killed.
func WarnAboutUnloggedTables(ctx context.Context, env Env, now *Snapshot, isAffected func(*database.Database) bool) {
	for _, d := range database.WithPrimary(now.Cluster) {
		if isAffected(d) {
			warnings, _ := UnloggedTableWarning(ctx, env, d)
			env.Advise(warnings...)
		}
	}
}

// UnloggedTableWarnings returns those warnings for each primary that a change from before to after moves. It must be called
// before the change takes effect. A switchover has its own check.
func UnloggedTableWarnings(ctx context.Context, env Env, before, after *cib.Document) (warnings report.List) {
	if !service.CanHaveThreats(before) {
		return nil
	}
	for _, d := range database.MovedPrimaries(before, after, env.Clock().Unix()) {
		if len(switchover.ConstraintIDs(after, d.Top)) == 0 {
			more, _ := UnloggedTableWarning(ctx, env, d)
			warnings = append(warnings, more...)
		}
	}
	return warnings
}
