package daemon

import (
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cib"
)

func TestCancelWhenStalled_WaitsForDrain(t *testing.T) {
	for drainTime, want := range map[string]time.Duration{
		"0": 30 * time.Second, "45s": 75 * time.Second,
		"1h": 10*time.Minute + 30*time.Second, // limited by shutdown-escalation
	} {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>
<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="m">
<nvpair id="p" name="health-port" value="8008"/><nvpair id="d" name="health-drain-time" value="` + drainTime + `"/>
</meta_attributes></primitive></resources><constraints/></configuration><status/></cib>`))
		must(t, err)
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			cancelWhenStalled(t.Context(), func() {}, func() *cib.Document { return doc })
			if got := time.Since(began); got != want {
				t.Errorf("health-drain-time=%s: cancelled after %v, want %v", drainTime, got, want)
			}
		})
	}
}
