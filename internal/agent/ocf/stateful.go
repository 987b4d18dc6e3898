package ocf

import (
	"context"
	"os"
	"strconv"
	"strings"
)

// stateful returns the Stateful agent, which is meant for testing. It runs no service and tracks its role in a file.
func stateful() agent {
	return agent{describeStateful, withEnvDump(map[string]action{
		"start": statefulStart, "stop": statefulStop, "monitor": statefulMonitor, "notify": statefulNotify,
		"promote": statefulRole("Promoted"), "demote": statefulRole("Unpromoted"), "reload-agent": noop, "validate-all": noop,
	})}
}

func describeStateful(c *Call) meta {
	return meta{short: "Example stateful resource agent",
		long: "Runs no service and only tracks its role in a file. Use it to test promotable clones.",
		params: []param{
			{name: "state", group: "state", kind: "string", value: withDefault(c.runDir() + "/Stateful-" + c.instance() + ".state"),
				short: "State file", long: "File that stores the current role of the resource."},
			envFile,
			{name: "notify_delay", reloadable: true, kind: "string", value: withDefault(""),
				short: "Notification delay in seconds", long: "Number of seconds that the notify action sleeps. Use it to test slow notifications."},
		},
		actions: []op{
			{name: "start", timeout: "20s"}, {name: "stop", timeout: "20s"},
			{name: "monitor", timeout: "20s", interval: "10s", depth: "0", role: "Promoted"},
			{name: "monitor", timeout: "20s", interval: "11s", depth: "0", role: "Unpromoted"},
			{name: "promote", timeout: "10s"}, {name: "demote", timeout: "10s"}, {name: "notify", timeout: "5s"},
			{name: "meta-data", timeout: "5s"}, {name: "reload-agent", timeout: "10s"}, {name: "validate-all", timeout: "30s", depth: "0"},
		}}
}

// promotionScores maps each role to the promotion score that an instance sets in that role.
var promotionScores = map[string]string{"Unpromoted": "5", "Promoted": "10"}

// role reads the role from the state file. ok is false if the file cannot be read.
func (c *Call) role() (role string, ok bool) {
	text, err := os.ReadFile(c.stateFile("Stateful"))
	return strings.TrimSpace(string(text)), err == nil
}

func (c *Call) setRole(ctx context.Context, role string) int {
	status := c.writeState(c.stateFile("Stateful"), role)
	if status == success {
		c.setPromotionScore(ctx, role)
	}
	return status
}

func (c *Call) setPromotionScore(ctx context.Context, role string) {
	if _, status := c.Tool(ctx, "crm_attribute", "--promotion", "-v", promotionScores[role]); status != 0 {
		c.logf("warn", "cannot set the promotion score: exit status %d", status)
	}
}

func statefulStart(ctx context.Context, c *Call) int {
	if role, _ := c.role(); role == "Promoted" {
		return runningPromoted
	}
	return c.setRole(ctx, "Unpromoted")
}

func statefulRole(role string) action {
	return func(ctx context.Context, c *Call) int {
		if _, running := c.role(); !running {
			return notRunning
		}
		return c.setRole(ctx, role)
	}
}

func statefulStop(ctx context.Context, c *Call) int {
	c.Tool(ctx, "crm_attribute", "--promotion", "-D")
	if role, _ := c.role(); role == "Promoted" {
		return runningPromoted
	}
	removeFile(c.stateFile("Stateful"))
	return success
}

func statefulMonitor(ctx context.Context, c *Call) int {
	if text, err := os.ReadFile(c.stateFile("Stateful") + ".rc"); err == nil {
		code, _ := strconv.Atoi(strings.TrimSpace(string(text)))
		c.exitReason("simulated result: the .rc file next to the state file specifies exit status %d", code)
		return code
	}
	role, running := c.role()
	if !running {
		return notRunning
	}
	if promotionScores[role] == "" {
		c.exitReason("the state file contains the invalid role '%s'", role)
		return errGeneric
	}
	if c.isProbe() {
		// The score is cleared when the node leaves the cluster, but the resource may keep running, so set it again.
		c.setPromotionScore(ctx, role)
	}
	if role == "Promoted" {
		return runningPromoted
	}
	return success
}

func statefulNotify(ctx context.Context, c *Call) int {
	c.opSleep(ctx, "notify_delay")
	return success
}
