package clustercmd

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/stopmark"
)

// databaseStopTimeout keeps a cluster that never becomes idle from preventing its destruction. It exceeds the default timeouts of a
// demotion and a stop.
const databaseStopTimeout = 5 * time.Minute

// deleteDatabases deletes the PostgreSQL databases while the cluster can still release their primaries.
func deleteDatabases(ctx context.Context, env command.Env, doc *cib.Document) {
	ids := dbrecord.Primitives(doc)
	if len(ids) == 0 || env.DryRun() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, databaseStopTimeout)
	defer cancel()
	err := command.StopBeforeDelete(ctx, env, command.DeletingEdit{Kind: stopmark.StopsDependents, DeletesUnmanaged: true,
		Edit: command.Quietly(func(doc *cib.Document) report.List { return resource.Delete(doc, ids, resource.Deletion{Force: true}) })})
	if err == nil {
		return
	}
	for _, id := range ids {
		env.Report(report.NewWarning(command.CodeNotReleased, fmt.Sprintf("'%s' could not be deleted first, so none of its servers "+
			"accepts writes outside the cluster. %s", id, command.ReleaseAdvice(doc, id, env.Clock()))).With(report.Payload{"resource_id": id}))
	}
}

// recordReadTimeout keeps a daemon that does not respond from preventing the destruction of its node.
const recordReadTimeout = 5 * time.Second

// WarnOfUnreleasedDatabases names the last primary of each PostgreSQL database before a destruction that releases none. It
// reads the saved CIB if cluster services are stopped on this node. The destruction deletes that CIB, and with it the record.
func WarnOfUnreleasedDatabases(ctx context.Context, env command.Env) {
	if env.DryRunOnFile() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, recordReadTimeout)
	defer cancel()
	doc, err := env.LiveCIB(ctx)
	if err != nil {
		if doc, err = nodefacts.SavedCIB(env.RootDir()); err != nil || doc == nil {
			return
		}
	}
	for _, id := range dbrecord.Primitives(doc) {
		text := fmt.Sprintf("This command does not prepare a server of '%s' to start outside the cluster. ", id)
		payload := report.Payload{"resource_id": id}
		if record, err := postgresql.ParseRecord(postgresql.RecordText(doc, id)); err != nil || !record.HasPrimary() {
			text += "This node's CIB names no last primary. "
		} else {
			text += fmt.Sprintf("Its last primary is %s, unless the cluster promotes or has promoted another node while this "+
				"node is stopped. ", record.Primary)
			payload["node"] = record.Primary
		}
		env.Advise(report.NewWarning(command.CodeNotReleased, printable.Line(text+command.ReleaseAdvice(doc, id, env.Clock()))).With(payload))
	}
}
