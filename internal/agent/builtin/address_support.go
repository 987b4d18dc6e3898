package builtin

import (
	"slices"
	"strconv"
	"strings"
)

// needsAgent names the first setting that only the installed agent implements, or returns "".
func needsAgent(params map[string]string) string {
	if OCFTrue(params["unique_clone_address"]) {
		return "unique_clone_address"
	}
	for _, name := range []string{"network_namespace", "send_arp_opts"} {
		if params[name] != "" {
			return name
		}
	}
	if _, ok := routeProtocol(params["proto"]); !ok {
		return "proto=" + params["proto"]
	}
	// Clone instances that share the load of one address need the CLUSTERIP target of iptables. Any other clone just
	// adds an ordinary address on each node.
	if n, err := strconv.Atoi(params["CRM_meta_clone_max"]); err != nil || n <= 1 {
		return ""
	}
	if OCFTrue(params["CRM_meta_globally_unique"]) {
		return "globally-unique=true"
	}
	for _, name := range []string{"clusterip_hash", "mac"} {
		if params[name] != "" {
			return name
		}
	}
	return ""
}

// InstalledAgentShares reports whether the installed agent would load-balance the address across clone instances. It
// does so for every clone without unique_clone_address, even if the clone is not globally unique.
func InstalledAgentShares(params map[string]string) bool {
	n, _ := strconv.Atoi(params["CRM_meta_clone_max"])
	return n > 1 && !OCFTrue(params["unique_clone_address"])
}

// knownAddressParameters lists the parameters that ParseAddress reads, and the parameters that the cluster passes to
// every agent.
var knownAddressParameters = []string{
	"ip", "nic", "cidr_netmask", "netmask", "broadcast", "iflabel", "proto", "noprefixroute", "nodad",
	"preferred_lft", "flush_routes", "network_namespace", "run_arping", "check_link_status",
	"arp_interval", "arp_count", "arp_count_refresh", "arp_bg", "arp_sender", "send_arp_opts",
	"lvs_support", addrLabelParameter, "lvs_ipv6_addrlabel_value", "mac", "clusterip_hash", "unique_clone_address",
	"crm_feature_set", "OCF_CHECK_LEVEL", "trace_ra", "trace_file", "trace_dir",
}

// UnknownAddressParameters returns the sorted names of the parameters that are set and that the built-in IPaddr2 does
// not know. A newer release of the agent may implement them.
func UnknownAddressParameters(params map[string]string) (names []string) {
	for name, value := range params {
		if value != "" && !strings.HasPrefix(name, "CRM_meta_") && !slices.Contains(knownAddressParameters, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// routeProtocol returns the number of a routing protocol, or 0 for "". ok is false if the name could be resolved only
// through the iproute2 configuration files.
func routeProtocol(name string) (protocol int, ok bool) {
	if n, ok := map[string]int{"": 0, "kernel": 2, "boot": 3, "static": 4, "ra": 9, "dhcp": 16}[name]; ok {
		return n, true
	}
	n, err := strconv.ParseUint(name, 10, 8)
	if err != nil || n == 0 {
		return 0, false
	}
	return int(n), true
}
