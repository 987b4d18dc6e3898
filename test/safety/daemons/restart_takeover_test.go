package daemons

import (
	"fmt"
	"strings"
	"testing"
)

func TestResourceRestart_KeepsConcurrentDisable(t *testing.T) {
	runShop(t, func(s *shop) {
		s.push("pcs ")
		for _, line := range []string{"disable db", "disable db --for 1h", "meta db target-role=Stopped",
			"update db meta target-role=Stopped"} {
			var output lockedBuilder
			s.isStopping.Store(false)
			s.launch("node1", "pcs resource restart db", &output, &output)
			s.awaitStopping()
			s.must("node2", "pcs resource "+line)
			s.eventually(func() error {
				if !strings.Contains(output.String(), "was disabled during the restart") {
					return fmt.Errorf("after %q, the restart printed %q, want an error about the disable", line, output.String())
				}
				return nil
			})
			s.expectOutput("node1", "pcs resource config db", "target-role=Stopped")
			s.must("node1", "pcs resource meta db target-role=Started")
			s.expectRunning()
		}
	})
}
