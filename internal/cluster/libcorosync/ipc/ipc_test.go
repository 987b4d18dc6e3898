package ipc

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"gpcs/test/testutil/wait"
)

type testServer struct {
	*Server
	name   string
	memory string
	conns  chan *Conn
	closed *atomic.Int64
	log    *bytes.Buffer
}

func listen(t *testing.T, change func(*Options)) testServer {
	t.Helper()
	s := testServer{name: uniqueName(t), memory: t.TempDir(), conns: make(chan *Conn, 100), closed: &atomic.Int64{}, log: &bytes.Buffer{}}
	ready := make(chan struct{})
	close(ready)
	opts := Options{Services: []string{s.name}, Memory: s.memory, MaxConns: 3, Ready: ready, Admit: func(Peer) bool { return true },
		Open: func(_ string, c *Conn) Session {
			s.conns <- c
			return echo{s.closed}
		}, Log: slog.New(slog.NewTextHandler(s.log, nil))}
	if change != nil {
		change(&opts)
	}
	server, err := Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	s.Server = server
	return s
}

func (s testServer) connect(t *testing.T) (*Client, *Conn) {
	t.Helper()
	p, err := Dial(s.name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p, <-s.conns
}

// Messages of all sizes are returned unchanged, including those that wrap around the end of the ring.
func TestServer_EchoesRequestsOfAllSizes(t *testing.T) {
	p, _ := listen(t, nil).connect(t)
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 300 {
		request := make([]byte, random.IntN(MaxMessage/(1+i%100))+16)
		for at := 0; at < len(request); at += 97 {
			request[at] = byte(random.Uint32())
		}
		answer, err := p.Call(request)
		if err != nil || !bytes.Equal(answer, request) {
			t.Fatalf("request %d of %d bytes: an answer of %d bytes, %v", i, len(request), len(answer), err)
		}
	}
}

// A client that stops reading for a while loses no events and does not block the sender.
func TestConn_QueuesEventsForSlowClient(t *testing.T) {
	const events, size = 5000, 1000 // more than the ring and the socket hold
	p, c := listen(t, nil).connect(t)
	for i := range events {
		event := make([]byte, size)
		event[0], event[1] = byte(i), byte(i>>8)
		c.SendEvents(event)
	}
	for i := range events {
		if event, err := p.nextEvent(); err != nil || len(event) != size || int(event[0])|int(event[1])<<8 != i {
			t.Fatalf("event %d: %d bytes, %v", i, len(event), err)
		}
	}
}

// A closed connection leaves no files behind and no longer counts against the connection limit.
func TestServer_CleansUpClosedConnections(t *testing.T) {
	s := listen(t, nil)
	for range 5 {
		p, _ := s.connect(t)
		if left, _ := filepath.Glob(s.memory + "/qb-*/*"); len(left) != 6 {
			t.Fatalf("connection files = %v, want 6 files", left)
		}
		_ = p.socket.Close()
		wait.Until(t, "the connection's files to be deleted", func() bool { left, _ := os.ReadDir(s.memory); return len(left) == 0 })
	}
	p, _ := s.connect(t)
	s.Close()
	if _, err := p.nextEvent(); err == nil {
		t.Error("the client did not notice that the server closed")
	}
	if n := s.closed.Load(); n != 6 {
		t.Errorf("%d of 6 sessions were closed", n)
	}
}

func TestServer_RefusesConnections(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Options)
		want   error
		says   string
	}{
		"not authorized":   {func(o *Options) { o.Admit = func(Peer) bool { return false } }, unix.EACCES, "pcs cluster uidgid add"},
		"too many":         {func(o *Options) { o.MaxConns = 0 }, unix.EAGAIN, "limit of 0 connections reached"},
		"no shared memory": {func(o *Options) { o.Memory += "/missing" }, unix.ENOMEM, "no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			s := listen(t, c.change)
			if _, err := Dial(s.name); !errors.Is(err, c.want) {
				t.Errorf("Dial() = %v, want %v", err, c.want)
			}
			s.Close()
			if !strings.Contains(s.log.String(), c.says) {
				t.Errorf("the log does not contain %q: %s", c.says, s.log)
			}
		})
	}
}

// truncateRing truncates both files of a ring. The server may close the connection and delete the files as soon as it
// notices the first truncation.
func truncateRing(c *Conn, ring string) error {
	files, err := filepath.Glob(c.dir + "/qb-" + ring + "-*")
	if err == nil && len(files) != 2 {
		err = fmt.Errorf("ring files = %v, want 2 files", files)
	}
	for _, f := range files {
		if truncErr := os.Truncate(f, 0); !errors.Is(truncErr, os.ErrNotExist) {
			err = errors.Join(err, truncErr)
		}
	}
	return err
}

// A client that corrupts its rings or sends a bad request loses only its own connection.
func TestServer_IsolatesMisbehavingClients(t *testing.T) {
	s := listen(t, nil)
	good, _ := s.connect(t)
	for name, harm := range map[string]func(*Client, *Conn) error{
		"truncated request ring": func(p *Client, c *Conn) error {
			err := truncateRing(c, "request")
			_, _ = p.socket.Write([]byte{0}) // fails if the server has already closed the connection
			return err
		},
		"truncated event ring": func(_ *Client, c *Conn) error {
			err := truncateRing(c, "event")
			c.SendEvents([]byte("event"))
			return err
		},
		"invalid length": func(p *Client, _ *Conn) error {
			*p.requests.dataWord(0), *p.requests.dataWord(1) = 1<<31, markWritten
			p.requests.post()
			_, err := p.socket.Write([]byte{0})
			return err
		},
		"invalid position": func(p *Client, _ *Conn) error {
			*p.requests.word(ringRead) = 1 << 31
			return p.send([]byte("some request"))
		},
		"request that panics": func(p *Client, _ *Conn) error { return p.send([]byte("panic")) },
		"events are not read": func(_ *Client, c *Conn) error {
			for range 70 {
				c.SendEvents(make([]byte, MaxMessage-100))
			}
			return nil
		},
	} {
		bad, c := s.connect(t)
		was := s.closed.Load()
		if err := harm(bad, c); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		wait.Until(t, "the connection to close: "+name, func() bool { return s.closed.Load() > was })
		if answer, err := good.Call([]byte("still there?")); err != nil || string(answer) != "still there?" {
			t.Fatalf("%s: another client got %q, %v, want its request echoed", name, answer, err)
		}
	}
}

// The connection files of a dead daemon are deleted, and those of a running daemon are kept.
func TestRemoveStaleDirs_DeletesOnlyDeadDaemons(t *testing.T) {
	memory := t.TempDir()
	for _, dir := range []string{"qb-1-5-0-alive", "qb-99999999-5-0-dead", "qb-99999999-5-0-kept", "other"} {
		if err := os.Mkdir(filepath.Join(memory, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	removeStaleDirs(memory, []DetachedConn{{Dir: filepath.Join(memory, "qb-99999999-5-0-kept")}})
	left, _ := filepath.Glob(memory + "/*")
	if len(left) != 3 || filepath.Base(left[0]) != "other" || filepath.Base(left[1]) != "qb-1-5-0-alive" {
		t.Errorf("remaining directories = %v, want all except the dead one", left)
	}
}

func BenchmarkCall(b *testing.B) {
	ready := make(chan struct{})
	close(ready)
	name := "bench-" + filepath.Base(b.TempDir())
	s, err := Listen(Options{Services: []string{name}, Memory: b.TempDir(), MaxConns: 1, Ready: ready, Admit: func(Peer) bool { return true },
		Open: func(string, *Conn) Session { return echo{&atomic.Int64{}} }, Log: slog.Default()})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	p, err := Dial(name)
	if err != nil {
		b.Fatal(err)
	}
	request := make([]byte, 300)
	for b.Loop() {
		if _, err := p.Call(request); err != nil {
			b.Fatal(err)
		}
	}
}

// countingSession counts its requests and preserves the count across daemon restarts.
type countingSession struct {
	requests byte
	conn     *Conn
}

func (l *countingSession) Respond([]byte) []byte { l.requests++; return []byte{l.requests} }
func (l *countingSession) Close()                {}
func (l *countingSession) Save() ([]byte, error) { return []byte{l.requests}, nil }

// A client does not notice a daemon restart: no request and no event is lost.
func TestServer_ConnectionsSurviveRestart(t *testing.T) {
	conns := make(chan *Conn, 10)
	change := func(o *Options) {
		o.Open = func(_ string, c *Conn) Session { conns <- c; return &countingSession{conn: c} }
		o.Resume = func(_ string, c *Conn, state []byte) Session { conns <- c; return &countingSession{state[0], c} }
	}
	s := listen(t, change)
	client, err := Dial(s.name)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	sent, received := 0, 0
	for daemon := range 3 {
		c := <-conns
		for range 100 {
			if _, err := client.Call([]byte("a request")); err != nil {
				t.Fatal(err)
			}
		}
		for range 2000 { // more than the ring can hold
			c.SendEvents(append(make([]byte, 1000), byte(sent)))
			sent++
		}
		kept := s.Detach()
		if len(kept) != 1 {
			t.Fatalf("daemon %d kept %d connections", daemon, len(kept))
		}
		if err := client.send([]byte("while there is none")); err != nil {
			t.Fatal(err)
		}
		next, name := listen(t, change), s.name
		next.Adopt(kept)
		s = next
		s.name = name
		if answer, err := receive(client.responses); err != nil || int(answer[0]) != (daemon+1)*101%256 {
			t.Fatalf("response after restart %d = %v, %v, want the count of all requests", daemon, answer, err)
		}
	}
	for ; received < sent; received++ {
		if event, err := client.nextEvent(); err != nil || event[1000] != byte(received) {
			t.Fatalf("event %d of %d: %v", received, sent, err)
		}
	}
	s.Close()
	if _, err := client.nextEvent(); err == nil {
		t.Error("the client did not notice that the last server closed")
	}
}

func TestAdopt_ClosesConnectionThatDoesNotFit(t *testing.T) {
	s := listen(t, func(o *Options) { o.Open = func(_ string, c *Conn) Session { return &countingSession{conn: c} } })
	client, err := Dial(s.name)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	if _, err := client.Call([]byte("a request")); err != nil {
		t.Fatal(err)
	}
	kept := s.Detach()
	mappings := func() int {
		text, _ := os.ReadFile("/proc/self/maps")
		return bytes.Count(text, []byte(s.memory))
	}
	before := mappings()
	full := listen(t, func(o *Options) { o.MaxConns = 0 })
	full.Adopt(kept)
	if after := mappings(); len(kept) != 1 || after != before {
		t.Fatalf("%d mappings after Adopt of %d connections, want %d", after, len(kept), before)
	}
	if _, err := client.nextEvent(); err == nil {
		t.Error("the client did not notice that its connection was closed")
	}
}
