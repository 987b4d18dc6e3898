package member

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/fence/watchdog"
	"gpcs/test/testutil/filetest"
)

// All nodes of these tests are directories, so the watchdog process never touches the kernel.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == selffence.Command {
		if selffence.Main(paths.FromEnv(), os.Args[2:]) != nil {
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newService returns the Service of a node whose watchdog is a plain file. The cluster waits 4 minutes for a watchdog.
func newService(t *testing.T) (*Service, *fakeCluster) {
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o">
		<nvpair id="a" name="have-watchdog" value="true"/><nvpair id="b" name="stonith-watchdog-timeout" value="240s"/>
		</cluster_property_set></crm_config></configuration>
		<status><node_state id="1" uname="n1" crmd="online" watchdog="1"/></status></cib>`))
	must(t, err)
	// Run does not wait for the watchers of disks, which may hang. Their last write would fail the removal of t.TempDir.
	dir, err := os.MkdirTemp("", "gpcs-member-")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	root, c, log := paths.Root(dir), &fakeCluster{doc: doc}, slog.New(slog.DiscardHandler)
	filetest.Write(t, root.Join(watchdog.Default), "", 0o600)
	f := New(Options{Root: root, Log: log, FenceLog: log, NodeID: "1", NodeName: "n1", Cluster: c, Group: &errgroup.Group{},
		Warn: func(string) {}, Waiting: func(string) {}, Idle: func() bool { return true }})
	t.Cleanup(func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		must(t, f.Run(ended))
	})
	return f, c
}

func startWithSBD(t *testing.T, f *Service, settings string) {
	must(t, watchdog.Save(f.opts.Root, []byte(settings)))
	must(t, watchdog.Enable(f.opts.Root, true))
	must(t, f.Start(t.Context()))
}

// With two_node or with disks, a partitioned node may keep running, so its peers must not count it as reset.
func TestService_AnnouncesOnlyWatchdogThatResetsPartitionedNode(t *testing.T) {
	for _, c := range []struct {
		settings string
		twoNode  bool
		wantMS   int
	}{
		{"SBD_WATCHDOG_TIMEOUT=60\n", false, 60000},
		{"SBD_WATCHDOG_TIMEOUT=60\n", true, 0},
		{"SBD_DEVICE=/dev/a\n", false, 0},
	} {
		f, fake := newService(t)
		disk := make([]byte, sbd.Sectors*512)
		timeouts := sbd.Timeouts{Watchdog: time.Minute, Loop: time.Second, MsgWait: 2 * time.Minute}
		copy(disk, sbd.NewHeader(512, timeouts, volume.NewUUID()).Sector())
		filetest.Write(t, f.opts.Root.Join("/dev/a"), string(disk), 0o600)
		f.Configure(t.Context(), cluster.Config{TwoNode: c.twoNode})
		startWithSBD(t, f, c.settings)
		f.Announce(t.Context(), fake.doc)
		must(t, f.opts.Group.Wait())
		if want := fmt.Sprintf(`watchdog="%d"`, c.wantMS); len(fake.submitted) != 1 || !strings.Contains(fake.submitted[0].XML, want) {
			t.Errorf("%+v: submitted %+v, want %s", c, fake.submitted, want)
		}
	}
}

func TestService_IsReliedOnOnlyWithWatchdogAndLease(t *testing.T) {
	f, fake := newService(t)
	fake.hasLease = true
	if f.IsReliedOn() {
		t.Error("IsReliedOn() = true without a watchdog")
	}
	startWithSBD(t, f, "SBD_WATCHDOG_TIMEOUT=60\n")
	for _, fake.hasLease = range []bool{false, true} {
		if got := f.IsReliedOn(); got != fake.hasLease {
			t.Errorf("IsReliedOn() = %t with a lease = %t", got, fake.hasLease)
		}
	}
}

func TestService_ArmsRunningNodeAndChangesTimeout(t *testing.T) {
	f, fake := newService(t)
	fake.hasLease = true
	root := f.opts.Root
	want := api.WatchdogState{IsEnabled: true, Configured: watchdog.Default, Armed: watchdog.Default, CanSetTimeout: true,
		CanRelease: true}
	check := func(step string) {
		t.Helper()
		got := State(t.Context(), root, f)
		got.Watchdogs = nil
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: State() = %+v, want %+v", step, got, want)
		}
	}
	must(t, f.Arm(t.Context(), api.ArmRequest{Device: watchdog.Default, TimeoutS: 60}))
	want.TimeoutS, want.RequestedTimeoutS = 60, 60
	check("armed")

	f.session.Load().RenewLease(func() bool { return true }, time.Hour)
	must(t, f.Arm(t.Context(), api.ArmRequest{TimeoutS: 90, SetTimeout: true}))
	want.TimeoutS, want.RequestedTimeoutS = 90, 90
	check("changed")

	must(t, watchdog.Update(root, map[string]string{"SBD_WATCHDOG_TIMEOUT": "30"}))
	filetest.Write(t, root.Join("/sys/class/watchdog/watchdog0/state"), "inactive\n", 0o644)
	want.RequestedTimeoutS, want.Problem = 0, "the kernel reports that watchdog /dev/watchdog is not running"
	check("edited and stopped")

	must(t, watchdog.Update(root, map[string]string{"SBD_OPTS": "-X"}))
	filetest.Write(t, root.Join("/sys/class/watchdog/watchdog0/state"), "active\n", 0o644)
	if got := State(t.Context(), root, f).Problem; !strings.Contains(got, "invalid SBD_OPTS") {
		t.Errorf("problem with an invalid configuration = %q, want the error", got)
	}
}

// The node would refuse its next start, so 'pcs cluster protect' must not report it as protected.
func TestState_ReportsInvalidConfigurationWithSoftdog(t *testing.T) {
	f, _ := newService(t)
	root := f.opts.Root
	filetest.Write(t, root.Join("/sys/class/watchdog/watchdog0/identity"), "Software Watchdog\n", 0o644)
	startWithSBD(t, f, "SBD_WATCHDOG_TIMEOUT=60\n")
	must(t, watchdog.Update(root, map[string]string{"SBD_OPTS": "-X"}))
	if got := State(t.Context(), root, f).Problem; !strings.Contains(got, "invalid SBD_OPTS") {
		t.Errorf("problem = %q, want the error in the configuration", got)
	}
}
