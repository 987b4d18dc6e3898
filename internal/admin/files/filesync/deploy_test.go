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
	loaded   map[string]string
	restarts []string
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
	return errors.Join(err, a.Verify(ctx, node))
}

func (a *fakeApplication) Verify(_ context.Context, node string) error {
	if !a.isHealthy(node) {
		return errors.New("the check fails")
	}
	return nil
}

// n1 serves the clients.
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
			f := newFixture(t, "/srv/app")
			a := &fakeApplication{fixture: f, loaded: map[string]string{"n1": "old", "n2": "old"}}
			f.Application, f.Env.Force = a, true
			for _, n := range f.Nodes {
				f.write(n.Name, program, "old")
				n.IsServing = n.Name == "n1"
				n.CanVerify = n.IsServing || !tc.isOnlyOnN1
				n.WasHealthy = n.CanVerify
			}
			f.write(tc.source, program, tc.version)
			plan, err := f.PlanSync(t.Context(), tc.source)
			if err == nil {
				err = plan.Run(t.Context())
			}
			restarts, got := strings.Join(a.restarts, " "), a.read("n1")+" "+a.read("n2")
			if (err == nil) != (tc.version == "new") || restarts != tc.restarts || got != tc.wantFiles {
				t.Errorf("error = %v, restarts = %q, files = %q; want restarts %q and files %q\n%s",
					err, restarts, got, tc.restarts, tc.wantFiles, strings.Join(f.output, "\n"))
			}
			isKept := slices.ContainsFunc(f.output, func(line string) bool { return strings.Contains(line, "rejected files are kept") })
			if isKept != (tc.version == "bad") {
				t.Errorf("the output says that the rejected files are kept: %t\n%s", isKept, strings.Join(f.output, "\n"))
			}
		})
	}
}
