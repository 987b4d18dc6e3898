package postgresql

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// Reachability describes how other hosts could reach a server after the agent has started it. It is derived from the
// files, so the server need not be running. Its JSON form is a part of the API.
type Reachability struct {
	// ListenAddresses is the setting. Listening has its addresses, as in Inspection.
	ListenAddresses string       `json:"listen_addresses"`
	Listening       []netip.Addr `json:"listening,omitempty"`
	// IsUnresolved is true if the setting has a name whose addresses are missing from Listening.
	IsUnresolved bool `json:"unresolved,omitempty"`
	// BindsAbsentIPv4 and BindsAbsentIPv6 are the values of ip_nonlocal_bind. Without it, the server skips an address
	// that the node lacks at its start.
	BindsAbsentIPv4 bool `json:"nonlocal_bind_ipv4,omitempty"`
	BindsAbsentIPv6 bool `json:"nonlocal_bind_ipv6,omitempty"`
	// Link has the node's addresses on the first cluster link.
	Link []netip.Addr `json:"link,omitempty"`
	// Routes has the destinations of the node's routes, without the default route.
	Routes []netip.Prefix `json:"routes,omitempty"`
	Port   int64          `json:"port"`
	// RulesFile is the path of pg_hba.conf. HasClientRule is as in Inspection.
	RulesFile     string `json:"hba_file"`
	HasClientRule bool   `json:"client_rule,omitempty"`
}

func listensOnAll(listening []netip.Addr, like netip.Addr) bool {
	return slices.ContainsFunc(listening, func(a netip.Addr) bool { return a.IsUnspecified() && a.Is4() == like.Is4() })
}

// MissesVirtualIP reports whether the server is known not to listen on an address that the node gets after its start.
func (r Reachability) MissesVirtualIP(ip netip.Addr) bool {
	bindsAbsent := ip.Is6() && r.BindsAbsentIPv6
	if ip.Is4() {
		bindsAbsent = r.BindsAbsentIPv4
	}
	mayBeListed := r.IsUnresolved || slices.Contains(r.Listening, ip)
	return !listensOnAll(r.Listening, ip) && !(bindsAbsent && mayBeListed)
}

// MissesLink reports whether the server is known not to listen on the address to which the other nodes connect.
func (r Reachability) MissesLink() bool {
	return !r.IsUnresolved && len(r.Link) > 0 && !slices.ContainsFunc(r.Link, func(ip netip.Addr) bool {
		return listensOnAll(r.Listening, ip) || slices.Contains(r.Listening, ip)
	})
}

// MissesNetwork reports whether the node is known to have no interface for a virtual IP in the given network.
func (r Reachability) MissesNetwork(network netip.Prefix) bool {
	covers := func(route netip.Prefix) bool { return route.Contains(network.Addr()) && route.Bits() <= network.Bits() }
	return len(r.Routes) > 0 && !network.Addr().IsLoopback() && !slices.ContainsFunc(r.Routes, covers)
}

// AdmitsRemoteClient reports whether the text of a pg_hba.conf has a rule for a client on another host. role is the
// agent's own role.
func AdmitsRemoteClient(rules, role string) bool {
	word := regexp.MustCompile(`#.*|(?:"[^"]*"|,[ \t]*|[^\s"#])+`)
	for line := range strings.Lines(strings.NewReplacer("\\\r\n", "", "\\\n", "").Replace(rules)) {
		words := slices.DeleteFunc(word.FindAllString(line, -1), func(w string) bool { return w[0] == '#' })
		if len(words) < 5 || !strings.HasPrefix(words[0], "host") {
			continue
		}
		database, user, method := words[1], words[2], words[4]
		host, _, _ := strings.Cut(strings.Trim(words[3], `"`), "/")
		if _, notMask := netip.ParseAddr(method); notMask == nil && len(words) > 5 {
			method = words[5]
		}
		address, _ := netip.ParseAddr(host) // it may be a name
		isLocal := address.IsLoopback() || host == "localhost" || host == "samehost"
		isForReplication := database == "replication" || user == role
		if !isLocal && !isForReplication && method != "reject" {
			return true
		}
	}
	return false
}
