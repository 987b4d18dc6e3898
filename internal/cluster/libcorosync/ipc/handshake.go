package ipc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Handshake parameters: the sizes of the client's hello and of the response, the transport type, and the timeouts.
const (
	helloSize             = 24
	handshakeResponseSize = 12328
	sharedMemory          = 1
	ipcTimeout            = 5 * time.Second
	// refusalTimeout applies to a client that will be refused. It is short so that such clients cannot tie up
	// resources.
	refusalTimeout = 100 * time.Millisecond
)

// serve performs the handshake with a client, and then serves it until either side closes the connection.
func (s *Server) serve(socket *net.UnixConn, service string) error {
	peer, err := peerOf(socket)
	if err != nil {
		return err
	}
	c, hello, wait := newConn(peer, socket), make([]byte, helloSize), ipcTimeout
	var errno unix.Errno
	switch {
	case !s.opts.Admit(peer):
		errno, err = unix.EACCES, fmt.Errorf("access denied for process %d (uid %d, gid %d). To allow it, run 'pcs cluster uidgid add'",
			peer.PID, peer.UID, peer.GID)
	case !s.register(c):
		errno, err = unix.EAGAIN, fmt.Errorf("limit of %d connections reached; process %d must try again later", s.opts.MaxConns, peer.PID)
	default:
		defer s.unregister(c)
	}
	if err != nil {
		wait = refusalTimeout
	}
	c.setTimeout(wait)
	if _, readErr := io.ReadFull(socket, hello); readErr != nil {
		return nil // the client only probed whether the daemon is running
	}
	if maxSize := binary.LittleEndian.Uint32(hello[16:]); err == nil && maxSize > MaxMessage {
		errno, err = unix.EMSGSIZE, fmt.Errorf("process %d requested a message size of %d bytes; the maximum is %d", peer.PID, maxSize, MaxMessage)
	}
	if err != nil {
		return errors.Join(refuse(socket, errno), err)
	}
	select {
	case <-s.opts.Ready:
	case <-s.done:
		return nil
	}
	c.setTimeout(ipcTimeout)
	names, err := c.createRings(s.opts.Memory, service)
	if err != nil {
		return errors.Join(refuse(socket, unix.ENOMEM), err, c.release())
	}
	session := s.opts.Open(service, c)
	if session == nil {
		return errors.Join(refuse(socket, unix.EAGAIN), c.release())
	}
	if _, err := socket.Write(handshakeResponse(0, names)); err != nil {
		session.Close()
		return errors.Join(err, c.release())
	}
	return s.runSession(c, service, session)
}

// runSession serves a client until the connection is closed or detached. It passes a detached connection to Detach.
func (s *Server) runSession(c *Conn, service string, session Session) error {
	err := c.run(session.Respond)
	if resumable, ok := session.(Resumable); ok && c.isDetaching() && err == nil {
		state, saveErr := resumable.Save()
		if saveErr == nil {
			var k DetachedConn
			if k, saveErr = c.export(service, state); saveErr == nil {
				s.detached <- k
				return nil
			}
		}
		err = saveErr
	}
	session.Close()
	return errors.Join(err, c.release())
}

func refuse(socket *net.UnixConn, errno unix.Errno) error {
	_, err := socket.Write(handshakeResponse(-int32(errno), [3]string{}))
	return err
}

// handshakeResponse builds the response to a client's hello. It must be sent in a single write, because some clients
// read only once.
func handshakeResponse(refused int32, names [3]string) []byte {
	m := make([]byte, handshakeResponseSize)
	for at, v := range map[int]uint32{0: ^uint32(0), 8: handshakeResponseSize, 16: uint32(refused), 24: sharedMemory, 28: MaxMessage} {
		binary.LittleEndian.PutUint32(m[at:], v)
	}
	for i, name := range names {
		copy(m[40+4096*i:], name)
	}
	return m
}

// peerOf returns the credentials of the process at the other end of socket.
func peerOf(socket *net.UnixConn) (Peer, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return Peer{}, err
	}
	var cred *unix.Ucred
	if controlErr := raw.Control(func(fd uintptr) {
		cred,
			err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	}); controlErr != nil || err != nil {
		return Peer{}, errors.Join(controlErr, err)
	}
	return Peer{PID: int(cred.Pid), UID: int(cred.Uid), GID: int(cred.Gid)}, nil
}

// createRings creates the connection's rings and returns their names for the client. The client becomes the owner of
// the directory only after all files exist, because it could otherwise redirect the daemon's writes.
func (c *Conn) createRings(memory, service string) (names [3]string, err error) {
	if c.dir, err = os.MkdirTemp(memory, fmt.Sprintf("qb-%d-%d-0-", os.Getpid(), c.Peer.PID)); err != nil {
		return names, err
	}
	for i, r := range []**ring{&c.requests, &c.responses, &c.events} {
		names[i] = ringName(c.dir, i, service)
		if *r, err = newRing(names[i], c.Peer.UID, c.Peer.GID, os.Getpagesize()); err != nil {
			return names, err
		}
	}
	if err := errors.Join(os.Chmod(c.dir, 0o770), os.Chown(c.dir, c.Peer.UID, c.Peer.GID)); err != nil && os.Geteuid() == 0 {
		return names, err
	}
	return names, nil
}

// ringName returns the common path prefix of a ring's two files.
func ringName(dir string, which int, service string) string {
	return dir + "/qb-" + [3]string{"request", "response", "event"}[which] + "-" + service
}
