package protect

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/option"
	"gpcs/internal/conf"
)

// protectedWorld returns a protected pair whose watchdogs have the given timeout, and whose quorum device is set for a speed.
func protectedWorld(timeoutS int, device Speed) *world {
	w := newWorld(2)
	w.vote()
	w.arm(2)
	w.announced = timeoutS * 1000
	w.properties = map[string]string{"stonith-watchdog-timeout": fmt.Sprint(2 * timeoutS), "have-watchdog": "true"}
	for i := range w.Nodes {
		n := &w.Nodes[i]
		c, _ := conf.ParseCorosync(n.Corosync)
		device.SetDeviceTimeout(c)
		n.Corosync, n.State.Device.Config.Timeout = c.Bytes(), deviceTimeout(c)
		n.Watchdog.TimeoutS, n.Watchdog.RequestedTimeoutS, n.Watchdog.CanSetTimeout = timeoutS, timeoutS, true
	}
	return w
}

func TestSpeed_OrdersSteps(t *testing.T) {
	const device, watchdog, last = "set-quorum-device-timeout ", "set-watchdog-timeout ", "enable-fencing "
	const times = "14s for services without data, and 29s for all others. Without --fast, both need 43s"
	fast := func(w *world) { *w = *protectedWorld(8, Fast); w.properties[option.StatelessRequires] = "quorum" }
	for _, c := range []struct {
		name       string
		speed      Speed
		change     func(*world)
		want, text string // the kinds of the steps, and a part of the notes or the error
	}{
		{"defaults stay", Unchanged, func(*world) {}, "", times},
		{"fast stays", Unchanged, fast, "", times},
		{"to fast", Fast, func(*world) {}, device + watchdog + watchdog + last, "8s without quorum reset a node, instead of 15s"},
		{"from a long timeout", Fast, func(w *world) { *w = *protectedWorld(30, Fast) }, watchdog + watchdog + last, ""},
		{"shorter timeout stays", Fast, func(w *world) { *w = *protectedWorld(5, Fast) }, last, "23s for all others"},
		{"already fast", Fast, fast, "", times},
		{"file on one node", Fast, func(w *world) { w.Nodes[1] = protectedWorld(15, Fast).Nodes[1] }, device + watchdog + watchdog + last, ""},
		{"file not loaded", Fast, func(w *world) { fast(w); w.Nodes[1].State.Device.Config.Timeout = 10 * time.Second }, device, ""},
		{"timeout not stored", Fast, func(w *world) { fast(w); w.Nodes[1].Watchdog.RequestedTimeoutS = 0 }, watchdog, ""},
		{"device rounds up", Fast, func(w *world) { fast(w); w.Nodes[1].Watchdog.TimeoutS = 10 }, last, "33s for all others"},
		{"back", NotFast, fast, "extend-watchdog-wait " + watchdog + watchdog + device + last, times},
		{"older release", Fast, func(w *world) { w.Nodes[1].Watchdog.CanSetTimeout = false }, "", "n2 is from an older release"},
		{"long token", Fast, func(w *world) { w.editFiles("totem {", "totem {\n token: 30000") }, "", "could not keep the vote"},
		{"slow vote", Fast, func(w *world) { w.editFiles("device {", "device {\n sync_timeout: 9000") }, "", "could reset a healthy node"},
		{"fence devices", Fast, func(w *world) { *w = *newWorld(2); w.addDevice("") }, "", "Omit --fast"},
	} {
		w := protectedWorld(15, Unchanged)
		c.change(w)
		w.Speed = c.speed
		plan, err := Decide(w.facts(t))
		got := ""
		for _, s := range plan.Steps {
			got += string(s.Kind) + " "
		}
		if text := fmt.Sprint(err, plan.Notes); got != c.want || !strings.Contains(text, c.text) {
			t.Errorf("%s: got %q and %s, want %q and %q", c.name, got, text, c.want, c.text)
		}
	}
}

func TestSpeed_WaitShrinksAfterEveryWatchdog(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   string
	}{
		"ready":         {func(*world) {}, "16s"},
		"one unchanged": {func(w *world) { w.Nodes[1] = protectedWorld(15, Fast).Nodes[1] }, "30s"},
		"not announced": {func(w *world) { w.announced = 15000 }, "30s"},
	} {
		w := protectedWorld(8, Fast)
		w.Speed, w.properties["stonith-watchdog-timeout"] = Fast, "30s"
		c.change(w)
		f := w.facts(t)
		err := Enable(f)
		if got := option.Read(f.CIB, 0).Get("fencing-watchdog-timeout"); got != c.want {
			t.Errorf("%s: Enable() = %v with a wait of %s, want %s", name, err, got, c.want)
		}
	}
}
