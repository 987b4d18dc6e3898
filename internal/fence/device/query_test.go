package device

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/watchdog"
)

func TestRunner_Queries(t *testing.T) {
	r, dir := newFakeRunner(t)
	ctx, d := context.Background(), job(map[string]string{"pcmk_monitor_retries": "1"}).Device
	if got, err := r.Targets(ctx, d, time.Minute); err != nil || !slices.Equal(got, []string{"m1", "m2"}) {
		t.Errorf("Targets() = %q, %v, want m1 and m2", got, err)
	}
	for target, want := range map[string]bool{"m2": true, "m3": false} {
		if got, err := r.CanFence(ctx, d, target, time.Minute); err != nil || got != want {
			t.Errorf("CanFence(%s) = %t, %v, want %t", target, got, err, want)
		}
	}
	touch(t, dir, "broken")
	if err := r.Query(ctx, d, time.Minute); err == nil || err.Error() != "no route to host" {
		t.Errorf("Query() of a broken device = %v, want the agent's message", err)
	}
}

func TestRunner_FencingCancelsAQuery(t *testing.T) {
	r, dir := newFakeRunner(t)
	running, result := make(chan struct{}), make(chan error)
	go func() {
		result <- r.query(context.Background(), job(nil).Device, "monitor", "", time.Hour, func(ctx context.Context, _ *handle) error {
			close(running)
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	<-running
	reply := r.Fence(context.Background(), job(nil))
	if _, err := os.Stat(filepath.Join(dir, "on")); !reply.OK || err == nil {
		t.Fatalf("Fence() during a query = %+v, want the machine to be off", reply)
	}
	if err := <-result; !errors.Is(err, errNeededForFencing) {
		t.Errorf("query() = %v, want %v", err, errNeededForFencing)
	}
}

func TestRunner_WatchdogDeviceNeverFences(t *testing.T) {
	r, _ := newFakeRunner(t)
	r.Node = "n1"
	o := job(map[string]string{"pcmk_host_list": "n1", "pcmk_monitor_retries": "1"})
	o.Device.Agent, o.Retries = fence.WatchdogAgent, 1
	if err := r.Monitor(context.Background(), o.Device, time.Minute, 0); err == nil {
		t.Error("Monitor() on a listed node without SBD succeeded")
	}
	if err := watchdog.Enable(r.root, true); err != nil {
		t.Fatal(err)
	}
	if err := r.Monitor(context.Background(), o.Device, time.Minute, 0); err != nil {
		t.Errorf("Monitor() with SBD = %v, want success", err)
	}
	if reply := r.Fence(context.Background(), o); reply.OK {
		t.Errorf("Fence() = %+v, want a failure", reply)
	}
}

func TestRunner_SBDCrashdump(t *testing.T) {
	r := New(rootWithDisks(t, "/dev/a"), nil)
	d := fence.Device{ID: "sbd", Agent: "fence_sbd", Params: map[string]string{"devices": "/dev/a", "crashdump": "true"}}
	for _, step := range []struct {
		action string
		want   sbd.Message
	}{{fence.Reboot, sbd.Crashdump}, {fence.On, sbd.Clear}} {
		res := r.runBuiltinSBD(context.Background(), d, step.action, "node1")
		slots, err := r.readSBDSlots([]string{"/dev/a"})
		if err != nil || !res.ok() || slots[0].Message != step.want {
			t.Errorf("%s: result %+v, slots %+v, %v, want the message %v", step.action, res, slots, err, step.want)
		}
	}
}
