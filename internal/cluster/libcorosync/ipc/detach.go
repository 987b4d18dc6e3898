package ipc

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// DetachedConn is a connection that no daemon is serving. The client notices nothing if another daemon adopts it. All
// fields except Socket can be serialized.
type DetachedConn struct {
	Service              string   `json:"service"`
	Dir                  string   `json:"dir"`
	Peer                 Peer     `json:"peer"`
	Waiting              [][]byte `json:"waiting,omitempty"` // events that did not fit into the ring
	PendingNotifications int      `json:"bells,omitempty"`   // notification bytes not yet sent
	State                []byte   `json:"state,omitempty"`   // result of Resumable.Save

	Socket *os.File `json:"-"`
}

// Resumable is a session that another daemon can resume.
type Resumable interface {
	Session
	// Save returns the state that the next daemon needs. If the connection is then detached, Close is not called.
	Save() ([]byte, error)
}

// Detach stops the server and returns its connections. Each connection first finishes its current request. Connections
// whose state cannot be saved are closed.
func (s *Server) Detach() []DetachedConn {
	s.mu.Lock()
	s.detached = make(chan DetachedConn, len(s.conns))
	for c := range s.conns {
		c.detach()
	}
	s.mu.Unlock()
	s.Close()
	close(s.detached)
	var list []DetachedConn
	for k := range s.detached {
		list = append(list, k)
	}
	return list
}

// detach makes run return without closing the connection.
func (c *Conn) detach() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.detaching = true
	_ = c.socket.SetReadDeadline(time.Unix(1, 0))
}

// export converts c to a DetachedConn. It duplicates the socket, and unmaps the rings without deleting their files.
func (c *Conn) export(service string, state []byte) (DetachedConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	socket, err := c.socket.File()
	if err != nil {
		return DetachedConn{}, err
	}
	k := DetachedConn{Service: service, Dir: c.dir, Peer: c.Peer, Waiting: c.backlog, PendingNotifications: c.pendingNotifications, State: state, Socket: socket}
	for _, r := range []*ring{c.requests, c.responses, c.events} {
		r.files = nil // keep the files, which the next daemon deletes
		err = errors.Join(err, r.close())
	}
	c.requests, c.responses, c.events, c.dir = nil, nil, nil, ""
	return k, err
}

// Adopt resumes serving the connections that another daemon detached, and closes those that it cannot resume. It also
// deletes the files of all other connections of dead daemons.
func (s *Server) Adopt(list []DetachedConn) {
	removeStaleDirs(s.opts.Memory, list)
	for _, k := range list {
		c, err := k.open()
		if err == nil && !s.register(c) {
			err = errors.Join(errors.New("the server is closed or has reached its connection limit"), c.release(), c.socket.Close())
		}
		if err != nil {
			s.opts.Log.Warn("failed to resume libcorosync client connection", "service", k.Service, "process", k.Peer.PID, "err", err)
			k.Drop()
			continue
		}
		session := s.opts.Resume(k.Service, c, k.State)
		s.work.Go(func() {
			defer s.unregister(c)
			defer func() { _ = c.socket.Close() }()
			select {
			case <-s.opts.Ready:
			case <-s.done:
			}
			if err := s.runSession(c, k.Service, session); err != nil {
				s.opts.Log.Warn("libcorosync client connection failed", "service", k.Service, "err", err)
			}
		})
	}
}

func (k DetachedConn) open() (*Conn, error) {
	conn, err := net.FileConn(k.Socket)
	if err != nil {
		return nil, err
	}
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("saved connection of process %d is not a Unix socket", k.Peer.PID), conn.Close())
	}
	c := newConn(k.Peer, socket)
	c.dir, c.backlog, c.pendingNotifications = k.Dir, k.Waiting, k.PendingNotifications
	for _, e := range k.Waiting {
		c.backlogBytes += len(e)
	}
	owner := k.Peer.UID
	if os.Geteuid() != 0 { // only root can chown the files to the client
		owner = os.Geteuid()
	}
	for i, r := range []**ring{&c.requests, &c.responses, &c.events} {
		name := ringName(k.Dir, i, k.Service)
		if *r, err = openRing(name, owner); err != nil {
			c.dir = "" // Drop removes the directory
			return nil, errors.Join(err, c.release(), socket.Close())
		}
		(*r).files = []string{name + "-header", name + "-data"}
	}
	return c, k.Socket.Close()
}

// Drop closes a detached connection that no daemon will resume, and deletes its files.
func (k DetachedConn) Drop() {
	_ = k.Socket.Close()
	_ = os.RemoveAll(k.Dir)
}
