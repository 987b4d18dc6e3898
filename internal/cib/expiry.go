package cib

import (
	"encoding/json"
	"fmt"
	"slices"
)

// OverrideTarget identifies an override, such as the standby of one node. Package cib/override defines the kinds.
type OverrideTarget struct {
	Kind   string `json:"kind"`
	Target string `json:"target,omitempty"` // node name or resource ID
	Node   string `json:"node,omitempty"`   // for a ban, the node that the resource is banned from
}

// Expiry tells the DC to end an override after a time. If Seconds is 0, it cancels the expiry and keeps the override.
type Expiry struct {
	OverrideTarget
	Seconds int64 `json:"seconds,omitempty"`
}

// RequestExpiry records an expiry that belongs to an edit of d. The expiry is not part of the XML. The client that
// submits the edit sends it as an operation. A later expiry for the same override replaces it.
func (d *Document) RequestExpiry(x Expiry) {
	others := slices.DeleteFunc(slices.Clone(d.expiries), func(old Expiry) bool { return old.OverrideTarget == x.OverrideTarget })
	d.expiries = append(others, x)
}

// RequestedExpiries returns the expiries that RequestExpiry recorded in d, or in a Document that d was copied from.
func (d *Document) RequestedExpiries() []Expiry { return d.expiries }

// Expire is the kind of an operation that carries an Expiry, as JSON in Op.XML. Only override.Apply accepts it. A DC of
// an earlier release therefore rejects the whole request, and does not begin an override that would never end.
const Expire OpKind = "expire"

// Op returns the operation that carries x.
func (x Expiry) Op() Op {
	data, _ := json.Marshal(x) // strings and numbers can always be encoded
	return Op{Kind: Expire, XML: string(data)}
}

// SplitExpiries separates the expiries in ops from the other operations.
func SplitExpiries(ops []Op) (others []Op, expiries []Expiry, err error) {
	if !slices.ContainsFunc(ops, func(op Op) bool { return op.Kind == Expire }) {
		return ops, nil, nil
	}
	for _, op := range ops {
		if op.Kind != Expire {
			others = append(others, op)
			continue
		}
		var x Expiry
		if err := json.Unmarshal([]byte(op.XML), &x); err != nil {
			return nil, nil, invalidError{fmt.Errorf("decode expiry: %w", err)}
		}
		expiries = append(expiries, x)
	}
	return others, expiries, nil
}
