package device

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence"
	"gpcs/test/testutil/filetest"
)

// fakeAgent logs its arguments and its input. Files in its directory control its behavior, and the file "on" represents
// the machine's power state.
const fakeAgent = `#!/bin/sh
cd DIR
if [ "$1" = -o ]; then
  echo '<resource-agent name="fence_fake"><parameters><parameter name="plug"><content type="string"/></parameter>
  <parameter name="method"><content type="string" default="onoff"/></parameter></parameters>
  <actions><action name="on"/><action name="off"/><action name="reboot"/><action name="status"/><action name="list"/><action name="monitor"/></actions></resource-agent>'
  exit 0
fi
echo "$@" >>argv
input=$(cat)
echo "$input" >>input
[ -e hang ] && { rm hang; exec sleep 3600; }
while [ -e hold ]; do sleep 0.02; done
for once in list status monitor; do
  case "$input" in *action=$once*) [ -e flaky ] && { rm flaky; echo "not now" >&2; exit 1; };; esac
done
if [ -e renamed ]; then
  case "$input" in *action=off*|*action=status*|*action=list*|*action=monitor*) exit 1;; esac
fi
case "$input" in
*action=poweroff*) rm -f on;;
*action=state*) [ -e on ] || exit 2;;
*action=nodes*) echo "m7";;
*action=ping*) ;;
*action=off*) [ -e fails ] && { rm fails; echo "no answer" >&2; exit 1; }; [ -e deaf ] || rm -f on;;
*action=on*) [ -e dead ] || touch on;;
*action=status*) [ -e on ] || exit 2;;
*action=list*) echo "m1,on"; echo "m2,off";;
*action=monitor*) [ -e broken ] && { echo "no route to host" >&2; exit 1; };;
esac
exit 0
`

func newFakeRunner(t *testing.T) (*Runner, string) {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, "machine")
	sbin := filepath.Join(root, "usr/sbin")
	for _, d := range []string{dir, sbin} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(sbin, "fence_fake"), []byte(strings.ReplaceAll(fakeAgent, "DIR", dir)), 0o755); err != nil {
		t.Fatal(err)
	}
	touch(t, dir, "on")
	return New(paths.Root(root), nil), dir
}

func touch(t *testing.T, dir, name string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

func job(params map[string]string) Job {
	return Job{Job: fence.Job{Device: fence.Device{ID: "d", Agent: "fence_fake", Params: params}, Action: fence.Off, Target: "n1",
		TimeoutMS: 20000, Retries: 2}}
}

func TestFence_VerifiesOffAndPassesSecretsOnStdin(t *testing.T) {
	r, dir := newFakeRunner(t)
	reply := r.Fence(context.Background(), job(map[string]string{"passwd": "hush", "pcmk_host_map": "n1:m1", "action": "reboot"}))
	if !reply.OK || !reply.Verified {
		t.Fatalf("Fence() = %+v, want a verified success", reply)
	}
	argv, err := os.ReadFile(filepath.Join(dir, "argv"))
	if err != nil || strings.TrimSpace(string(argv)) != "" {
		t.Errorf("agent arguments = %q, %v, want none", argv, err)
	}
	input, err := os.ReadFile(filepath.Join(dir, "input"))
	if err != nil {
		t.Fatal(err)
	}
	if want := "action=off\nnodename=n1\npasswd=hush\nplug=m1\n"; !strings.HasPrefix(string(input), want) {
		t.Errorf("input %q, want %q first", input, want)
	}
}

func TestFence_ResolvesLocalSecrets(t *testing.T) {
	r, dir := newFakeRunner(t)
	var tested error
	r.Tested = func(_ fence.Device, err error) { tested = err }
	o := job(map[string]string{"passwd": "lrm://", "pcmk_host_check": "none"})
	if reply := r.Fence(context.Background(), o); reply.OK || !strings.Contains(reply.Reason, "the secret passwd of d is not on this node") {
		t.Errorf("Fence() without the secret = %+v, want an error that names the secret", reply)
	}
	if err := r.Monitor(context.Background(), o.Device, time.Minute, 0); err == nil || tested == nil {
		t.Error("Monitor() succeeded without the secret")
	}
	filetest.Write(t, r.root.Join("/var/lib/pacemaker/lrm/secrets/d/passwd"), "hush", 0o600)
	if reply := r.Fence(context.Background(), o); !reply.OK {
		t.Errorf("Fence() with the secret = %+v, want success", reply)
	}
	if input, err := os.ReadFile(filepath.Join(dir, "input")); err != nil || !strings.Contains(string(input), "passwd=hush\n") {
		t.Errorf("agent input = %q, %v, want it to contain the secret", input, err)
	}
}

func TestFence_FailsIfMachineStaysOn(t *testing.T) {
	r, dir := newFakeRunner(t)
	touch(t, dir, "deaf")
	o := job(map[string]string{"pcmk_host_check": "none"})
	o.TimeoutMS = 2000
	reply := r.Fence(context.Background(), o)
	if reply.OK || !strings.Contains(reply.Reason, "still on") {
		t.Errorf("Fence() = %+v, want a failure because the machine is still on", reply)
	}
}

func TestFence_ChecksTargetList(t *testing.T) {
	r, _ := newFakeRunner(t)
	o := job(nil)
	o.NeedsHostCheck = true
	if reply := r.Fence(context.Background(), o); !reply.Unfit {
		t.Errorf("Fence() of an unlisted node = %+v, want an unknown target", reply)
	}
	o.Target = "m2"
	if reply := r.Fence(context.Background(), o); !reply.OK {
		t.Errorf("Fence() of a listed node = %+v, want success", reply)
	}
}

func TestMonitor(t *testing.T) {
	r, dir := newFakeRunner(t)
	d := job(nil).Device
	if err := r.Monitor(context.Background(), d, 20*time.Second, 0); err != nil {
		t.Error(err)
	}
	touch(t, dir, "broken")
	if err := r.Monitor(context.Background(), d, 20*time.Second, 0); err == nil || err.Error() != "no route to host" {
		t.Errorf("Monitor() of a broken device = %v, want the agent's message", err)
	}
	d.Agent = "fence_missing"
	if err := r.Monitor(context.Background(), d, 20*time.Second, 0); err == nil || !strings.Contains(err.Error(), "not installed") {
		t.Errorf("Monitor() with a missing agent = %v, want \"not installed\"", err)
	}
	d.Agent = "../bin/sh"
	if err := r.Monitor(context.Background(), d, 20*time.Second, 0); err == nil {
		t.Error("a path was accepted as an agent name")
	}
}

// The plug name is passed in pcmk_host_argument or, by default, in the agent's own parameter. A value that the
// administrator configured is not overwritten.
func TestInput_HostArgument(t *testing.T) {
	for _, c := range []struct{ name, agent, params, want string }{
		{"plug", "plug port", "", "plug=n1"},
		{"port", "port", "", "port=n1"},
		{"deprecated plug", "-plug port", "", "port=n1"},
		{"neither plug nor port", "ip", "", ""},
		{"configured", "plug", "pcmk_host_argument=outlet", "outlet=n1"},
		{"none by configuration", "plug", "pcmk_host_argument=none", ""},
		{"mapped name", "plug", "pcmk_host_map=n1:7", "plug=7"},
		{"given", "plug", "plug=3", "plug=3"},
		{"given as dynamic", "plug", "plug=dynamic pcmk_host_map=n1:7", "plug=7"},
	} {
		r, _ := newFakeRunner(t)
		var m metadata.Agent
		for _, name := range strings.Fields(c.agent) {
			name, old := strings.CutPrefix(name, "-")
			m.Parameters = append(m.Parameters, metadata.Parameter{Name: name, Deprecated: old})
		}
		r.meta["fence_fake"] = m
		params := map[string]string{}
		for _, p := range strings.Fields(c.params) {
			name, value, _ := strings.Cut(p, "=")
			params[name] = value
		}
		want := "action=off\nnodename=n1\n" + c.want
		if got := strings.TrimSpace(r.input(context.Background(), job(params).Device, fence.Off, "n1")); got != strings.TrimSpace(want) {
			t.Errorf("%s: input = %q, want %q", c.name, got, want)
		}
	}
}

// pcmk_ACTION_action also renames the read-only actions.
func TestRunner_RenamedActions(t *testing.T) {
	r, dir := newFakeRunner(t)
	touch(t, dir, "renamed")
	o := job(map[string]string{"pcmk_host_check": "dynamic-list", "pcmk_off_action": "poweroff", "pcmk_status_action": "state",
		"pcmk_list_action": "nodes", "pcmk_monitor_action": "ping"})
	o.Target, o.NeedsHostCheck = "m7", true
	if reply := r.Fence(context.Background(), o); !reply.OK {
		t.Errorf("Fence() = %+v, want success", reply)
	}
	if err := r.Monitor(context.Background(), o.Device, 20*time.Second, 0); err != nil {
		t.Error(err)
	}
}

// A dynamic host check uses an action that the agent supports, with that action's retries and timeout.
func TestQueryCanFence(t *testing.T) {
	for _, c := range []struct {
		name, actions, params, target string
		flaky, off                    bool
		want, wantErr                 bool // want: the device can fence the target; wantErr: the query fails
	}{
		{"list", "list status", "", "m1", false, false, true, false},
		{"list, not in it", "list status", "", "n1", false, false, false, false},
		{"status", "status", "", "n1", false, false, true, false},
		{"status, off", "status", "", "n1", false, true, true, false},
		{"neither", "off", "", "n1", false, false, true, false},
		{"status as configured", "list status", "pcmk_host_check=status", "n1", false, false, true, false},
		{"list, the second time", "list", "", "m1", true, false, true, false},
		{"list, once only", "list", "pcmk_list_retries=1", "m1", true, false, false, true},
		{"list, no time", "list", "pcmk_list_timeout=1ms", "m1", false, false, false, true},
		{"status, the second time", "status", "", "n1", true, false, true, false},
		{"status, once only", "status", "pcmk_status_retries=1", "n1", true, false, false, true},
		{"status, no time", "status", "pcmk_status_timeout=1ms", "n1", false, false, false, true},
	} {
		r, dir := newFakeRunner(t)
		var m metadata.Agent
		for _, name := range strings.Fields(c.actions) {
			m.Actions = append(m.Actions, metadata.Action{Name: name})
		}
		r.meta["fence_fake"] = m
		params := map[string]string{}
		if name, value, given := strings.Cut(c.params, "="); given {
			params[name] = value
		}
		if c.flaky {
			touch(t, dir, "flaky")
		}
		if c.off {
			remove(t, dir, "on")
		}
		if got, _, err := r.newHandle(job(params).Device, c.target, forFencing).queryCanFence(context.Background(),
			c.target); got != c.want || err != nil != c.wantErr {
			t.Errorf("%s: host check = %t, %v, want %t and error = %t", c.name, got, err, c.want, c.wantErr)
		}
	}
}

// pcmk_monitor_timeout takes precedence over the operation's timeout, and pcmk_monitor_retries defaults to 2.
func TestMonitor_TimeoutAndRetries(t *testing.T) {
	for params, works := range map[string]bool{"": true, "pcmk_monitor_retries=1": false} {
		r, dir := newFakeRunner(t)
		touch(t, dir, "flaky")
		d := job(nil).Device
		d.Params = map[string]string{"pcmk_monitor_timeout": "20s"}
		if name, value, given := strings.Cut(params, "="); given {
			d.Params[name] = value
		}
		if err := r.Monitor(context.Background(), d, 0, 0); (err == nil) != works {
			t.Errorf("%q: Monitor() = %v, want success = %t", params, err, works)
		}
	}
}

func remove(t *testing.T, dir, name string) {
	t.Helper()
	if err := os.Remove(filepath.Join(dir, name)); err != nil {
		t.Fatal(err)
	}
}
