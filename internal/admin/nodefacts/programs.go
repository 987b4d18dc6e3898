package nodefacts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/engine/alert"
	"gpcs/internal/status/doctor"
)

func (n Node) missingAgents(needs doctor.Needs) []api.ResourceFact {
	var missing []api.ResourceFact
	installed := map[metadata.Name]bool{}
	for _, a := range needs.Agents {
		if _, checked := installed[a.Agent]; !checked {
			installed[a.Agent] = catalog.Finder{Root: n.Root}.Installed(a.Agent)
		}
		if !installed[a.Agent] {
			missing = append(missing, api.ResourceFact{Resource: a.Resource, Name: a.Agent.String()})
		}
	}
	return missing
}

func (n Node) missingPrograms(needs doctor.Needs) []api.ResourceFact {
	var missing []api.ResourceFact
	for _, p := range needs.Programs {
		if !slices.ContainsFunc(p.Alternatives, func(name string) bool { return n.hasProgram(name) || n.leadsToMount(name, needs) }) {
			missing = append(missing, api.ResourceFact{Resource: p.Resource, Name: p.Alternatives[0]})
		}
	}
	return missing
}

func (n Node) missingAlertAgents() []api.ResourceFact {
	if n.CIB == nil {
		return nil
	}
	var missing []api.ResourceFact
	for _, a := range cib.ReadAlerts(n.CIB) {
		if a.Path != os.DevNull && !(alert.Target{Path: a.Path}).IsBuiltin() && !n.hasProgram(a.Path) { // /dev/null is the usual way to silence an alert
			missing = append(missing, api.ResourceFact{Resource: a.ID, Name: a.Path})
		}
	}
	return missing
}

// hasProgram reports whether an executable file exists. A name without a slash is searched in the agents' PATH.
func (n Node) hasProgram(name string) bool {
	dirs := []string{"/"}
	if !filepath.IsAbs(name) {
		dirs = filepath.SplitList(paths.AgentPath)
	}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		info, err := os.Stat(n.Root.Join(filepath.Join(dir, name)))
		return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
	})
}

// leadsToMount reports whether a file, or one of its parent directories, is a symbolic link into a file system that the
// cluster mounts. Such a link dangles on all nodes but one.
func (n Node) leadsToMount(file string, needs doctor.Needs) bool {
	for ; filepath.IsAbs(file) && file != "/"; file = filepath.Dir(file) {
		target, err := os.Readlink(n.Root.Join(file))
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(file), target)
		}
		if err == nil && needs.IsVolatile(strings.TrimSuffix(target, "/")) {
			return true
		}
	}
	return false
}

// agentFiles returns the digests of the OCF agents and init scripts that the resources use.
func (n Node) agentFiles(needs doctor.Needs, key []byte) (files []api.FileFact) {
	seen := map[metadata.Name]bool{}
	for _, a := range needs.Agents {
		path := map[string]string{"ocf": filepath.Join("/usr/lib/ocf/resource.d", a.Agent.Provider, a.Agent.Type),
			"lsb": filepath.Join("/etc/init.d", a.Agent.Type)}[a.Agent.Standard]
		if path == "" || seen[a.Agent] {
			continue
		}
		seen[a.Agent] = true
		if digest := n.inspectFile(path, needs, key).Digest; digest != "" {
			files = append(files, api.FileFact{Resource: a.Resource, Path: path, Digest: digest})
		}
	}
	return files
}
