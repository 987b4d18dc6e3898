package doctor

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// This file holds what the doctor knows about the agents of the resource-agents and Pacemaker packages.

// postgresqlUnits includes the units of the PostgreSQL project's packages, such as postgresql-17.
var postgresqlUnits = []string{"postgresql", "postgresql-[0-9]*"}

// usualUnits maps ocf:heartbeat and ocf:gpcs agents to the units with which distributions start the same service. A name can
// be a pattern of path.Match.
var usualUnits = map[string][]string{
	"apache": {"apache2", "httpd"}, "galera": {"mariadb"}, "mariadb": {"mariadb"}, "mysql": {"mariadb", "mysql", "mysqld"},
	"named": {"named"}, "nfsserver": {"nfs-server"}, "nginx": {"nginx"}, "redis": {"redis", "redis-server"}, "slapd": {"slapd"},
	"pgsql": postgresqlUnits, "pgsqlms": postgresqlUnits, "postgresql": postgresqlUnits,
}

// agentProgram describes how an agent finds the program of its service.
type agentProgram struct {
	parameter string   // the parameter that names the program, or "" if there is none
	defaults  []string // one of these must exist; a name without a slash is searched in the agents' PATH
	// fallsBack is true if the agent also uses a default if the program in the parameter does not exist.
	fallsBack bool
}

var mysqlProgram = agentProgram{"binary", []string{"mysqld_safe", "mariadbd-safe", "safe_mysqld"}, false}

// agentPrograms maps ocf:heartbeat agents to their programs.
var agentPrograms = map[string]agentProgram{
	"anything": {"binfile", nil, false}, "apache": {"httpd", []string{"apache2", "httpd", "httpd2", "apache", "/opt/IBMHTTPServer/bin/httpd"}, true},
	"asterisk": {"binary", []string{"asterisk"}, false}, "conntrackd": {"binary", []string{"conntrackd"}, false},
	"dhcpd": {"binary", []string{"dhcpd"}, false}, "docker": {"", []string{"docker"}, false}, "dovecot": {"binary", []string{"dovecot"}, false},
	"exportfs": {"", []string{"exportfs"}, false}, "galera": mysqlProgram, "LVM-activate": {"", []string{"lvm"}, false},
	"mariadb": mysqlProgram, "mysql": mysqlProgram, "named": {"named", []string{"named"}, false}, "nfsserver": {"", []string{"rpc.nfsd"}, false},
	"nginx": {"httpd", []string{"nginx"}, true}, "pgsql": {"pgctl", []string{"/usr/bin/pg_ctl"}, false}, "podman": {"", []string{"podman"}, false},
	"postfix": {"binary", []string{"postfix"}, false}, "proftpd": {"binary", []string{"proftpd"}, false},
	"redis": {"bin", []string{"redis-server", "valkey-server"}, false}, "rsyncd": {"binpath", []string{"rsync"}, false},
	"slapd": {"slapd", []string{"slapd", "/usr/lib/openldap/slapd"}, false}, "varnish": {"binary", []string{"varnishd"}, false},
	"VirtualDomain": {"", []string{"virsh"}, false}, "vsftpd": {"binpath", []string{"vsftpd"}, false},
}

// programsOf returns the alternatives for the program that r runs, or nil if they are unknown. parameter is the name of
// the parameter that selects the program.
func programsOf(r *model.Resource, params option.Values) (alternatives []string, parameter string) {
	if r.Class != "ocf" || r.Provider != "heartbeat" {
		return nil, ""
	}
	p := agentPrograms[r.Type]
	words := strings.Fields(params.Get(p.parameter))
	switch {
	case len(words) == 0:
		return p.defaults, p.parameter
	case strings.ContainsAny(words[0], `:$"'=`), !path.IsAbs(words[0]) && (strings.Contains(words[0], "/") || p.defaults == nil):
		return nil, p.parameter // only the agent or a shell can resolve the value
	case p.fallsBack:
		return append(words[:1], p.defaults...), p.parameter
	}
	return words[:1], p.parameter
}

// intrusiveAgents lists the name prefixes of agents whose validation or probe rescans storage, starts helper daemons,
// sets node attributes, sleeps or calls the API of a cloud. The doctor never runs them.
var intrusiveAgents = []string{
	"aliyun-", "aws", "azure-events", "gcp-", "ibm-", "ocivip", "openstack-", "osceip", "powervs-",
	"clvm", "LVM", "lvmlockd", "mpathpersist", "scsi2reservation", "sfex", "sg_persist",
	"db2", "ora", "SAP", "sybase", "rabbitmq-",
	"attribute", "controld", "Delay", "ethmonitor", "Health", "ifspeed", "lxd-info", "machine-info", "NodeUtilization", "ovsmonitor", "SysInfo",
}

func isIntrusive(r *model.Resource) bool {
	return r.Provider == "booth" || slices.ContainsFunc(intrusiveAgents, func(prefix string) bool { return strings.HasPrefix(r.Type, prefix) })
}

// networkAgents lists the agents that provide only a network address, and inertAgents those that provide nothing that
// another resource could read.
var (
	networkAgents = []string{"IPaddr", "IPaddr2", "IPv6addr", "IPsrcaddr", "Route", "SendArp", "azure-lb", "gcp-ilb", "portblock"}
	inertAgents   = []string{"Delay", "Dummy", "MailTo", "Stateful", "ethmonitor", "ping", "pingd"}
)

// mayProvideFiles reports whether a dependent of r may need files, devices or a service that exist only while r runs.
func mayProvideFiles(r *model.Resource) bool {
	return !r.IsFenceDevice && !r.IsCheck() && !isHeartbeat(r, networkAgents...) &&
		!(r.Class == "ocf" && slices.Contains(inertAgents, r.Type))
}

func isAddress(r *model.Resource) bool { return isHeartbeat(r, "IPaddr", "IPaddr2", "IPv6addr") }

func isFilesystem(r *model.Resource) bool { return isHeartbeat(r, "Filesystem") }

func isDRBD(r *model.Resource) bool { return r.Class == "ocf" && r.Type == "drbd" }

// isStorage reports whether r makes a block device or a file system available on its node.
func isStorage(r *model.Resource) bool {
	return isHeartbeat(r, "Filesystem", "LVM", "LVM-activate", "Raid1", "ZFS", "crypt", "iscsi", "mdraid", "mpathpersist", "sfex", "sg_persist")
}

// supportAgents lists the name prefixes of agents that observe a node or support other resources, and have no clients.
var supportAgents = []string{
	"ClusterMon", "Delay", "Health", "MailTo", "NodeUtilization", "SAPHanaTopology", "SysInfo", "aliyun-", "attribute", "aws", "azure-", "booth",
	"clvm", "controld", "ethmonitor", "gcp-", "ifspeed", "lvmlockd", "openstack-", "ping", "storage-mon",
}

// isService reports whether r is an application, as opposed to an address, storage or a helper.
func isService(r *model.Resource) bool {
	return !isStorage(r) && !r.IsCheck() && !isHeartbeat(r, networkAgents...) &&
		!(r.Class == "ocf" && slices.ContainsFunc(supportAgents, func(prefix string) bool { return strings.HasPrefix(r.Type, prefix) }))
}

// usesDLM reports whether r cannot start without the distributed lock manager.
func usesDLM(c *model.Cluster, r *model.Resource) bool {
	params := c.Params(r, nil)
	return isHeartbeat(r, "lvmlockd", "clvm") || isFilesystem(r) && params.Get("fstype") == "gfs2" && !strings.Contains(params.Get("options"), "lock_nolock")
}

// needsNotifications reports whether the agent of a cloned resource works only with notify=true.
func needsNotifications(r *model.Resource) bool {
	return r.Class == "ocf" && (r.Promotable && slices.Contains([]string{"ag", "drbd", "mariadb", "mysql", "ovndb-servers", "pgsqlms", "redis"}, r.Type) ||
		r.Type == "rabbitmq-server-ha")
}

// publishedAttribute returns the node attribute that r sets for use in rules, or "" if none is known.
func publishedAttribute(r *model.Resource, params option.Values) string {
	switch {
	case r.Class != "ocf":
	case r.Type == "ping" || r.Type == "pingd":
		return cmp.Or(params.Get("name"), "pingd")
	case r.Type == "ethmonitor":
		return cmp.Or(params.Get("name"), "ethmonitor-"+params.Get("interface"))
	case r.Type == "ifspeed":
		return cmp.Or(params.Get("name"), "ifspeed")
	case r.Type == "attribute":
		return cmp.Or(params.Get("name"), "opa-"+r.ConfiguredID())
	}
	return ""
}

// parameterWith returns the name of a parameter whose value contains an IP address, or "".
func parameterWith(params option.Values, address string) string {
	for _, p := range params {
		if containsAddress(p.Value, address) {
			return p.Name
		}
	}
	return ""
}

// containsAddress reports whether text contains an IP address as a whole word.
func containsAddress(text, address string) bool {
	return slices.Contains(strings.FieldsFunc(text, func(r rune) bool {
		return strings.ContainsRune(" \n,;=/@[]\"'", r) || r == ':' && !strings.Contains(address, ":")
	}), address)
}
