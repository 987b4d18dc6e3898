package ocf

import (
	"context"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"

	"gpcs/internal/agent/builtin"
)

// ping returns the ping agent, which stores the number of reachable hosts in a node attribute.
func ping() agent {
	return agent{describePing, map[string]action{
		"start": pingStart, "stop": pingStop, "monitor": pingMonitor, "validate-all": pingValidate, "reload-agent": noop,
	}}
}

func describePing(c *Call) meta {
	return meta{short: "node connectivity",
		long: "Counts the reachable hosts at each monitor and stores the result in a node attribute, for use in location " +
			"rules. Uses fping if it is installed, and ping otherwise.",
		params: []param{
			{name: "pidfile", group: "pidfile", kind: "string", value: withDefault(c.runDir() + "/ping-" + c.instance()),
				short: "State file", long: "File that marks the resource as started."},
			dampenParam("dampen", "integer", "5s"),
			{name: "name", group: "name", kind: "string", value: withDefault("pingd"),
				short: "Attribute name", long: "Name of the node attribute, to be used in rules."},
			{name: "multiplier", kind: "integer", value: withDefault("1"),
				short: "Score per reachable host", long: "The attribute is set to the number of reachable hosts multiplied by this value."},
			{name: "host_list", required: true, kind: "string", value: withDefault(""),
				short: "Hosts", long: "Space-separated list of host names or addresses to ping."},
			{name: "attempts", reloadable: true, kind: "integer", value: withDefault("3"),
				short: "Attempts", long: "Number of attempts before a host is considered unreachable."},
			{name: "timeout", reloadable: true, kind: "integer", value: withDefault("2"),
				short: "Timeout per attempt in seconds", long: "Number of seconds to wait for a reply."},
			{name: "options", kind: "string", value: withDefault(""),
				short: "Extra options", long: "Additional options for ping or fping."},
			{name: "failure_score", kind: "integer", value: withDefault(""),
				short: "Minimum attribute value", long: "The resource fails if the attribute is less than this value. By default, there is no minimum."},
			{name: "use_fping", kind: "boolean", value: withDefault("1"),
				short: "Use fping", long: "Whether to use fping if it is installed."},
			{name: "debug", reloadable: true, kind: "string", value: withDefault("false"),
				short: "Verbose logging", long: "Set to true to log each unreachable host, or to verbose to also log the command output."},
		},
		actions: []op{
			{name: "start", timeout: "60s"}, {name: "stop", timeout: "20s"},
			{name: "monitor", timeout: "60s", interval: "10s", depth: "0"}, {name: "meta-data", timeout: "5s"},
			{name: "validate-all", timeout: "30s"}, {name: "reload-agent", timeout: "20s"},
		}}
}

// dampenParam describes the parameter that delays changes of the agent's node attribute.
func dampenParam(name, kind, byDefault string) param {
	return param{name: name, reloadable: true, kind: kind, value: withDefault(byDefault),
		short: "Dampening interval", long: "How long to wait for further changes before writing the attribute to the CIB."}
}

func (c *Call) pingFile() string {
	name := c.param("name", "pingd")
	if c.isGloballyUnique() {
		name = c.instance()
	}
	return c.param("pidfile", filepath.Join(c.runDir(), "ping-"+name))
}

func (c *Call) hosts() []string { return strings.Fields(c.param("host_list", "")) }

// verbosity returns the log level that the debug parameter selects: 0, 1 or 2.
func (c *Call) verbosity() int {
	switch strings.ToLower(c.param("debug", "0")) {
	case "true", "1":
		return 1
	case "verbose", "2":
		return 2
	}
	return 0
}

func pingStart(ctx context.Context, c *Call) int {
	if pingMonitor(ctx, c) == success {
		return success
	}
	if status := c.touch(c.pingFile()); status != success {
		return status
	}
	return c.pingUpdate(ctx)
}

func pingStop(ctx context.Context, c *Call) int {
	removeFile(c.pingFile())
	c.Tool(ctx, "attrd_updater", "-D", "-n", c.param("name", "pingd"), "-d", c.param("dampen", "5s"))
	return success
}

func pingMonitor(ctx context.Context, c *Call) int {
	if !isFile(c.pingFile()) {
		return notRunning
	}
	return c.pingUpdate(ctx)
}

func (c *Call) pingUpdate(ctx context.Context) int {
	var active int
	if family, mixed := hostsFamily(c.hosts()); c.useFping(ctx) {
		if mixed {
			c.exitReason("host_list mixes IPv4 and IPv6 addresses, which fping does not support")
			return errConfigured
		}
		active = c.countFping(ctx, family)
	} else {
		active = c.countPing(ctx)
	}
	multiplier, _ := strconv.Atoi(c.param("multiplier", "1"))
	score := active * multiplier
	name := c.param("name", "pingd")
	if status := c.updateAttribute(ctx, name, "-B", strconv.Itoa(score), c.param("dampen", "5s")); status != 0 {
		c.logf("warn", "cannot set node attribute %s to %d: exit status %d", name, score, status)
		return errGeneric
	}
	if minimum, err := strconv.Atoi(c.param("failure_score", "")); err == nil && score < minimum {
		c.logf("warn", "%s is %d, less than failure_score %d", name, score, minimum)
		return errGeneric
	}
	return success
}

// noProgram is the exit status that a Program returns if the command does not exist.
const noProgram = 127

func (c *Call) useFping(ctx context.Context) bool {
	if !builtin.OCFTrue(c.param("use_fping", "1")) {
		return false
	}
	_, status := c.Exec(ctx, "fping", "-v")
	return status != noProgram
}

func (c *Call) countFping(ctx context.Context, family int) int {
	attempts := c.param("attempts", "3")
	n, _ := parseCount(attempts)
	args := []string{"-r", attempts, "-t", strconv.Itoa(c.pingTimeout() * 1000 / max(n, 1)), "-B", "1.0"}
	if family == 6 {
		args = append(args, "-6")
	}
	args = append(args, strings.Fields(c.param("options", ""))...)
	out, status := c.Exec(ctx, "fping", append(args, c.hosts()...)...)
	switch {
	case status > 1:
		c.logf("err", "fping exited with status %d: %s", status, strings.ReplaceAll(strings.TrimSpace(out), "\n", "; "))
	case c.verbosity() > 1, status == 1 && c.verbosity() > 0:
		c.logf("info", "fping: %s", strings.ReplaceAll(strings.TrimSpace(out), "\n", "; "))
	}
	return strings.Count(out, "is alive")
}

func (c *Call) countPing(ctx context.Context) int {
	active := 0
	for _, host := range c.hosts() {
		args := []string{"-n", "-q", "-W", strconv.Itoa(c.pingTimeout()), "-c", c.param("attempts", "3")}
		if strings.Contains(host, ":") {
			args = append(args, "-6")
		}
		args = append(append(args, strings.Fields(c.param("options", ""))...), host)
		out, status := c.Exec(ctx, "ping", args...)
		switch {
		case status == 0:
			active++
		case status > 1:
			c.logf("err", "ping of %s exited with status %d: %s", host, status, strings.TrimSpace(out))
		case c.verbosity() > 0:
			c.logf("warn", "%s is unreachable", host)
		}
	}
	return active
}

// pingTimeout returns the reply timeout in seconds. If the timeout parameter is not set, about 90% of the action's
// timeout is divided among all hosts and attempts.
func (c *Call) pingTimeout() int {
	text := c.param("timeout", "")
	digits := strings.TrimRight(text, "msechrin")
	seconds, ok := parseCount(digits)
	if !ok {
		limit, known := parseCount(c.param("CRM_meta_timeout", "20000"))
		attempts, _ := parseCount(c.param("attempts", "3"))
		if !known || len(c.hosts()) == 0 {
			return 5
		}
		seconds = limit / len(c.hosts()) / max(attempts, 1) / 1100
	}
	switch strings.TrimPrefix(text, digits) {
	case "ms", "msec":
		seconds /= 1000
	case "m", "min":
		seconds *= 60
	case "h", "hr":
		seconds *= 3600
	}
	switch {
	case seconds < 1:
		return 5
	case seconds > 1000:
		return 300
	}
	return seconds
}

// hostsFamily returns 4 or 6 if all addresses in hosts belong to that IP version, or 0 if hosts contains only names.
// mixed is true if both versions occur.
func hostsFamily(hosts []string) (family int, mixed bool) {
	for _, h := range hosts {
		addr, err := netip.ParseAddr(h)
		if err != nil {
			continue
		}
		f := 4
		if addr.Is6() {
			f = 6
		}
		if family != 0 && family != f {
			return 0, true
		}
		family = f
	}
	return family, false
}

func pingValidate(ctx context.Context, c *Call) int {
	file := c.pingFile()
	if c.checkLevel() == "10" {
		if status := c.checkDirWritable(file); status != success {
			return status
		}
		if _, status := c.Exec(ctx, "ping", "-V"); status == noProgram {
			c.exitReason("the ping command is not installed")
			return errInstalled
		}
	}
	if !strings.HasPrefix(file, "/") {
		c.logf("warn", "pidfile '%s' should be an absolute path", file)
	}
	if len(c.hosts()) == 0 {
		c.logf("err", "host_list is empty. Specify at least one host to ping")
		return errConfigured
	}
	if _, mixed := hostsFamily(c.hosts()); mixed && c.useFping(ctx) {
		c.logf("err", "host_list mixes IPv4 and IPv6 addresses, which fping does not support")
		return errConfigured
	}
	return success
}
