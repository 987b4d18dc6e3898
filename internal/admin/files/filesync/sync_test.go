package filesync

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/files/worker"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
)

// fixture is a group of the nodes n1 and n2, whose workers run in this process.
type fixture struct {
	*Group
	t     *testing.T
	roots map[string]paths.Root
	paths map[string][]string
	// intercept, if set, can change each response.
	intercept func(node string, action api.FileAction, r *runner.Result)

	mu     sync.Mutex // package tree is not safe for concurrent use
	output []string
}

func newFixture(t *testing.T, added ...string) *fixture {
	f := &fixture{t: t, roots: map[string]paths.Root{}, paths: map[string][]string{}}
	f.Group = &Group{Resource: "app", Run: "run", Env: &rollout.Env{Report: func(list ...report.Report) {
		for _, r := range list {
			f.output = append(f.output, r.Text)
		}
	}}}
	for _, name := range []string{"n1", "n2"} {
		f.roots[name], f.paths[name] = paths.Root(t.TempDir()), added
		f.write(name, "/srv/unrelated", "")
		f.Nodes = append(f.Nodes, &Node{Name: name, Call: func(ctx context.Context, r api.FileRequest) (api.FileResponse, error) { return f.serve(ctx, name, r) }})
	}
	t.Cleanup(f.Close)
	return f
}

func (f *fixture) serve(ctx context.Context, node string, r api.FileRequest) (api.FileResponse, error) {
	if r.Action == api.FilesReserve || r.Action == api.FilesRelease {
		return api.FileResponse{}, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	result := worker.Run(ctx, f.roots[node], runner.Job{Sets: []files.Set{{Resource: r.Resource, Paths: f.paths[node]}}, Request: &r}, io.Discard)
	if f.intercept != nil {
		f.intercept(node, r.Action, &result)
	}
	if result.Error != "" {
		return result.Response, errors.New(result.Error)
	}
	return result.Response, nil
}

func (f *fixture) write(node, name, text string) {
	name = f.roots[node].Join(name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
		f.t.Fatal(err)
	}
}

// wantOutput checks the reports. A text after "!" must be absent.
func (f *fixture) wantOutput(texts ...string) {
	f.t.Helper()
	got := strings.Join(f.output, "\n")
	for _, text := range texts {
		if text, isForbidden := strings.CutPrefix(text, "!"); strings.Contains(got, text) == isForbidden {
			f.t.Errorf("the presence of %q is %v, want %v, in:\n%s", text, isForbidden, !isForbidden, got)
		}
	}
}

func TestCompare_WarnsAboutPathsThatAreNotCompared(t *testing.T) {
	f := newFixture(t, "/srv/app")
	f.paths["n1"] = []string{"/srv/app", "/srv/15"}
	f.write("n1", "/srv/15/a.conf", "1")
	if c, err := f.Compare(t.Context(), "n1"); err != nil || len(c.Differences) > 0 {
		t.Errorf("Compare = %+v, %v, want no difference", c, err)
	}
	f.wantOutput("n2: /srv/15 is left out", "!/srv/app")
}

func TestPlanSync_FindsObstaclesBeforeTransfer(t *testing.T) {
	f := newFixture(t, "/opt/shop/app", "/srv/app")
	for _, name := range []string{"/opt/shop/app/a", "/srv/app/a", "/srv/app/foreign1", "/srv/app/foreign2", "/srv/app/grouped"} {
		f.write("n1", name, "1")
	}
	f.intercept = func(node string, action api.FileAction, r *runner.Result) {
		if !action.IsReadOnly() {
			t.Errorf("the plan has sent %s to %s", action, node)
		}
		for i := 0; action == api.FilesList && i < len(r.Response.Manifest.Entries); i++ {
			if e := &r.Response.Manifest.Entries[i]; strings.Contains(e.Path, "foreign") {
				e.Owner = "no-such-user"
			} else if strings.Contains(e.Path, "grouped") {
				e.Group = "no-such-group"
			}
		}
	}
	if _, err := f.PlanSync(t.Context(), "n1"); err == nil {
		t.Error("PlanSync succeeded, want an error")
	}
	f.wantOutput("n2: cannot add /opt/shop/app: /opt/shop does not exist", "foreign1: this node has no user named 'no-such-user'", "!foreign2",
		"no group named 'no-such-group'")
}

func TestPlanSync_FailedReloadNamesOnlyItsOwnVersion(t *testing.T) {
	for text, want := range map[string][]string{
		"new": {"'pcs resource files restore app version=run'", "to remove the changes from n1 too, 'pcs resource files sync app from=n2 --force'"},
		"old": {"not in effect on n1", "!restore"}, // the newest version would belong to an unrelated run
	} {
		f := newFixture(t, "/srv/app")
		f.write("n2", "/srv/app/a", "old")
		f.write("n1", "/srv/app/a", text)
		f.intercept = func(_ string, action api.FileAction, r *runner.Result) {
			if action == api.FilesReload {
				r.Error = "a port is in use"
			}
		}
		plan, err := f.PlanSync(t.Context(), "n1")
		if err != nil || plan.Run(t.Context()) == nil {
			t.Fatalf("PlanSync: error = %v, want a plan that fails. The reports are %q", err, f.output)
		}
		f.wantOutput(slices.Concat(want, []string{"a port is in use"})...)
	}
}

func TestPlanSync_RefusesToLoseACLOnEarlierRelease(t *testing.T) {
	for acl, want := range map[string]string{"": "n2: it runs an earlier release", "group::---,user:root:r--": "/srv/app/a has some. Upgrade"} {
		f := newFixture(t, "/srv/app")
		f.write("n1", "/srv/app/a", "1")
		f.intercept = func(node string, action api.FileAction, r *runner.Result) {
			if m := r.Response.Manifest; action == api.FilesList && node == "n1" {
				m.Entries[len(m.Entries)-1].ACL = acl
			} else if action == api.FilesList {
				m.HasGrants = false
			}
		}
		if _, err := f.PlanSync(t.Context(), "n1"); (err != nil) != (acl != "") {
			t.Errorf("PlanSync with the ACL %q: error = %v, want one only for an ACL", acl, err)
		}
		f.wantOutput(want)
	}
}
