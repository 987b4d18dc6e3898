package cluster

import (
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/vote"
	"gpcs/internal/cluster/qnetd/wire"
)

// labQnetd is a qnetd server without TLS for the nodes of a lab.
type labQnetd struct {
	net.Listener
	mu     sync.Mutex
	server vote.Core
	conns  map[vote.Conn]net.Conn
	last   vote.Conn
}

func newLabQnetd(t *testing.T, address string) *labQnetd {
	t.Helper()
	l, err := net.Listen("tcp", address)
	must(t, err)
	a := &labQnetd{Listener: l, conns: map[vote.Conn]net.Conn{}}
	var work sync.WaitGroup
	work.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			work.Go(func() { a.serve(conn) })
		}
	})
	t.Cleanup(func() {
		a.stop()
		work.Wait()
	})
	return a
}

func (a *labQnetd) stop() {
	_ = a.Close()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, conn := range a.conns {
		_ = conn.Close()
	}
}

func (a *labQnetd) serve(conn net.Conn) {
	defer conn.Close()
	a.mu.Lock()
	a.last++
	number := a.last
	a.conns[number] = conn
	a.mu.Unlock()
	for {
		m, err := wire.Read(conn)
		a.mu.Lock()
		var out []vote.Send
		if err == nil {
			out, err = a.server.Receive(machine.Local.SinceBoot(), number, vote.Peer{}, m)
		}
		if err != nil {
			delete(a.conns, number)
			out = a.server.Remove(machine.Local.SinceBoot(), number)
		}
		for _, send := range out {
			if to := a.conns[send.To]; to != nil {
				_, _ = to.Write(send.Message.Bytes())
			}
		}
		a.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// The survivor of two nodes keeps quorum with the quorum device's vote. No member is lost when the qnetd server fails
// or returns, or when the device is added or removed.
func TestQuorumDevice_Lifecycle(t *testing.T) {
	noLeaks(t)
	l := newLab(t, 2, 1)
	l.form(1, 2)
	qnetd := newLabQnetd(t, "127.0.0.1:0")
	l.device = &Device{Config: qdevice.Config{Host: qnetd.Addr().String(), Algorithm: wire.FFSplit, TieBreaker: wire.TieBreaker{Mode: wire.Lowest},
		Timeout: 2 * time.Second, Sync: 5 * time.Second, Connect: time.Second}}
	votes := func(total int, warning string) func(State) bool {
		return func(s State) bool {
			hasWarning := slices.ContainsFunc(s.LocalWarnings, func(text string) bool {
				return strings.HasPrefix(text, "Quorum device ") && strings.Contains(text, warning)
			})
			return s.Quorate() && s.Open && s.Quorum.Expected == 3 && s.Quorum.Total == total && hasWarning == (warning != "")
		}
	}
	l.configure(1, 2)
	l.await(1, "the device's vote", votes(3, ""))
	first := l.await(2, "the device's vote", votes(3, ""))
	if a, b := l.nodes[1].State().Device, l.nodes[2].State().Device; a == nil || b == nil || !a.Votes && !b.Votes {
		t.Errorf("device status = %+v, %+v, want a vote on at least one node", a, b)
	}

	qnetd.stop()
	l.await(1, "the loss of the qnetd server", votes(2, "refused"))
	newLabQnetd(t, qnetd.Addr().String())
	s := l.await(2, "the return of the qnetd server", votes(3, ""))
	if len(s.Absent) > 0 || s.View.Since[1] != first.View.Since[1] {
		t.Errorf("a member was lost during the qnetd outage: %+v", s)
	}

	l.setCut(1, true)
	l.nodes[1].stop()
	l.await(2, "quorum without node 1", func(s State) bool { return votes(2, "")(s) && len(s.View.Members) == 1 })
	l.submit(2, "alone")
	l.setCut(1, false)
	l.start(1)
	l.await(1, "both back", votes(3, ""))
	l.awaitDocument(1, "alone")

	l.device = nil
	l.configure(1, 2)
	s = l.await(1, "two nodes by themselves", func(s State) bool { return s.Open && s.Quorum.Expected == 2 && s.Quorum.Total == 2 })
	if len(s.Absent) > 0 || l.nodes[1].State().Device != nil {
		t.Errorf("after removing the device: state = %+v, want no absent node and no device status", s)
	}
}

// A lone node keeps quorum while a quorum device is added.
func TestQuorumDevice_AddedOnLoneNode(t *testing.T) {
	l := newLab(t, 2, 1)
	l.form(1, 2)
	must(t, l.nodes[1].Leave(t.Context()))
	l.nodes[1].stop()
	before := l.await(2, "being alone", members(2))
	qnetd := newLabQnetd(t, "127.0.0.1:0")
	l.device = &Device{Config: qdevice.Config{Host: qnetd.Addr().String(), Algorithm: wire.FFSplit, TieBreaker: wire.TieBreaker{Mode: wire.Lowest},
		Timeout: 2 * time.Second, Sync: 20 * time.Second, Connect: time.Second}}
	l.configure(2)
	l.configure(2) // configure again, as happens when the device client is started afterwards
	s := l.await(2, "the device's vote", func(s State) bool { return s.Open && s.Quorum.Expected == 3 })
	if !s.Quorate() || s.Quorum.Total != 2 || s.View.Ballot.Counter != before.View.Ballot.Counter+1 {
		t.Errorf("view changed from %s to %s with %+v, want one view change and quorum with 2 votes", before.View, s.View, s.Quorum)
	}

	qnetd.stop()
	l.device = nil
	l.configure(2)
	l.await(2, "quorum without the device", func(s State) bool { return s.Quorate() && s.Quorum.Expected == 2 })
	l.device = &Device{Config: qdevice.Config{Host: qnetd.Addr().String(), Algorithm: wire.FFSplit, TieBreaker: wire.TieBreaker{Mode: wire.Lowest},
		Timeout: 2 * time.Second, Sync: time.Second, Connect: time.Second}}
	l.configure(2)
	l.await(2, "the end of the trial period", func(s State) bool { return !s.Quorate() && s.Quorum.Expected == 3 })
}
