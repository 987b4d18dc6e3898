package device

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence"
)

func TestPowerTimeout_AppliesOnlyIfTimeoutsAreEnabled(t *testing.T) {
	for _, c := range []struct {
		agent, disableTimeout, powerTimeout string
		want                                bool
	}{
		{"fence_ipmilan", "0", "9", true},
		{"fence_ipmilan", "0", "0", false},
		{"fence_ipmilan", "1", "9", false},
		{"fence_ipmilan", "", "9", false},
		{"fence_fake", "0", "9", false},
	} {
		d := fence.Device{Agent: c.agent, Params: map[string]string{"ip": "h", "disable_timeout": c.disableTimeout, "power_timeout": c.powerTimeout}}
		ctx, cancel := newBareRunner(t).newHandle(d, "n1", forFencing).powerTimeout(t.Context())
		if _, got := ctx.Deadline(); got != c.want {
			t.Errorf("%+v: has a deadline = %t", c, got)
		}
		cancel()
	}
}

func TestFence_RepeatsOnWhileMachineStaysOff(t *testing.T) {
	t.Parallel()
	r, dir := newFakeRunner(t)
	touch(t, dir, "dead")
	remove(t, dir, "on")
	j := job(map[string]string{"retry_on": "1", "stonith_status_sleep": "1"})
	j.Action, j.Reboot, j.TimeoutMS = fence.On, true, time.Minute.Milliseconds()
	reply := r.Fence(t.Context(), j)
	if got := agentActions(t, dir); reply.OK || reply.TimedOut || strings.Count(got, "on") != 2 {
		t.Errorf("Fence(on) = %+v after %q, want a failure after two attempts", reply, got)
	}
}
