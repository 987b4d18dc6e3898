package protect

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/option"
	"gpcs/internal/conf"
)

// protectedWorld returns a protected pair whose watchdogs have the given timeout.
func protectedWorld(timeoutS int) *world {
	w := newWorld(2)
	w.vote()
	w.arm(2)
	w.announced = timeoutS * 1000
	w.properties = map[string]string{"stonith-watchdog-timeout": fmt.Sprint(2 * timeoutS), "have-watchdog": "true", "takeover": "lease"}
	for i := range w.Nodes {
		n := &w.Nodes[i]
		n.State.Device.Config.Timeout = conf.DefaultDeviceTimeout
		n.Watchdog.TimeoutS, n.Watchdog.RequestedTimeoutS, n.Watchdog.CanSetTimeout = timeoutS, timeoutS, true
	}
	return w
}

func (w *world) setToken(ms string) {
	w.editFiles("totem {", "totem {\n token: "+ms)
	w.Nodes[0].State.Timing.TokenSet, w.Nodes[1].State.Timing.TokenSet = true, true
}

// upgraded gives w the settings of a pair that release 0.5.0 has protected.
func upgraded(w *world) { delete(w.properties, option.Takeover) }

// upgradedFast is like upgraded, with --fast.
func upgradedFast(w *world) {
	*w = *protectedWorld(8)
	upgraded(w)
	w.properties[option.StatelessRequires] = "quorum"
	w.editFiles("device {", "device {\n timeout: 4000")
	w.Nodes[0].State.Device.Config.Timeout, w.Nodes[1].State.Device.Config.Timeout = shortDeviceTimeout, shortDeviceTimeout
}

func TestSpeed_OrdersSteps(t *testing.T) {
	const device, watchdog, token, last = "set-quorum-device-timeout ", "set-watchdog-timeout ", "set-token ", "enable-fencing "
	fast := func(w *world) { w.setToken(fastToken) }
	for _, c := range []struct {
		name       string
		speed      Speed
		change     func(*world)
		want, text string // the kinds of the steps, and a part of the steps, the notes or the error
	}{
		{"defaults stay", Unchanged, func(*world) {}, "", "start elsewhere after about 7.4s"},
		{"fast stays", Unchanged, fast, "", "start elsewhere after about 3.4s"},
		{"to fast", Fast, func(*world) {}, token, "a network outage of 3s causes a takeover"},
		{"already fast", Fast, fast, "", "To tolerate 6.6s again"},
		{"token not loaded", Fast, func(w *world) { fast(w); w.Nodes[1].State.Timing.TokenSet = false }, token, ""},
		{"back", NotFast, fast, token, "tolerance for a silent node to 6.6s"},
		{"own token stays", Fast, func(w *world) { w.setToken("5000") }, "", "The token of 5000 ms in corosync.conf stays"},
		{"own token is not removed", NotFast, func(w *world) { w.setToken("900") }, "", "The token of 900 ms in corosync.conf stays"},
		{"watchdog timeout", Fast, func(w *world) { w.WatchdogTimeout = 12 * time.Second }, watchdog + watchdog + token + last,
			"stonith-watchdog-timeout=24s"},
		{"data", Unchanged, (*world).addFileSystem, "", "may have data or are tied to data: fs."},
		{"fence devices", Fast, func(w *world) { *w = *newWorld(2); w.addDevice("") }, "", "Omit --fast"},

		{"upgraded", Unchanged, upgraded, last, "set takeover=lease"},
		{"opted out", Unchanged, func(w *world) { w.properties[option.Takeover] = "fencing" }, "", "takeover is not lease"},
		{"old watchdog process", Unchanged, func(w *world) { upgradedFast(w); w.Nodes[1].Watchdog.CanRelease = false }, "",
			"the watchdog process of n2 is from an older release"},
		{"upgraded with --fast", Unchanged, upgradedFast, last, "takeover=lease and stateless-requires to its default"},
		{"short device timeout", Unchanged, upgradedFast, last, "The timeout of the quorum device is only 4s"},
		{"back from the earlier --fast", NotFast, upgradedFast, "extend-watchdog-wait " + watchdog + watchdog + device + last, ""},
		{"device timeout not loaded", NotFast, func(w *world) { w.Nodes[1].State.Device.Config.Timeout = shortDeviceTimeout }, device, ""},
		{"older release", NotFast, func(w *world) { w.Nodes[1].Watchdog.CanSetTimeout = false }, "", "n2 is from an older release"},
	} {
		w := protectedWorld(15)
		c.change(w)
		w.Speed = c.speed
		plan, err := Decide(w.facts(t))
		got := ""
		for _, s := range plan.Steps {
			got += string(s.Kind) + " "
		}
		if text := fmt.Sprint(err, plan.Steps, plan.Notes); got != c.want || !strings.Contains(text, c.text) {
			t.Errorf("%s: got %q and %s, want %q and %q", c.name, got, text, c.want, c.text)
		}
	}
}

func (w *world) addFileSystem() {
	w.resources = `<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"/>`
}

// A later --no-fast changes only the token, so the delay must already suit the default one.
func TestSpeed_StartDelaySuitsDefaultTolerance(t *testing.T) {
	w := newWorld(2)
	w.Speed = Fast
	plan, err := Decide(w.facts(t))
	if notes := fmt.Sprint(plan.Notes); err != nil || !strings.Contains(notes, "has been up for 45 s") {
		t.Errorf("Decide() = %s, %v, want a start delay of 45 s", notes, err)
	}
}

func TestSpeed_WaitShrinksAfterEveryWatchdog(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   string
	}{
		"ready":         {func(*world) {}, "16s"},
		"one unchanged": {func(w *world) { w.Nodes[1] = protectedWorld(15).Nodes[1] }, "30s"},
		"not announced": {func(w *world) { w.announced = 15000 }, "30s"},
	} {
		w := protectedWorld(8)
		w.Speed, w.properties["stonith-watchdog-timeout"] = Fast, "30s"
		w.WatchdogTimeout = 8 * time.Second
		c.change(w)
		w.setToken(fastToken)
		f := w.facts(t)
		err := Enable(f)
		if got := option.Read(f.CIB, 0).Get("fencing-watchdog-timeout"); got != c.want {
			t.Errorf("%s: Enable() = %v with a wait of %s, want %s", name, err, got, c.want)
		}
	}
}
