package evacuation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
)

// fakePair implements the dependencies of an Announcer on node1 of a pair. Its zero value is a healthy pair with
// watchdogs, in which db is active on node1.
type fakePair struct {
	doc                                *cib.Document
	isAlone, isUnshared, lacksWatchdog bool
	isIdle, lacksLease, isUnprobed     bool
	submitErr                          error
}

func (p *fakePair) Document() *cib.Document                       { return p.doc }
func (p *fakePair) WatchDocument() (<-chan *cib.Document, func()) { return nil, func() {} }
func (p *fakePair) HoldsLease() bool                              { return !p.lacksLease }
func (p *fakePair) Joined() bool                                  { return true }
func (p *fakePair) Active() []string                              { return dbIf(!p.isIdle) }
func (p *fakePair) Unprobed() []string                            { return dbIf(p.isUnprobed) }

func dbIf(condition bool) []string {
	if condition {
		return []string{"db"}
	}
	return nil
}

func (p *fakePair) CachedState() (s cluster.State) {
	s.Self.ID, s.View = 1, &membership.View{}
	s.Members = []cluster.Member{{ID: 1, Name: "node1", Online: true}, {ID: 2, Name: "node2", Online: !p.isAlone}}
	return s
}

func (p *fakePair) SubmitShared(_ context.Context, r txn.Request) (_ bool, err error) {
	if p.submitErr != nil {
		return false, p.submitErr
	}
	p.doc, err = txn.Apply(p.doc, r, "")
	return !p.isUnshared, err
}

func (p *fakePair) newAnnouncer(t *testing.T) *Announcer {
	t.Helper()
	p.doc = cib.New("pacemaker-3.9", "3.19.0")
	return NewAnnouncer(AnnouncerOptions{Log: slog.New(slog.DiscardHandler), NodeID: "1", NodeName: "node1", Cluster: p,
		Operations: p, IsWatchdogReliedOn: func() bool { return !p.lacksWatchdog }})
}

func TestAnnouncer_RefusesUnlessAllSurvivorsKnow(t *testing.T) {
	for _, c := range []struct {
		pair fakePair
		want string
	}{
		{fakePair{}, "<nil>"},
		{fakePair{isAlone: true}, "'node2' cannot be told"},
		{fakePair{isAlone: true, isIdle: true}, "<nil>"},
		{fakePair{isAlone: true, lacksWatchdog: true}, "<nil>"},
		{fakePair{isUnshared: true}, "too few nodes could store"},
		{fakePair{submitErr: errors.New("no DC")}, "no DC"},
	} {
		a := c.pair.newAnnouncer(t)
		if err := a.Announce(t.Context()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: Announce() = %v, want %s", c.pair, err, c.want)
		}
		a.Force()
		if err := a.Announce(t.Context()); err != nil {
			t.Errorf("%+v: Announce() after Force = %v, want nil", c.pair, err)
		}
	}
}

func TestAnnouncer_KeepsRecordUntilWatchdogIsInEffect(t *testing.T) {
	p := &fakePair{}
	a := p.newAnnouncer(t)
	if err := a.Announce(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name   string
		change func()
		want   bool
	}{
		{"evacuated", func() {}, true},
		{"started without a lease", func() { a.Withdraw(); p.lacksLease = true }, true},
		{"not probed", func() { p.lacksLease, p.isUnprobed = false, true }, true},
		{"rejoined", func() { p.isUnprobed = false }, false},
	} {
		step.change()
		if _, err := a.update(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := leftrunning.IsDisarmed(p.doc, "node1"); got != step.want {
			t.Errorf("%s: IsDisarmed() = %v, want %v", step.name, got, step.want)
		}
	}
}
