package cli

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command/opt"
)

// oldTotem and oldQuorum map the options of "cluster setup" in pcs 0.9 to the current names of the totem and quorum
// options.
var (
	oldTotem = map[string]string{"token": "token", "token_coefficient": "token_coefficient", "join": "join", "consensus": "consensus",
		"miss_count_const": "miss_count_const", "fail_recv_const": "fail_to_recv_const"}
	oldQuorum = map[string]string{"wait_for_all": "wait_for_all", "auto_tie_breaker": "auto_tie_breaker",
		"last_man_standing": "last_man_standing", "last_man_standing_window": "last_man_standing_window"}
	// oldLink maps the per-interface options, without the ring number at their end, to the current link options.
	oldLink = map[string]string{"addr": "bindnetaddr", "mcast": "mcastaddr", "mcastport": "mcastport", "ttl": "ttl"}
)

// oldSetupArgs holds a parsed "cluster setup" command in the syntax of pcs 0.9.
type oldSetupArgs struct {
	name, transport, rrp        string
	nodes, totem, quorum, flags []string
	links                       [2][]string
	ipv6, encrypted             bool
}

// oldSetup rewrites "cluster setup --name" from pcs 0.9. In that syntax, the cluster name was an option, a node's
// addresses were one comma-separated argument, and all settings were options that no longer exist. oldSetup returns nil
// if argv is not such a command.
func oldSetup(options opt.List, argv []string) []string {
	at := slices.Index(argv, "cluster")
	isName := func(w string) bool { return w == "--name" || strings.HasPrefix(w, "--name=") }
	if at < 0 || at+1 >= len(argv) || argv[at+1] != "setup" || !slices.ContainsFunc(argv, isName) {
		return nil
	}
	s := oldSetupArgs{flags: slices.Clone(argv[:at])}
	rest := argv[at+2:]
	for i := 0; i < len(rest); i++ {
		option, isOption := strings.CutPrefix(rest[i], "--")
		if !isOption && len(rest[i]) > 1 && rest[i][0] == '-' { // -u, -p, -f
			if s.flags = append(s.flags, rest[i]); valueFollows(options, rest[i]) && i+1 < len(rest) {
				i++
				s.flags = append(s.flags, rest[i])
			}
			continue
		}
		if !isOption {
			s.nodes = append(s.nodes, rest[i])
			continue
		}
		option, value, hasValue := strings.Cut(option, "=")
		if takesValue(option) && !hasValue && i+1 < len(rest) {
			i++
			value = rest[i]
		}
		s.addOption(option, value, rest[i])
	}
	return s.modern()
}

// takesValue reports whether an option of the old "cluster setup" takes a value.
func takesValue(option string) bool {
	name := strings.TrimRight(option, "01")
	return oldTotem[option] != "" || oldQuorum[option] != "" || oldLink[name] != "" && name != option ||
		slices.Contains([]string{"name", "transport", "rrpmode", "encryption", "corosync_conf", "request-timeout"}, option)
}

// addOption records one long option of the old command. arg is the original argument, which is kept as it is if the
// option needs no rewriting.
func (s *oldSetupArgs) addOption(option, value, arg string) {
	number := 0
	if strings.HasSuffix(option, "1") {
		number = 1
	}
	switch name := strings.TrimRight(option, "01"); {
	case option == "name":
		s.name = value
	case option == "transport":
		s.transport = value
	case option == "rrpmode":
		s.rrp = value
	case option == "encryption":
		s.encrypted = value == "1"
	case option == "ipv6":
		s.ipv6 = true
	case option == "local": // dropped: setup now always configures all nodes
	case oldTotem[option] != "":
		s.totem = append(s.totem, oldTotem[option]+"="+value)
	case oldQuorum[option] != "":
		s.quorum = append(s.quorum, oldQuorum[option]+"="+value)
	case name == "broadcast" && name != option:
		s.links[number] = append(s.links[number], "broadcast=1")
	case oldLink[name] != "" && name != option:
		s.links[number] = append(s.links[number], oldLink[name]+"="+value)
	case takesValue(option):
		s.flags = append(s.flags, "--"+option, value)
	default:
		s.flags = append(s.flags, arg)
	}
}

// modern returns the command in the current syntax. It selects knet if a node has two addresses or if encryption is on,
// because udp and udpu support neither in Corosync 3.
func (s *oldSetupArgs) modern() []string {
	rewritten := append(s.flags, "cluster", "setup", s.name)
	knet := s.encrypted
	for _, n := range s.nodes {
		addresses := strings.Split(n, ",")
		rewritten = append(rewritten, addresses[0])
		if len(addresses) > 1 {
			knet = true
			for _, a := range addresses {
				rewritten = append(rewritten, "addr="+a)
			}
		}
	}
	isPort := func(o string) bool { return strings.HasPrefix(o, "mcastport=") }
	ports := slices.ContainsFunc(slices.Concat(s.links[0], s.links[1]), isPort)
	if knet && s.transport != "" || s.transport == "" && (s.rrp != "" || s.ipv6 || ports) {
		s.transport = "knet"
	}
	if s.transport != "" {
		rewritten = append(rewritten, "transport", s.transport)
		if s.ipv6 {
			rewritten = append(rewritten, "ip_version=ipv6")
		}
		if s.rrp != "" && s.transport == "knet" {
			rewritten = append(rewritten, "link_mode="+s.rrp)
		}
		for i, l := range s.links {
			if s.transport != "udp" { // other transports accept only the port
				l = slices.DeleteFunc(l, func(o string) bool { return !isPort(o) })
			}
			if len(l) > 0 && s.transport == "knet" {
				l = append([]string{fmt.Sprintf("linknumber=%d", i)}, l...)
			}
			if len(l) > 0 {
				rewritten = append(append(rewritten, "link"), l...)
			}
		}
	}
	for _, group := range []struct {
		name    string
		options []string
	}{{"totem", s.totem}, {"quorum", s.quorum}} {
		if len(group.options) > 0 {
			rewritten = append(append(rewritten, group.name), group.options...)
		}
	}
	return rewritten
}

// rewriteSBDOptions rewrites the --device and --watchdog options of "stonith sbd" and "cluster node add" to device= and
// watchdog= arguments. It returns nil if argv has no such options.
func rewriteSBDOptions(argv []string) []string {
	at := slices.Index(argv, "sbd")
	if at < 1 || argv[at-1] != "stonith" {
		if at = slices.Index(argv, "add"); at < 2 || argv[at-1] != "node" || argv[at-2] != "cluster" {
			return nil
		}
	}
	var rewritten []string
	old := false
	for i := 0; i < len(argv); i++ {
		name, value, hasValue := strings.Cut(argv[i], "=")
		if name != "--device" && name != "--watchdog" {
			rewritten = append(rewritten, argv[i])
			continue
		}
		if !hasValue && i+1 < len(argv) {
			i++
			value = argv[i]
		}
		rewritten, old = append(rewritten, strings.TrimPrefix(name, "--")+"="+value), true
	}
	if !old {
		return nil
	}
	return rewritten
}
