package startcheck

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/service"
)

// fixture is a node on which the agent of each resource rejects a configuration that contains "typo".
type fixture struct {
	*Watcher
	t         *testing.T
	root      paths.Root
	doc       *cib.Document
	isBusy    bool
	obstacles []api.StartObstacle
	checks    service.HostChecks
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, root: paths.Root(t.TempDir())}
	agent := fmt.Sprintf("#!/bin/sh\necho $OCF_RESOURCE_INSTANCE $1 >>%s\n! grep -rq typo %s || exit 6\n", f.root.Join("/calls"), f.root.Join("/etc/nginx"))
	for path, text := range map[string]string{"/usr/lib/ocf/resource.d/heartbeat/nginx": agent, "/usr/lib/ocf/resource.d/heartbeat/App": agent,
		"/usr/sbin/nginx": "", "/etc/nginx/nginx.conf": "", "/calls": ""} {
		f.write(path, text)
	}
	f.configure("", "1")
	f.Watcher = New(Options{Log: slog.New(slog.DiscardHandler), Node: nodefacts.Node{Root: f.root, Name: "a"}, Cluster: f,
		Document: func() *cib.Document { return f.doc }, Publish: func(c service.HostChecks) { f.obstacles, f.checks = c.Obstacles, c }})
	return f
}

func (f *fixture) Idle(context.Context) error {
	if f.isBusy {
		return errors.New("busy")
	}
	return nil
}

func (f *fixture) Document(context.Context, bool) (*cib.Document, error) { return f.doc, nil }

func (f *fixture) write(path, text string) {
	f.t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(f.root.Join(path)), 0o755), os.WriteFile(f.root.Join(path), []byte(text), 0o755)); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) configure(properties, parameter string) {
	f.t.Helper()
	var err error
	if f.doc, err = cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" have-quorum="1"><configuration><crm_config>` + properties + `</crm_config>
		<nodes><node id="1" uname="a"/></nodes><resources>
		<primitive id="web" class="ocf" provider="heartbeat" type="nginx">
			<meta_attributes id="m"><nvpair id="m1" name="client-test" value="auto"/></meta_attributes></primitive>
		<primitive id="app" class="ocf" provider="heartbeat" type="App">
			<instance_attributes id="i"><nvpair id="i1" name="p" value="` + parameter + `"/></instance_attributes></primitive>
		</resources><constraints/></configuration><status>
		<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`)); err != nil {
		f.t.Fatal(err)
	}
}

// expect takes a step after the given time, and checks the agent calls of that step and the resources that have an obstacle.
func (f *fixture) expect(what string, after time.Duration, wantCalls string, want ...string) {
	f.t.Helper()
	for id, r := range f.results {
		r.at = r.at.Add(-after)
		f.results[id] = r
	}
	f.nextPlanAt = time.Time{}
	f.write("/calls", "")
	f.step(f.t.Context())
	var got []string
	for _, o := range f.obstacles {
		got = append(got, fmt.Sprintf("%s watched=%t", o.Resource, o.IsWatched))
	}
	if calls, err := os.ReadFile(f.root.Join("/calls")); err != nil || strings.TrimSpace(string(calls)) != wantCalls || !slices.Equal(got, want) {
		f.t.Fatalf("%s: calls = %q (%v), obstacles = %q, want %q and %q", what, calls, err, got, wantCalls, want)
	}
}

func TestWatcher_TestsWebServerWhenItsFilesChange(t *testing.T) {
	const validates, fails = "web validate-all", "web watched=true"
	f := newFixture(t)
	f.expect("first step", 0, validates)
	f.write("/etc/nginx/error.log", "a line")
	f.expect("no change", time.Minute, "")
	f.write("/etc/nginx/sites/a", "typo")
	f.isBusy = true
	f.expect("busy cluster", 0, "")
	f.isBusy = false
	f.expect("typo", 0, validates, fails)
	f.expect("still wrong", retestFailing, validates, fails)
	f.write("/etc/nginx/sites/a", "repaired")
	f.expect("right after a test", 0, "", fails)
	f.expect("repair", minPause, validates)
	f.expect("long without a change", retestPassing, validates)

	f.write("/etc/nginx/sites/a", "typo")
	f.configure(fmt.Sprintf(`<cluster_property_set id=%q><nvpair id="a1" name=%q value="known"/></cluster_property_set>`,
		doctor.AcceptedSetID, doctor.Acceptance{Code: "validation-failed", Object: "web"}.Key()), "1")
	f.expect("accepted", minPause, validates)
	f.configure(`<cluster_property_set id="p"><nvpair id="p1" name="maintenance-mode" value="true"/></cluster_property_set>`, "1")
	f.expect("maintenance", minPause, "")
}

func TestWatcher_NoticesRemovedProgram(t *testing.T) {
	const validates = "web validate-all"
	f := newFixture(t)
	f.expect("first step", 0, validates)
	if err := os.Remove(f.root.Join("/usr/sbin/nginx")); err != nil {
		t.Fatal(err)
	}
	f.expect("removed", minPause, "", "web watched=true")
	f.write("/usr/sbin/nginx", "")
	f.expect("installed", minPause, validates)
}

func TestWatcher_RemembersDoctorWithoutRunningAgent(t *testing.T) {
	const fails = "app watched=false"
	f := newFixture(t)
	f.expect("first step", 0, "web validate-all")
	remember := func(tested api.Readiness) { f.Remember(nodefacts.Node{Root: f.root, Name: "a", CIB: f.doc}, tested) }
	invalid := api.Readiness{Problems: []api.ResourceProblem{{Resource: "app", Kind: api.ProblemInvalid, ExitCode: ophistory.RCConfigured}}}
	remember(invalid)
	f.expect("found", time.Minute, "", fails)
	remember(api.Readiness{Skipped: []string{"the cluster is busy"}})
	f.expect("not tested", 0, "", fails)
	remember(api.Readiness{Valid: []string{"app"}})
	f.expect("repaired", 0, "")
	remember(invalid)
	f.configure("", "2")
	f.expect("other parameters", 0, "")
	remember(invalid)
	f.expect("expired", maxAge, "web validate-all")
}

func TestWatcher_NoticesMissingInterface(t *testing.T) {
	f := newFixture(t)
	f.expect("first step", 0, "web validate-all")
	useInterface := func(name string) {
		f.configure("", "1")
		address, err := cib.Parse([]byte(`<cib><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
			<instance_attributes id="n"><nvpair id="n1" name="ip" value="192.0.2.1"/><nvpair id="n2" name="cidr_netmask" value="32"/>
			<nvpair id="n3" name="nic" value="` + name + `"/></instance_attributes></primitive></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		f.doc.Section("resources").AddChild(address.Root().SelectElement("primitive").Copy())
		f.nextHostAt = time.Time{}
	}
	useInterface("gpcs-absent")
	f.expect("missing", 0, "", "ip watched=true")
	useInterface("lo")
	f.expect("present", 0, "")
}

func TestWatcher_RepeatsChecksOfTheDoctor(t *testing.T) {
	f := newFixture(t)
	f.write("/etc/nginx/nginx.conf", "http { include sites/*; }")
	f.write("/etc/nginx/sites/a", "server { server_name shop.example; }")
	if err := os.Remove(f.root.Join("/usr/lib/ocf/resource.d/heartbeat/App")); err != nil {
		t.Fatal(err)
	}
	f.expect("first step", 0, "web validate-all")
	if got := f.checks; len(got.Errors) != 1 || got.Errors[0].Code != "agent-missing" || len(got.Sites["web"]) != 1 {
		t.Errorf("checks = %+v, want the missing agent and the name of the site", got)
	}
	f.write("/usr/lib/ocf/resource.d/heartbeat/App", "")
	f.nextHostAt = time.Time{}
	if f.expect("installed", 0, ""); f.checks.Errors != nil {
		t.Errorf("errors = %+v after the repair, want none", f.checks.Errors)
	}
	for want, problems := range [][]api.ResourceProblem{nil, {{Resource: "app", Kind: api.ProblemRunning}}} {
		if f.Remember(nodefacts.Node{Root: f.root, Name: "a", CIB: f.doc}, api.Readiness{Problems: problems}); len(f.checks.Errors) != want {
			t.Errorf("errors = %+v after the doctor has found %+v", f.checks.Errors, problems)
		}
	}
}

func TestWatcher_SurvivesAPanic(t *testing.T) {
	f := newFixture(t)
	f.opts.Publish = func(service.HostChecks) { panic("a bug") }
	if got := f.guardedStep(t.Context()); got != retestPassing || !f.mu.TryLock() {
		t.Errorf("guardedStep() = %v, want a long pause and a free lock", got)
	}
}
