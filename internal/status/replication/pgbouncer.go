package replication

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
)

// checkPgBouncers reports what would keep a pause from protecting the transactions of the configured PgBouncers.
func (r *reader) checkPgBouncers() {
	if r.model.Params(r.resource, nil).Get(postgresql.PgBouncerParameter) == "" {
		return
	}
	id := r.db.ID
	for _, i := range r.db.Instances {
		status := r.cluster.Node(i.Node).Status
		if status.Unresumed != "" {
			r.report(Problem{Kind: PgBouncerUnusable, Node: i.Node,
				Summary: fmt.Sprintf("PgBouncer may still be paused, so the clients of %s may be waiting", id),
				Detail:  fmt.Sprintf("%s has failed to resume %s, and keeps trying", i.Node, printable.Line(status.Unresumed)),
				Steps:   []string{"run RESUME on PgBouncer's admin console, and check that the nodes can connect to its port"}})
		} else if problem := status.PgBouncerProblem; problem != "" {
			r.report(Problem{Kind: PgBouncerUnusable, Node: i.Node,
				Summary: fmt.Sprintf("%s cannot pause or resume PgBouncer from %s", id, i.Node),
				Detail:  printable.Line(problem),
				Steps: []string{"correct that in PgBouncer or in the parameter " + postgresql.PgBouncerParameter +
					". PgBouncer needs gpcs in admin_users, and the line in ~postgres/gpcs/" + id +
					"/pgbouncer-user.txt in its auth_file"}})
		}
	}
	for _, address := range postgresql.NetworkResources(r.model, id) {
		if step := r.orderAfterDemotion(address); step != "" {
			r.report(Problem{Kind: PgBouncerUnusable,
				Summary: fmt.Sprintf("A switchover of %s can fail transactions of PgBouncer", id),
				Detail:  address.ID + " can stop before the running transactions have ended", Steps: []string{step}})
			return
		}
	}
}

// orderAfterDemotion returns the step that makes a resource stop after the demotion, or "" if it already does.
func (r *reader) orderAfterDemotion(address *model.Resource) string {
	step := fmt.Sprintf("pcs constraint order demote %s then stop %s kind=Optional symmetrical=false",
		r.db.Clone, address.Top().ID)
	for _, e := range cib.SectionEntries(r.model.Document(), "constraints", "rsc_order") {
		k := cib.ReadConstraint(e)
		if k.First != r.db.Clone || !slices.Contains([]string{address.ID, address.Top().ID}, k.Then) {
			continue
		}
		switch {
		case k.FirstAction.Text == "promote" && value.BoolOr(k.Symmetrical, true): // both orders would form a cycle
			return fmt.Sprintf("create the constraint %s again with symmetrical=false, because it stops %s first",
				k.ID, k.Then)
		case k.FirstAction.Text == "demote" && k.ThenAction.Text == "stop":
			step = ""
		}
	}
	return step
}
