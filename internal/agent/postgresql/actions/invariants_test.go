package actions

import (
	"errors"
	"io"
	"math"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/base/invariant"
)

// logViolationsTo makes a violation behave as in the real agent until the test ends.
func logViolationsTo(t *testing.T, stderr io.Writer) {
	t.Cleanup(invariant.LogTo(nil))
	Call{Action: "meta-data", Getenv: func(string) string { return "" }, Stdout: io.Discard,
		Stderr: stderr}.Run(t.Context())
}

func TestInvariants_ViolationPanicsInTheModel(t *testing.T) {
	runOnThree(t, func(w *world, _, _, _ *node) { w.requireCommit() })
	defer func() {
		if recover() == nil {
			t.Error("after the model has run the agent, a violation does not panic")
		}
	}()
	_ = assert(false, "an example")
}

// The instance has neither a host nor a server, so a step that is not refused panics.
func TestInvariants_RefuseStep(t *testing.T) {
	ctx, allowed := t.Context(), postgresql.Verdict{Outcome: postgresql.Allowed}
	for name, tt := range map[string]struct {
		step func(i *instance, v *view) error
		want string
	}{
		"another decision in the same generation": {func(i *instance, v *view) error {
			next := v.Record
			next.Standbys = nil
			return i.replaceRecord(ctx, v, next)
		}, "replaced only by a later one"},
		"a candidate that is behind": {func(i *instance, v *view) error {
			return i.recordPrimary(ctx, v, postgresql.Verdict{Outcome: postgresql.Behind}, v.Record)
		}, "allowed or forced verdict"},
		"a seal under an earlier record": {func(i *instance, v *view) error {
			i.session.SealedAt--
			return i.recordPrimary(ctx, v, allowed, v.Record)
		}, "is sealed under the record"},
		"a candidate without confirmed commits": {func(i *instance, v *view) error {
			v.me.Status.Data.End--
			return i.recordPrimary(ctx, v, allowed, v.Record)
		}, "below the lowest position"},
		"a promotion under an unacknowledged record": {func(i *instance, v *view) error {
			i.session.Written = ""
			return i.promoteServer(ctx, v)
		}, "leaves recovery only"},
		"a start under the record of another primary": {func(i *instance, v *view) error {
			v.Record.Primary = "b"
			i.session.Written = v.Record.Decision()
			return i.startPrimary(ctx, v)
		}, "leaves recovery only"},
		"a start under the record of its shutdown": {func(i *instance, v *view) error {
			v.Record.Final = 100
			i.session.Written = v.Record.Decision()
			return i.startPrimary(ctx, v)
		}, "leaves recovery only"},
		"commits under a pending record": {func(i *instance, v *view) error {
			v.Record.IsPending = true
			i.session.Written = v.Record.Decision()
			return i.makeCommitsWait(v, []string{"b"})
		}, "only under the primary's own record"},
		"a standby outside the set": {func(i *instance, v *view) error {
			return i.makeCommitsWait(v, []string{"b", "c"})
		}, "member of the recorded set"},
		"no standby": {func(i *instance, v *view) error {
			return i.makeCommitsWait(v, nil)
		}, "member of the recorded set"},
		"a connection of a sealed standby": {func(i *instance, v *view) error {
			return i.connect(v, server.Peer{})
		}, "follows no primary"},
	} {
		t.Run(name, func(t *testing.T) {
			var stderr strings.Builder
			logViolationsTo(t, &stderr)
			r := postgresql.Record{ID: "x", Generation: 9, Primary: "a", Standbys: []string{"b"}, Confirmed: 100}
			v := &view{Cluster: postgresql.Cluster{Record: r}, stored: r.String(), me: &postgresql.Node{Name: "a"}}
			v.me.Status.Data.End = r.Confirmed
			i := &instance{session: &session{Written: r.Decision(), Sealed: true, SealedAt: r.Generation}}
			i.Getenv = func(string) string { return "a" }
			err := tt.step(i, v)
			if !errors.Is(err, errInvariant) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("the step returns %v, want a violation with %q", err, tt.want)
			}
			if log := stderr.String(); !strings.Contains(log, invariant.LogMessage) || !strings.Contains(log, tt.want) {
				t.Errorf("the standard error has %q, want a violation with %q", log, tt.want)
			}
		})
	}
}

// The next generation overflows, which stands in for a bug that would store an earlier record.
func TestInvariants_ViolationDoesNotFailPrimary(t *testing.T) {
	logViolationsTo(t, io.Discard)
	runOnThree(t, func(w *world, a, _, _ *node) {
		w.wait(5 * time.Second)
		running, usual := a.server, w.recorded
		setGeneration := func(generation int64) {
			usual.Generation = generation
			for _, n := range w.nodes {
				n.stored.text = usual.String()
				delete(n.agentFiles, n.agentDir()+"/"+recordFile)
			}
		}
		setGeneration(math.MaxInt64)
		hasNote := func() bool { return strings.Contains(a.status().Note, errInvariant.Error()) }
		w.require("a note", 10*time.Second, hasNote)
		w.wait(time.Minute)
		w.requireCommit()
		if a.server != running || a.role != promoted || a.stored.text != usual.String() {
			w.failf("the primary has been restarted, or has stored the record %s", a.stored.text)
		}
		setGeneration(100)
		w.require("the end of the note", 10*time.Second, func() bool { return !hasNote() })
		w.requireNoFailure()
	})
}

// A monitor can also meet a violation before it has a view to publish a note with.
func TestInvariants_ViolationIsTolerated(t *testing.T) {
	var stderr strings.Builder
	logViolationsTo(t, io.Discard)
	i := &instance{Call: Call{Stderr: &stderr}}
	if err := i.tolerate(assert(false, "an example")); err != nil || !strings.Contains(stderr.String(), "an example") {
		t.Errorf("tolerate returns %v and logs %q, want nil and the invariant", err, &stderr)
	}
}
