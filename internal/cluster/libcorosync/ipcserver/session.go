package ipcserver

import (
	"context"
	"encoding/json"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cluster/libcorosync/ipc"
	"gpcs/internal/cluster/libcorosync/service"
)

// session is one client connection. It implements ipc.Session. Exactly one of service and cpg is set.
type session struct {
	server  *Server
	conn    *ipc.Conn
	service service.Session
	cpg     *service.CPG
	paused  bool // flow control stops this CPG client from sending
}

// openSession starts a session for a new connection. It returns nil if process groups are requested but not available.
func (s *Server) openSession(name string, conn *ipc.Conn) ipc.Session {
	c := &session{server: s, conn: conn, service: service.Open(name)}
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.service == nil {
		if s.core == nil {
			return nil
		}
		c.cpg = &service.CPG{View: s.core.Began()}
	}
	s.sessions[c] = true
	s.shutdownPoll.Join(c.service)
	if c.cpg != nil {
		s.updateFlowControlLocked()
	}
	return c
}

// resumeSession continues a session of the previous server from the state that Save returned.
func (s *Server) resumeSession(name string, conn *ipc.Conn, state []byte) ipc.Session {
	c := &session{server: s, conn: conn, service: service.Open(name)}
	var target any = c.service
	if c.service == nil {
		c.cpg = &service.CPG{}
		target, c.paused = c.cpg, true
		conn.SetPaused(true)
	}
	if err := json.Unmarshal(state, target); err != nil {
		s.opts.Log.Warn("failed to restore libcorosync client state; resetting the session",
			"service", name, "process", conn.Peer.PID, "err", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sessions[c] = true
	s.shutdownPoll.Join(c.service)
	return c
}

// Save removes the session from the server and returns its state for resumeSession.
func (c *session) Save() ([]byte, error) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	delete(c.server.sessions, c)
	if c.cpg != nil {
		return json.Marshal(c.cpg)
	}
	return json.Marshal(c.service)
}

// Close removes the session from the server, from the shutdown poll and from its process group.
func (c *session) Close() {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, c)
	s.shutdownPoll.Leave(c.service)
	s.wakePoll()
	if c.cpg != nil {
		s.submitCPGLocked(c.cpg.End())
	}
}

// Respond returns the response to a client's request.
func (c *session) Respond(request []byte) []byte {
	s := c.server
	s.mu.Lock()
	if c.cpg != nil {
		defer s.mu.Unlock()
		response, act := c.cpg.HandleRequest(request, s.factsLocked(), s.core)
		s.submitCPGLocked(act)
		return response
	}
	s.refreshLinksLocked()
	reply := c.service.Respond(request, s.factsLocked())
	c.conn.SendEvents(reply.Events...)
	s.wakePoll()
	s.mu.Unlock()
	switch {
	case reply.Command == nil:
	case reply.Deferred:
		if !s.pollShutdown() {
			return reply.ErrorResponse
		}
		go c.execute(context.WithoutCancel(s.ctx), *reply.Command)
	default:
		if !c.execute(s.ctx, *reply.Command) {
			return reply.ErrorResponse
		}
	}
	return reply.Response
}

// execute runs a command that the client has requested, and reports whether the command succeeded.
func (c *session) execute(ctx context.Context, command api.ClusterCommand) bool {
	err := c.server.opts.Execute(ctx, command)
	if err != nil {
		c.server.opts.Log.Warn("libcorosync client request failed", "do", command.Do, "process", c.conn.Peer.PID, "err", err)
	}
	return err == nil
}

// shutdownPollTimeout is how long clients have to respond to a shutdown request. Corosync allows the same time.
const shutdownPollTimeout = 5 * time.Second

// pollShutdown requests consent from the clients that track shutdown requests, and reports whether cluster services may
// stop.
func (s *Server) pollShutdown() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notifyClientsLocked()
	for timeout := time.After(shutdownPollTimeout); !s.shutdownPoll.Complete(); {
		s.mu.Unlock()
		expired := false
		select {
		case <-s.pollChanged:
		case <-timeout:
			expired = true
		case <-s.ctx.Done():
			expired = true
		}
		s.mu.Lock()
		if expired {
			break
		}
	}
	return s.shutdownPoll.End()
}

// wakePoll makes pollShutdown check the clients' responses to the shutdown request again.
func (s *Server) wakePoll() {
	select {
	case s.pollChanged <- struct{}{}:
	default:
	}
}
