package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/daemon/crashloop"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/executor"
	"gpcs/test/testutil/wait"
)

func TestDaemon_AdoptsStopAfterRestart(t *testing.T) {
	n, stopping, _, allow := newBusyNode(t)
	_, err := n.Submit(n.context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
		XML: `<resources><primitive id="slow"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/>` +
			`</meta_attributes></primitive></resources>`}}})
	must(t, err)
	stopping()
	n.mustDo("kill")
	n.mustDo("start")
	i := n.current()
	wait.Until(t, "the node to join", i.resources.executor.Joined)
	if i.resources.guard.mayLeave() {
		t.Error("mayLeave() = true during a stop, want false")
	}
	allow()
	must(t, n.Idle(n.context()))
	if h := cib.History(i.cluster.Document(), "1", "slow"); h == nil || h.FindElement("lrm_rsc_op[@operation='stop'][@rc-code='0']") == nil {
		t.Errorf("CIB = %s, want a successful stop in the history", i.cluster.Document().Bytes())
	}
	if !i.resources.guard.mayLeave() {
		t.Errorf("mayLeave() = false with the active resources %v, want true", i.resources.executor.Active())
	}
}

func TestDaemon_LeavesCleanlyWithUnmanagedResource(t *testing.T) {
	n, _, _, _ := newBusyNode(t)
	_, err := n.Submit(n.context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
		XML: `<resources><primitive id="slow"><meta_attributes id="m"><nvpair id="r" name="is-managed" value="false"/></meta_attributes></primitive></resources>`}}})
	must(t, err)
	n.mustDo("stop pacemaker")
	if i := n.current(); !i.resources.guard.mayLeave() || !slices.Equal(i.resources.executor.Active(), []string{"slow"}) {
		t.Errorf("mayLeave() = %v, Active() = %v; want true, [slow]", i.resources.guard.mayLeave(), i.resources.executor.Active())
	}
	n.mustDo("destroy")
	if entries, err := executor.NewStore(n.root).Load(); len(entries) > 0 || err != nil {
		t.Errorf("record after destroy = %v, %v; want none", entries, err)
	}
}

func TestDaemon_EvacuatedNodeRenewsShutdownRequest(t *testing.T) {
	n, _, _, allow := newBusyNode(t)
	allow()
	n.mustDo("stop pacemaker")
	i := n.current()
	n.deleteShutdownRequest()
	wait.Until(t, "the request to be renewed", func() bool { return controller.WantsToLeave(i.cluster.Document(), "1") })
	must(t, n.Idle(n.context()))
	if active := i.resources.executor.Active(); len(active) > 0 {
		t.Errorf("Active() on an evacuated node = %v, want none", active)
	}
}

func enableAtBoot(t *testing.T) func(paths.Root) {
	return func(root paths.Root) {
		must(t, errors.Join(os.MkdirAll(root.StateDir(), 0o755), os.MkdirAll(root.RunDir(), 0o755)))
		must(t, setMarker(filepath.Join(root.StateDir(), "enabled"), true))
	}
}

func TestDaemon_RetriesStartAtBoot(t *testing.T) {
	n := newNode(t, true, enableAtBoot(t), func(root paths.Root) { must(t, os.Remove(root.CorosyncAuthkey())) })
	if n.current() != nil {
		t.Fatal("cluster services started without a key")
	}
	n.write(n.root.CorosyncAuthkey(), strings.Repeat("k", 256))
	wait.Until(t, "cluster services to run", func() bool { return n.current() != nil })
}

func TestDaemon_StaysOutAfterCrashLoop(t *testing.T) {
	n := newNode(t, true, enableAtBoot(t), func(root paths.Root) {
		for range crashloop.MaxCrashes {
			must(t, crashloop.NewCounter(root).Increment())
		}
	})
	if s := n.State(); s.Running || !strings.Contains(strings.Join(s.Warnings, " "), "crashed 5 times") {
		t.Fatalf("State() = %+v, want stopped services and the crash loop as the reason", s)
	}
	n.mustDo("start")
	wait.Until(t, "the crash counter to be reset", func() bool { return crashloop.NewCounter(n.root).Count() == 0 })
}
