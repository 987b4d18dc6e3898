package doctor

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/spelling"
	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/finding"
)

// checkRules finds location rules that cannot work as written, and agents whose node attribute no rule tests.
func checkRules(in Cluster, l layout) []finding.Finding {
	var found []finding.Finding
	attributes, nodes := map[string]bool{}, in.Corosync.NodeNames()
	for _, n := range l.c.Nodes {
		nodes = append(nodes, n.Name)
		for _, a := range n.Attributes {
			attributes[a.Name] = true
		}
	}
	for _, r := range primitives(l.c) {
		if name := publishedAttribute(r, l.c.Params(r, nil)); name != "" {
			attributes[name] = true
		}
	}
	known := append(slices.Sorted(maps.Keys(attributes)), "#uname", "#id", "#kind", "#is_dc", "#cluster-name", "#site-name")
	for _, e := range l.c.Section("constraints") {
		def := cib.ReadConstraint(e)
		report := func(severity finding.Severity) finding.Finding {
			return finding.New(severity, finding.RuleIneffective, "The rule of the constraint %s may not work as intended", def.ID).
				ForResource(def.Resource).About(def.ID)
		}
		for _, rule := range cib.AttributeRules(e) {
			if reason := constantResult(rule); reason != "" {
				found = append(found, report(finding.Warning).WithEvidence("%s", reason).WithFix("exchange 'and' and 'or' in the rule"))
			}
			for _, x := range rule.Expressions {
				name, op, text := x.Attribute, x.Operation, x.Value
				_, notNumber := strconv.ParseFloat(text, 64)
				switch similar := spelling.Closest(name, known); {
				case name == "#uname" && x.IsLiteral && (op == "eq" || op == "ne") &&
					!slices.ContainsFunc(nodes, func(n string) bool { return strings.EqualFold(n, text) }):
					found = append(found, report(finding.Warning).WithEvidence("the cluster has no node %s", text).WithFix("correct the node name in the rule"))
				case x.Type == "string" && notNumber == nil && slices.Contains([]string{"lt", "lte", "gt", "gte"}, op):
					found = append(found, report(finding.Warning).WithEvidence("it compares %s with %s as a string, so 10 is less than 9", name, text).
						WithFix("use the type integer or number in the rule"))
				case slices.Contains(known, name) || strings.Contains(name, "%") || in.State == nil: // a stopped cluster has no transient attributes
				case strings.HasPrefix(name, "fail-count-"): // exists only after a failure; a switchover tests it
				case len(similar) > 0:
					found = append(found, report(finding.Note).WithEvidence("no node has the attribute %s, but %s exists", name, similar[0]).
						WithFix("if the name is misspelled, correct it in the rule"))
				default:
					found = append(found, report(finding.Note).WithEvidence("no node has the attribute %s", name).
						WithFix("unless an agent sets the attribute later, set it on the nodes or correct the rule"))
				}
			}
		}
	}
	return append(found, checkUnusedAttributes(in.CIB, l)...)
}

// constantResult explains why a rule has the same result on all nodes, or returns "".
func constantResult(rule cib.AttributeRule) string {
	list, isOr := rule.Expressions, rule.IsOr
	for _, a := range list {
		for _, b := range list {
			name, opA, opB := a.Attribute, a.Operation, b.Operation
			differ := !strings.EqualFold(a.Value, b.Value) && a.IsLiteral && b.IsLiteral
			switch {
			case name != b.Attribute:
			case !isOr && opA == "eq" && opB == "eq" && differ:
				return "it never matches, because " + name + " cannot have two values at once"
			case !isOr && opA == "not_defined" && opB != "not_defined" && opB != "ne":
				return "it never matches, because " + name + " cannot be undefined and have a value at once"
			case isOr && opA == "ne" && opB == "ne" && differ:
				return "it always matches, because " + name + " always differs from one of two values"
			}
		}
	}
	return ""
}

// checkUnusedAttributes finds connectivity checks whose result has no effect on the placement of resources.
func checkUnusedAttributes(doc *cib.Document, l layout) []finding.Finding {
	var found []finding.Finding
	tested := cib.TestedAttributes(doc.Configuration())
	for _, rule := range cib.AttributeRules(doc.Configuration()) {
		tested = append(tested, rule.ScoreAttribute)
	}
	for _, r := range l.resources {
		id, name := r.ConfiguredID(), publishedAttribute(r, l.c.Params(r, nil))
		if name != "" && r.Has(trait.ChecksConnectivity) && !strings.HasPrefix(name, "#health") && !slices.Contains(tested, name) {
			found = append(found, finding.RuleIneffective.Notef("No resource moves if %s detects a loss of connectivity", id).ForResource(id).
				WithEvidence("it sets the node attribute %s, which no rule tests", name).
				WithFix("give the services a location rule with the score -INFINITY and the expression 'not_defined %[1]s or %[1]s lt 1'", name))
		}
	}
	return found
}
