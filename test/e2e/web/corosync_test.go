package web

import (
	"fmt"
	"testing"

	"gpcs/test/testutil/tier"
)

func TestSettings_LinksQuorumDeviceAndSBD(t *testing.T) {
	tier.Slow(t)
	c, s := startSpareHost(t)
	for node, line := range map[string]string{"node1": addAddress(1), "node2": addAddress(2)} {
		_, err := c.Sh(node, line)
		s.must(err)
	}
	s.must(c.SetUpQnetd("node3"))
	const corosync, sbd, nodes = "cat /etc/corosync/corosync.conf", "pcs stonith sbd status", "pcs status nodes || true"
	s.runSettingsSteps(c, "#/settings/links", settingsStep{"Add link ...", []string{"node1=10.9.0.1", "node2=10.9.0.2"}, corosync, "ring1_addr: 10.9.0.2"})
	s.awaitText(`Link 1\s+Up from node1`)

	s.navigate("#/settings/quorum")
	s.press("button", `^Add quorum device \.\.\.$`)
	s.submitSettingsForm("_host=node3", "_password="+Password)
	s.apply()
	s.awaitText("start corosync-qdevice")
	s.apply()
	s.awaitText("Voting for node1")
	s.runSettingsSteps(c, "#/settings/quorum", settingsStep{"Edit ...", []string{"tie_breaker=highest"}, corosync, "tie_breaker: highest"})

	// The pages keep working while the cluster is stopped.
	s.runSettingsSteps(c, "#/settings/sbd",
		settingsStep{"Stop the cluster", nil, nodes, "!Online"},
		settingsStep{"Enable SBD ...", []string{"SBD_WATCHDOG_TIMEOUT=60"}, sbd, `node2: YES \| YES`})
	s.runSettingsSteps(c, "#/settings/links", settingsStep{"Edit link 1", []string{"link_priority=5"}, corosync, "knet_link_priority: 5"})
	s.runSettingsSteps(c, "#/settings/sbd", settingsStep{"Start the cluster", nil, nodes, "Online: node1 node2"},
		settingsStep{"Use watchdog fencing", nil, "pcs property config", "watchdog-timeout=120s"})
	s.awaitOutput(c, "pcs property set stonith-enabled=true && echo set", "set")
	s.awaitText("Fencing ready")

	s.runSettingsSteps(c, "#/settings/sbd", settingsStep{"Disable SBD", nil, sbd, `node2: YES \|  NO`})
	s.awaitText("Fencing unavailable")
	s.runSettingsSteps(c, "#/settings/links", settingsStep{"Remove link 1", nil, corosync, "!ring1_addr"})
	s.runSettingsSteps(c, "#/settings/quorum", settingsStep{"Remove", nil, corosync, "!device"})
}

// addAddress returns the command that gives a node an address for a second link.
func addAddress(node int) string { return fmt.Sprintf("ip address add 10.9.0.%d/24 dev eth0", node) }
