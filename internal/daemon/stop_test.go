package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/executor"
	"gpcs/test/testutil/wait"
)

// newBusyNode starts a node with a resource whose stop blocks until allow is called. stopping waits until the stop has
// begun, and stopped waits until it has finished.
func newBusyNode(t *testing.T) (n *testNode, stopping, stopped, allow func()) {
	t.Helper()
	n = newNode(t, true)
	dir := t.TempDir()
	agent := filepath.Join(n.root.OCFRoot(), "resource.d", "test", "Slow")
	n.write(agent, slowAgent)
	must(t, os.Chmod(agent, 0o755))
	n.mustDo("start")
	_, err := n.Submit(n.context(), txn.Request{ID: "setup", Ops: []cib.Op{
		{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="c"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`},
		{Kind: cib.Modify, XML: fmt.Sprintf(`<resources><primitive id="slow" class="ocf" provider="test" type="Slow"><instance_attributes id="i">`+
			`<nvpair id="d" name="dir" value="%s"/></instance_attributes><operations><op id="s" name="stop" interval="0" timeout="600s"/>`+
			`</operations></primitive></resources>`, dir)}}})
	must(t, err)
	must(t, n.Idle(n.context()))
	if !exists(filepath.Join(dir, "up")) {
		t.Fatal("the resource was not started")
	}
	await := func(name string, present bool) {
		t.Helper()
		for ctx := n.context(); exists(filepath.Join(dir, name)) != present; {
			select {
			case <-ctx.Done():
				t.Fatalf("timed out waiting for the agent's file %s, want exists = %v", name, present)
			case <-time.After(10 * time.Millisecond): // the agent cannot signal the test, so poll
			}
		}
	}
	return n, func() { await("stopping", true) }, func() { await("up", false) }, func() { n.write(filepath.Join(dir, "go"), "") }
}

// A client timeout does not cancel a stop. pcs repeats its request every minute while resources are stopping.
func TestStop_ContinuesAfterClientTimeout(t *testing.T) {
	n, stopping, _, allow := newBusyNode(t)
	impatient, cancel := context.WithCancel(context.Background())
	first := make(chan error, 1)
	go func() { first <- n.Do(impatient, api.ClusterCommand{Do: "stop", Component: "pacemaker"}) }()
	stopping()
	cancel()
	var e *api.Error
	if err := <-first; !errors.As(err, &e) || e.Code != api.CodeTimeout {
		t.Errorf("first stop = %v, want CodeTimeout", err)
	}
	if !n.State().Running {
		t.Error("the node is reported as stopped before its resource has stopped")
	}
	allow()
	n.mustDo("stop pacemaker")
	if n.State().Running || !n.State().IsMember() {
		t.Error("the node did not remain a member after its resources stopped")
	}
	n.mustDo("start")
	if !n.State().Running {
		t.Error("the node is not running after the start")
	}
	n.mustDo("stop")
	if n.current() != nil || exists(n.runningFile()) {
		t.Error("the node has not left")
	}
}

func TestStop_CorosyncStopsResourcesFirst(t *testing.T) {
	n, _, _, allow := newBusyNode(t)
	allow()
	i := n.current()
	n.mustDo("stop corosync")
	if active := i.resources.executor.Active(); len(active) > 0 || n.current() != nil {
		t.Errorf("after the stop: active = %v, running = %v; want none, false", active, n.current() != nil)
	}
}

// A resource that the first step of a stop left running becomes managed before the second step.
func TestStop_WaitsForResourceThatIsManagedAgain(t *testing.T) {
	n, stopping, _, allow := newBusyNode(t)
	setManaged := func(value string) {
		_, err := n.Submit(n.context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: `<resources><primitive id="slow">` +
			`<meta_attributes id="m"><nvpair id="r" name="is-managed" value="` + value + `"/></meta_attributes></primitive></resources>`}}})
		must(t, err)
	}
	setManaged("false")
	n.mustDo("stop pacemaker")
	setManaged("true")
	stopping()
	i, result := n.current(), make(chan error, 1)
	go func() { result <- n.do("stop corosync") }()
	wait.Until(t, "the node to be evacuated again or to leave", func() bool { return !i.resources.evacuator.Evacuated() || n.current() == nil })
	if n.current() == nil {
		t.Error("the node left while its resource was stopping")
	}
	allow()
	if err := <-result; err != nil || n.current() != nil {
		t.Errorf("stop = %v, want success and stopped cluster services", err)
	}
}

// deleteShutdownRequest deletes the shutdown attribute, as the DC does when a node rejoins.
func (n *testNode) deleteShutdownRequest() {
	n.t.Helper()
	must(n.t, attributeChanger(n.current().cluster, "alone")(n.context(), attr.Unset("1", "shutdown")))
}

// The DC deletes the shutdown attribute when it records a join, so the node must set it again.
func TestStop_RepeatsDeletedShutdownRequest(t *testing.T) {
	n, stopping, _, allow := newBusyNode(t)
	result := make(chan error, 1)
	go func() { result <- n.do("stop") }()
	stopping()
	n.deleteShutdownRequest()
	allow()
	if err := <-result; err != nil || n.current() != nil {
		t.Errorf("stop = %v, want success and stopped cluster services", err)
	}
}

// A kill does not wait for a hanging stop.
func TestKill_InterruptsStop(t *testing.T) {
	n, stopping, stopped, allow := newBusyNode(t)
	result := make(chan error, 1)
	go func() { result <- n.do("stop") }()
	stopping()
	i := n.current()
	n.mustDo("kill")
	if err := <-result; !errors.Is(err, evacuation.ErrInterrupted) || i.resources.evacuator.Evacuated() {
		t.Errorf("stop = %v, evacuated = %v; want %v, false", err, i.resources.evacuator.Evacuated(), evacuation.ErrInterrupted)
	}
	if n.State().Running || n.current() != nil || exists(n.runningFile()) {
		t.Error("cluster services were not killed")
	}
	allow()
	stopped() // the agent outlives the daemon
}

// failRestart restarts cluster services without the cluster key.
func (n *testNode) failRestart() {
	n.t.Helper()
	must(n.t, os.Remove(n.root.CorosyncAuthkey()))
	if err := n.withCommandLock(func() error { n.shutDownInstance(); return n.startServices() }); err == nil {
		n.t.Fatal("cluster services started without a key")
	}
}

// After a failed restart, a stop or a destroy must not report success while resources are running. 'pcs cluster node
// remove' would otherwise let the other nodes start them without fencing.
func TestStop_RefusedAfterFailedRestart(t *testing.T) {
	n, _, _, allow := newBusyNode(t)
	allow()
	n.failRestart()
	if warnings := strings.Join(n.State().Warnings, "\n"); !strings.Contains(warnings, "may still be running there: 'slow'") {
		t.Errorf("warnings = %q, want the running resource", warnings)
	}
	for _, command := range []string{"stop", "stop pacemaker", "stop corosync", "destroy"} {
		err := n.do(command)
		if err == nil || !strings.HasPrefix(err.Error(), api.ResourcesStillActive) || !strings.Contains(err.Error(), "'slow'") {
			t.Errorf("%s = %v, want an error that names the resource", command, err)
		}
		if active, err := executor.NewStore(n.root).Active(); len(active) != 1 || !exists(n.runningFile()) {
			t.Fatalf("after %s: active = %v, %v, run marker = %v; want no change", command, active, err, exists(n.runningFile()))
		}
	}
	n.mustDo("kill")
	n.mustDo("stop")
	n.mustDo("destroy")
}

// A damaged entry may belong to a running resource.
func TestStop_RefusedAfterFailedRestartWithDamagedRecord(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	n.failRestart()
	n.write(filepath.Join(n.root.RunDir(), "operations", "app.json"), "{")
	if err := n.do("stop"); err == nil || !strings.Contains(err.Error(), "app.json") {
		t.Errorf("stop = %v, want an error that names the file", err)
	}
}

func TestStop_SucceedsAfterFailedRestartWithoutResources(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	n.failRestart()
	n.mustDo("stop")
	if exists(n.runningFile()) {
		t.Error("the run marker still exists")
	}
}

// A start cancels a stop that is in progress.
func TestStart_CancelsStop(t *testing.T) {
	n, stopping, _, allow := newBusyNode(t)
	result := make(chan error, 1)
	go func() { result <- n.do("stop") }()
	stopping()
	n.mustDo("start")
	if err := <-result; !errors.Is(err, evacuation.ErrStarted) {
		t.Errorf("stop = %v, want ErrStarted", err)
	}
	allow()
	must(t, n.Idle(n.context()))
	doc, err := n.Document(n.context(), true)
	must(t, err)
	if !n.State().Running || strings.Contains(string(doc.Bytes()), `name="shutdown"`) {
		t.Error("the shutdown request was not withdrawn")
	}
}

// slowAgent is a resource agent whose stop waits until a file exists.
const slowAgent = `#!/bin/sh
case $1 in
start) : >"$OCF_RESKEY_dir/up" ;;
stop)
	: >"$OCF_RESKEY_dir/stopping"
	until [ -e "$OCF_RESKEY_dir/go" ] || [ ! -e "$OCF_RESKEY_dir/up" ]; do sleep 0.05; done
	rm -f "$OCF_RESKEY_dir/up" ;;
monitor) [ -e "$OCF_RESKEY_dir/up" ] || exit 7 ;;
*) exit 3 ;;
esac
`

// observedContext closes waiting when a function begins to wait for it.
type observedContext struct {
	context.Context
	once    sync.Once
	waiting chan struct{}
}

func (c *observedContext) Done() <-chan struct{} {
	c.once.Do(func() { close(c.waiting) })
	return c.Context.Done()
}

// Idle fails immediately if cluster services stop, and keeps waiting if they restart.
func TestIdle_SurvivesRestartButNotStop(t *testing.T) {
	n, stopping, _, allow := newBusyNode(t)
	startWaiter := func() <-chan error {
		ctx, result := &observedContext{Context: n.context(), waiting: make(chan struct{})}, make(chan error, 1)
		go func() { result <- n.Idle(ctx) }()
		<-ctx.waiting
		return result
	}
	_, err := n.Submit(n.context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
		XML: `<resources><primitive id="slow"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/>` +
			`</meta_attributes></primitive></resources>`}}})
	must(t, err)
	stopping()

	result := startWaiter()
	n.mustDo("kill")
	var e *api.Error
	if err := <-result; !errors.As(err, &e) || e.Code != api.CodeNotRunning {
		t.Errorf("Idle() after a kill = %v, want CodeNotRunning", err)
	}

	n.mustDo("start")
	result = startWaiter()
	n.restartAfterFencing(n.current(), ownFencing{})
	allow()
	if err := <-result; err != nil {
		t.Errorf("Idle() across a restart = %v, want nil", err)
	}
}

// A stop must outlast every restart of cluster services that the daemon performs by itself.
func TestStop_ContinuesAcrossRestart(t *testing.T) {
	restarts := map[string]func(*testNode){
		"fencing":        func(n *testNode) { n.restartAfterFencing(n.current(), ownFencing{}) },
		"fabric fencing": func(n *testNode) { n.restartAfterFencing(n.current(), ownFencing{fabric: true}) },
		"reload":         (*testNode).reloadWithRestart,
	}
	for name, restart := range restarts {
		t.Run(name, func(t *testing.T) {
			n, stopping, stopped, allow := newBusyNode(t)
			i, result := n.current(), make(chan error, 1)
			go func() { result <- n.do("stop") }()
			stopping()
			restart(n)
			<-i.life.ctx.Done()
			allow()
			if err := <-result; err != nil || n.current() != nil || exists(n.runningFile()) {
				t.Fatalf("stop = %v, running = %v; want success and stopped cluster services", err, n.current() != nil)
			}
			stopped()
		})
	}
}

// 'pcs cluster stop --all' evacuates all nodes before the first one leaves.
func TestStop_EvacuatedNodeStaysEmptyAfterRestart(t *testing.T) {
	n, _, _, allow := newBusyNode(t)
	allow()
	n.mustDo("stop pacemaker")
	i := n.current()
	n.restartAfterFencing(i, ownFencing{})
	<-i.life.ctx.Done()
	n.awaitCommand(n.context())
	wait.Until(t, "the node to be evacuated again", func() bool { return !n.State().Running })
	n.mustDo("stop corosync")
}

// reloadWithRestart reloads a change that cannot be applied at run time.
func (n *testNode) reloadWithRestart() {
	n.t.Helper()
	data, err := os.ReadFile(n.root.CorosyncConf())
	must(n.t, err)
	n.write(n.root.CorosyncConf(), strings.Replace(string(data), "cluster_name: ", "cluster_name: new-", 1))
	n.mustDo("reload")
}
