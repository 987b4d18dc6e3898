package connection

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/remote/wire"
)

// storm is a test driver that sends random events to a Core.
type storm struct {
	*rand.Rand
	core      *Core
	now       time.Time
	wake      time.Time
	dials     []int                  // IDs of the Dials without a result
	open      map[int][]*cib.Element // undelivered messages from the remote nodes, by Dial.ID
	calls     int
	answers   map[int]int    // number of Managed effects by action ID, except for aborted actions
	results   map[string]int // number of results by transition key
	recurring map[string]bool
	log       []string
}

func newStorm(seed uint64) *storm {
	return &storm{Rand: rand.New(rand.NewPCG(seed, 1)), core: New(), now: begin, open: map[int][]*cib.Element{},
		answers: map[int]int{}, results: map[string]int{}, recurring: map[string]bool{}}
}

func (s *storm) record(what string, effects []Effect) {
	s.log = append(s.log, fmt.Sprintf("%s %s", s.now.Sub(begin), what))
	for _, e := range effects {
		if text := describeEffect(e); text != "" {
			s.log = append(s.log, "    "+text)
		}
		switch e := e.(type) {
		case Dial:
			s.dials = append(s.dials, e.ID)
		case HangUp:
			delete(s.open, e.ID)
		case Send:
			s.open[e.ID] = append(s.open[e.ID], s.responses(e.Message)...)
		case Managed:
			if _, requested := s.answers[e.ID]; requested {
				s.answers[e.ID]++
			}
		case Report:
			s.results[e.Result.Op.TransitionKey]++
		case Wake:
			s.wake = e.At
		}
	}
}

// responses returns the messages that a remote node sends in response to a request. Occasionally there are none.
func (s *storm) responses(m *cib.Element) []*cib.Element {
	if s.IntN(50) == 0 {
		return nil
	}
	op, data := wire.Attr(m, wire.Op), wire.Data(m)
	switch {
	case op == wire.Exec && s.IntN(20) == 0:
		return []*cib.Element{wire.Reply(m, wire.NoResource)}
	case op == wire.Exec:
		call := s.IntN(1000) + 1
		o := wire.ReadOp(data, graph.Resource{ID: wire.Attr(data, wire.ResourceID)})
		return []*cib.Element{wire.Reply(m, call), wire.Result(ophistory.Result{Op: o, CallID: call, Outcome: ophistory.Outcome{RC: s.IntN(8)}}, false)}
	case op == wire.Poke:
		return []*cib.Element{wire.Reply(m, 0), wire.Notify(op, wire.RC, "0")}
	case op == wire.GetRecurring && s.IntN(2) == 0:
		r := wire.Reply(m, 0)
		r.AddChild(resourceRef("a"))
		r.ChildElements()[0].AddChild(cib.NewElement("lrmd_rsc_op", wire.Action, ophistory.Monitor, wire.Interval, "10"))
		return []*cib.Element{r}
	}
	return []*cib.Element{wire.Reply(m, 0, wire.Class, "ocf", wire.Type, "Dummy")}
}

func pick[T any](s *storm, of ...T) T { return of[s.IntN(len(of))] }

func (s *storm) node() string { return pick(s, "r1", "r2") }

func (s *storm) manage(node, action string) {
	s.calls++
	s.answers[s.calls] = 0
	o := ophistory.Op{Rsc: graph.Resource{ID: node}, Operation: action, TimeoutMS: int64(s.IntN(90000)), IntervalMS: int64(s.IntN(2))}
	s.record(fmt.Sprintf("%s %s as %d", action, node, s.calls), s.core.Manage(s.now, s.calls, o))
}

func (s *storm) event() {
	switch s.IntN(12) {
	case 0, 1:
		s.manage(s.node(), pick(s, ophistory.Start, ophistory.Start, ophistory.Stop, ophistory.Monitor, ophistory.MigrateTo,
			ophistory.MigrateFrom, ophistory.Reload, "x"))
	case 2, 3:
		o := ophistory.Op{Node: s.node(), Rsc: graph.Resource{ID: pick(s, "a", "b"), Class: "ocf", Type: pick(s, "x", "y")},
			Operation: pick(s, ophistory.Start, ophistory.Stop, ophistory.Monitor, ophistory.Delete, ophistory.Cancel), TransitionKey: fmt.Sprint("key", len(s.results))}
		if o.Operation == ophistory.Monitor {
			o.IntervalMS = int64(s.IntN(2) * 10)
			s.recurring[o.TransitionKey] = o.IntervalMS > 0
		}
		s.results[o.TransitionKey] = 0
		s.record(fmt.Sprintf("%s %s on %s, %s", o.Operation, o.Rsc.ID, o.Node, o.TransitionKey), s.core.Do(s.now, o))
	case 4, 5:
		s.dialed(pick(s, nil, nil, nil, nil, ErrClosed, ErrHungUp, ErrKey, errors.New("broken")))
	case 6, 7, 8:
		s.deliver()
	case 9:
		s.now = s.now.Add(time.Duration(s.IntN(3000)) * time.Millisecond)
		s.tick()
	case 10:
		s.rare()
	}
}

func (s *storm) dialed(err error) {
	if len(s.dials) == 0 {
		return
	}
	i := s.IntN(len(s.dials))
	id := s.dials[i]
	s.dials = append(s.dials[:i], s.dials[i+1:]...)
	s.record(fmt.Sprintf("dialed %d: %v", id, err), s.core.Dialed(s.now, id, err))
}

// deliver delivers one random undelivered message from a remote node.
func (s *storm) deliver() {
	for id := range s.core.lastDial + 1 {
		if queued := s.open[id]; len(queued) > 0 && s.IntN(2) == 0 {
			i := s.IntN(len(queued))
			m := queued[i]
			s.open[id] = append(queued[:i:i], queued[i+1:]...)
			s.record(fmt.Sprintf("received on %d: %s", id, cib.Line(m)), s.core.Received(s.now, id, m))
			return
		}
	}
}

func (s *storm) tick() {
	if !s.wake.IsZero() && !s.now.Before(s.wake) {
		s.wake = time.Time{}
		s.record("tick", s.core.Tick(s.now))
	}
}

func (s *storm) rare() {
	id := s.IntN(s.core.lastDial + 1)
	switch s.IntN(6) {
	case 0:
		delete(s.open, id)
		s.record(fmt.Sprintf("lost %d", id), s.core.Lost(s.now, id, ErrHungUp))
	case 1:
		s.record(fmt.Sprintf("new client notification on %d", id), s.core.Received(s.now, id, wire.Notify(wire.NewClient)))
	case 2:
		s.record("cancel", s.core.Cancel(s.now, s.node(), "a", ophistory.Monitor, 10))
	case 3:
		if s.IntN(5) == 0 {
			s.record("hang up", s.core.HangUp(s.now))
		}
	case 4:
		if id := s.IntN(s.calls + 1); s.answers[id] == 0 {
			delete(s.answers, id)
			s.record(fmt.Sprintf("abort %d", id), s.core.Abort(s.now, id))
		}
	}
}

// For any sequence of events, each action and each one-time operation gets exactly one result, and no state remains
// after all connections are stopped.
func TestCore_EachOrderGetsOneResult(t *testing.T) {
	for seed := range uint64(1000) {
		s := newStorm(seed)
		for range 100 + s.IntN(100) {
			s.event()
		}
		// Let all pending actions complete or time out.
		for !s.wake.IsZero() {
			s.now = s.wake
			s.tick()
		}
		for id, n := range s.answers {
			if n != 1 {
				t.Errorf("action %d has %d outcomes, want 1", id, n)
			}
		}
		s.manage("r1", ophistory.Stop)
		s.manage("r2", ophistory.Stop)
		for !s.wake.IsZero() {
			s.now = s.wake
			s.tick()
		}
		for key, n := range s.results {
			if n != 1 && (!s.recurring[key] || n == 0) && key != "" {
				t.Errorf("operation %s has %d results, want 1 (or more if it is recurring)", key, n)
			}
		}
		if len(s.core.links) > 0 || len(s.core.dials) > 0 {
			t.Errorf("links %v and dials %v remain, want none", s.core.links, s.core.dials)
		}
		if t.Failed() {
			for _, line := range s.log {
				t.Log(line)
			}
			t.Fatalf("seed %d", seed)
		}
	}
}
