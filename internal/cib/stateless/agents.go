// Package stateless decides which resources have no data, so that running them on two nodes for a moment does no damage.
// A cluster without fencing replaces a silent node sooner while it has only such resources. A cluster with watchdogs
// can recover them before the fencing has ended; see Releasable.
//
// The decision depends only on the agent. An agent that is not listed here counts as having data.
package stateless

import (
	"slices"
	"strings"
)

// agentAddresses lists the virtual IPs that only their agent can remove. gpcsd itself removes IPaddr2 addresses.
var agentAddresses = []string{
	"IPaddr", "IPv6addr", "VIPArip",
	"aliyun-vpc-move-ip", "aws-vpc-move-ip", "awseip", "awsvip", "gcp-vpc-move-ip", "gcp-vpc-move-route", "gcp-vpc-move-vip",
	"ocivip", "openstack-floating-ip", "openstack-virtual-ip",
}

// ocfAgents lists the OCF agents without data, by provider.
var ocfAgents = map[string][]string{
	"heartbeat": slices.Concat(agentAddresses, []string{
		// Virtual IPs and their routes.
		"IPaddr2", "IPsrcaddr", "Route", "SendArp",
		// Web servers and load balancers.
		"apache", "nginx", "azure-lb", "gcp-ilb", "haproxy", "ldirectord", "pound", "varnish",
		// Checks.
		"ClusterMon", "SysInfo", "ethmonitor", "pingd",
		// Test agents.
		"Delay", "Dummy", "Stateful", "dummypy",
	}),
	"pacemaker": {
		"ClusterMon", "HealthCPU", "HealthIOWait", "HealthSMART", "SysInfo", "attribute", "ifspeed", "ping",
		"Dummy", "Stateful",
		"remote", // the resources on the remote node count by their own agents
	},
	"gpcs": {"check"},
}

// services lists the systemd units and init scripts of web servers and load balancers.
var services = []string{"apache2", "caddy", "haproxy", "httpd", "ldirectord", "lighttpd", "nginx", "pound", "varnish"}

// IsAgent reports whether the resources of an agent have no data.
func IsAgent(class, provider, name string) bool {
	switch class {
	case "stonith":
		return true
	case "ocf":
		return slices.Contains(ocfAgents[provider], name)
	case "systemd", "lsb", "service":
		unit, _, _ := strings.Cut(strings.TrimSuffix(name, ".service"), "@")
		return slices.Contains(services, unit)
	}
	return false
}
