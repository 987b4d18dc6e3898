package ocf

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strconv"

	"gpcs/internal/agent/builtin"
)

// ifspeed returns the ifspeed agent, which stores the speed of a network interface in a node attribute.
func ifspeed() agent {
	return agent{describeIfspeed, map[string]action{
		"start": ifStart, "stop": ifStop, "monitor": ifMonitor, "validate-all": ifValidate, "reload-agent": noop,
	}}
}

func describeIfspeed(*Call) meta {
	return meta{short: "Network interface speed monitor",
		long: "Stores the speed of an interface in a node attribute at each monitor, for use in location rules. The speed of " +
			"a bridge is the sum of its forwarding upstream ports. " +
			"A load-balancing bond has 80% of the sum of its ports, any other bond has the speed of its active port, and a VLAN has the speed of its parent interface.",
		params: []param{
			{name: "name", group: "name", kind: "string", value: withDefault("ifspeed"), short: "Attribute name", long: "Name of the node attribute."},
			{name: "iface", group: "iface", kind: "string", value: withDefault(""), short: "Interface",
				long: "The interface to monitor. Either iface or ip must be set."},
			{name: "ip", group: "ip", kind: "string", value: withDefault(""), short: "Address of the interface",
				long: "IPv4 or IPv6 address used to find the interface if iface is not set."},
			{name: "bridge_ports", group: "iface", kind: "string", value: withDefault("detect"), short: "Bridge ports",
				long: "Space-separated list of the ports to include if the interface is a bridge. The value detect selects the ports that lead to the root bridge."},
			{name: "weight_base", kind: "integer", value: withDefault("1000"), short: "Attribute value per Gbit/s",
				long: "The attribute value that represents a speed of 1 Gbit/s."},
			dampenParam("dampen", "integer", "5"),
			{name: "debug", kind: "string", value: withDefault("false"), short: "Verbose logging", long: "Whether to log each attribute update."},
		},
		actions: []op{
			{name: "start", timeout: "30s"}, {name: "stop", timeout: "30s"}, {name: "monitor", timeout: "30s", interval: "10s", depth: "0"},
			{name: "meta-data", timeout: "5s"}, {name: "validate-all", timeout: "30s", depth: "0"}, reloadAgent,
		}}
}

func (c *Call) ifFile() string {
	return filepath.Join(cmp.Or(c.Vars["HA_RSCTMP"], c.Root.Join("/run/resource-agents")), "ifspeed-"+c.instance())
}

func ifValidate(_ context.Context, c *Call) int {
	if c.param("iface", "") != "" {
		return success
	}
	ip := c.param("ip", "")
	if ip == "" {
		c.exitReason("neither iface nor ip is set")
		return errConfigured
	}
	if _, err := netip.ParseAddr(ip); err != nil {
		c.exitReason("'%s' is not an IP address", ip)
		return errConfigured
	}
	return success
}

func ifStart(ctx context.Context, c *Call) int {
	if status := ifMonitor(ctx, c); status != notRunning {
		return status
	}
	if status := c.touch(c.ifFile()); status != success {
		return status
	}
	return c.ifUpdate(ctx)
}

func ifStop(ctx context.Context, c *Call) int {
	if status := ifValidate(ctx, c); status != success {
		return status
	}
	removeFile(c.ifFile())
	c.Tool(ctx, "attrd_updater", append([]string{"-D", "-n", c.param("name", "ifspeed"), "-d", c.param("dampen", "5")}, c.verbose()...)...)
	return success
}

func ifMonitor(ctx context.Context, c *Call) int {
	if status := ifValidate(ctx, c); status != success {
		return status
	}
	if !isFile(c.ifFile()) {
		return notRunning
	}
	return c.ifUpdate(ctx)
}

func (c *Call) verbose() []string {
	if builtin.OCFTrue(c.param("debug", "")) {
		return []string{"-VV"}
	}
	return nil
}

func (c *Call) ifUpdate(ctx context.Context) int {
	name := c.param("iface", "")
	if name == "" {
		addr, _ := netip.ParseAddr(c.param("ip", ""))
		if name = interfaceFor(addr); name == "" {
			c.exitReason("no interface has an address in the same subnet as %s", addr)
			return errGeneric
		}
	}
	base, ok := parseCount(c.param("weight_base", "1000"))
	if !ok {
		base = 1000
	}
	n := netInfo{root: c.Root, ports: c.param("bridge_ports", "detect")}
	score := strconv.Itoa(n.speed(name) * base / 1000)
	attr := c.param("name", "ifspeed")
	if status := c.updateAttribute(ctx, attr, "-B", score, c.param("dampen", "5"), c.verbose()...); status != 0 {
		c.logf("warn", "cannot set node attribute %s to %s: exit status %d", attr, score, status)
		return errGeneric
	}
	if builtin.OCFTrue(c.param("debug", "")) {
		c.logf("debug", "node attribute %s is %s", attr, score)
	}
	return success
}

// interfaceFor returns the name of the interface that has addr or, failing that, whose network contains addr. It
// returns "" if there is none.
func interfaceFor(addr netip.Addr) string {
	list, err := net.Interfaces()
	if err != nil {
		return ""
	}
	sameNetwork := ""
	for _, i := range list {
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			p, err := netip.ParsePrefix(a.String())
			switch {
			case err != nil:
			case p.Addr() == addr:
				return i.Name
			case sameNetwork == "" && p.Contains(addr):
				sameNetwork = i.Name
			}
		}
	}
	return sameNetwork
}
