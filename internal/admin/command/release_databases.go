package command

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api/client"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
)

// The codes of the reports about the last primary of a deleted database.
const (
	CodeReleased    = "POSTGRESQL_RELEASED"
	CodeNotReleased = "POSTGRESQL_NOT_RELEASED"
)

// ReleaseAdvice returns the sentence that ends a warning with CodeNotReleased. doc must still have the database.
func ReleaseAdvice(doc *cib.Document, primitive string, now time.Time) string {
	line := NewLine("postgresql", "release", primitive).Pairs("", serverLocations(doc, now)[primitive])
	return fmt.Sprintf("To get a writable server afterwards, run '%s' on the node with the latest data", line)
}

// serverLocations returns, by the ID of each database, those parameters that locate its servers and are set.
func serverLocations(doc *cib.Document, now time.Time) map[string]edit.Pairs {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return nil // the cluster cannot run that configuration
	}
	locations := map[string]edit.Pairs{}
	for _, r := range postgresql.Resources(c) {
		var params edit.Pairs
		for _, name := range []string{"pgdata", "bindir", "system_user"} {
			if value := c.Params(r, nil).Get(name); value != "" {
				params = params.With(name, value)
			}
		}
		locations[r.ConfiguredID()] = params
	}
	return locations
}

// isRenamed reports whether a change that deletes a database adds one with the same servers.
func isRenamed(primitive string, before, after *cib.Document, now time.Time) bool {
	old := serverLocations(before, now)
	for id, location := range serverLocations(after, now) {
		if _, existed := old[id]; !existed && slices.Equal(location, old[primitive]) {
			return true
		}
	}
	return false
}

// releaseLevel is the first feature level whose agent releases a primary.
const releaseLevel = 9

// ReleaseDatabases lets the last primary of each database that a stored change has deleted start outside the cluster. It
// returns no errors, because the change has succeeded.
func ReleaseDatabases(ctx context.Context, env Env, before, after *cib.Document) (out report.List) {
	deleted := slices.DeleteFunc(dbrecord.Primitives(before), func(id string) bool { return slices.Contains(dbrecord.Primitives(after), id) })
	if len(deleted) == 0 {
		return nil
	}
	c, err := model.Unpack(before.Copy(), env.Clock().Unix())
	if err != nil {
		return nil // the cluster cannot have run that configuration
	}
	for _, r := range postgresql.Resources(c) {
		state, _ := postgresql.ReadCluster(c, r.ConfiguredID()) // a damaged record names no primary
		hadPrimary := slices.Contains(deleted, state.Primitive) && state.Record.HasPrimary()
		if hadPrimary && !isRenamed(state.Primitive, before, after, env.Clock()) {
			out = append(out, deletedDatabase{state, env, c, r}.release(ctx))
		}
	}
	return out
}

// deletedDatabase is a database as it was before its deletion.
type deletedDatabase struct {
	postgresql.Cluster
	env      Env
	model    *model.Cluster
	resource *model.Resource
}

func (d deletedDatabase) advice() string {
	return ReleaseAdvice(d.model.Document(), d.Primitive, d.env.Clock())
}

func (d deletedDatabase) release(ctx context.Context) report.Report {
	primary := d.Record.Primary
	payload := report.Payload{"resource_id": d.Primitive, "node": primary}
	if d.HasRunningPrimary() && d.Node(primary).IsUnmanaged {
		return report.NewWarning(CodeNotReleased, fmt.Sprintf("The last known primary of '%s' is %s, but the cluster is not managing it. It can "+
			"be started as a writable server only if it is still running when the cluster stops it. %s", d.Primitive, primary, d.advice())).With(payload)
	}
	if d.HasRunningPrimary() && d.Quorate { // the agent releases it
		text := fmt.Sprintf("The data of '%s' is on its primary %s. The other servers stay read-only. Once the cluster has stopped "+
			"the primary, you can start it as a writable server", d.Primitive, primary)
		if state, err := d.env.LocalState(ctx); err == nil && state.View.Level < releaseLevel {
			text += ", unless " + primary + " runs an earlier release of gpcs"
		}
		return report.NewInfo(CodeReleased, text).With(payload)
	}
	result, err := d.releaseStopped(ctx)
	if err != nil {
		return report.NewWarning(CodeNotReleased, printable.Line(fmt.Sprintf("The last primary of '%s' was %s, but it cannot be "+
			"started as a writable server: %s. %s", d.Primitive, primary, client.Reason(err), d.advice()))).With(payload)
	}
	text := fmt.Sprintf("The data of '%s' is on its last primary %s. The other servers stay read-only. %s",
		d.Primitive, primary, result.StartAdvice(primary))
	return report.NewInfo(CodeReleased, printable.Line(text)).With(payload)
}

func (d deletedDatabase) releaseStopped(ctx context.Context) (postgresql.Release, error) {
	last, others := d.Record.String(), map[string]postgresql.Release{}
	for _, n := range d.Nodes {
		if n.Name == d.Record.Primary {
			continue
		}
		// The primary decides whether it can do without the report of a node.
		if result, err := d.send(ctx, n, postgresql.ActionLeave, postgresql.Deletion{Record: last}); err == nil {
			others[n.Name] = result
		}
	}
	return d.send(ctx, d.Node(d.Record.Primary), postgresql.ActionRelease, postgresql.Deletion{Record: last, Others: others})
}

func (d deletedDatabase) send(ctx context.Context, n postgresql.Node, step string, deletion postgresql.Deletion) (result postgresql.Release, err error) {
	if !n.Online {
		return result, errors.New("it is offline")
	}
	target, err := DatabaseNode(ctx, d.env, n.Name)
	if err != nil {
		return result, err
	}
	get := d.model.Params(d.resource, d.model.Node(n.Name)).Get
	result, err = target.ReleaseDatabase(ctx, client.ReleaseRequest{Resource: d.Primitive, PGData: get("pgdata"), BinDir: get("bindir"),
		User: get("system_user"), Step: step, Deletion: deletion})
	if failure, ok := errors.AsType[*client.Failure](err); ok && failure.Status == http.StatusNotFound {
		err = errors.New("it runs an earlier release of gpcs")
	}
	return result, err
}
