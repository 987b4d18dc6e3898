package daemons

import (
	"fmt"
	"slices"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/safety/oracle"
)

const alertAgent = "alert_sim"

// recordAlert notes an alert. It omits those that a restart may change: about monitors that find nothing wrong, and about
// resources without an agent of their own, which are fence devices and connections.
func (c *cluster) recordAlert(env map[string]string) {
	get := func(name string) string { return env["CRM_alert_"+name] }
	text := fmt.Sprint(get("node"), " ", get("rsc"), " ", get("task"), " rc=", get("rc"))
	switch get("kind") {
	case "node":
		text = "node " + get("node") + " " + get("desc")
	case "fencing":
		text = fmt.Sprint("fencing ", get("node"), " rc=", get("rc"))
	}
	c.note("alert: %s", text)
	switch {
	case get("task") == ophistory.Monitor && (get("interval") == "0" || get("rc") == get("target_rc")):
	case get("rsc") == "fence" || get("rsc") == remoteNode || get("rsc") == guestNode:
	default:
		c.locked(func() {
			// Every member sends the alerts about nodes, so their number depends on when a member leaves.
			if get("kind") == "resource" || !slices.Contains(c.schedule.alerts, text) {
				c.schedule.alerts = append(c.schedule.alerts, text)
				c.emitLocked(oracle.Event{Kind: oracle.Report, Name: oracle.AlertPrefix + text})
			}
		})
	}
}
