package doctor

import (
	"path"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
)

// Needs lists what the resources require of one node. The node checks only these items.
type Needs struct {
	Agents     []AgentNeed
	Secrets    []api.ResourceFact // parameters whose values are stored with cibsecret
	Units      []api.UnitFact     // units that must not be enabled
	Files      []api.FileFact
	VirtualIPs []VirtualIP
	mounts     []string // mount points of Filesystem resources
}

// AgentNeed identifies an agent that must be installed for a resource.
type AgentNeed struct {
	Resource string
	Agent    metadata.Name
}

// VirtualIP is the address of an IPaddr2 resource. It must not be configured on more than one host.
type VirtualIP struct {
	Resource string
	builtin.Address
}

// usualUnits maps ocf:heartbeat agents to the units with which distributions start the same service.
var usualUnits = map[string][]string{
	"apache": {"apache2", "httpd"}, "galera": {"mariadb"}, "mariadb": {"mariadb"}, "mysql": {"mariadb", "mysql", "mysqld"},
	"named": {"named"}, "nfsserver": {"nfs-server"}, "nginx": {"nginx"}, "redis": {"redis", "redis-server"}, "slapd": {"slapd"},
}

// NeedsOf returns the agents, files and other prerequisites of the resources that may run on a cluster node.
func NeedsOf(c *model.Cluster, node string) Needs {
	var needs Needs
	n := c.Node(node)
	if n == nil {
		return needs
	}
	locations := indexLocations(c)
	for _, r := range primitives(c) {
		params := c.Params(r, n)
		if dir := params.Get("directory"); r.Type == "Filesystem" && path.IsAbs(dir) {
			needs.mounts = append(needs.mounts, path.Clean(dir))
		}
		if r.InBundle() || r.IsRemoteConnection || !locations.allows(r, n) {
			continue
		}
		id := r.ConfiguredID()
		needs.Agents = append(needs.Agents, AgentNeed{id, metadata.Name{Standard: r.Class, Provider: r.Provider, Type: r.Type}})
		if r.Managed {
			needs.Units = append(needs.Units, unitsOf(r)...)
		}
		for _, p := range params {
			if p.Value == redact.StashedValue {
				needs.Secrets = append(needs.Secrets, api.ResourceFact{Resource: id, Name: p.Name})
			} else if namesStaticFile(p.Name, p.Value) {
				needs.Files = append(needs.Files, api.FileFact{Resource: id, Parameter: p.Name, Path: path.Clean(p.Value)})
			}
		}
		if builtin.Has(r.Class, r.Provider, r.Type) && r.Top().Kind != model.Clone {
			if a, err := builtin.ParseAddress(params.Map()); err == nil && a.NeedsAgent == "" && a.Namespace == "" && !a.LVS {
				needs.VirtualIPs = append(needs.VirtualIPs, VirtualIP{id, a})
			}
		}
	}
	needs.Files = slices.DeleteFunc(needs.Files, func(f api.FileFact) bool { return needs.IsVolatile(f.Path) })
	return needs
}

// volatileDirs lists the directories with files that are expected to differ between nodes.
var volatileDirs = []string{"/dev", "/proc", "/run", "/sys", "/tmp", "/var/lock", "/var/log", "/var/run", "/var/tmp"}

// IsVolatile reports whether a file is runtime state, or is on a file system that the cluster mounts.
func (n Needs) IsVolatile(file string) bool {
	contains := func(dir string) bool { return file == dir || strings.HasPrefix(file, dir+"/") }
	return slices.ContainsFunc(volatileDirs, contains) || slices.ContainsFunc(n.mounts, contains)
}

// namesStaticFile reports whether a parameter is the path of a file that the service does not write.
func namesStaticFile(name, value string) bool {
	written := func(word string) bool { return strings.Contains(strings.ToLower(name), word) }
	return path.IsAbs(value) && !strings.Contains(value, " -") && !redact.IsSecret(name, value) &&
		!slices.ContainsFunc([]string{"pid", "log", "sock", "state", "lock", "dir", "device", "html", "lease"}, written)
}

func unitsOf(r *model.Resource) []api.UnitFact {
	if r.Class == "systemd" || r.Class == "service" || r.Class == "lsb" {
		return []api.UnitFact{{Resource: r.ConfiguredID(), Unit: UnitName(r.Type), Exact: true}}
	}
	var units []api.UnitFact
	if r.Provider == "heartbeat" {
		for _, name := range usualUnits[r.Type] {
			units = append(units, api.UnitFact{Resource: r.ConfiguredID(), Unit: UnitName(name)})
		}
	}
	return units
}

// UnitName returns the full name of the systemd unit for an agent type.
func UnitName(agentType string) string {
	if slices.Contains([]string{".service", ".socket", ".mount", ".timer", ".path", ".target"}, path.Ext(agentType)) {
		return agentType
	}
	return agentType + ".service"
}

// primitives returns the configured primitives, with one instance for each cloned primitive.
func primitives(c *model.Cluster) []*model.Resource {
	var list []*model.Resource
	seen := map[string]bool{}
	for _, r := range c.All {
		if id := r.ConfiguredID(); r.Kind == model.Primitive && !r.Removed && !seen[id] {
			seen[id] = true
			list = append(list, r)
		}
	}
	return list
}

// locationIndex holds the location constraints that apply to all roles, by top-level resource.
type locationIndex struct {
	symmetric bool
	byTop     map[*model.Resource][]*model.Location
}

func indexLocations(c *model.Cluster) locationIndex {
	index := locationIndex{c.Config.Symmetric, map[*model.Resource][]*model.Location{}}
	for _, l := range c.Locations() {
		if l.Resource != nil && l.Role != model.RolePromoted {
			index.byTop[l.Resource.Top()] = append(index.byTop[l.Resource.Top()], l)
		}
	}
	return index
}

// allows reports whether the location constraints let r run on n.
func (x locationIndex) allows(r *model.Resource, n *model.Node) bool {
	allowed := x.symmetric
	for _, l := range x.byTop[r.Top()] {
		for _, s := range l.Nodes {
			if s.Node == n && s.Score <= -model.Infinity && (l.Resource == r || r.Within(l.Resource)) {
				return false
			}
			allowed = allowed || s.Node == n && s.Score >= 0
		}
	}
	return allowed
}
