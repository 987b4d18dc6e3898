package override

import (
	"encoding/json"
	"fmt"
	"slices"

	"gpcs/internal/cib"
)

// OverrideTarget identifies an override, such as the standby of one node.
type OverrideTarget struct {
	Kind   string `json:"kind"`
	Target string `json:"target,omitempty"` // node name or resource ID
	Node   string `json:"node,omitempty"`   // for a ban, the node that the resource is banned from
}

// Expiry tells the DC to end an override after a time. If Seconds is 0, it cancels the expiry and keeps the override.
// If Step is set, it applies to the overrides of Owner instead.
type Expiry struct {
	OverrideTarget
	Seconds int64 `json:"seconds,omitempty"`
	Step    Step  `json:"step,omitempty"`
	Owner   Owner `json:"owner,omitzero"`
	// IsRestart applies to a Claim; see MarkRestart.
	IsRestart bool `json:"restart,omitempty"`
}

// RequestExpiry attaches an expiry to an edit of d. The client that submits the edit sends it as an operation. A later
// expiry for the same override replaces it.
func RequestExpiry(d *cib.Document, x Expiry) {
	var ops []cib.Op
	for _, old := range RequestedExpiries(d) {
		if old.OverrideTarget != x.OverrideTarget {
			ops = append(ops, old.Op())
		}
	}
	d.SetAttachedOps(append(ops, x.Op()))
}

// RequestedExpiries returns the expiries that RequestExpiry attached to d, or to a Document that d was copied from.
func RequestedExpiries(d *cib.Document) []Expiry {
	_, expiries, _ := SplitExpiries(d.AttachedOps()) // RequestExpiry has encoded them
	return expiries
}

// Expire is the kind of an operation that carries an Expiry, as JSON in Op.XML. Only Apply accepts it. Any other way
// to apply the request therefore fails, and does not begin an override that would never end.
const Expire cib.OpKind = "expire"

// Op returns the operation that carries x.
func (x Expiry) Op() cib.Op {
	data, _ := json.Marshal(x) // strings and numbers can always be encoded
	return cib.Op{Kind: Expire, XML: string(data)}
}

// SplitExpiries separates the expiries in ops from the other operations.
func SplitExpiries(ops []cib.Op) (others []cib.Op, expiries []Expiry, err error) {
	if !slices.ContainsFunc(ops, func(op cib.Op) bool { return op.Kind == Expire }) {
		return ops, nil, nil
	}
	for _, op := range ops {
		if op.Kind != Expire {
			others = append(others, op)
			continue
		}
		var x Expiry
		if err := json.Unmarshal([]byte(op.XML), &x); err != nil {
			return nil, nil, cib.Invalid(fmt.Errorf("decode expiry: %w", err))
		}
		expiries = append(expiries, x)
	}
	return others, expiries, nil
}
