package option

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/value"
)

// DefaultTimeout is the timeout of an operation that has none configured.
const DefaultTimeout = 20 * time.Second

// Timeout returns the timeout of an operation, or DefaultTimeout. v is the result of Reader.Operation.
func (v Values) Timeout() time.Duration {
	if ms, ok := value.Milliseconds(v.Get("timeout")); ok && ms > 0 {
		return time.Duration(ms) * time.Millisecond
	}
	return DefaultTimeout
}

// Operation returns the settings of the first operation with the given name in a primitive, at the Unix time now. In
// order of precedence, they come from the attributes of the <op> element, its meta attributes and op_defaults. An
// operation that is not configured gets only the defaults. Operation returns nil if no primitive has the given ID.
func (r *Reader) Operation(primitive, name string, now int64) Values {
	e := r.Find(primitive)
	if e == nil || e.Tag != "primitive" {
		return nil
	}
	e, _ = r.Primitive(e)
	env := &rule.Env{Now: now, Deref: r.Deref, Operation: &rule.Operation{Name: name},
		Resource: &rule.Resource{Class: cib.Value(e, "class"), Provider: cib.Value(e, "provider"), Type: cib.Value(e, "type")}}
	holds := func(e *cib.Element) bool { return rule.Holds(e, env) }
	var v Values
	if op := r.operation(e, name); op != nil {
		for _, a := range op.Attr {
			v.SetDefault(a.Key, a.Value)
		}
		r.Add(&v, op, cib.MetaAttributes, holds)
	}
	r.Add(&v, r.doc.Find("op_defaults"), cib.MetaAttributes, holds)
	return v
}

// HasActionParameters reports whether an operation of a primitive that does not recur has instance attributes.
func (r *Reader) HasActionParameters(primitive string) bool {
	e := r.Find(primitive)
	if e == nil || e.Tag != "primitive" {
		return false
	}
	e, _ = r.Primitive(e)
	return slices.ContainsFunc(r.Operations(e), func(op *cib.Element) bool {
		op = r.Deref(op)
		isRecurring := cib.Value(op, "name") == "monitor" && strings.ContainsAny(cib.Value(op, "interval"), "123456789")
		return !isRecurring && op.SelectElement(cib.InstanceAttributes) != nil
	})
}

func (r *Reader) operation(primitive *cib.Element, name string) *cib.Element {
	for _, op := range r.Operations(primitive) {
		if op = r.Deref(op); cib.Value(op, "name") == name {
			return op
		}
	}
	return nil
}
