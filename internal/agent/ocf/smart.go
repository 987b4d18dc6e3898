package ocf

import (
	"context"
	"strconv"
	"strings"
)

// healthSMART returns the HealthSMART agent, which checks the S.M.A.R.T. status of drives and sets a node health
// attribute.
func healthSMART() agent {
	return agent{describeHealthSMART, map[string]action{
		"start": smartStart, "stop": smartStop, "monitor": smartMonitor, "validate-all": smartValidate, "reload-agent": noop,
	}}
}

func describeHealthSMART(c *Call) meta {
	return meta{short: "SMART health status",
		long: "Checks the S.M.A.R.T. status and temperature of drives and sets the node attribute #health-smart for use with node-health-strategy.",
		params: []param{
			stateParam(c, "HealthSMART"),
			{name: "drives", reloadable: true, kind: "string", value: withDefault("/dev/sda"), short: "Drives",
				long: "Space-separated list of the drives' device files, such as /dev/sda."},
			{name: "devices", reloadable: true, kind: "string", short: "Device types",
				long: "Space-separated list of device types for smartctl -d, one for each drive."},
			{name: "temp_lower_limit", reloadable: true, kind: "string", value: withDefault("0"), short: "Lowest temperature in degrees Celsius",
				long: "The attribute is red while a drive is colder than this."},
			{name: "temp_upper_limit", reloadable: true, kind: "string", value: withDefault("60"), short: "Highest temperature in degrees Celsius",
				long: "The attribute is red while a drive is hotter than this."},
			{name: "temp_warning", reloadable: true, kind: "string", value: withDefault("5"), short: "Warning margin in degrees Celsius",
				long: "The attribute is yellow while a drive is within this many degrees of a limit."},
			{name: "smartctl", reloadable: true, kind: "string", value: withDefault("/usr/sbin/smartctl"), short: "Path of smartctl",
				long: "Path of the smartctl executable."},
			dampenParam("dampen", "string", "5s"),
		},
		actions: healthActions}
}

// drive is a device file and its type for smartctl -d. If kind is empty, smartctl detects the type.
type drive struct{ path, kind string }

func (d drive) args(option string) []string {
	if d.kind != "" {
		return []string{"-d", d.kind, option, d.path}
	}
	return []string{option, d.path}
}

func (c *Call) drives() (drives []drive, status int) {
	paths, kinds := strings.Fields(c.param("drives", "/dev/sda")), strings.Fields(c.param("devices", ""))
	if len(kinds) > 0 && len(kinds) != len(paths) {
		c.logf("err", "the devices parameter lists %d types for %d drives", len(kinds), len(paths))
		return nil, errArgs
	}
	for i, p := range paths {
		if !strings.HasPrefix(p, "/dev/") {
			c.logf("err", "'%s' is not a device file", p)
			return nil, errArgs
		}
		d := drive{path: p}
		if len(kinds) > 0 {
			d.kind = kinds[i]
		}
		drives = append(drives, d)
	}
	return drives, success
}

// usableDrives returns the configured drives after checking that smartctl is installed and S.M.A.R.T. is enabled on
// each.
func (c *Call) usableDrives(ctx context.Context) ([]drive, int) {
	drives, status := c.drives()
	if status != success {
		return nil, status
	}
	for _, d := range drives {
		out, status := c.smartctl(ctx, d, "-i")
		if status == noProgram {
			c.exitReason("%s is not installed", c.param("smartctl", smartctl))
			return nil, errInstalled
		}
		if !strings.Contains(out, "SMART support is: Enabled") {
			c.logf("err", "S.M.A.R.T. is not enabled for drive %s", d.path)
			return nil, errInstalled
		}
	}
	return drives, success
}

const smartctl = "/usr/sbin/smartctl"

func (c *Call) smartctl(ctx context.Context, d drive, option string) (string, int) {
	return c.Exec(ctx, c.param("smartctl", smartctl), d.args(option)...)
}

func smartStart(ctx context.Context, c *Call) int {
	if smartMonitor(ctx, c) == success {
		return success
	}
	return c.touch(c.stateFile("HealthSMART"))
}

func smartStop(ctx context.Context, c *Call) int {
	c.Tool(ctx, "attrd_updater", "-D", "-n", "#health-smart", "-d", c.param("dampen", "5s"))
	removeFile(c.stateFile("HealthSMART"))
	return success
}

func smartMonitor(ctx context.Context, c *Call) int {
	drives, status := c.usableDrives(ctx)
	if status != success {
		return status
	}
	if !isFile(c.stateFile("HealthSMART")) {
		return notRunning
	}
	color := "green"
	for _, d := range drives {
		if color = c.driveHealth(ctx, d); color != "green" {
			break
		}
	}
	c.updateAttribute(ctx, "#health-smart", "-B", color, c.param("dampen", "5s"))
	return success
}

// driveHealth returns "red", "yellow" or "green".
func (c *Call) driveHealth(ctx context.Context, d drive) string {
	if out, _ := c.smartctl(ctx, d, "-H"); !strings.Contains(out, "SMART overall-health self-assessment test result: PASSED") {
		return "red"
	}
	out, _ := c.smartctl(ctx, d, "-A")
	degrees, known := temperature(out)
	if !known {
		return "green"
	}
	lower, upper, margin := c.intParam("temp_lower_limit", 0), c.intParam("temp_upper_limit", 60), c.intParam("temp_warning", 5)
	switch {
	case degrees < lower, degrees > upper:
		c.logf("info", "drive %s is at %d degrees Celsius, outside the limits %d and %d", d.path, degrees, lower, upper)
		return "red"
	case degrees < lower+margin, degrees > upper-margin:
		c.logf("info", "drive %s is at %d degrees Celsius, near the limits %d and %d", d.path, degrees, lower, upper)
		return "yellow"
	}
	return "green"
}

// temperature returns the raw value (the tenth column) of attribute 194 in the output of smartctl -A.
func temperature(out string) (int, bool) {
	for _, line := range strings.Split(out, "\n") {
		f := strings.Fields(line)
		if len(f) >= 10 && f[0] == "194" {
			n, err := strconv.Atoi(f[9])
			return n, err == nil
		}
	}
	return 0, false
}

func smartValidate(ctx context.Context, c *Call) int {
	if _, status := c.drives(); status != success {
		return status
	}
	if c.checkLevel() != "10" {
		return success
	}
	if _, status := c.usableDrives(ctx); status != success {
		return status
	}
	return c.checkDirWritable(c.stateFile("HealthSMART"))
}
