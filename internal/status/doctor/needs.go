package doctor

import (
	"path"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// Needs lists what the resources require of one node. The node checks only these items.
type Needs struct {
	Agents      []AgentNeed
	Programs    []ProgramNeed
	Secrets     []api.ResourceFact // parameters whose values are stored with cibsecret
	Units       []api.UnitFact     // units that must not be enabled; one that is not Exact can be a pattern
	Startable   []api.UnitFact     // units that must not be masked
	Files       []api.FileFact
	Mounts      []api.MountFact // file systems that must not be mounted at boot
	VirtualIPs  []VirtualIP
	Standby     bool     // the node is in standby
	Disabled    []string // the disabled resources
	mountPoints []string // of all Filesystem resources
	addresses   []string // of all virtual IP resources
}

// AgentNeed identifies an agent that must be installed for a resource.
type AgentNeed struct {
	Resource string
	Agent    metadata.Name
}

// ProgramNeed lists programs of which one must be installed for a resource. A name without a slash is searched in the
// agents' PATH.
type ProgramNeed struct {
	Resource     string
	Alternatives []string
}

// VirtualIP is the address of an IPaddr2 resource. It must not be configured on more than one host.
type VirtualIP struct {
	Resource string
	ActiveOn []string // the nodes on which the cluster runs the resource
	// AwaitsInterface is true if a resource that starts earlier, and does not run on the node, may create the interface.
	AwaitsInterface bool
	builtin.Address
}

// NeedsOf returns the agents, files and other prerequisites of the resources that may run on a cluster node.
func NeedsOf(c *model.Cluster, node string) Needs {
	var needs Needs
	n := c.Node(node)
	if n == nil {
		return needs
	}
	needs.Standby = value.True(n.Attributes.Get("standby")) // the model sets Standby only for a node that has a status
	deps := readDependencies(c)
	placement := placementOf(c, deps)
	for _, r := range primitives(c) {
		params := c.Params(r, n)
		if dir := mountPoint(r, params); dir != "" {
			needs.mountPoints = append(needs.mountPoints, dir)
		}
		if address, ok := addressOf(r, params); ok {
			needs.addresses = append(needs.addresses, address.String())
		}
		managed := isManagedOn(c, r, n) && !value.True(n.Attributes.Get("maintenance"))
		switch {
		case r.IsRemoteConnection || !placement.allows(r, n):
		case !r.InBundle():
			needs.addResource(r, params, managed)
		case managed && r.Parent.Kind == model.Bundle && r == r.Parent.Replicas[0].Container:
			needs.Programs = append(needs.Programs, ProgramNeed{r.Parent.ID, []string{r.Type}}) // podman or docker
			if r.TargetRole == model.RoleStopped {
				needs.Disabled = append(needs.Disabled, r.Parent.ID)
			}
		}
	}
	for i, ip := range needs.VirtualIPs {
		needs.VirtualIPs[i].AwaitsInterface = slices.ContainsFunc(reachable(c.Find(ip.Resource), deps.after), func(d dependency) bool {
			isHere := func(r *model.Resource) bool { return r.ConfiguredID() == d.on.ConfiguredID() }
			return mayProvideInterface(d.on) && !slices.ContainsFunc(n.Active, isHere)
		})
	}
	needs.Files = slices.DeleteFunc(needs.Files, func(f api.FileFact) bool { return needs.IsVolatile(f.Path) })
	needs.Programs = slices.DeleteFunc(needs.Programs, func(p ProgramNeed) bool { return needs.IsVolatile(p.Alternatives[0]) })
	return needs
}

// mayProvideInterface reports whether r may add an interface or a network to its node, as a VLAN, a tunnel or an address does.
func mayProvideInterface(r *model.Resource) bool {
	return !r.IsFenceDevice && !r.IsCheck() && !r.Has(trait.Storage|trait.WebServer|trait.Inert) && r.Agent() != trait.PostgreSQL
}

// addResource adds the prerequisites of r. If the cluster does not manage r, the administrator may be replacing its
// software, so its programs and units are omitted.
func (n *Needs) addResource(r *model.Resource, params option.Values, managed bool) {
	id := r.ConfiguredID()
	n.Agents = append(n.Agents, AgentNeed{id, agentOf(r)})
	if r.TargetRole == model.RoleStopped {
		n.Disabled = append(n.Disabled, id)
	}
	programs, programParameter := programsOf(r, params)
	if r.Managed {
		n.Units = append(n.Units, CompetingUnits(r, params)...)
	}
	if managed && len(programs) > 0 {
		n.Programs = append(n.Programs, ProgramNeed{id, programs})
	}
	if managed && (r.Class == "systemd" || r.Class == "service") {
		n.Startable = append(n.Startable, api.UnitFact{Resource: id, Unit: unitname.Full(r.Type), Exact: true})
	}
	if dir := mountPoint(r, params); dir != "" && r.Managed && !isCloned(r) {
		n.Mounts = append(n.Mounts, api.MountFact{Resource: id, Device: params.Get("device"), Directory: dir, Exclusive: isExclusive(params)})
	}
	for _, p := range params {
		if p.Value == redact.StashedValue {
			n.Secrets = append(n.Secrets, api.ResourceFact{Resource: id, Name: p.Name})
		} else if namesStaticFile(p.Name, p.Value) && p.Name != programParameter {
			n.Files = append(n.Files, api.FileFact{Resource: id, Parameter: p.Name, Path: path.Clean(p.Value)})
		}
	}
	if builtin.Has(r.Class, r.Provider, r.Type) && !isCloned(r) {
		if a, err := builtin.ParseAddress(params.Map()); err == nil && a.NeedsAgent == "" && a.Namespace == "" && !a.LVS {
			ip := VirtualIP{Resource: id, Address: a}
			for _, node := range r.RunningOn {
				ip.ActiveOn = append(ip.ActiveOn, node.Name)
			}
			n.VirtualIPs = append(n.VirtualIPs, ip)
		}
	}
}

// volatileDirs lists the directories with files that are expected to differ between nodes.
var volatileDirs = []string{"/dev", "/proc", "/run", "/sys", "/tmp", "/var/lock", "/var/log", "/var/run", "/var/tmp"}

// IsVolatile reports whether a file is runtime state, or is on a file system that the cluster mounts.
func (n Needs) IsVolatile(file string) bool {
	contains := func(dir string) bool { return file == dir || strings.HasPrefix(file, dir+"/") }
	return slices.ContainsFunc(volatileDirs, contains) || slices.ContainsFunc(n.mountPoints, contains)
}

// MountPoints returns the directories on which the cluster mounts file systems.
func (n Needs) MountPoints() []string { return n.mountPoints }

// Addresses returns the addresses of all virtual IP resources.
func (n Needs) Addresses() []string { return n.addresses }

// MentionsMount reports whether a text contains the mount point of a file system that the cluster mounts.
func (n Needs) MentionsMount(text string) bool {
	return slices.ContainsFunc(n.mountPoints, func(dir string) bool { return strings.Contains(text, dir) })
}

// namesStaticFile reports whether a parameter is the path of a file that the service does not write.
func namesStaticFile(name, value string) bool {
	written := func(word string) bool { return strings.Contains(strings.ToLower(name), word) }
	return path.IsAbs(value) && !strings.Contains(value, " -") && !redact.IsSecret(name, value) &&
		!slices.ContainsFunc([]string{"pid", "log", "sock", "state", "lock", "dir", "device", "html", "lease"}, written)
}

func unitsOf(r *model.Resource) []api.UnitFact {
	if r.Class == "systemd" || r.Class == "service" || r.Class == "lsb" {
		return []api.UnitFact{{Resource: r.ConfiguredID(), Unit: unitname.Full(r.Type), Exact: true}}
	}
	var units []api.UnitFact
	for _, name := range r.Agent().Details().Units {
		units = append(units, api.UnitFact{Resource: r.ConfiguredID(), Unit: unitname.Full(name)})
	}
	return units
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
