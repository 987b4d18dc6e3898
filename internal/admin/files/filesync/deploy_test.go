package filesync

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
)

const program = "/srv/app/main"

// fakeApplication is healthy on a node unless the program that it has loaded there is "bad", or names that node.
type fakeApplication struct {
	*fixture
	loaded    map[string]string
	restarts  []string
	onRestart func() // may be nil
}

func (a *fakeApplication) read(node string) string {
	text, err := os.ReadFile(a.roots[node].Join(program))
	if err != nil {
		a.t.Fatal(err)
	}
	return string(text)
}

func (a *fakeApplication) isHealthy(node string) bool {
	return a.loaded[node] != "bad" && a.loaded[node] != node
}

func (a *fakeApplication) CheckRestart(context.Context, string) error { return nil }

func (a *fakeApplication) Restart(ctx context.Context, node string, whileStopped func() error) error {
	if other := map[string]string{"n1": "n2", "n2": "n1"}[node]; a.node(other).CanVerify && !a.isHealthy(other) {
		a.t.Errorf("%s is stopped while %s is not healthy", node, other)
	}
	err := whileStopped()
	a.restarts, a.loaded[node] = append(a.restarts, node), a.read(node)
	if a.onRestart != nil {
		a.onRestart()
	}
	return errors.Join(err, ctx.Err(), a.Verify(ctx, node))
}

func (a *fakeApplication) Verify(_ context.Context, node string) error {
	if !a.isHealthy(node) {
		return errors.New("the check fails")
	}
	return nil
}

func (a *fakeApplication) Check(ctx context.Context, node string) error { return a.Verify(ctx, node) }

// newDeployment returns an application with the program "old", whose clients n1 serves.
func newDeployment(t *testing.T, isOnlyOnN1 bool) *fakeApplication {
	f := newFixture(t, "/srv/app")
	a := &fakeApplication{fixture: f, loaded: map[string]string{"n1": "old", "n2": "old"}}
	f.Application = a
	for _, n := range f.Nodes {
		f.write(n.Name, program, "old")
		n.IsServing = n.Name == "n1"
		n.CanVerify = n.IsServing || !isOnlyOnN1
		n.WasHealthy = n.CanVerify
	}
	return a
}

func (a *fakeApplication) deploy(ctx context.Context, source, version string) error {
	a.write(source, program, version)
	plan, err := a.PlanSync(ctx, source)
	if err != nil {
		a.t.Fatal(err, a.output)
	}
	return plan.Run(ctx)
}

func TestPlanSync_RollbackKeepsFilesThatOnlyTheSourceHas(t *testing.T) {
	a := newDeployment(t, false)
	a.Env.Force = true // as for any deployment that deletes a file
	a.write("n1", "/srv/app/upload", "precious")
	err := a.deploy(t.Context(), "n1", "bad")
	if _, lost := os.Stat(a.roots["n1"].Join("/srv/app/upload")); err == nil || lost != nil || a.read("n1") != "old" {
		t.Errorf("error = %v, upload: %v, program = %q; want a failure, the upload and the old program", err, lost, a.read("n1"))
	}
	if _, err := a.PlanRestore(t.Context(), ""); err == nil {
		t.Error("PlanRestore() has selected the rejected version")
	}
}

func TestPlanSync_InterruptionLeavesTheSourceAlone(t *testing.T) {
	a := newDeployment(t, false)
	ctx, interrupt := context.WithCancel(t.Context())
	a.onRestart = interrupt
	if err := a.deploy(ctx, "n1", "new"); err == nil || a.read("n1") != "new" || a.loaded["n2"] != "old" {
		t.Errorf("error = %v, n1 has %q, n2 runs %q; want the edit on n1, and the old program on n2", err, a.read("n1"), a.loaded["n2"])
	}
}

func TestPlanSync_FailsIfTheFirstNodeBreaksLater(t *testing.T) {
	a := newDeployment(t, false)
	a.onRestart = func() {
		if len(a.restarts) == 2 {
			a.loaded["n2"] = "bad"
		}
	}
	if err := a.deploy(t.Context(), "n1", "new"); err == nil || !strings.Contains(strings.Join(a.output, "\n"), "To go back") {
		t.Errorf("error = %v, want a failure with the way back\n%q", err, a.output)
	}
}

func TestPlanSync_DeploysOneNodeAfterTheOther(t *testing.T) {
	for name, tc := range map[string]struct {
		source, version     string
		isOnlyOnN1          bool
		restarts, wantFiles string
	}{
		"good, from the serving node":   {"n1", "new", false, "n2 n1", "new new"},
		"good, from the other node":     {"n2", "new", false, "n2 n1", "new new"},
		"bad, from the serving node":    {"n1", "bad", false, "n2 n2", "old old"},
		"bad, from the other node":      {"n2", "bad", false, "n2 n2", "old old"},
		"bad only on the serving node":  {"n2", "n1", false, "n2 n1 n1", "old n1"},
		"local data, good":              {"n1", "new", true, "n1", "new new"},
		"local data, bad":               {"n1", "bad", true, "n1 n1", "old old"},
		"local data, bad, from standby": {"n2", "bad", true, "n1 n1", "old old"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newDeployment(t, tc.isOnlyOnN1)
			err := a.deploy(t.Context(), tc.source, tc.version)
			restarts, got := strings.Join(a.restarts, " "), a.read("n1")+" "+a.read("n2")
			if (err == nil) != (tc.version == "new") || restarts != tc.restarts || got != tc.wantFiles {
				t.Errorf("error = %v, restarts = %q, files = %q; want restarts %q and files %q\n%s",
					err, restarts, got, tc.restarts, tc.wantFiles, strings.Join(a.output, "\n"))
			}
			isKept := slices.ContainsFunc(a.output, func(line string) bool { return strings.Contains(line, "rejected files are kept") })
			if isKept != (tc.version == "bad") {
				t.Errorf("the output says that the rejected files are kept: %t\n%s", isKept, strings.Join(a.output, "\n"))
			}
		})
	}
}
