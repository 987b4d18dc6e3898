package decisions

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/remedy"
)

// checkedAttribute returns the node attribute in which r reports the result of a check, and what it checks. name is ""
// for a resource with another purpose.
func (e *explainer) checkedAttribute(r *model.Resource, n *model.Node) (name, target string) {
	if r.Kind != model.Primitive || !r.Has(trait.ChecksConnectivity) {
		return "", ""
	}
	params := e.c.Params(r, n)
	name = r.Agent().NodeAttribute(r.ConfiguredID(), params.Get)
	if r.Has(trait.ChecksInterface) {
		return name, "interface " + r.Agent().CheckedInterface(params.Get)
	}
	return name, "host_list=" + params.Get("host_list")
}

// addAttributeSource extends a cause that comes from a rule with the origin of the attributes that the rule tests. If a
// check reports a failure, the rule works as designed, and the cause becomes a fault of the node.
func (e *explainer) addAttributeSource(cause *Cause, rule *cib.Element, n *model.Node) {
	if rule == nil {
		return
	}
	for _, name := range cib.TestedAttributes(rule) {
		if ophistory.IsInternalAttribute(name) {
			continue
		}
		i := slices.IndexFunc(e.c.All, func(r *model.Resource) bool { own, _ := e.checkedAttribute(r, n); return own == name })
		value, isSet := e.c.NodeAttribute(n, name)
		switch {
		case i < 0 && !slices.ContainsFunc(e.c.Nodes, func(other *model.Node) bool { _, has := e.c.NodeAttribute(other, name); return has }):
			cause.Text += fmt.Sprintf("; no node has the attribute %s", name)
		case i < 0:
		case !isSet:
			checker := e.c.All[i].Top()
			cause.Text += fmt.Sprintf("; %s sets %s, and has not done so there", checker.ID, name)
			if !onNode(checker, n) {
				cause.From = e.chainOf(checker.ID)
			}
		default:
			_, target := e.checkedAttribute(e.c.All[i], n)
			cause.Text += fmt.Sprintf("; %s sets %s from its check of %s", e.c.All[i].Top().ID, name, target)
			if value == "0" {
				cause.Text += ", which fails"
				cause.Undo = remedy.Advise("repair the network, or correct the parameters of %s", e.c.All[i].ConfiguredID())
				cause.Kind = CheckFailed
			}
		}
	}
}
