package crmtools

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
)

// PrivateAttributes holds private node attributes, keyed by node ID and name. Nodes exchange private attributes but
// never write them to the CIB.
type PrivateAttributes map[string]map[string]string

func (p PrivateAttributes) has(name string) bool {
	for _, all := range p {
		if _, has := all[name]; has {
			return true
		}
	}
	return false
}

// In returns the CIB with the private attributes and the pending changes added to the transient attributes, so that
// queries see them as they would in pacemaker-attrd. It does not modify doc.
func (p PrivateAttributes) In(doc *cib.Document) *cib.Document {
	if len(p) == 0 {
		return doc
	}
	doc = doc.Copy()
	for _, state := range cib.NodeStates(doc) {
		id := state.SelectAttrValue("id", "")
		if len(p[id]) == 0 {
			continue
		}
		place := AttributePlace{Scope: "status", NodeID: id, NodeName: cib.NodeName(state)}
		set := cib.NewElement("instance_attributes", "id", "private-"+id)
		for _, key := range slices.Sorted(maps.Keys(p[id])) {
			name, isPending := strings.CutPrefix(key, attr.PendingPrefix)
			if pair := place.Transient(doc, name, false).Find(doc, name); isPending && pair != nil {
				pair.CreateAttr("value", p[id][key])
				continue
			}
			set.AddChild(cib.NewElement("nvpair", "id", "private-"+id+"-"+name, "name", name, "value", p[id][key]))
		}
		sets := cib.NewElement("transient_attributes", "id", id)
		sets.AddChild(set)
		state.AddChild(sets)
	}
	return doc
}

// Hides reports whether an update of the named attribute is private. An attribute that is already private stays
// private. Otherwise, the update is private only if wantPrivate is true and the attribute is not in the CIB.
func (p PrivateAttributes) Hides(doc *cib.Document, name string, wantPrivate bool) bool {
	return p.has(name) || wantPrivate && !anyNodeHas(doc, name)
}

// anyNodeHas reports whether any node has the named transient attribute in the CIB.
func anyNodeHas(doc *cib.Document, name string) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool {
		return slices.ContainsFunc(cib.Transient(state), func(pair *cib.Element) bool { return pair.SelectAttrValue("name", "") == name })
	})
}

// Readable returns the attributes that the ACLs would allow c to read if they were transient attributes in doc.
// It returns all of them if c is nil.
func (p PrivateAttributes) Readable(doc *cib.Document, c *cibacl.Caller) PrivateAttributes {
	if c == nil || len(p) == 0 {
		return p
	}
	visible, err := cibacl.Readable(p.In(doc), c)
	if err != nil {
		return nil
	}
	out := PrivateAttributes{}
	for _, state := range cib.NodeStates(visible) {
		id := cib.ID(state)
		for _, pair := range cib.Transient(state) {
			for _, key := range []string{cib.Name(pair), attr.PendingPrefix + cib.Name(pair)} {
				if value, ok := p[id][key]; ok {
					if out[id] == nil {
						out[id] = map[string]string{}
					}
					out[id][key] = value
				}
			}
		}
	}
	return out
}

// delayPrefix is the name prefix of the private attribute that holds another attribute's default delay.
const delayPrefix = "#delay-"

// SetDelay returns the request that sets the default delay of an attribute. A delay of 0 removes it.
func (p AttributePlace) SetDelay(name string, delayMS int64) txn.Request {
	d := &txn.Dampen{Attribute: delayPrefix + name, Node: p.NodeID, Private: true}
	if text := strconv.FormatInt(delayMS, 10); delayMS > 0 {
		d.Value = &text
	}
	return txn.Request{Dampen: d}
}

// DelayMS returns the default delay of an attribute on a node, or 0 if it has none.
func (p PrivateAttributes) DelayMS(nodeID, name string) int64 {
	ms, _ := strconv.ParseInt(p[nodeID][delayPrefix+name], 10, 64)
	return ms
}
