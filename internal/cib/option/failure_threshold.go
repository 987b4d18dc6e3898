package option

import (
	"cmp"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/value"
)

// FailureThreshold is the operation option that makes a recurring monitor fail only after several consecutive
// failures. It is stored as a meta attribute, because Pacemaker's schema has no such attribute on an op element.
const FailureThreshold = "failure-threshold"

var failureThresholds = strict.Count{Min: 1}

// ParseFailureThreshold returns the value of FailureThreshold. A missing or invalid value counts as 1.
func ParseFailureThreshold(text string) int {
	if n, ok := failureThresholds.Parse(text); ok {
		return n
	}
	return 1
}

// MonitorFailureThreshold returns the FailureThreshold of a resource instance's recurring monitor at the Unix time now.
// A resource without a definition of its own, such as the container of a bundle, gets the value from op_defaults.
func (r *Reader) MonitorFailureThreshold(instance string, agent rule.Resource, intervalMS, now int64) int {
	env := &rule.Env{Now: now, Deref: r.Deref, Resource: &agent,
		Operation: &rule.Operation{Name: "monitor", IntervalMS: intervalMS}}
	holds := func(e *cib.Element) bool { return rule.Holds(e, env) }
	var v Values
	id, _, _ := strings.Cut(instance, ":")
	if e := cmp.Or(r.Find(instance), r.Find(id)); cib.IsTag(e, "primitive") {
		e, _ = r.Primitive(e)
		r.Add(&v, r.monitor(e, intervalMS), cib.MetaAttributes, holds)
	}
	r.Add(&v, r.doc.Find("op_defaults"), cib.MetaAttributes, holds)
	return ParseFailureThreshold(v.Get(FailureThreshold))
}

// monitor returns the op element of a primitive's enabled monitor with the given interval, or nil.
func (r *Reader) monitor(primitive *cib.Element, intervalMS int64) *cib.Element {
	for _, op := range r.Operations(primitive) {
		op = r.Deref(op)
		ms, _ := value.Milliseconds(cib.Value(op, "interval"))
		if cib.Value(op, "name") == "monitor" && ms == intervalMS && value.BoolOr(cib.Value(op, "enabled"), true) {
			return op
		}
	}
	return nil
}
