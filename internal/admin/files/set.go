// Package files decides which files belong to a resource, and which changes make them equal on two nodes. It does no I/O.
// DESIGN.md describes how its subpackages work together.
package files

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gpcs/internal/base/unitname"
	"gpcs/internal/cib"
	"gpcs/internal/cib/filepaths"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/doctor"
)

// Set describes the files of a resource on one node, and the service that reads them.
type Set struct {
	Resource string
	// Paths has the files and directories. For PostgreSQL, the node adds the configuration that it finds.
	Paths    []string
	Excludes []string // patterns of path.Match
	Mounts   []string // the mount points of the cluster's file systems
	// VirtualIPs has the addresses that the cluster can add to a node.
	VirtualIPs []string

	Server  trait.Server
	Unit    string // the systemd unit, or ""
	Config  string // the main configuration file, or "" for the server's default
	Program string // the server's program, or "" for the default
	// Defaults has the server's usual configuration files and programs.
	Defaults trait.Files
	IsActive bool     // the resource runs on the node
	Database Database // only for PostgreSQL
}

// Database holds the parameters that locate a PostgreSQL server.
type Database struct{ PGData, BinDir, User string }

// unitDirectory holds the units that an administrator writes.
const unitDirectory = "/etc/systemd/system"

// HasOnlyUnitFiles reports whether all paths are in systemd's directory.
func (s Set) HasOnlyUnitFiles() bool {
	return s.Server == "" && !slices.ContainsFunc(s.Paths, func(p string) bool { return !IsUnitFile(p) })
}

// IsUnitFile reports whether a path is in the directory of the units that an administrator writes.
func IsUnitFile(name string) bool { return Contains(unitDirectory, name) }

// Contains reports whether name is dir or is below it. Both must be clean.
func Contains(dir, name string) bool {
	rest, hasPrefix := strings.CutPrefix(name, dir)
	return hasPrefix && (rest == "" || rest[0] == '/' || dir == "/")
}

// AnyContains reports whether one of dirs contains name.
func AnyContains(dirs []string, name string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return Contains(dir, name) })
}

// MayExist is a quick check of the configuration. If it returns false, SetsOn returns nothing.
func MayExist(doc *cib.Document) bool {
	read := option.NewReader(doc)
	return filepaths.Set(doc) != nil || slices.ContainsFunc(cib.AllPrimitives(doc), func(p *cib.Element) bool {
		merged, _ := read.Primitive(p)
		agent := cib.AgentOf(merged)
		return isUnit(agent) || agent.Details().Files.Server != ""
	})
}

func isUnit(a trait.Agent) bool { return a.Standard == "systemd" || a.Standard == "service" }

// Unpack returns the model for SetsOn. It removes the bans of "pcs resource ban" and "move" from doc, because such a node will run the
// resource again.
func Unpack(doc *cib.Document, now int64) (*model.Cluster, error) {
	if constraints := doc.Find("constraints"); constraints != nil {
		for _, e := range constraints.ChildElements() {
			if strings.HasPrefix(cib.ID(e), "cli-ban-") {
				constraints.RemoveChild(e)
			}
		}
	}
	return model.Unpack(doc, now)
}

// SetsOn returns the sets of the resources that have files and may run on a cluster node. c is the result of Unpack for doc.
func SetsOn(c *model.Cluster, doc *cib.Document, node string) (sets []Set) {
	needs, rules, n := doctor.NeedsOf(c, node), filepaths.Read(doc), c.Node(node)
	resources, active := map[string]*model.Resource{}, map[string]bool{}
	for _, r := range c.All {
		if id := r.ConfiguredID(); r.Kind == model.Primitive && !r.Removed {
			resources[id], active[id] = cmp.Or(resources[id], r), active[id] || slices.Contains(r.RunningOn, n)
		}
	}
	for _, need := range needs.Agents {
		r := resources[need.Resource]
		s := defaults(r.Agent(), c.Params(r, n))
		s.Resource, s.Mounts, s.IsActive = need.Resource, needs.MountPoints(), active[need.Resource]
		s.VirtualIPs = needs.Addresses()
		for _, rule := range rules {
			switch {
			case rule.Resource != s.Resource:
			case rule.Effect == filepaths.Exclude:
				s.Excludes = append(s.Excludes, rule.Path)
			case rule.Effect == filepaths.Include && checkIncluded(rule.Path) == nil:
				s.Paths = append(s.Paths, rule.Path)
			}
		}
		if s.Paths = outermost(s.Paths); len(s.Paths) > 0 || s.Server == trait.ServerPostgreSQL {
			sets = append(sets, s)
		}
	}
	return sets
}

// IsLeftRunning reports whether a node has stopped its cluster services under a resource. The rest of a saved status is outdated,
// for example after a power loss.
func IsLeftRunning(saved *cib.Document, node, resource string) bool {
	return slices.ContainsFunc(leftrunning.Stored(saved), func(r leftrunning.Record) bool {
		return r.Node == node && slices.ContainsFunc(r.IDs(), func(id string) bool { return model.BaseName(id) == resource })
	})
}

// defaults returns the set of an agent without the administrator's rules. No parameter adds a path, because the permission "write"
// suffices to set one.
func defaults(agent trait.Agent, params option.Values) Set {
	details := agent.Details()
	s := Set{Server: details.Files.Server, Defaults: details.Files, Config: params.Get(details.Files.ConfigParameter),
		Program: params.Get(details.Program.Parameter)}
	if s.Config == "" || AnyContains(details.Files.Paths, path.Clean(s.Config)) {
		s.Paths = slices.Clone(details.Files.Paths)
	}
	if s.Server == trait.ServerPostgreSQL {
		s.Database = Database{params.Get("pgdata"), params.Get("bindir"), cmp.Or(params.Get("system_user"), "postgres")}
	}
	if isUnit(agent) && !strings.Contains(agent.Type, "/") {
		s.Unit = unitname.Full(agent.Type)
		units := unitname.Files(s.Unit)
		if unitname.IsTimer(s.Unit) {
			units = append(units, unitname.Files(unitname.DefaultJob(s.Unit))...)
		}
		for _, unit := range units {
			s.Paths = append(s.Paths, unitDirectory+"/"+unit, unitDirectory+"/"+unit+".d")
		}
	}
	return s
}

// outermost returns the sorted paths that are not below another one.
func outermost(paths []string) (result []string) {
	for _, p := range slices.Sorted(slices.Values(paths)) {
		if !AnyContains(result, p) {
			result = append(result, p)
		}
	}
	return result
}
