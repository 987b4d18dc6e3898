// Package unitname interprets the names of systemd units; see systemd.unit(5). It does no I/O.
package unitname

import (
	"path"
	"slices"
	"strings"
)

// The suffixes of the unit types that need a treatment of their own.
const (
	Service = ".service"
	Timer   = ".timer"
)

// listed has the suffixes of the units that Pacemaker lists as agents. Units of the other types can be resources too.
var (
	listed = []string{Service, Timer, ".socket", ".mount", ".path"}
	others = []string{".target", ".slice", ".device", ".automount", ".swap", ".scope"}
)

// Full returns the name of the unit for an agent type. A type without the suffix of a unit names a service.
func Full(agentType string) string {
	if suffix := path.Ext(agentType); slices.Contains(listed, suffix) || slices.Contains(others, suffix) {
		return agentType
	}
	return agentType + Service
}

// AgentType returns the shortest agent type for a unit file, and whether lists of agents show that file.
func AgentType(file string) (agentType string, isListed bool) {
	if short := strings.TrimSuffix(file, Service); Full(short) == file {
		return short, slices.Contains(listed, path.Ext(file))
	}
	return file, strings.HasSuffix(file, Service) // "backup.timer.service" needs its suffix
}

// Files returns the names of the files that can define a unit: its own name and, for an instance, its template's name.
func Files(unit string) []string {
	if prefix, _, isInstance := strings.Cut(unit, "@"); isInstance && prefix+"@"+path.Ext(unit) != unit {
		return []string{unit, prefix + "@" + path.Ext(unit)}
	}
	return []string{unit}
}

// IsTimer reports whether a unit or an agent type is a timer.
func IsTimer(name string) bool { return strings.HasSuffix(name, Timer) }

// DefaultJob returns the service that a timer starts, unless its setting Unit names another unit.
func DefaultJob(timer string) string { return strings.TrimSuffix(timer, Timer) + Service }
