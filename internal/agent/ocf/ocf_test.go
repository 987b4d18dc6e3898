package ocf

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// harness runs agents under a temporary root directory and records the commands that they run.
type harness struct {
	t        *testing.T
	root     paths.Root
	vars     map[string]string
	calls    []string
	results  map[string]commandResult // canned command results, keyed by command-line prefix
	out, err bytes.Buffer
	slept    time.Duration
	onSleep  func() // called whenever the agent sleeps
}

type commandResult struct {
	text   string
	status int
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	b := &harness{t: t, root: paths.Root(t.TempDir()), vars: map[string]string{"OCF_RESOURCE_INSTANCE": "rsc"}, results: map[string]commandResult{}}
	for _, dir := range []string{"/var/run", "/run/resource-agents"} {
		if err := os.MkdirAll(b.root.Join(dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

// set sets resource parameters, given as "name=value".
func (b *harness) set(params ...string) *harness {
	for _, p := range params {
		name, v, _ := strings.Cut(p, "=")
		b.vars["OCF_RESKEY_"+name] = v
	}
	return b
}

func (b *harness) file(name, text string) {
	b.t.Helper()
	filetest.Write(b.t, b.root.Join(name), text, 0o644)
}

func (b *harness) program(_ context.Context, name string, args ...string) (string, int) {
	call := strings.Join(append([]string{name}, args...), " ")
	best := ""
	for begin := range b.results {
		if strings.HasPrefix(call, begin) && len(begin) > len(best) {
			best = begin
		}
	}
	if best == "" && (name == "fping" || name == "smartctl") {
		return "", noProgram
	}
	b.calls = append(b.calls, call)
	return b.results[best].text, b.results[best].status
}

// run runs an action and checks its exit status and the commands that it ran, in order.
func (b *harness) run(typ, action string, want int, calls ...string) {
	b.t.Helper()
	b.runStatus(typ, action, want)
	if got, want := strings.Join(b.calls, "\n"), strings.Join(calls, "\n"); got != want {
		b.t.Errorf("%s %s called\n%s\nwant\n%s", typ, action, got, want)
	}
}

// runStatus runs an action and checks only its exit status.
func (b *harness) runStatus(typ, action string, want int) {
	b.t.Helper()
	b.calls = nil
	b.out.Reset()
	b.err.Reset()
	c := Call{Type: typ, Action: action, Vars: b.vars, Root: b.root, Host: "node1", Stdout: &b.out, Stderr: &b.err,
		Tool: b.program, Exec: b.program, Now: func() time.Time { return time.Unix(0, 0).UTC() },
		Sleep: func(_ context.Context, d time.Duration) bool {
			if b.slept += d; b.onSleep != nil {
				b.onSleep()
			}
			return true
		}}
	if got := c.Run(context.Background()); got != want {
		b.t.Errorf("%s %s: exit status %d, want %d; %s", typ, action, got, want, b.err.String())
	}
}

func TestDummy(t *testing.T) {
	b := newHarness(t)
	b.run("Dummy", "monitor", notRunning)
	b.run("Dummy", "start", success)
	b.run("Dummy", "start", success)
	if _, err := os.Stat(b.root.Join("/var/run/Dummy-rsc.state")); err != nil {
		t.Error("the state file is not at the path that Pacemaker's agent uses")
	}
	b.run("Dummy", "monitor", success)
	b.vars["OCF_CHECK_LEVEL"] = "30"
	b.run("Dummy", "monitor", errGeneric)
	if !strings.Contains(b.err.String(), "ocf-exit-reason:") {
		t.Errorf("no reason in %q", b.err.String())
	}
	b.vars["OCF_CHECK_LEVEL"] = "40"
	b.file("/var/run/Dummy-rsc.state", "9\n")
	b.run("Dummy", "monitor", 9)
	delete(b.vars, "OCF_CHECK_LEVEL")
	b.set("fail_start_on=node1").run("Dummy", "start", errGeneric)
	b.run("Dummy", "migrate_to", success)
	b.run("Dummy", "monitor", notRunning)
	b.run("Dummy", "migrate_from", errGeneric) // reports a failure but starts the resource
	b.run("Dummy", "monitor", success)
	b.run("Dummy", "stop", success)
	b.run("Dummy", "stop", success)
	b.run("Dummy", "reload", success)
	b.run("Dummy", "promote", errUnimplemented)
}

func TestDummy_SleepsAndDumpsEnvironment(t *testing.T) {
	b := newHarness(t)
	dump := b.root.Join("/dump")
	b.set("op_sleep=7", "envfile="+dump).run("Dummy", "start", success)
	b.run("Dummy", "monitor", success)
	if b.slept != 14*time.Second {
		t.Errorf("slept %s, want 14s", b.slept)
	}
	b.file("/var/run/Dummy-rsc.state.serialized", "")
	b.run("Dummy", "monitor", errGeneric)
	text, _ := os.ReadFile(dump)
	if !strings.Contains(string(text), "### start @ ") || !strings.Contains(string(text), "OCF_RESKEY_op_sleep=7\n") {
		t.Errorf("envfile lacks the start header or op_sleep:\n%s", text)
	}
	b.set("op_sleep=much").run("Dummy", "validate-all", errConfigured)
}

func TestStateFile_SharedByAnonymousCloneInstances(t *testing.T) {
	b := newHarness(t)
	b.vars["OCF_RESOURCE_INSTANCE"] = "rsc:1"
	b.run("Dummy", "start", success)
	b.vars["OCF_RESOURCE_INSTANCE"] = "rsc:2"
	b.run("Dummy", "monitor", success)
	b.set("CRM_meta_globally_unique=true").run("Dummy", "monitor", notRunning)
}

func TestStateful(t *testing.T) {
	const five, ten = "crm_attribute --promotion -v 5", "crm_attribute --promotion -v 10"
	b := newHarness(t)
	b.run("Stateful", "promote", notRunning)
	b.run("Stateful", "start", success, five)
	b.set("CRM_meta_interval=11000").run("Stateful", "monitor", success)
	b.run("Stateful", "promote", success, ten)
	b.run("Stateful", "monitor", runningPromoted)
	b.set("CRM_meta_interval=0").run("Stateful", "monitor", runningPromoted, ten) // a probe
	b.run("Stateful", "stop", runningPromoted, "crm_attribute --promotion -D")
	b.run("Stateful", "demote", success, five)
	b.run("Stateful", "stop", success, "crm_attribute --promotion -D")
	b.run("Stateful", "monitor", notRunning)
	b.file("/var/run/Stateful-rsc.state", "King")
	b.run("Stateful", "monitor", errGeneric)
	b.file("/var/run/Stateful-rsc.state.rc", "9")
	b.run("Stateful", "monitor", 9)
	b.set("notify_delay=3").run("Stateful", "notify", success)
	if b.slept != 3*time.Second {
		t.Errorf("slept %s, want 3s", b.slept)
	}
}

func TestAttribute(t *testing.T) {
	const query = "attrd_updater -n opa-rsc -Q"
	queryResult := func(v string) commandResult {
		return commandResult{text: `name="opa-rsc" host="node1" value="` + v + "\"\n"}
	}
	b := newHarness(t)
	b.results[query] = commandResult{status: 78}
	b.run("attribute", "monitor", notRunning, query)
	b.run("attribute", "start", success, query, "attrd_updater -n opa-rsc -U 1")
	b.run("attribute", "monitor", errGeneric, query) // not set yet
	b.results[query] = queryResult("1")
	b.run("attribute", "monitor", success, query)
	b.run("attribute", "start", success, query)
	b.run("attribute", "stop", success, query, "attrd_updater -n opa-rsc -U 0")
	b.run("attribute", "monitor", errGeneric, query) // still the old value
	b.results[query] = queryResult("0")
	b.run("attribute", "monitor", notRunning, query)
	b.run("attribute", "stop", success, query)
	b.results["attrd_updater -n opa-rsc -U"] = commandResult{status: 102}
	b.run("attribute", "start", errGeneric, query, "attrd_updater -n opa-rsc -U 1")
	if isFile(b.root.Join("/var/run/opa-rsc.state")) {
		t.Error("the state file still exists after a failed start")
	}
	b.run("attribute", "validate-all", success)
	b.set("inactive_value=1").run("attribute", "validate-all", errConfigured)
	b.set("active_value=").run("attribute", "validate-all", success) // an empty value is valid
}

func TestClusterMon(t *testing.T) {
	b := newHarness(t)
	pid := b.root.Join("/mon.pid")
	b.set("pidfile="+pid, "htmlfile=/srv/x.html", "update=5000", "extra_options=-n -r")
	b.run("ClusterMon", "monitor", notRunning)
	mon := "crm_mon -p " + pid + " -d -i 5 -n -r --output-as=html --output-to=/srv/x.html"
	b.run("ClusterMon", "start", success, mon)
	b.results["crm_mon"] = commandResult{"no", 1}
	b.run("ClusterMon", "start", errGeneric, mon)
	// The PID has been reused by a process that is not crm_mon.
	b.file("/mon.pid", "4194999\n")
	b.file("/proc/4194999/cmdline", "sleep\x00inf")
	b.run("ClusterMon", "monitor", notRunning)
	b.file("/proc/4194999/cmdline", "crm_mon\x00-p\x00"+pid+"\x00-d")
	b.run("ClusterMon", "monitor", success)
	b.run("ClusterMon", "stop", success)
	if isFile(pid) {
		t.Error("the PID file still exists after stop")
	}
	b.run("ClusterMon", "validate-all", success)
	b.set("update=0").run("ClusterMon", "validate-all", errArgs)
	b.set("update=20", "extra_options=oops").run("ClusterMon", "validate-all", errArgs)
}

func TestRemote_ProvidesOnlyMetadata(t *testing.T) {
	b := newHarness(t)
	b.run("remote", "start", errGeneric)
	b.run("remote", "meta-data", success)
	b.run("remote", "usage", success)
}

func TestTypeFromPath(t *testing.T) {
	for path, want := range map[string]bool{"/usr/lib/ocf/resource.d/pacemaker/ping": true, "/usr/lib/ocf/resource.d/heartbeat/ping": false,
		"ping": false, "/usr/lib/ocf/resource.d/pacemaker/o2cb": false} {
		if typ, ok := TypeFromPath(path); ok != want || ok && typ != "ping" {
			t.Errorf("TypeFromPath(%q) = %q, %t, want ok = %t", path, typ, ok, want)
		}
	}
	for _, typ := range paths.OCFAgents() {
		if _, ok := agents()[typ]; !ok || len(agents()) != len(paths.OCFAgents()) {
			t.Errorf("%s is not implemented, or agents() and paths.OCFAgents() differ in length", typ)
		}
	}
}
