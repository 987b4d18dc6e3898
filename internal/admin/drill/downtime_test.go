package drill

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
)

// poll lets the DC check the job every 20 seconds for the given time.
func (w *world) poll(d *Downtime, duration time.Duration) {
	w.t.Helper()
	for end := w.Now.Add(duration); w.Now.Before(end); w.Now = w.Now.Add(20 * time.Second) {
		w.run()
		if update := d.Observe(w.Cluster); update != nil {
			w.store(update)
		}
	}
}

func TestDowntime_EndsStandbyIfServiceRunsNowhere(t *testing.T) {
	w, d := newWorld(t), &Downtime{}
	w.must(w.start())
	w.runUntil(drilljob.PhaseInjected)
	reboot.SetStandby(w.Doc, "n2")
	reboot.SetStandby(w.Doc, "n3")
	w.poll(d, 40*time.Second)
	w.Idle = false
	w.poll(d, 2*time.Minute)
	w.Idle = true
	if w.poll(d, 20*time.Second); w.job().Surprise != "" {
		t.Fatalf("the time in a busy cluster was counted: %q", w.log)
	}
	w.poll(d, 2*time.Minute)
	if job := w.job(); job.State != drilljob.Failed || job.Unrestored != "" ||
		!strings.Contains(job.Surprise, "waiting for web to run") {
		t.Errorf("the drill is %s after %q, want it to fail with web running", job.State, w.log)
	}
}

func TestDowntime_AbortDoesNotDelayRescue(t *testing.T) {
	w, probe := newWorld(t), &Measurement{Up: true}
	w.Hosts[1].Probe, w.Hosts[2].Probe = probe, probe
	w.must(w.control(api.DrillRequest{Do: api.DrillStart, Nodes: []string{"n1"}, Probe: "tcp://web:80"}))
	w.runUntil(drilljob.PhaseInjected)
	probe.Up = false
	w.runUntil(drilljob.PhaseRecovered)
	w.must(w.control(api.DrillRequest{Do: api.DrillAbort}))
	if w.poll(&Downtime{}, 3*time.Minute); !w.job().Rescued {
		t.Errorf("the service is still on the node on which it is unreachable: %q", w.log)
	}
}
