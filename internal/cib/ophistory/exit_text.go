package ophistory

import "cmp"

// Descriptions of the OCF 1.1 exit statuses, as printed by Pacemaker 2.1 and Pacemaker 3.
var (
	exitTexts2 = map[int]string{
		0: "ok", 1: "error", 2: "invalid parameter", 3: "unimplemented feature",
		4: "insufficient privileges", 5: "not installed", 6: "not configured", 7: "not running",
		8: "promoted", 9: "promoted (failed)", 190: "degraded", 191: "promoted (degraded)",
	}
	exitTexts3 = map[int]string{
		0: "OK", 1: "Error occurred", 2: "Invalid parameter", 3: "Unimplemented",
		4: "Insufficient privileges", 5: "Not installed", 6: "Not configured", 7: "Not running",
		8: "Promoted", 9: "Failed in promoted role", 190: "Service is active but might fail soon",
		191: "Service is promoted but might fail soon",
	}
)

// ExitText returns Pacemaker 2.1's description of an agent's exit status.
func ExitText(rc int) string { return cmp.Or(exitTexts2[rc], "unknown") }

// ExitText3 returns Pacemaker 3's description of an agent's exit status.
func ExitText3(rc int) string { return cmp.Or(exitTexts3[rc], "Unknown exit status") }

// FailureText is like ExitText, for the sentences of gpcs about an agent that has run. Agents also return "not installed" for a typo
// in the configuration of their service.
func FailureText(rc int) string {
	if rc == RCInstalled {
		return "missing software or invalid configuration"
	}
	return ExitText(rc)
}
