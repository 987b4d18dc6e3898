package service

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/cluster/cpg"
	"gpcs/internal/cluster/membership"
)

// singleNode is the CPG core of a one-node cluster, which applies operations immediately.
type singleNode struct {
	*cpg.Core
	t *testing.T
}

func newSingleNode(t *testing.T) singleNode {
	n := singleNode{cpg.New(membership.Peer{ID: 1}), t}
	n.Enter(&membership.View{Ballot: membership.Ballot{Counter: 5, Node: 1}, DC: 1, Members: []membership.Peer{{ID: 1}}})
	return n
}

// request sends a request in the test notation, and returns the response and the resulting events.
func (n singleNode) request(s *CPG, request string) (answer []byte, events [][]byte) {
	n.t.Helper()
	data, _ := decode(n.t, request)
	now := facts(n.t, 5, 1)
	answer, act := s.HandleRequest(data, now, n.Core)
	if act != nil {
		for _, e := range n.Submit(act.Why, act.PID, act.Group, act.Data) {
			events = append(events, s.Events(e, now)...)
		}
	}
	return answer, events
}

// The expected bytes are what Debian's Corosync 3.1.7 sends to a client that joins a group, multicasts and leaves.
func TestCPG_MatchesCorosync(t *testing.T) {
	n := newSingleNode(t)
	s := &CPG{View: n.Began()}
	const one, none = `01 0*3 ..*4`, `00 0*3 ..*4`
	const p24 = one + ` 18 0*3 ..*4 `
	answer, events := n.request(s, `0*8 a8 0*7 05 0*7 "test" 0*124 18 0*7 01 0*7`)
	if len(events) != 2 {
		t.Fatalf("join produced %d events, want 2", len(events))
	}
	wantBytes(t, "joining", answer, `00 0*3 ..*4 18 0*7 01 0*7`)
	wantBytes(t, "the members", events[0], `04 0*3 ..*4 e8 0*3 ..*4 `+one+` 05 0*7 "test" 0*124 01 0*7 `+one+` `+none+` `+p24+none+` `+p24+one)
	wantBytes(t, "the ring", events[1], `0d 0*3 ..*4 34 0*3 ..*4 `+one+` 01 0*7 05 0*7 01000000 01000000 ..*4`)

	answer, events = n.request(s, `02 0*3 ..*4 2d 0*3 ..*4 ..*8 02 0*7 05 0*3 ..*4 "hello"`)
	if answer != nil || len(events) != 1 {
		t.Fatalf("multicast produced the response %x and %d events, want no response and 1 event", answer, len(events))
	}
	wantBytes(t, "a message", events[0], `05 0*3 ..*4 bd 0*3 ..*4 ..*8 05 0*7 "test" 0*124 05 0*7 `+one+` 18 0*3 ..*4 "hello"`)

	answer, events = n.request(s, `01 0*7 a0 0*7 05 0*7 "test" 0*124 18 0*7`)
	wantBytes(t, "leaving", answer, `01 0*7 18 0*7 01 0*7`)
	if len(events) != 1 {
		t.Fatalf("leave produced %d events, want 1", len(events))
	}
	wantBytes(t, "the end", events[0], `04 0*3 ..*4 d0 0*3 ..*4 `+one+` 05 0*7 "test" 0*124 `+none+` `+none+` `+one+` `+p24+`02 0*7`)
}

// A session behaves the same after it has been saved and restored.
func TestSession_SurvivesJSONRoundTrip(t *testing.T) {
	n := newSingleNode(t)
	s := &CPG{View: n.Began()}
	n.request(s, `0*8 a8 0*7 04 0*7 "test" 0*124 18 0*7 01 0*7`)
	data, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	again := &CPG{}
	if err := json.Unmarshal(data, again); err != nil || !cmp.Equal(s, again) {
		t.Errorf("restored CPG session: error %v, diff:\n%s", err, cmp.Diff(s, again))
	}
	for _, name := range Names[:4] {
		now := facts(t, 5, 1)
		was, is := Open(name), Open(name)
		sendRequest(was, now, 1, map[int]uint64{16: trackChanges})
		sendRequest(was, now, 3, map[int]uint64{16: 1, 24: trackChanges})
		sendRequest(was, now, 7, map[int]uint64{280: keyChanged | keyPrefix})
		if data, err = json.Marshal(was); err == nil {
			err = json.Unmarshal(data, is)
		}
		if diff := cmp.Diff(was.Notifications(facts(t, 6)), is.Notifications(facts(t, 6))); err != nil || diff != "" {
			t.Errorf("restored %s session: error %v, diff of events:\n%s", name, err, diff)
		}
	}
}

// A long message is delivered in fragments, unless the membership changes between them.
func TestCPG_FragmentsLongMessages(t *testing.T) {
	n := newSingleNode(t)
	s := &CPG{View: n.Began()}
	n.request(s, `0*8 a8 0*7 04 0*7 "test" 0*124 18 0*7 00 0*7`)
	const part = `0c 0*7 3d 0*7 0*16 0a 0*7 05 0*7 `
	answer, events := n.request(s, part+`01 0*7 "hello"`)
	wantBytes(t, "the first part", answer, `12 0*7 18 0*7 01 0*7`)
	if len(events) != 1 {
		t.Fatalf("fragment produced %d events, want 1", len(events))
	}
	wantBytes(t, "fragment event", events[0], `11 0*7 cd 0*7 01 0*7 04 0*7 "test" 0*124 0a 0*7 05 0*7 01 0*7 18 0*7 01 0*7 "hello"`)
	s.Events(cpg.Changed{Group: "test", Members: []cpg.Process{{Node: 1, PID: 24}, {Node: 2, PID: 9}},
		Added: []cpg.Process{{Node: 2, PID: 9}}, Reason: cpg.Joined}, facts(t, 5, 1))
	answer, events = n.request(s, part+`03 0*7 "world"`)
	wantBytes(t, "last fragment after a membership change", answer, `12 0*7 18 0*7 10 0*7`)
	if len(events) > 0 {
		t.Error("the last fragment was delivered after a membership change")
	}
}
