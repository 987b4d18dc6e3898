package evacuation

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/cib"
	"gpcs/internal/engine/attr"
)

// fakeNode implements the dependencies of an Evacuator. Its CIB never changes.
type fakeNode struct {
	doc         *cib.Document
	changes     chan cib.Op
	saved       atomic.Bool // whether promotion scores are saved
	announceErr error
}

func (n *fakeNode) Document() *cib.Document                       { return n.doc }
func (n *fakeNode) WatchDocument() (<-chan *cib.Document, func()) { return nil, func() {} }
func (n *fakeNode) Save()                                         { n.saved.Store(true) }
func (n *fakeNode) Discard()                                      { n.saved.Store(false) }
func (n *fakeNode) Force()                                        {}
func (n *fakeNode) Check([]string) error                          { return nil }
func (n *fakeNode) Announce(context.Context) error                { return n.announceErr }
func (n *fakeNode) Withdraw()                                     {}

// newEvacuator returns an Evacuator whose operation record always lists the given resources as active. Its DC releases
// the node again whenever the record is resubmitted.
func newEvacuator(t *testing.T, active ...string) (*Evacuator, *fakeNode) {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib><configuration/><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	n, group := &fakeNode{doc: doc, changes: make(chan cib.Op, 8)}, &errgroup.Group{}
	t.Cleanup(func() { _ = group.Wait() })
	var e *Evacuator
	e = New(t.Context(), Options{Log: slog.New(slog.DiscardHandler), NodeID: "1", NodeName: "alone", Cluster: n, Scores: n, Announcement: n,
		Requested: func(bool) {},
		Change:    func(_ context.Context, op cib.Op) error { n.changes <- op; return nil },
		Active:    func() []string { return active }, Resubmit: func() { e.Release() }, Group: group})
	return e, n
}

// wantWithdrawn checks that the node has submitted one shutdown request and then withdrawn it.
func (n *fakeNode) wantWithdrawn(t *testing.T) {
	t.Helper()
	if len(n.changes) != 2 {
		t.Fatalf("%d attribute changes, want a request and its withdrawal", len(n.changes))
	}
	<-n.changes
	if got, want := <-n.changes, attr.Unset("1", "shutdown"); !reflect.DeepEqual(got, want) {
		t.Errorf("last change = %+v, want %+v", got, want)
	}
}

func TestEvacuator_CancelRevertsSuccess(t *testing.T) {
	e, n := newEvacuator(t)
	a := e.Start(false)
	e.Release()
	if <-a.Done(); a.Err() != nil || !e.Evacuated() || !n.saved.Load() {
		t.Fatalf("Err() = %v, evacuated = %v, scores saved = %v; want nil, true, true", a.Err(), e.Evacuated(), n.saved.Load())
	}
	if e.Start(false) != a {
		t.Error("Start() on an evacuated node began a new attempt")
	}
	if err := e.Cancel(); err != nil || e.Evacuated() || n.saved.Load() {
		t.Errorf("Cancel() = %v, evacuated = %v, scores saved = %v; want nil, false, false", err, e.Evacuated(), n.saved.Load())
	}
	n.wantWithdrawn(t)
}

func TestEvacuator_FailsIfRecordContradictsDC(t *testing.T) {
	e, n := newEvacuator(t, "db")
	a := e.Start(false)
	e.Release()
	if <-a.Done(); a.Err() == nil || !strings.Contains(a.Err().Error(), "did not stop 'db'") || e.Evacuated() {
		t.Errorf("Err() = %v, evacuated = %v; want an error that names db, false", a.Err(), e.Evacuated())
	}
	n.wantWithdrawn(t)
}

func TestEvacuator_FailsIfAnnouncementFails(t *testing.T) {
	e, n := newEvacuator(t)
	n.announceErr = errors.New("disk is full")
	a := e.Start(false)
	e.Release()
	if <-a.Done(); !errors.Is(a.Err(), n.announceErr) || e.Evacuated() {
		t.Errorf("Err() = %v, Evacuated() = %v, want the announcement's error and false", a.Err(), e.Evacuated())
	}
}
