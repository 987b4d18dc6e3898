// Package simhost simulates machines for programs that run as goroutines under testing/synctest. It implements
// machine.Machine: the clock, datagrams, streams, local sockets, processes, shared memory, a network interface
// and a watchdog.
//
// Each host has a real directory for its files. A write is never lost, and a crash happens only while all goroutines
// are blocked. The simulator in test/safety/simulator covers slow, full and unsynchronized disks.
//
// A host cannot pause and then resume. Its timers would keep firing, and a goroutine that waits for a mutex of a paused
// goroutine would stop the virtual clock. Host.Hang simulates a pause that only a reset or a fencing ends.
package simhost

import (
	"net/netip"
	"runtime"
	"sync"
	"testing/synctest"
	"time"
)

// latency is the one-way delay of all traffic. It is never zero, so that a loop of requests cannot stop the clock.
const latency = 200 * time.Microsecond

// World is a network of hosts. It must be created and used in one synctest bubble.
type World struct {
	dir   string
	quiet chan struct{} // held by Quietly

	mu       sync.Mutex // guards the following, and all hosts, processes and sockets
	hosts    []*Host
	cuts     map[[2]*Host]bool
	lastPID  int
	lastPort uint16
	changed  signal             // raised when the reachability of a host changes
	mappings map[*byte]*mapping // by their first byte

	onAddress     func(h *Host, a netip.Addr, isPresent bool) // may be nil
	addressEvents []func()                                    // calls of onAddress; the first is in progress
}

// NewWorld returns a world that keeps the files of its hosts under dir. From the first call on, the real process and its
// children can neither open a socket nor reboot the real machine.
func NewWorld(dir string) *World {
	const aboveRealPIDs = 1 << 23
	confine()
	w := &World{dir: dir, quiet: make(chan struct{}, 1), cuts: map[[2]*Host]bool{}, lastPID: aboveRealPIDs, mappings: map[*byte]*mapping{}}
	runtime.AddCleanup(w, unmapAll, w.mappings)
	return w
}

// Quietly calls f while all other goroutines are blocked.
func (w *World) Quietly(f func()) {
	w.quiet <- struct{}{}
	defer func() { <-w.quiet }()
	synctest.Wait()
	f()
}

// SetCut drops or restores the traffic between two hosts. A stream delivers its data when the cut has ended.
func (w *World) SetCut(a, b *Host, cut bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cuts[[2]*Host{a, b}], w.cuts[[2]*Host{b, a}] = cut, cut
	w.changed.raise()
}

func (w *World) reachable(a, b *Host) bool {
	return a != nil && b != nil && a.isRunning() && b.isRunning() && !w.cuts[[2]*Host{a, b}] &&
		(a == b || !a.nic.isUnplugged && !b.nic.isUnplugged)
}

// find returns the host with a name or an address, or nil.
func (w *World) find(name string) *Host {
	address, _ := netip.ParseAddr(name)
	for _, h := range w.hosts {
		if h.Name == name || h.Address == address {
			return h
		}
	}
	return nil
}

// signal wakes all goroutines that wait for it. World.mu guards it.
type signal struct{ c chan struct{} }

func (s *signal) next() <-chan struct{} {
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

func (s *signal) raise() {
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}

// wait releases w.mu until s is raised, the reachability changes, or the time is until. The zero time means never.
func (w *World) wait(s *signal, until time.Time) {
	raised, changed := s.next(), w.changed.next()
	w.mu.Unlock()
	defer w.mu.Lock()
	var due <-chan time.Time
	if !until.IsZero() {
		timer := time.NewTimer(time.Until(until))
		defer timer.Stop()
		due = timer.C
	}
	select {
	case <-raised:
	case <-changed:
	case <-due:
	}
}
