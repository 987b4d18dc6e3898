package controller

import (
	"slices"
	"testing"

	"gpcs/internal/cib/ophistory"
)

// The DC and a node are briefly disconnected, and the node is a member of the next view with the same membership ID.
func TestController_RecoversFromMessagesLostBetweenViews(t *testing.T) {
	for _, c := range []struct {
		name                      string
		received, ended, wantIdle bool
	}{
		{name: "the command was lost", wantIdle: true},
		{name: "the completion notice was lost", received: true, ended: true, wantIdle: true},
		{name: "the action is still running", received: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newTestBed(t, starts("2"))
			b.do(b.c.View(b.now, view(1, node(1), node(2))))
			sent := b.sent[0]
			var commands ophistory.Commands
			if c.received {
				commands.Accept(ophistory.Command{View: sent.View, Key: sent.Key, Action: sent.Act}, sent.View)
			}
			if c.ended {
				commands.Finish([]string{sent.Key})
			}
			effects := b.c.View(b.now, view(2, node(1), node(2)))
			b.do(effects)
			i := slices.IndexFunc(effects, func(e Effect) bool { q, ok := e.(Query); return ok && q.Node == 2 })
			if i < 0 {
				t.Fatalf("effects of the new view = %+v, want a Query for node 2", effects)
			}
			b.do(b.c.Finished(b.now, commands.NotInProgress(effects[i].(Query).Keys)))
			if got := b.c.Idle(); got != c.wantIdle {
				t.Errorf("Idle() = %v, want %v", got, c.wantIdle)
			}
		})
	}
}
