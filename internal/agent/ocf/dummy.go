package ocf

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/value"
)

// dummy returns the Dummy agent, which is meant for testing. It runs no service and tracks its state in a file.
func dummy() agent {
	return agent{describeDummy, withEnvDump(map[string]action{
		"start": dummyStart, "stop": dummyStop, "monitor": dummyMonitor, "reload": noop,
		"reload-agent": dummyStart, "migrate_to": dummyStop, "migrate_from": dummyStart, "validate-all": dummyValidate,
	})}
}

// withEnvDump wraps each action so that it first appends its environment to the file named by the envfile parameter.
func withEnvDump(acts map[string]action) map[string]action {
	for name, do := range acts {
		acts[name] = func(ctx context.Context, c *Call) int {
			c.dumpEnvironment()
			return do(ctx, c)
		}
	}
	return acts
}

// envFile describes the envfile parameter of the agents that use withEnvDump.
var envFile = param{name: "envfile", reloadable: true, kind: "string", value: withDefault(""),
	short: "Environment dump file", long: "File to which each action appends its environment."}

func describeDummy(c *Call) meta {
	return meta{short: "Example stateless resource agent",
		long: "Runs no service and only tracks its state in a file. Use it to test a cluster: its actions can be configured to fail or to be slow.",
		params: []param{
			stateParam(c, "Dummy"),
			{name: "passwd", reloadable: true, kind: "string", value: withDefault(""),
				short: "Password", long: "Has no effect. Use it to test the handling of secrets."},
			{name: "fake", reloadable: true, kind: "string", value: withDefault("dummy"),
				short: "Unused parameter", long: "Has no effect, but changing it makes the cluster reload the agent."},
			{name: "op_sleep", reloadable: true, kind: "string", value: withDefault("0"),
				short: "Action delay in seconds", long: "Number of seconds that an action sleeps. Use it to test timeouts."},
			{name: "fail_start_on", reloadable: true, kind: "string", value: withDefault(""),
				short: "Host on which a start is reported as failed",
				long:  "On this host, start, migrate_from and reload-agent report a failure although the resource is started. Use it to test on-fail=ignore."},
			envFile,
		},
		actions: []op{
			{name: "start", timeout: "20s"}, {name: "stop", timeout: "20s"},
			{name: "monitor", timeout: "20s", interval: "10s", depth: "0"}, {name: "reload", timeout: "20s"},
			{name: "reload-agent", timeout: "20s"}, {name: "migrate_to", timeout: "20s"},
			{name: "migrate_from", timeout: "20s"}, {name: "validate-all", timeout: "20s", depth: "0"}, {name: "meta-data", timeout: "5s"},
		}}
}

func (c *Call) dumpEnvironment() {
	name := c.param("envfile", "")
	if name == "" {
		return
	}
	var lines []string
	for k, v := range c.Vars {
		lines = append(lines, k+"="+v)
	}
	slices.Sort(lines)
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		c.logf("warn", "cannot write the environment to envfile: %v", err)
		return
	}
	defer f.Close()
	fmt.Fprintf(f, "### %s @ %s ###\n%s\n###\n", c.Action, c.Now().Format(time.UnixDate), strings.Join(lines, "\n"))
}

func dummyStart(ctx context.Context, c *Call) int {
	status := dummyMonitor(ctx, c)
	if status != success {
		status = c.touch(c.stateFile("Dummy"))
	}
	if c.Host == c.param("fail_start_on", "") {
		return errGeneric
	}
	return status
}

func dummyStop(ctx context.Context, c *Call) int {
	c.opSleep(ctx, "op_sleep")
	state := c.stateFile("Dummy")
	removeFile(state)
	removeFile(state + ".serialized")
	return success
}

// opSleep sleeps for the number of seconds in the named parameter.
func (c *Call) opSleep(ctx context.Context, name string) {
	if seconds, _ := parseCount(c.param(name, "0")); seconds > 0 {
		c.Sleep(ctx, value.Seconds(seconds))
	}
}

// dummyMonitor implements the monitor action. It deliberately fails or stalls at some check levels.
func dummyMonitor(ctx context.Context, c *Call) int {
	state := c.stateFile("Dummy")
	busy := state + ".serialized"
	if seconds, _ := parseCount(c.param("op_sleep", "0")); seconds > 0 {
		// Detect concurrent actions, which the executor must never run for one resource.
		if isFile(busy) {
			c.exitReason("another action is already running for this resource")
			return errGeneric
		}
		if status := c.touch(busy); status != success {
			return status
		}
		c.opSleep(ctx, "op_sleep")
		removeFile(busy)
	}
	if !isFile(state) {
		return notRunning
	}
	switch c.checkLevel() {
	case "10":
		c.Sleep(ctx, 30*time.Second)
	case "20":
		if rand.IntN(5) == 1 {
			c.exitReason("simulated intermittent failure for this OCF_CHECK_LEVEL")
			return errGeneric
		}
	case "30":
		c.exitReason("simulated permanent failure for this OCF_CHECK_LEVEL")
		return errGeneric
	case "40":
		text, _ := os.ReadFile(state)
		if code, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
			c.exitReason("simulated failure: the state file specifies exit status %d", code)
			return code
		}
	}
	return success
}

func dummyValidate(_ context.Context, c *Call) int {
	if _, ok := parseCount(c.param("op_sleep", "0")); !ok {
		return errConfigured
	}
	if c.checkLevel() != "10" {
		return success
	}
	if status := c.checkDirWritable(c.stateFile("Dummy")); status != success || c.param("envfile", "") == "" {
		return status
	}
	return c.checkDirWritable(c.param("envfile", ""))
}

// remote returns the ocf:pacemaker:remote agent. It provides only metadata, because the cluster implements its actions.
func remote() agent {
	refuse := func(_ context.Context, c *Call) int {
		c.exitReason("ocf:pacemaker:remote is implemented by the cluster itself and cannot be run as a program")
		return errGeneric
	}
	acts := map[string]action{}
	for _, name := range []string{"start", "stop", "monitor", "migrate_to", "migrate_from", "reload", "reload-agent", "validate-all"} {
		acts[name] = refuse
	}
	return agent{describeRemote, acts}
}

func describeRemote(*Call) meta {
	return meta{short: "Pacemaker Remote connection",
		params: []param{
			{name: "server", group: "address", kind: "string", short: "Remote hostname",
				long: "Address or host name of the remote node."},
			{name: "port", group: "address", kind: "integer", value: withDefault("3121"), short: "Remote port",
				long: "TCP port of Pacemaker Remote on that node."},
			{name: "reconnect_interval", reloadable: true, kind: "string", value: withDefault("0"), short: "reconnect interval",
				long: "How long to wait between attempts to reconnect to a node whose connection was lost. 0 means reconnect immediately, after any required fencing."},
		},
		actions: []op{
			{name: "start", timeout: "60s"}, {name: "stop", timeout: "60s"}, {name: "monitor", timeout: "30s"},
			{name: "migrate_to", timeout: "60s"}, {name: "migrate_from", timeout: "60s"}, {name: "reload", timeout: "60s"},
			{name: "reload-agent", timeout: "60s"}, {name: "meta-data", timeout: "5s"},
		}}
}
