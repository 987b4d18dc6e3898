package member

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/fence/watchdog"
	"gpcs/test/testutil/filetest"
)

// fakeCluster records the changes that are submitted to a fixed CIB.
type fakeCluster struct {
	doc       *cib.Document
	submitted []cib.Op
	hasLease  bool
}

func (c *fakeCluster) CachedState() cluster.State         { return cluster.State{} }
func (c *fakeCluster) LastGranted() (time.Duration, bool) { return 0, false }
func (c *fakeCluster) HoldsLease() bool                   { return c.hasLease }
func (c *fakeCluster) Document() *cib.Document            { return c.doc }

func (c *fakeCluster) Submit(_ context.Context, r txn.Request) (cib.Version, error) {
	c.submitted = append(c.submitted, r.Ops...)
	return cib.Version{}, nil
}

// Peers must stop relying on a watchdog that the node announced while SBD was enabled.
func TestService_WithoutSBDWithdrawsAnnouncedWatchdog(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><status><node_state id="1" uname="alone" crmd="online" watchdog="5000"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, group, log := &fakeCluster{doc: doc}, &errgroup.Group{}, slog.New(slog.DiscardHandler)
	f := New(Options{Root: paths.Root(t.TempDir()), Log: log, FenceLog: log, NodeID: "1", NodeName: "alone", Cluster: c, Group: group})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := errors.Join(f.Start(t.Context()), f.Run(ended)); err != nil || f.Enabled() || f.Device() != "" {
		t.Fatalf("Start and Run = %v, Enabled() = %v, Device() = %q; want no error and no watchdog", err, f.Enabled(), f.Device())
	}
	f.Announce(t.Context(), doc)
	_ = group.Wait()
	if len(c.submitted) != 1 || !strings.Contains(c.submitted[0].XML, `watchdog="0"`) {
		t.Errorf("submitted %+v, want one change to a timeout of 0", c.submitted)
	}
}

// A failed attempt must not enable SBD, because the node would then refuse to start.
func TestService_ArmFailsWithoutEnablingSBD(t *testing.T) {
	for want, r := range map[string]api.ArmRequest{
		"has no quorum":        {Device: "/dev/watchdog", TimeoutS: 15},
		"there is no watchdog": {Device: "/dev/sda", TimeoutS: 15},
		"must be between":      {Device: "/dev/watchdog"},
	} {
		root := paths.Root(t.TempDir())
		filetest.Write(t, root.Join("/dev/watchdog"), "", 0o600)
		f := New(Options{Root: root, NodeName: "n1", Cluster: &fakeCluster{}})
		err := f.Arm(t.Context(), r)
		if state := State(t.Context(), root, f); err == nil || !strings.Contains(err.Error(), want) || state.IsEnabled || state.Armed != "" {
			t.Errorf("Arm(%+v) = %v with the state %+v, want %q and no SBD", r, err, state, want)
		}
	}
}

// The reset after a missed watchdog must not depend on a disk.
func TestService_LateActionReadsNoFile(t *testing.T) {
	root := paths.Root(t.TempDir())
	filetest.Write(t, watchdog.File(root), "SBD_TIMEOUT_ACTION=off\n", 0o644)
	if got := New(Options{Root: root}).LateAction(); got != (watchdog.ResetAction{}) {
		t.Errorf("LateAction() without an armed watchdog = %+v, want a plain reboot", got)
	}
}
