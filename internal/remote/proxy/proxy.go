package proxy

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/remote/wire"
)

// Proxy holds the IPC sessions between the clients on a router's remote nodes and the cluster's daemons. It is not safe
// for concurrent use.
type Proxy struct {
	sessions map[sessionKey]*session
	// changes holds two queues for each remote node: its attribute updates, and its other changes. Only the first change
	// of a queue has been submitted, so its changes are applied in order. Empty queues are deleted.
	changes map[string][]*change
	// lastSubmitID is the most recent Submit.ID.
	lastSubmitID int
	// out collects the effects of the current call. It is empty between calls.
	out []Effect
}

// sessionKey identifies a session. Each remote node chooses its own session IDs.
type sessionKey struct{ node, id string }

// session is one client's IPC connection to one daemon.
type session struct {
	sessionKey
	server string        // name of the daemon's IPC server
	client string        // the name with which the client registered
	seen   *cib.Document // the CIB of the last notification, or nil if the client has not subscribed
}

// request is a client's request. If waits is true, it needs exactly one response, which must carry its number.
type request struct {
	*session
	number string
	waits  bool
}

// change is a CIB change that has been submitted or is queued behind other changes from the same node.
type change struct {
	id    int // Submit.ID, or 0 while the change is queued
	build func(Facts) (txn.Request, error)
	done  func(Facts, error)
}

// New returns a Proxy without sessions.
func New() *Proxy {
	return &Proxy{sessions: map[sessionKey]*session{}, changes: map[string][]*change{}}
}

func (p *Proxy) flush() []Effect {
	out := p.out
	p.out = nil
	return out
}

// HandleMessage handles a wire.Proxy message from a remote node.
func (p *Proxy) HandleMessage(now time.Time, f Facts, node string, m *cib.Element) []Effect {
	id := sessionKey{node, wire.Attr(m, wire.ProxySession)}
	s := p.sessions[id]
	switch wire.Attr(m, wire.ProxyOp) {
	case wire.ShutdownReq:
		p.handleShutdown(now, f, node)
	case wire.Connect:
		p.connect(id, wire.Attr(m, wire.ProxyServer))
	case wire.Destroy:
		delete(p.sessions, id)
	case wire.Request:
		r := request{s, wire.Attr(m, wire.ProxyNumber), wire.Int(m, wire.ProxyFlags)&wire.Waits != 0}
		if s == nil {
			r.session = &session{sessionKey: id}
			p.respond(r, cib.NewElement("nack"))
			p.send(id, wire.Destroy, "", nil)
			break
		}
		msg := wire.Payload(m)
		if msg == nil {
			msg = cib.NewElement("nothing")
		}
		p.serve(now, f, r, msg)
	}
	return p.flush()
}

func (p *Proxy) connect(id sessionKey, server string) {
	switch server {
	case "crmd", "attrd", "cib_rw", "cib_ro", "cib_shm", "stonith-ng":
		p.sessions[id] = &session{sessionKey: id, server: server}
	default:
		delete(p.sessions, id)
		p.send(id, wire.Destroy, "", nil)
	}
}

func (p *Proxy) serve(now time.Time, f Facts, r request, msg *cib.Element) {
	switch r.server {
	case "crmd":
		p.controller(now, f, r, msg)
	case "attrd":
		p.attributes(f, r, msg)
	case "stonith-ng":
		p.fencer(f, r, msg)
	default:
		p.document(f, r, msg)
	}
}

// send sends a message to a session, or to the remote daemon itself if to.id is "".
func (p *Proxy) send(to sessionKey, op, number string, m *cib.Element) {
	e := cib.NewElement(wire.Proxy, wire.ProxyOp, op)
	if to.id != "" {
		e.CreateAttr(wire.ProxySession, to.id)
	}
	if number != "" {
		e.CreateAttr(wire.ProxyNumber, number)
	}
	if m != nil {
		msg := cib.NewElement(wire.ProxyMessage)
		msg.AddChild(m)
		e.AddChild(msg)
	}
	p.out = append(p.out, Answer{Node: to.node, Message: e})
}

// respond sends the response to a request if the client is waiting for one.
func (p *Proxy) respond(r request, m *cib.Element) {
	if r.waits {
		p.send(r.sessionKey, wire.Response, r.number, m)
	}
}

// event sends an asynchronous event to a client.
func (p *Proxy) event(s *session, m *cib.Element) { p.send(s.sessionKey, wire.Event, "", m) }

// isOpen reports whether the session is still open.
func (p *Proxy) isOpen(s *session) bool { return p.sessions[s.sessionKey] == s }

// submit queues a change behind the earlier changes in the named queue. When the change reaches the head of the queue,
// build computes the request from the current CIB. build may return an empty request. done is then called with the
// result.
func (p *Proxy) submit(f Facts, queue string, build func(Facts) (txn.Request, error), done func(Facts, error)) {
	p.changes[queue] = append(p.changes[queue], &change{build: build, done: done})
	if len(p.changes[queue]) == 1 {
		p.submitNext(f, queue)
	}
}

// submitNext submits the first change of a queue. Changes that are empty or invalid are completed immediately.
func (p *Proxy) submitNext(f Facts, queue string) {
	for len(p.changes[queue]) > 0 {
		c := p.changes[queue][0]
		r, err := c.build(f)
		if err == nil && (r.Ops != nil || r.Dampen != nil) {
			p.lastSubmitID++
			c.id = p.lastSubmitID
			p.out = append(p.out, Submit{c.id, r})
			return
		}
		p.changes[queue] = p.changes[queue][1:]
		c.done(f, err)
	}
	delete(p.changes, queue)
}

// Submitted handles the result of a Submit, and starts the next change in its queue.
func (p *Proxy) Submitted(id int, f Facts, err error) []Effect {
	for queue, list := range p.changes {
		if c := list[0]; c.id == id {
			p.changes[queue] = list[1:]
			c.done(f, err)
			p.submitNext(f, queue)
			break
		}
	}
	return p.flush()
}

// CloseSessions closes all sessions of a remote node whose connection has ended. Changes that are already queued are
// still applied.
func (p *Proxy) CloseSessions(node string) {
	for id := range p.sessions {
		if id.node == node {
			delete(p.sessions, id)
		}
	}
}
