package catalog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/agent/ocf"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// builtinAgents returns the agents that ship with gpcs. They are available even if no agent package is installed.
func builtinAgents() []metadata.Name {
	names := []metadata.Name{metadata.Name(trait.IPaddr2),
		{Standard: "ocf", Provider: option.CheckProvider, Type: option.CheckType}}
	for provider, types := range paths.LinkedAgents() {
		for _, typ := range types {
			names = append(names, metadata.Name{Standard: "ocf", Provider: provider, Type: typ})
		}
	}
	for _, typ := range builtin.FenceAgents() {
		names = append(names, metadata.Name{Standard: "stonith", Type: typ})
	}
	return names
}

// builtinMetadata returns the metadata XML of an agent that ships with gpcs, or nil for any other agent.
func (f Finder) builtinMetadata(name metadata.Name) []byte {
	if name.IsOCF() && name.Provider == paths.OCFProvider && slices.Contains(paths.OCFAgents(), name.Type) {
		return []byte(ocf.Metadata(f.Root, name.Type))
	}
	if trait.Agent(name) == trait.PostgreSQL {
		return []byte(postgresql.Metadata)
	}
	if text := builtin.Metadata(name.Standard, name.Provider, name.Type); text != "" {
		return []byte(text)
	}
	return nil
}

// agentSource is the result of looking up an OCF or fence agent. Exactly one field is set.
type agentSource struct {
	path    string // path of the installed executable
	builtin []byte // metadata of the built-in agent, if no executable is installed
}

// find looks up an agent. It prefers the installed agent and falls back to the built-in one.
func (f Finder) find(name metadata.Name) (agentSource, error) {
	if name.IsStonith() && !isFenceAgent(name.Type) || strings.HasPrefix(name.Type, ".") {
		return agentSource{}, fmt.Errorf("%w: %s", ErrNotInstalled, name)
	}
	path, err := f.Program(name)
	if err == nil && !(name.IsStonith() && name.Type == builtin.WatchdogAgent) { // the cluster never runs the installed fence_watchdog
		return agentSource{path: path}, nil
	}
	if own := f.builtinMetadata(name); own != nil {
		return agentSource{builtin: own}, nil
	}
	return agentSource{}, err
}

// Program returns the path of an OCF or fence agent's executable, or "" if the name is invalid. The error wraps
// ErrNotInstalled if the file is missing or not executable.
func (f Finder) Program(name metadata.Name) (path string, err error) {
	dir, parts := f.ocfDir(), []string{name.Provider, name.Type}
	if name.IsStonith() {
		dir, parts = f.Root.Join(fenceDir), parts[1:]
	} else if paths.Installation != paths.DefaultPrefix && slices.Contains(paths.LinkedAgents()[name.Provider], name.Type) {
		dir, parts = f.Root.Join(paths.Installation.Locate(paths.Root("").OCFDir(name.Provider))), parts[1:]
	}
	for _, part := range parts {
		if !isFileName(part) {
			return "", fmt.Errorf("%w: %s", ErrNotInstalled, name)
		}
		dir = filepath.Join(dir, part)
	}
	if info, err := os.Stat(dir); err != nil || !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return dir, fmt.Errorf("%w: %s", ErrNotInstalled, name)
	}
	return dir, nil
}

// command returns the command that runs an agent. If an agent that links to gpcs is not installed or is outdated,
// the command runs gpcs with the agent's path as argv[0].
func (f Finder) command(name metadata.Name, env []string, args ...string) (*launch.Cmd, error) {
	path, err := f.Program(name)
	if f.IsOutdatedFor(name, func(param string) bool {
		return slices.ContainsFunc(env, func(pair string) bool { return strings.HasPrefix(pair, "OCF_RESKEY_"+param+"=") })
	}) {
		err = fmt.Errorf("%w: a recent release of %s", ErrNotInstalled, name)
	}
	if err == nil {
		return launch.Command(path, args...), nil
	}
	if !name.IsOCF() || !slices.Contains(paths.LinkedAgents()[name.Provider], name.Type) {
		return nil, err
	}
	self, selfErr := os.Executable()
	if selfErr != nil || !slices.Contains([]string{"gpcs", "gpcsd"}, filepath.Base(self)) {
		return nil, err
	}
	cmd := launch.Command(filepath.Join(filepath.Dir(self), "gpcs"), args...)
	cmd.Args[0] = path
	return cmd, nil
}

// validateInProcess implements the validate-all action of checks, and of IPaddr2 for hosts on which that agent is not
// installed. ok is false for all other agents and actions.
func validateInProcess(name metadata.Name, action string, env []string) (o Outcome, ok bool) {
	isCheck := option.IsCheckAgent(name.Standard, name.Provider, name.Type)
	if action != "validate-all" || !isCheck && !builtin.Has(name.Standard, name.Provider, name.Type) {
		return o, false
	}
	params := map[string]string{}
	for _, kv := range env {
		if param, value, _ := strings.Cut(kv, "="); strings.HasPrefix(param, "OCF_RESKEY_") {
			params[strings.TrimPrefix(param, "OCF_RESKEY_")] = value
		}
	}
	if isCheck {
		if _, err := builtin.ParseCheck(params); err != nil {
			return Outcome{Code: 6, Output: err.Error()}, true
		}
		return o, true
	}
	_, err := builtin.ParseAddress(params)
	switch {
	case errors.Is(err, builtin.ErrNoIP):
		return Outcome{Code: 6, Output: err.Error()}, true
	case err != nil:
		return Outcome{Code: 2, Output: err.Error()}, true
	}
	return o, true
}
