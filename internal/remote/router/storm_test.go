package router

import (
	"fmt"
	"net"
	"strconv"
	"sync"
	"testing"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// flakyListener is a listener that can close all its connections at once.
type flakyListener struct {
	net.Listener
	mu    sync.Mutex
	conns []net.Conn
}

func (f *flakyListener) Accept() (net.Conn, error) {
	c, err := f.Listener.Accept()
	if err == nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.conns = append(f.conns, c)
	}
	return c, err
}

func (f *flakyListener) cut() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.conns {
		_ = c.Close()
	}
	f.conns = nil
}

// Each operation gets exactly one result, even if the connection breaks repeatedly.
func TestRouter_OneResultPerOperationDespiteDisconnects(t *testing.T) {
	b := newFixture(t, "k")
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &flakyListener{Listener: inner}
	b.port = inner.Addr().(*net.TCPAddr).Port
	b.run("k", l)
	const rounds, perRound = 20, 100
	const many = rounds * perRound
	results, good := map[string]int{}, 0
	collect := func(n int) {
		for range n {
			r := next(t, b.results)
			results[r.Op.TransitionKey]++
			if r.RC == ophistory.RCOK {
				good++
			}
		}
	}
	for round := range rounds {
		b.manage(ophistory.Start)
		for i := range perRound {
			b.Do(ophistory.Op{Node: "r1", Rsc: graph.Resource{ID: fmt.Sprint("app", i%7), Class: "ocf", Type: "Dummy"},
				Operation: ophistory.Start, TransitionKey: strconv.Itoa(round*perRound + i)})
			switch i {
			case 0: // one operation completes before the disconnect; the others are in flight or later
				collect(1)
			case 4 * (round + 1):
				l.cut()
			}
		}
		next(t, b.broken)
		collect(perRound - 1)
	}
	b.manage(ophistory.Start)
	b.expect("0 complete 3", ophistory.Stop)
	if len(results) != many || len(b.results) > 0 {
		t.Errorf("%d of %d operations have results, and %d have more", len(results), many, len(b.results))
	}
	if good == 0 || good == many {
		t.Errorf("%d of %d operations succeeded, want some but not all", good, many)
	}
}
