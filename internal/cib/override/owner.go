package override

import (
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// Owner is the process of a command that has set overrides for as long as it runs, such as "pcs resource restart".
type Owner struct {
	Node string `json:"node"`
	// PID and StartTime are as in machine.Process. They are zero if the process is not visible to the node's daemon.
	PID       int    `json:"pid,omitempty"`
	StartTime string `json:"start_time,omitempty"`
}

// Step is the value of Expiry.Step.
type Step string

// The steps of a command's overrides.
const (
	// Claim makes the owner responsible for the disabled states and location constraints that the same request sets.
	Claim Step = "claim"
	// Release drops the owner's records. An override that is still in effect becomes permanent.
	Release Step = "release"
	// Abandon reports that the owner has exited without a Release. The DC then ends its overrides.
	Abandon Step = "abandon"
)

// WithOwner returns ops with owner as the Owner of each Step. A client cannot name an owner itself.
func WithOwner(ops []cib.Op, owner func() Owner) ([]cib.Op, error) {
	others, expiries, err := SplitExpiries(ops)
	for _, x := range expiries {
		if x.Step != "" {
			x.Owner = owner()
		}
		others = append(others, x.Op())
	}
	return others, err
}

// MarkRestart marks the Claim in an edit of d as a restart. It does nothing to an edit without a Claim.
func MarkRestart(d *cib.Document) {
	for _, x := range RequestedExpiries(d) {
		if x.IsRestart = true; x.Step == Claim {
			RequestExpiry(d, x)
		}
	}
}

// IsOwned reports whether the override ends with a command, instead of at a deadline.
func (r Record) IsOwned() bool { return r.Owner != Owner{} }

// applyStep returns the records after a step, and those that it has added, changed or removed. before and after are the
// configurations around the request.
func applyStep(records []Record, x Expiry, request txn.Request, before, after *configuration) (next, changed []Record) {
	if x.Step == Claim && x.Owner.Node != "" {
		record := Record{Owner: x.Owner, IsRestart: x.IsRestart, User: xmlText(request.User), Reason: xmlText(request.Reason)}
		changed = claimed(record, before, after)
		return append(records, changed...), changed
	}
	for _, r := range records {
		if r.IsOwned() && r.Owner == x.Owner {
			if changed = append(changed, r); x.Step == Release {
				continue
			}
			r.IsAbandoned = true
		}
		next = append(next, r)
	}
	return next, changed
}

// claimed returns a copy of r for each resource that a request has disabled, and for each location constraint that it has set.
func claimed(r Record, before, after *configuration) (records []Record) {
	var targets []OverrideTarget
	for _, r := range cib.Resources(after.doc) {
		targets = append(targets, OverrideTarget{Kind: Disable, Target: cib.ID(r)})
	}
	for _, e := range cib.Locations(after.doc) {
		t := OverrideTarget{Kind: Ban, Target: cib.Value(e, "rsc"), Node: cib.Value(e, "node")}
		if cib.ID(e) != banID(t) {
			t = OverrideTarget{Kind: Constraint, Target: cib.ID(e)}
		}
		targets = append(targets, t)
	}
	for _, t := range targets {
		r.OverrideTarget, r.Change, r.settings = t, after.doc.Version().Epoch, changedSettings(t, before, after)
		if len(r.settings) > 0 && r.retain(after) {
			records = append(records, r)
		}
	}
	return records
}

// OwnedPath is an XPath expression for the records that have an owner. If it selects nothing, no node has Owners.
const OwnedPath = "/cib/status/" + Tag + "/override[@owner-node]"

// Owners returns the owners on a node whose overrides are in effect and have not been abandoned.
func Owners(doc *cib.Document, node string) (owners []Owner) {
	for _, r := range Records(doc) {
		if r.IsOwned() && r.Owner.Node == node && !r.IsAbandoned && !slices.Contains(owners, r.Owner) {
			owners = append(owners, r.Owner)
		}
	}
	return owners
}

func readOwner(e *cib.Element) Owner {
	pid, _ := strconv.Atoi(cib.Value(e, "owner-pid"))
	return Owner{Node: cib.Value(e, "owner-node"), PID: pid, StartTime: cib.Value(e, "owner-start-time")}
}

// writeOwner adds the owner of r, if there is one, to the element of the record.
func (r Record) writeOwner(e *cib.Element) {
	if !r.IsOwned() {
		return
	}
	e.CreateAttr("owner-node", r.Owner.Node)
	e.CreateAttr("owner-pid", strconv.Itoa(r.Owner.PID))
	e.CreateAttr("owner-start-time", r.Owner.StartTime)
	if r.IsAbandoned {
		e.CreateAttr("abandoned", "true")
	}
	if r.IsRestart {
		e.CreateAttr("restart", "true")
	}
}
