package ocf

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// attribute returns the ocf:pacemaker:attribute agent, which sets a node attribute to one value while the resource is
// started and to another while it is stopped.
func attribute() agent {
	return agent{describeAttribute, map[string]action{
		"start": attributeStart, "stop": attributeStop, "monitor": attributeMonitor, "migrate_to": attributeStop,
		"migrate_from": attributeStart, "reload": attributeStart, "validate-all": attributeValidate,
	}}
}

func describeAttribute(c *Call) meta {
	return meta{short: "Manages a node attribute",
		long: "Sets a node attribute to one value when the resource is started on the node and to another value when it is stopped.",
		params: []param{
			{name: "state", group: "state", kind: "string", value: withDefault(c.runDir() + "/opa-" + c.instance() + ".state"),
				short: "State file", long: "Absolute path of the file that marks the resource as started."},
			{name: "name", group: "name", kind: "string", value: withDefault("opa-" + c.instance()),
				short: "Attribute name", long: "Name of the node attribute."},
			{name: "active_value", kind: "string", value: withDefault("1"),
				short: "Attribute value when active",
				long: "Value of the attribute while the resource is started. An empty value is indistinguishable from a failure to " +
					"read the attribute."},
			{name: "inactive_value", kind: "string", value: withDefault("0"),
				short: "Attribute value when inactive", long: "Value of the attribute while the resource is stopped."},
		},
		actions: []op{
			{name: "start", timeout: "20s"}, {name: "stop", timeout: "20s"},
			{name: "monitor", timeout: "20s", interval: "10s", depth: "0"}, {name: "reload", timeout: "20s"},
			{name: "migrate_to", timeout: "20s"}, {name: "migrate_from", timeout: "20s"},
			{name: "validate-all", timeout: "20s", depth: "0"}, {name: "meta-data", timeout: "5s"},
		}}
}

// attributeConfig holds the parameters of an ocf:pacemaker:attribute resource.
type attributeConfig struct{ state, name, active, inactive string }

func (c *Call) attributeConfig() attributeConfig {
	lookup := func(name, value string) string { // unlike Call.param, this accepts an empty value
		if v, set := c.Vars["OCF_RESKEY_"+name]; set {
			return v
		}
		return value
	}
	return attributeConfig{c.stateFile("opa"), c.param("name", "opa-"+c.instance()), lookup("active_value", "1"), lookup("inactive_value", "0")}
}

// checkAttribute compares the state file with the node attribute and returns the OCF status. If the status is
// errGeneric, reason describes the mismatch.
func (c *Call) checkAttribute(ctx context.Context, m attributeConfig) (status int, reason string) {
	got := ""
	if out, status := c.Tool(ctx, "attrd_updater", "-n", m.name, "-Q"); status == 0 {
		_, got, _ = strings.Cut(strings.TrimSpace(out), ` value="`)
		got = strings.TrimSuffix(got, `"`)
	}
	want, status := m.active, success
	if !isFile(m.state) {
		if got == "" {
			return notRunning, ""
		}
		want, status = m.inactive, notRunning
	}
	if got != want {
		return errGeneric, "node attribute " + m.name + " is '" + got + "', not '" + want + "'"
	}
	return status, ""
}

func attributeMonitor(ctx context.Context, c *Call) int {
	status, reason := c.checkAttribute(ctx, c.attributeConfig())
	if reason != "" {
		c.exitReason("%s", reason)
	}
	return status
}

func attributeStart(ctx context.Context, c *Call) int {
	m := c.attributeConfig()
	if status, _ := c.checkAttribute(ctx, m); status == success {
		return success
	}
	if status := c.touch(m.state); status != success {
		return status
	}
	if status := c.setAttributeValue(ctx, m.name, m.active); status != success {
		removeFile(m.state)
		return status
	}
	return success
}

func attributeStop(ctx context.Context, c *Call) int {
	m := c.attributeConfig()
	if status, _ := c.checkAttribute(ctx, m); status == notRunning {
		return success
	}
	removeFile(m.state)
	return c.setAttributeValue(ctx, m.name, m.inactive)
}

func (c *Call) setAttributeValue(ctx context.Context, name, v string) int {
	if _, status := c.Tool(ctx, "attrd_updater", "-n", name, "-U", v); status != 0 {
		c.exitReason("cannot set node attribute %s to '%s'", name, v)
		return errGeneric
	}
	return success
}

func attributeValidate(_ context.Context, c *Call) int {
	m := c.attributeConfig()
	if c.checkLevel() == "10" {
		dir := filepath.Dir(m.state)
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			c.exitReason("the directory of state file %s does not exist", m.state)
			return errPerm
		}
		if unix.Access(dir, unix.W_OK|unix.X_OK) != nil {
			c.exitReason("the directory of state file %s is not writable", m.state)
			return errPerm
		}
	}
	if m.active == m.inactive {
		c.exitReason("active_value and inactive_value must differ, but both are '%s'", m.active)
		return errConfigured
	}
	return success
}
