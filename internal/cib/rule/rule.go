package rule

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// Env is the context in which a rule is evaluated. If it has no node, resource or operation, expressions about them are
// false.
type Env struct {
	Now       int64                                      // Unix time; see SetZone
	Attribute func(name string) (string, bool)           // looks up a node attribute, including built-in ones such as #uname
	Reference func(source, name string) (string, bool)   // looks up a "param" or "meta" value; if nil, the literal is used
	Resource  *Resource                                  // for rsc_expression
	Operation *Operation                                 // for op_expression
	Match     []string                                   // submatches of rsc-pattern, for %0 to %9
	Deref     func(e *cib.Element) (target *cib.Element) // follows id-ref
	Recheck   func(at int64)                             // called with each Unix time at which the result may change
}

// Resource is the resource that an rsc_expression is matched against.
type Resource struct{ Class, Provider, Type string }

// Operation is the operation that an op_expression is matched against.
type Operation struct {
	Name       string
	IntervalMS int64
}

// Holds reports whether a rule is true in env. An empty rule is true, unless its boolean-op is "or".
func Holds(rule *cib.Element, env *Env) bool {
	rule = env.deref(rule)
	or := strings.EqualFold(rule.SelectAttrValue("boolean-op", "and"), "or")
	known := false
	for _, e := range rule.ChildElements() {
		holds, isExpression := env.expression(e)
		if !isExpression {
			continue
		}
		if holds == or {
			return or
		}
		known = true
	}
	return !or && (known || len(rule.ChildElements()) == 0)
}

// expression evaluates one child of a rule. ok is false if e is neither an expression nor a nested rule.
func (env *Env) expression(e *cib.Element) (holds, ok bool) {
	switch e.Tag {
	case "rule":
		return Holds(e, env), true
	case "expression":
		return env.attributeHolds(e), true
	case "date_expression":
		return env.dateHolds(e), true
	case "rsc_expression":
		r := env.Resource
		return r != nil && matches(e, "class", r.Class) && matches(e, "provider", r.Provider) && matches(e, "type", r.Type), true
	case "op_expression":
		o := env.Operation
		return o != nil && matches(e, "name", o.Name) && intervalMatches(e, o.IntervalMS), true
	}
	return false, false
}

func (env *Env) deref(e *cib.Element) *cib.Element {
	if env.Deref == nil {
		return e
	}
	return env.Deref(e)
}

func (env *Env) recheck(at int64) {
	if env.Recheck != nil {
		env.Recheck(at)
	}
}

func matches(e *cib.Element, name, have string) bool {
	want := e.SelectAttrValue(name, "")
	return want == "" || want == have
}

func intervalMatches(e *cib.Element, interval int64) bool {
	text := e.SelectAttrValue("interval", "")
	ms, ok := value.Milliseconds(text)
	return text == "" || ok && ms == interval
}

func (env *Env) attributeHolds(e *cib.Element) bool {
	if env.Attribute == nil {
		return false // without a node, even not_defined is false
	}
	op := strings.ToLower(e.SelectAttrValue("operation", ""))
	have, ok := env.Attribute(Expand(e.SelectAttrValue("attribute", ""), env.Match))
	want, hasWant := e.SelectAttrValue("value", ""), e.SelectAttr("value") != nil
	// As in Pacemaker 3.0, an expression is false if its value is missing, or makes no sense for its operation.
	switch {
	case op == "defined" || op == "not_defined":
		return !hasWant && ok == (op == "defined")
	case !hasWant:
		return false
	}
	if source := e.SelectAttrValue("value-source", "literal"); (source == "param" || source == "meta") && env.Reference != nil {
		want, hasWant = env.Reference(source, want)
	}
	if !ok || !hasWant {
		return op == "eq" && ok == hasWant || op == "ne" && ok != hasWant
	}
	return satisfies(op, compareValues(have, want, e.SelectAttrValue("type", ""), op))
}

// Expand replaces %0 to %9 in s with the submatches of a location constraint's rsc-pattern.
func Expand(s string, match []string) string {
	if len(match) == 0 || !strings.Contains(s, "%") {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+1 < len(s) && s[i+1] >= '0' && s[i+1] <= '9' {
			if n := int(s[i+1] - '0'); n < len(match) {
				b.WriteString(match[n])
			}
			i++
			continue
		}
		b.WriteByte(s[i])
	}
	return b.String()
}
