package catalog

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/unitname"
)

// Finder locates and queries the agents under one root directory.
type Finder struct {
	Root paths.Root
	// Timeout limits an agent's metadata and validation actions. 0 selects a default.
	Timeout time.Duration
	// Machine runs the agents' metadata and validation actions.
	Machine machine.Machine
}

// Directories of fence agents and LSB init scripts.
const (
	fenceDir = "/usr/sbin"
	lsbDir   = "/etc/init.d"
)

func (f Finder) ocfDir() string { return filepath.Join(f.Root.OCFRoot(), "resource.d") }

// Standards returns the sorted names of the standards that have at least one agent, excluding stonith.
func (f Finder) Standards() []string {
	var names []string
	for _, s := range []struct {
		name string
		any  bool
	}{
		{"lsb", len(f.lsb()) > 0}, {"ocf", len(f.Providers()) > 0},
		{"service", len(f.lsb())+len(f.units()) > 0}, {"systemd", len(f.units()) > 0},
	} {
		if s.any {
			names = append(names, s.name)
		}
	}
	return names
}

// Providers returns the sorted names of the OCF providers.
func (f Finder) Providers() []string {
	var names []string
	for _, n := range builtinAgents() {
		if n.IsOCF() {
			names = append(names, n.Provider)
		}
	}
	for _, e := range readDir(f.ocfDir()) {
		if e.IsDir() || e.Type()&os.ModeSymlink != 0 {
			names = append(names, e.Name())
		}
	}
	return sorted(names)
}

// OCF returns the sorted types of a provider's agents.
func (f Finder) OCF(provider string) []string {
	names := programs(filepath.Join(f.ocfDir(), provider))
	for _, n := range builtinAgents() {
		if n.IsOCF() && n.Provider == provider {
			names = append(names, n.Type)
		}
	}
	return sorted(names)
}

// MissingPackage returns the name of the distribution package that provides an agent if none of that package's agents
// are installed. Otherwise it returns "".
func (f Finder) MissingPackage(name metadata.Name) string {
	switch {
	case name.IsOCF() && name.Provider == "heartbeat" && len(programs(filepath.Join(f.ocfDir(), name.Provider))) == 0:
		return "resource-agents"
	case name.IsStonith() && !slices.ContainsFunc(programs(f.Root.Join(fenceDir)), func(n string) bool {
		return strings.HasPrefix(n, "fence_") && n != builtin.WatchdogAgent // gpcs installs fence_watchdog itself
	}):
		return "fence-agents (Debian) or fence-agents-all (Fedora)"
	}
	return ""
}

// maxFileName is NAME_MAX of Linux.
const maxFileName = 255

// isFileName reports whether part, a component of an agent name, is a plain file name that cannot escape its directory.
func isFileName(part string) bool {
	return part != "" && part != "." && part != ".." && len(part) <= maxFileName && !strings.ContainsRune(part, '/')
}

// fenceTools lists the fence_* programs that are daemons or utilities, not fence agents.
var fenceTools = []string{"fence_ack_manual", "fence_check", "fence_kdump_send", "fence_node", "fence_nss_wrapper",
	"fence_sanlockd", "fence_tool", "fence_virtd", "fence_vmware_helper"}

// isFenceAgent reports whether a program in fenceDir may be run to get its metadata. The check matters because any user
// with read access can request metadata, and the directory also holds system administration commands.
func isFenceAgent(program string) bool {
	return strings.HasPrefix(program, "fence_") && !slices.Contains(fenceTools, program)
}

// Fence lists fence agents, sorted. It omits fence_legacy, which is Pacemaker's wrapper for other agents.
func (f Finder) Fence() []string {
	var names []string
	for _, n := range programs(f.Root.Join(fenceDir)) {
		if isFenceAgent(n) && n != "fence_legacy" {
			names = append(names, n)
		}
	}
	for _, n := range builtinAgents() {
		if n.IsStonith() {
			names = append(names, n.Type)
		}
	}
	return sorted(names)
}

func (f Finder) lsb() []string { return sorted(programs(f.Root.Join(lsbDir))) }

// units returns the agent types of the systemd units. Services have no suffix, so their templates end in "@".
func (f Finder) units() []string {
	var names []string
	for _, dir := range f.Root.UnitDirs() {
		for _, e := range readDir(dir) {
			if name, isListed := unitname.AgentType(e.Name()); isListed {
				names = append(names, name)
			}
		}
	}
	return sorted(names)
}

// Resources returns all agents except fence agents, sorted by name.
func (f Finder) Resources() []metadata.Name {
	var all []metadata.Name
	add := func(standard, provider string, types []string) {
		for _, t := range types {
			all = append(all, metadata.Name{Standard: standard, Provider: provider, Type: t})
		}
	}
	add("lsb", "", f.lsb())
	for _, p := range f.Providers() {
		add("ocf", p, f.OCF(p))
	}
	add("service", "", sorted(append(f.lsb(), f.units()...)))
	add("systemd", "", f.units())
	return all
}

// ByType returns the installed OCF agents whose type matches typ, ignoring case. If none is installed, it returns the
// matching built-in agents.
func (f Finder) ByType(typ string) []metadata.Name {
	var found, builtins []metadata.Name
	for _, p := range f.Providers() {
		for _, t := range f.OCF(p) {
			name := metadata.Name{Standard: "ocf", Provider: p, Type: t}
			if !strings.EqualFold(t, typ) {
				continue
			}
			if agent, _ := f.find(name); agent.builtin == nil {
				found = append(found, name)
			} else {
				builtins = append(builtins, name)
			}
		}
	}
	if found == nil {
		return builtins
	}
	return found
}

// programs returns the names of the executable, non-hidden files in dir.
func programs(dir string) []string {
	var names []string
	for _, e := range readDir(dir) {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		info, err := os.Stat(filepath.Join(dir, e.Name()))
		if err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			names = append(names, e.Name())
		}
	}
	return names
}

// readDir returns the entries of dir, or nil if dir cannot be read.
func readDir(dir string) []os.DirEntry {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	return entries
}

// sorted sorts names in byte order, as Pacemaker's tools do, and removes duplicates.
func sorted(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
