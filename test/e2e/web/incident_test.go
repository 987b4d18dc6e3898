package web

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// The failure of a change appears in its dialog. It stays on the overview after a cleanup, until it is acknowledged.
func TestIncident_StaysUntilAcknowledged(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "pcs resource create doomed ocf:pacemaker:Dummy state=/missing/state --disabled --force")
	s.navigate("#/resource/doomed")
	s.press("button", "^Enable$")
	s.press("button", "^Apply$")
	s.awaitText(`But afterwards, start of doomed on node\d failed`)
	s.press("button", "^Close$")
	sh(t, "node1", "pcs resource delete doomed --force && pcs resource disable mail && pcs resource cleanup mail")
	s.navigate("#/")
	s.awaitText(`Incident: .*doomed`) // earlier tests leave incidents too
	s.press("", "^Warning Incident: .*doomed")
	s.awaitText(`(?s)Began at .*Show each step`)
	s.press("button", "^Acknowledge$")
	s.apply()
	sh(t, "node1", "pcs incident acknowledge --all")
	s.awaitNoText(`Incident: `)
	err := wait.Poll(30*time.Second, 100*time.Millisecond, func() error { // node2 gets the incident asynchronously
		if got := sh(t, "node2", "pcs why"); !strings.Contains(got, "Seen by: hacluster") {
			return fmt.Errorf("pcs why = %s, want the last incident as seen by hacluster", got)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
