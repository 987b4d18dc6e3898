package doctor

import (
	"path"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// This file classifies resources by the traits of their agents.

// programsOf returns the alternatives for the program that r runs, or nil if they are unknown. parameter is the name of
// the parameter that selects the program.
func programsOf(r *model.Resource, params option.Values) (alternatives []string, parameter string) {
	p := r.Agent().Details().Program
	words := strings.Fields(params.Get(p.Parameter))
	switch {
	case len(words) == 0:
		return p.Defaults, p.Parameter
	case strings.ContainsAny(words[0], `:$"'=`), !path.IsAbs(words[0]) && (strings.Contains(words[0], "/") || p.Defaults == nil):
		return nil, p.Parameter // only the agent or a shell can resolve the value
	case p.FallsBack:
		return append(words[:1], p.Defaults...), p.Parameter
	}
	return words[:1], p.Parameter
}

// isIntrusive reports whether a validation or probe of r has side effects. The doctor never runs them.
func isIntrusive(r *model.Resource) bool { return r.Provider == "booth" || r.Has(trait.Intrusive) }

// mayProvideFiles reports whether a dependent of r may need files, devices or a service that exist only while r runs.
func mayProvideFiles(r *model.Resource) bool {
	return !r.IsFenceDevice && !r.IsCheck() && !r.Has(trait.Network|trait.Inert)
}

func isAddress(r *model.Resource) bool { return r.Has(trait.VirtualIP) }

func isFilesystem(r *model.Resource) bool { return r.Agent() == trait.Filesystem }

func isDRBD(r *model.Resource) bool { return r.Has(trait.ReplicatedDevice) }

func isStorage(r *model.Resource) bool { return r.Has(trait.Storage) }

// isService reports whether r is an application, as opposed to an address, storage or a helper.
func isService(r *model.Resource) bool {
	return !r.IsCheck() && !r.Has(trait.Storage|trait.Network|trait.Support)
}

// usesDLM reports whether r cannot start without the distributed lock manager.
func usesDLM(c *model.Cluster, r *model.Resource) bool {
	params := c.Params(r, nil)
	return r.Has(trait.NeedsDLM) || isFilesystem(r) && params.Get("fstype") == "gfs2" && !strings.Contains(params.Get("options"), "lock_nolock")
}

// publishedAttribute returns the node attribute that r sets for use in rules, or "" if none is known.
func publishedAttribute(r *model.Resource, params option.Values) string {
	if r.Class != "ocf" {
		return ""
	}
	return r.Agent().NodeAttribute(r.ConfiguredID(), params.Get)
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
