package switchover

import (
	"strings"
	"testing"
	"time"
)

func TestPlan_AllowsForDrain(t *testing.T) {
	endpoint := meta("c", "health-port", "8008") + meta("c", "health-drain-time", "5min")
	doc := newCluster(t, promotable(endpoint+primitive("db", "heartbeat:mariadb", "")), "", "n1=100")
	p, err := Prepare(doc, "c", "", now)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(p.Warnings(), "\n"), "on n1 drains for 5m0s"; !strings.Contains(got, want) {
		t.Errorf("Warnings() = %q, want %q", got, want)
	}
	if err := p.Begin(doc); err != nil {
		t.Fatal(err)
	}
	apply(t, doc, "settle n1=")
	if got, err := Assess(doc, "c", now.Add(6*time.Minute)); got != Vacant || err != nil {
		t.Errorf("Assess() one minute after the drain = %v, %v, want %v", got, err, Vacant)
	}
}
