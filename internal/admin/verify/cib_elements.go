package verify

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// checkElements checks the references, rules and name-value pairs in e, which can occur anywhere in the configuration.
func (v *verifier) checkElements(e *cib.Element) {
	if ref := cib.Value(e, "id-ref"); ref != "" && v.read.Deref(e) == e {
		v.errorf("A <%s> element has no effect, because its id-ref '%s' does not name another <%[1]s>", e.Tag, ref)
	}
	switch e.Tag {
	case "primitive":
		if id := cib.TemplateID(e); id != "" && !cib.IsTag(v.read.Find(id), "template") {
			v.errorf("Resource %s refers to '%s', which is not a template", cib.ID(e), id)
		}
	case "nvpair":
		if strings.EqualFold(cib.PairValue(e), "#default") {
			v.warnf("The value '#default' in %s is deprecated. Remove the setting instead", cib.ID(e))
		}
	case "expression":
		v.checkExpression(e)
	case "date_expression":
		v.checkDateExpression(e)
	case "op_expression":
		if text := cib.Value(e, "interval"); text != "" {
			if _, ok := value.Milliseconds(text); !ok {
				v.errorf("Expression %s is never true, because '%s' is not an interval", cib.ID(e), text)
			}
		}
	case "op", "op_defaults":
		if e.FindElement(".//expression") != nil {
			v.warnf("Node attribute expressions in <%s> are deprecated", e.Tag)
		}
	}
	for _, child := range e.ChildElements() {
		v.checkElements(child)
	}
}

// checkExpression reports a node attribute expression whose value does not fit its operation.
func (v *verifier) checkExpression(e *cib.Element) {
	operation := cib.Value(e, "operation")
	switch needsValue, hasValue := !isOneOf(operation, "defined", "not_defined"), e.SelectAttr("value") != nil; {
	case needsValue && !hasValue:
		v.errorf("Expression %s is invalid, because the operation %s needs a value", cib.ID(e), operation)
	case hasValue && !needsValue:
		v.errorf("Expression %s is invalid, because the operation %s does not take a value", cib.ID(e), operation)
	}
}

// checkDateExpression reports the dates, durations and ranges in e that cannot be parsed.
func (v *verifier) checkDateExpression(e *cib.Element) {
	for _, name := range []string{"start", "end"} {
		if text := cib.Value(e, name); text != "" && !v.isDate(text) {
			v.errorf("Expression %s is invalid, because %s='%s' is not a date", cib.ID(e), name, text)
		}
	}
	for _, child := range e.ChildElements() {
		for _, a := range child.Attr {
			numbers := []string{a.Value}
			if child.Tag == "date_spec" && a.Value != "-" { // a range may lack one of its bounds
				numbers = slices.DeleteFunc(strings.SplitN(a.Value, "-", 2), func(bound string) bool { return bound == "" })
			}
			isInvalid := slices.ContainsFunc(numbers, func(n string) bool { return n == "-" || strings.Trim(n, "+-0123456789 ") != "" })
			if a.Key != "id" && a.Key != "id-ref" && isInvalid {
				v.errorf("Expression %s is invalid, because %s='%s' in its %s is not numeric", cib.ID(e), a.Key, a.Value, child.Tag)
			}
		}
	}
}

func (v *verifier) isDate(text string) bool {
	_, ok := value.Date(text, time.Unix(v.cluster.Now, 0).UTC())
	return ok
}
