package proxy

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/remote/wire"
)

// Changed notifies the subscribed clients of a new CIB. If the diff is too large for a message, it closes the client's
// session, so that the client reconnects and reads the whole CIB.
func (p *Proxy) Changed(doc *cib.Document) []Effect {
	type step struct {
		node string
		from *cib.Document
	}
	notifications := map[step]*cib.Element{}
	for _, id := range slices.SortedFunc(maps.Keys(p.sessions), func(a, b sessionKey) int { return strings.Compare(a.node+a.id, b.node+b.id) }) {
		s := p.sessions[id]
		if s.seen == nil || s.seen.Version() == doc.Version() {
			continue
		}
		since := step{s.node, s.seen}
		if _, known := notifications[since]; !known {
			notifications[since] = diffNotification(s.seen, doc, s.node)
		}
		s.seen = doc
		switch m := notifications[since]; {
		case m == nil:
		case tooLong(m):
			delete(p.sessions, id)
			p.send(id, wire.Destroy, "", nil)
		default:
			p.event(s, m.Copy())
		}
	}
	return p.flush()
}

// diffNotification returns the notification for a CIB change, limited to what the node's ACLs allow it to read. It
// returns nil if the node may read nothing.
func diffNotification(old, next *cib.Document, node string) *cib.Element {
	as := &cibacl.Caller{User: node}
	old, err := cibacl.Readable(old, option.Restricted(old, as))
	if err != nil {
		return nil
	}
	if next, err = cibacl.Readable(next, option.Restricted(next, as)); err != nil {
		return nil
	}
	m := cib.NewElement("notify", "t", "cib_notify", "subt", "cib_diff_notify", wire.CIBOp, "cib_modify", "cib_rc", "0")
	result := cib.NewElement("cib_update_result")
	result.AddChild(cib.Diff(old, next))
	m.AddChild(result)
	return m
}
