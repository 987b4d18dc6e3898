package controller

import (
	"testing"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
)

// Node n3 goes away while an action is in flight on n1. Notifications on n2 and n3 are due after that action.
func TestController_PostNotificationAfterViewChange(t *testing.T) {
	const sent = "web_notify_0@2"
	for _, test := range []struct {
		name, operation, about string
		left, noQuorum, fenced bool
		storingProof           bool
		want                   string
	}{
		{name: "clean departure", operation: "stop", about: "n1 n3", left: true, want: sent},
		{name: "start", operation: "start", about: "n1", want: sent},
		{name: "promotion", operation: "promote", about: "n1", want: sent},
		{name: "stop on a survivor", operation: "stop", about: "n1", want: sent},
		{name: "stop on the lost node", operation: "stop", about: "n1 n3"},
		{name: "stop on the fenced node", operation: "stop", about: "n3", fenced: true, want: sent},
		{name: "stop on a node whose proof is being stored", operation: "stop", about: "n3", storingProof: true, want: sent},
		{name: "demotion on the lost node", operation: "demote", about: "n3"},
		{name: "stop on a guest of the lost node", operation: "stop", about: "n1 guest"},
		{name: "no quorum", operation: "start", about: "n1", noQuorum: true},
	} {
		event := " CRM_meta_notify_operation=" + test.operation + " CRM_meta_notify_" + test.operation + "_uname="
		g := buildGraph("web_"+test.operation+"_0 1", "web_notify_0 2 1"+event, "web_notify_0 3 1"+event, "web_notify_0 3 1"+event)
		for _, s := range g.Synapses[1:] {
			s.Priority, s.Actions[0].Attrs[1].Value = transition.Infinity, test.about
		}
		onGuest := g.Synapses[3].Actions[0]
		onGuest.Node, onGuest.NodeID, onGuest.Router = "guest", "guest", "n3"
		b := newTestBed(t, g)
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		if test.fenced {
			b.change(markFenced(b.doc, "3", "n3", node(3).membershipID(), "", nil)...)
		}
		if test.storingProof {
			b.c.fencing.proofSubmits["3"] = 1000
		}
		next := view(2, node(1), node(2), Node{ID: 3, Name: "n3", Left: test.left})
		next.Quorate = !test.noQuorum
		b.do(b.c.View(b.now, next))
		b.result(0, 0)
		if got := b.sentSince(1); got != test.want {
			t.Errorf("%s: sent %q after the action, want %q", test.name, got, test.want)
		}
	}
}

// Node n3 is lost in the first of three rounds of notifications. Pseudo actions separate the rounds.
func TestController_LostRecipientDoesNotEndNotifications(t *testing.T) {
	g := buildGraph("web_notify_0 2", "web_notify_0 3", "round 1 1 2", "web_notify_0 3 3", "round 1 4", "web_notify_0 2 5")
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Key == "round" {
			a.Kind, a.Rsc = graph.Pseudo, nil
		} else {
			s.Priority = transition.Infinity
		}
	}
	b := newTestBed(t, g)
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	b.do(b.c.View(b.now, view(2, node(1), node(2), lost(3))))
	b.result(0, 0)
	if got, want := b.sentSince(2), "web_notify_0@2"; got != want {
		t.Errorf("sent %q after the first round, want %q", got, want)
	}
}

// A node refuses a notification, because it has installed the next view before the DC.
func TestController_RefusalDoesNotEndNotifications(t *testing.T) {
	g := buildGraph("web_notify_0 2", "round 1 1", "web_notify_0 2 2", "web_demote_0 2 2")
	g.Synapses[1].Actions[0].Kind, g.Synapses[1].Actions[0].Rsc = graph.Pseudo, nil
	g.Synapses[2].Priority = transition.Infinity
	b := newTestBed(t, g)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.Refused(b.now, b.sent[0].Key))
	if got, want := b.sentSince(1), "web_notify_0@2"; got != want {
		t.Errorf("sent %q after the refusal, want %q", got, want)
	}
}
