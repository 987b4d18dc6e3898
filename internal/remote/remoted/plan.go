package remoted

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/internal/remote/wire"
)

// plan is a CIB change, translated into requests for the cluster's daemons.
type plan struct {
	attributes []wire.Attribute // transient attribute updates for pacemaker-attrd
	operations []*cib.Element   // all other changes, for pacemaker-based
}

// planChange translates a CIB change into requests for the cluster's daemons. It applies the change to doc locally to
// find its effect, and so returns the same errors as a member would.
func planChange(doc *cib.Document, r txn.Request) (p plan, err error) {
	var requested []wire.Attribute
	if d := r.Dampen; d != nil {
		node := cib.NodeState(doc, d.Node)
		if node == nil {
			return p, cib.ErrNotFound
		}
		a := attributeOf(node, d.Attribute, d.Value)
		a.Private, a.DelayMS = d.Private, d.Milliseconds
		if requested = []wire.Attribute{a}; a.Private || a.DelayMS > 0 {
			return plan{attributes: requested}, nil
		}
	}
	// Clear the identity fields: the cluster enforces the ACLs and records the author.
	r.As, r.Origin, r.Client, r.User = nil, "", "", ""
	var step *override.Expiry
	if r.Ops, step, err = splitStep(r.Ops); err != nil {
		return p, err
	}
	next, err := txn.Apply(doc, r, "")
	if err != nil {
		return p, err
	}
	if p.attributes, err = attributesChanged(doc, next); err != nil {
		return p, err
	}
	if p.attributes == nil {
		p.attributes = requested // send it even if unchanged, to replace a pending dampened update
	}
	if diff := diffWithoutNodeStates(doc, next); !cib.DiffEmpty(diff) {
		p.operations = operations(doc, diff, r.Ops)
	}
	if step != nil && step.Step == override.Abandon {
		p.operations = append(p.operations, wire.ChangeCIB("cib_modify", "configuration", cib.NewElement("configuration")))
	}
	if step != nil && len(p.operations) > 0 {
		p.operations[0].CreateAttr(wire.OverrideStep, step.Op().XML)
	}
	return p, nil
}

// splitStep separates the step of a command's overrides, or nil, from the other operations.
func splitStep(ops []cib.Op) (others []cib.Op, step *override.Expiry, err error) {
	others, expiries, err := override.SplitExpiries(ops)
	if err != nil || len(expiries) != 1 || expiries[0].Step == "" {
		return ops, nil, err
	}
	return others, &expiries[0], nil
}

// attributesChanged returns the transient attributes that differ between doc and next. It returns an error if anything
// else in a node's state differs, because only members may change that.
func attributesChanged(doc, next *cib.Document) (changed []wire.Attribute, err error) {
	for _, state := range cib.NodeStates(next) {
		known := cib.NodeState(doc, cib.ID(state))
		if !sameState(known, state) {
			return nil, errMembersOnly
		}
		if known == nil {
			known = state
		}
		had, has := values(cib.NodeState(doc, cib.ID(state))), values(state)
		for _, name := range slices.Sorted(maps.Keys(has)) {
			if value := has[name]; !hasValue(had, name, value) {
				changed = append(changed, attributeOf(known, name, &value))
			}
		}
		for _, name := range slices.Sorted(maps.Keys(had)) {
			if _, stays := has[name]; !stays {
				changed = append(changed, attributeOf(known, name, nil))
			}
		}
	}
	if len(cib.NodeStates(next)) < len(cib.NodeStates(doc)) {
		return nil, errMembersOnly
	}
	return changed, nil
}

func hasValue(all map[string]string, name, value string) bool {
	had, there := all[name]
	return there && had == value
}

func values(state *cib.Element) map[string]string {
	all := map[string]string{}
	for _, pair := range cib.Transient(state) {
		all[wire.Attr(pair, "name")] = wire.Attr(pair, "value")
	}
	return all
}

// sameState reports whether two node_state elements have the same children, apart from transient attributes. Transient
// utilization must also be the same.
func sameState(a, b *cib.Element) bool {
	bare := func(state *cib.Element) string {
		if state == nil {
			return ""
		}
		text := ""
		for _, c := range state.ChildElements() {
			if c.Tag != "transient_attributes" {
				text += string(cib.Line(c))
			}
			for _, utilization := range c.SelectElements("utilization") {
				text += string(cib.Line(utilization))
			}
		}
		return text
	}
	return bare(a) == bare(b)
}

// diffWithoutNodeStates returns the diff between two CIBs, ignoring the node_state elements.
func diffWithoutNodeStates(doc, next *cib.Document) *cib.Element {
	old, rest := withoutNodeStates(doc), withoutNodeStates(next)
	if had, has := old.Version(), rest.Version(); had.AdminEpoch == has.AdminEpoch && had.Epoch == has.Epoch {
		rest.SetVersion(had)
		rest.BumpVersion(old)
	}
	return cib.Diff(old, rest)
}

func withoutNodeStates(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	for _, state := range cib.NodeStates(doc) {
		state.Parent().RemoveChild(state)
	}
	return doc
}

// operations returns the CIB requests that implement ops. If ops only merge into or delete from the configuration, it
// returns equivalent modify and delete requests, which tolerate concurrent changes. Otherwise it returns one request
// that applies diff.
func operations(doc *cib.Document, diff *cib.Element, ops []cib.Op) (list []*cib.Element) {
	whole := []*cib.Element{wire.ChangeCIB("cib_apply_diff", "", diff)}
	for _, op := range ops {
		switch {
		case op.Kind == cib.Modify && op.Path == "":
			e, err := cib.ParseElement([]byte(op.XML))
			if err != nil || e.Tag != "cib" || len(e.ChildElements()) > 1 {
				return whole
			}
			conf := e.SelectElement("configuration")
			if conf == nil {
				return whole
			}
			list = append(list, wire.ChangeCIB("cib_modify", "configuration", conf))
		case op.Kind == cib.Delete:
			found, err := doc.XPath(op.Path)
			if err != nil {
				return whole
			}
			for _, e := range found {
				if path := crmtools.Path(e); strings.HasPrefix(path, "/cib/configuration/") {
					list = append(list, wire.DeleteCIB(path))
				}
			}
		default:
			return whole
		}
	}
	return list
}

func attributeOf(state *cib.Element, name string, value *string) wire.Attribute {
	return wire.Attribute{Node: wire.Attr(state, "uname"), Remote: wire.Attr(state, "remote_node") == "true", Name: name, Value: value}
}

// attributesVisible reports whether the CIB shows the attributes with their new values. It ignores private and dampened
// attributes.
func attributesVisible(doc *cib.Document, attributes []wire.Attribute) bool {
	has := map[string]map[string]string{}
	for _, s := range cib.NodeStates(doc) {
		has[wire.Attr(s, "uname")] = values(s)
	}
	for _, a := range attributes {
		value, there := has[a.Node][a.Name]
		if later := a.Private || a.DelayMS > 0; !later && (there != (a.Value != nil) || there && value != *a.Value) {
			return false
		}
	}
	return true
}
