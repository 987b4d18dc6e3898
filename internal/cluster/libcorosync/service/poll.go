package service

// Poll collects the responses of cfg clients when one client requests that cluster services stop on this node. Clients
// that track shutdown requests are either asked for consent or only informed. The zero value has no open poll.
type Poll struct {
	clients    map[*cfgSession]bool // all connected cfg clients; true while a client's response is outstanding
	open       bool
	informOnly bool // clients are only informed, and their responses are ignored
	refused    bool // a client has refused the shutdown
}

// Join adds a newly connected client to the poll. It ignores sessions of services other than cfg.
func (p *Poll) Join(s Session) {
	c, ok := s.(*cfgSession)
	if !ok {
		return
	}
	if p.clients == nil {
		p.clients = map[*cfgSession]bool{}
	}
	p.clients[c], c.poll = false, p
}

// Leave removes a client, so that the poll no longer waits for its response.
func (p *Poll) Leave(s Session) {
	if c, ok := s.(*cfgSession); ok {
		delete(p.clients, c)
	}
}

// begin starts a shutdown poll of all clients that track shutdown requests, except the requester.
func (p *Poll) begin(requester *cfgSession, informOnly bool) {
	p.open, p.informOnly, p.refused = true, informOnly, false
	for c := range p.clients {
		c.notified = false
		p.clients[c] = c.Tracks && c != requester
	}
}

// Complete reports whether no response is outstanding.
func (p *Poll) Complete() bool {
	for _, outstanding := range p.clients {
		if outstanding && p.open {
			return false
		}
	}
	return true
}

// End closes the poll and reports whether cluster services may stop. A missing response counts as a refusal.
func (p *Poll) End() bool {
	may := p.informOnly || !p.refused && p.Complete()
	*p = Poll{clients: p.clients}
	return may
}
