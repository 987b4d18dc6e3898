package device

import "testing"

func TestFence_CutOffNodeDoesNotFence(t *testing.T) {
	for _, c := range []struct {
		name, wantActions string
		prepare           func(dir string)
		wantLostRace      bool
	}{
		{"access", "status off status", func(string) {}, false},
		{"cut off", "status", func(dir string) { remove(t, dir, "on") }, true},
		{"no status", "status off status", func(dir string) { touch(t, dir, "flaky") }, false},
	} {
		r, dir := newFakeRunner(t)
		r.Node = "n2"
		c.prepare(dir)
		j := job(map[string]string{"pcmk_status_retries": "1"})
		j.OnlyIfNotCutOff = true
		reply := r.Fence(t.Context(), j)
		if got := agentActions(t, dir); got != c.wantActions || reply.LostRace != c.wantLostRace || reply.OK == c.wantLostRace {
			t.Errorf("%s: Fence() = %+v after %q, want LostRace = %t after %q", c.name, reply, got, c.wantLostRace, c.wantActions)
		}
	}
}
