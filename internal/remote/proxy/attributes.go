package proxy

import (
	"cmp"
	"fmt"
	"regexp"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
	"gpcs/internal/remote/wire"
)

// attributes handles a request for pacemaker-attrd. Its clients are attrd_updater and crm_failcount, and for transient
// attributes crm_attribute and crm_master.
func (p *Proxy) attributes(f Facts, r request, msg *cib.Element) {
	changes, queue := []func(Facts) (txn.Request, error){noChange}, r.node
	switch wire.Attr(msg, "task") {
	case "query":
		p.respond(r, attributeValues(f, r.node, msg))
		return
	case "update", "update-both":
		if !waitsForCluster(msg) {
			queue += " attributes" // the node's other changes may wait for the end of an outage
		}
		for _, name := range attributeNames(f, r.node, msg) {
			changes = append(changes, func(f Facts) (txn.Request, error) { return r.setAttribute(f, name, msg), nil })
		}
	case "clear-failure":
		changes = append(changes, func(f Facts) (txn.Request, error) { return r.clearFailures(f, msg) })
	}
	var refused error
	for i, c := range changes {
		p.submit(f, queue, c, func(_ Facts, err error) {
			refused = cmp.Or(refused, err)
			// Respond only after the last change is applied, because the client may read the attribute next.
			if i == len(changes)-1 && p.isOpen(r.session) {
				p.respond(r, wire.AttributeReply(refused))
			}
		})
	}
}

// waitsForCluster reports whether the client of an attribute update was run with --wait.
func waitsForCluster(msg *cib.Element) bool { return wire.Attr(msg, "attr_sync_point") != "" }

// noChange builds an empty CIB request. It is used for requests that modify no value, such as a refresh or a new delay.
func noChange(Facts) (txn.Request, error) { return txn.Request{}, nil }

// targetHost returns the node that an attribute request refers to. The default is the requesting node.
func targetHost(node string, msg *cib.Element) string {
	if name := wire.Attr(msg, "attr_host"); name != "" && name != "auto" && name != "localhost" {
		return name
	}
	return node
}

func transient(doc *cib.Document, node string) crmtools.AttributePlace {
	return crmtools.AttributePlace{Scope: "status", NodeID: crmtools.NodeID(doc, node, true), NodeName: node}
}

// attributeNames returns the attributes that a request changes: either the named one, or all attributes of the node
// that match the request's pattern.
func attributeNames(f Facts, node string, msg *cib.Element) []string {
	pattern := wire.Attr(msg, "attr_regex")
	if pattern == "" {
		return []string{wire.Attr(msg, "attr_name")}
	}
	names, err := regexp.Compile(pattern)
	if err != nil {
		return nil
	}
	return transient(f.Doc, targetHost(node, msg)).Named(f.Private.In(f.Doc), names)
}

func (s *session) setAttribute(f Facts, name string, msg *cib.Element) txn.Request {
	place := transient(f.Doc, targetHost(s.node, msg))
	if place.NodeID == "" || name == "" {
		return txn.Request{}
	}
	var to *string
	if a := msg.SelectAttr("attr_value"); a != nil {
		to = &a.Value
	}
	wait, _ := value.Milliseconds(wire.Attr(msg, "attr_dampening"))
	place = place.Transient(f.Doc, name, to != nil && wire.Attr(msg, "attr_set_type") == "utilization")
	one := place.Change(f.Doc, name, to, max(0, wait), f.Private.Hides(f.Doc, name, wire.Int(msg, "attr_is_private") != 0))
	r := s.change(f, one.Ops)
	r.Dampen = one.Dampen
	r.Dampen.Wait = waitsForCluster(msg)
	return r
}

// attributeValues returns the reply to a query for an attribute's value on one node or on all nodes.
func attributeValues(f Facts, node string, msg *cib.Element) *cib.Element {
	name := wire.Attr(msg, "attr_name")
	reply, only, known := cib.NewElement("message", "t", "attrd", "subt", "query", "attr_version", "4"), "", false
	if msg.SelectAttr("attr_host") != nil {
		only = targetHost(node, msg)
	}
	doc, err := cibacl.Readable(f.Private.In(f.Doc), option.Restricted(f.Doc, &cibacl.Caller{User: node}))
	if err != nil { // the ACLs hide everything from the remote node
		return reply
	}
	for _, state := range cib.NodeStates(doc) {
		uname := wire.Attr(state, "uname")
		at := crmtools.AttributePlace{Scope: "status", NodeID: cib.ID(state), NodeName: uname}
		pair := at.Transient(doc, name, false).Find(doc, name)
		if known = known || pair != nil; pair != nil && (only == "" || only == uname) {
			reply.AddChild(cib.NewElement("node", "attr_host", uname, "attr_value", wire.Attr(pair, "value")))
		}
	}
	if known {
		reply.CreateAttr("attr_name", name)
	}
	if known && only != "" && reply.SelectElement("node") == nil {
		reply.AddChild(cib.NewElement("node", "attr_host", only))
	}
	return reply
}

// clearFailures returns the change that clears the fail counts of one or all resources, on one or all nodes.
func (s *session) clearFailures(f Facts, msg *cib.Element) (txn.Request, error) {
	rsc, operation := ".+", ".+"
	if name := wire.Attr(msg, "attr_resource"); name != "" {
		rsc = regexp.QuoteMeta(name) + "(:[0-9]+)?"
	}
	if name := wire.Attr(msg, "attr_clear_operation"); name != "" {
		interval, _ := value.Milliseconds(wire.Attr(msg, "attr_clear_interval"))
		operation = fmt.Sprintf("%s_%d", regexp.QuoteMeta(name), interval)
	}
	names, err := regexp.Compile("^(fail-count|last-failure)-" + rsc + "#" + operation + "$")
	if err != nil {
		return txn.Request{}, err
	}
	r := s.change(f, nil)
	for _, state := range cib.NodeStates(f.Doc) {
		uname := wire.Attr(state, "uname")
		if only := msg.SelectAttr("attr_host"); only != nil && uname != targetHost(s.node, msg) {
			continue
		}
		place := crmtools.AttributePlace{Scope: "status", NodeID: cib.ID(state), NodeName: uname}
		for _, name := range place.Named(f.Doc, names) {
			r.Ops = append(r.Ops, place.Remove(name))
		}
	}
	return r, nil
}
