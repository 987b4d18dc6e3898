package board

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"gpcs/internal/cluster"
)

// trio is the view of node 1, which records what it sends.
type trio struct {
	state    cluster.State
	sent     string
	isFailed bool
}

func newTrio() *trio {
	c := &trio{}
	c.state.Self.ID, c.state.Open = 1, true
	c.state.Members = []cluster.Member{{ID: 1, Name: "a", Online: true, Since: 1}, {ID: 2, Name: "b", Online: true, Since: 1}, {ID: 3, Name: "c"}}
	return c
}

func (c *trio) CachedState() cluster.State { return c.state }

func (c *trio) SendJSON(_ context.Context, to uint32, _ string, message any) error {
	if c.isFailed {
		return errors.New("no connection")
	}
	c.sent += fmt.Sprintf("%d:%v ", to, message)
	return nil
}

func TestBoard_SharesWithEachMemberThatLacksTheValue(t *testing.T) {
	c := newTrio()
	b := New[string](c, "kind", slog.New(slog.DiscardHandler))
	for _, step := range []struct {
		what, own, want string
		change          func()
	}{
		{"an empty value after a restart", "", "2: ", func() {}},
		{"no change", "", "", func() {}},
		{"a change", "x", "2:x ", func() {}},
		{"a new member", "x", "3:x ", func() { c.state.Members[2].Online = true }},
		{"a change between views", "y", "", func() { c.state.Open = false }},
		{"a failed send", "y", "", func() { c.state.Open, c.isFailed = true, true }},
		{"the next call", "y", "2:y 3:y ", func() { c.isFailed = false }},
	} {
		c.sent = ""
		step.change()
		if b.Share(t.Context(), step.own); c.sent != step.want {
			t.Errorf("%s: sent %q, want %q", step.what, c.sent, step.want)
		}
	}
}

func TestBoard_KeepsLastValidValueOfOnlinePeers(t *testing.T) {
	b := New[string](newTrio(), "kind", slog.New(slog.DiscardHandler))
	b.Receive(2, []byte(`"old"`))
	b.Receive(2, []byte(`"new"`))
	b.Receive(2, []byte(`invalid`))
	b.Receive(3, []byte(`"offline"`))
	if got := fmt.Sprint(b.Peers()); got != "[{b new}]" {
		t.Errorf("Peers() = %s, want only the new value of b", got)
	}
}
