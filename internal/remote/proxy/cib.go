package proxy

import (
	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/remote/wire"
)

// document handles a CIB request, that is, one addressed to pacemaker-based. A client that does not wait for a response
// gets the reply as an event.
func (p *Proxy) document(f Facts, r request, msg *cib.Element) {
	switch op := wire.Attr(msg, wire.CIBOp); {
	case op == "register":
		r.client = wire.Attr(msg, "cib_clientname")
		p.respond(r, cib.NewElement("message", wire.CIBOp, op, "cib_clientid", r.id))
	case op == "cib_notify":
		if wire.Attr(msg, "cib_notify_type") == "cib_diff_notify" {
			r.seen = map[bool]*cib.Document{true: f.Doc}[wire.Attr(msg, "cib_notify_activate") == "1"]
		}
		p.respond(r, cib.NewElement("ack", "status", "0"))
	case op == "cib_query":
		found, err := query(f, r.node, msg)
		p.replyCIB(r, msg, found, err)
	case op == "" && msg.Tag == "nothing":
		p.respond(r, cib.NewElement("ack"))
	case r.server == "cib_ro":
		p.replyCIB(r, msg, nil, cibacl.ErrDenied)
	default:
		p.edit(f, r, msg)
	}
}

// replyCIB sends the result of a CIB operation, unless the session has been closed.
func (p *Proxy) replyCIB(r request, msg, data *cib.Element, err error) {
	reply := wire.CIBReply(msg, r.id, err, data)
	if tooLong(reply) {
		reply = wire.CIBReply(msg, r.id, wire.ErrTooLong, nil)
	}
	switch {
	case !p.isOpen(r.session):
	case r.waits:
		p.respond(r, reply)
	default:
		p.event(r.session, reply)
	}
}

// requestTarget returns the section or the XPath expression that an operation refers to.
func requestTarget(msg *cib.Element) (section, path string) {
	section = wire.Attr(msg, "cib_section")
	if wire.Int(msg, wire.CIBOptions)&wire.ByXPath != 0 {
		return "", section
	}
	return section, ""
}

// query returns the requested part of the CIB, limited to what the node's ACLs allow it to read.
func query(f Facts, node string, msg *cib.Element) (*cib.Element, error) {
	doc, err := cibacl.Readable(f.Doc, option.Restricted(f.Doc, &cibacl.Caller{User: node}))
	if err != nil {
		return nil, err
	}
	options := wire.Int(msg, wire.CIBOptions)
	if options&wire.PathsOnly != 0 {
		doc = doc.Copy() // elements of a copy have parent links
	}
	section, path := requestTarget(msg)
	found, err := crmtools.Query(doc, section, path)
	if err != nil {
		return nil, err
	}
	list := cib.NewElement("xpath-query")
	for _, e := range found {
		switch {
		case options&wire.PathsOnly != 0:
			list.AddChild(cib.NewElement("xpath-query-path", "id", crmtools.Path(e)))
		case options&wire.NoChildren != 0:
			bare := cib.NewElement(e.Tag)
			bare.Attr = append(bare.Attr, e.Attr...)
			list.AddChild(bare)
		default:
			list.AddChild(e.Copy())
		}
	}
	if len(found) > 1 || options&wire.PathsOnly != 0 {
		return list, nil
	}
	return list.ChildElements()[0], nil
}

// tooLong reports whether a message exceeds the protocol's size limit.
func tooLong(m *cib.Element) bool {
	return sizeBound(m) > maxPayload && len(cib.Line(m)) > maxPayload
}

// maxPayload is the maximum size of a message, less an allowance for its envelope.
const maxPayload = wire.MaxMessage - 4096

// sizeBound returns an upper bound for the serialized size of an element.
func sizeBound(e *cib.Element) int {
	size := 2*len(e.FullTag()) + len("<></>")
	for _, a := range e.Attr {
		size += len(a.FullKey()) + len(` =""`) + len("&quot;")*len(a.Value)
	}
	for _, t := range e.Child {
		if c, ok := t.(*cib.Element); ok {
			size += sizeBound(c)
		}
	}
	return size
}
