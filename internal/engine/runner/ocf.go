package runner

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/version"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// runOCF runs an OCF agent, or its built-in replacement.
func (r *Runner) runOCF(ctx context.Context, req Request) ophistory.Outcome {
	if option.IsCheckAgent(req.Rsc.Class, req.Rsc.Provider, req.Rsc.Type) {
		return r.runCheckAction(ctx, req)
	}
	if hasBuiltin(req.Rsc) {
		return r.runAddress(ctx, req)
	}
	return r.runInstalledOCF(ctx, req)
}

func hasBuiltin(rsc graph.Resource) bool {
	return builtin.Has(rsc.Class, rsc.Provider, rsc.Type)
}

// runInstalledOCF runs the installed executable of an OCF agent.
func (r *Runner) runInstalledOCF(ctx context.Context, req Request) ophistory.Outcome {
	path, out := findAgent(ctx, req, r.findOCF)
	if path == "" {
		return out
	}
	run := func(req Request, env ...string) ophistory.Outcome {
		return r.run(ctx, command{rsc: req.Rsc.ID, action: req.Action, path: path, args: []string{req.Action},
			env: append(r.ocfEnv(req), env...), timeout: req.Timeout, abort: req.Abort, limited: req.IntervalMS == 0,
			callID: req.CallID, unkillable: req.Unkillable})
	}
	if req.isContainer() && req.Action == ophistory.Start {
		return r.startContainer(ctx, req, run)
	}
	return run(req)
}

// findOCF returns the executable of an OCF agent, or "" and the outcome of the action.
func (r *Runner) findOCF(req Request) (string, ophistory.Outcome) {
	path, _ := r.program(req.Rsc)
	if path == "" {
		return "", notInstalled("%q is not a valid agent name", req.Rsc.Provider+":"+req.Rsc.Type)
	}
	if _, err := os.Stat(path); err != nil {
		return "", notInstalled("agent ocf:%s:%s is not installed on this node (%s not found)", req.Rsc.Provider, req.Rsc.Type, path)
	}
	finder := catalog.Finder{Root: r.opts.Root}
	name := metadata.Name{Standard: req.Rsc.Class, Provider: req.Rsc.Provider, Type: req.Rsc.Type}
	if finder.IsOutdatedFor(name, func(param string) bool { return req.params()[param] != "" }) {
		var err error
		if path, err = finder.LinkBuiltinAgent(name.Type); err != nil {
			return "", failed("link the built-in agent %s: %v", name, err)
		}
	}
	return path, ophistory.Outcome{}
}

func (r Request) params() map[string]string {
	m := make(map[string]string, len(r.Attrs))
	for _, a := range r.Attrs {
		m[a.Name] = a.Value
	}
	return m
}

// program returns the path of a resource's agent executable; see catalog.Finder.Program.
func (r *Runner) program(rsc graph.Resource) (path string, missing error) {
	return catalog.Finder{Root: r.opts.Root}.Program(metadata.Name{Standard: rsc.Class, Provider: rsc.Provider, Type: rsc.Type})
}

func executable(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0
}

// ocfEnv returns the environment of an OCF 1.1 agent. It contains the standard variables, the parameters and meta
// attributes as OCF_RESKEY_NAME, and the variables that ocf-shellfuncs in resource-agents reads.
func (r *Runner) ocfEnv(req Request) []string {
	env := catalog.Environment("pacemaker-execd")
	set := func(name, value string) { env = append(env, name+"="+value) }
	set("OCF_ROOT", r.opts.Root.OCFRoot())
	set("OCF_RA_VERSION_MAJOR", "1")
	set("OCF_RA_VERSION_MINOR", "1")
	set("OCF_RESOURCE_INSTANCE", req.Rsc.ID)
	set("OCF_RESOURCE_TYPE", req.Rsc.Type)
	set("OCF_RESOURCE_PROVIDER", req.Rsc.Provider)
	set("OCF_EXIT_REASON_PREFIX", reasonPrefix)
	set("OCF_OUTPUT_FORMAT", "text")
	if dir := r.opts.Root.Join(stateDir); dir != stateDir {
		set("HA_RSCTMP", dir)
	}
	keys := req.params()
	defaults := map[string]string{
		"crm_feature_set": version.Features, "OCF_CHECK_LEVEL": "0",
		"CRM_meta_name": req.Action, "CRM_meta_on_node": r.opts.Node,
		// Agents recognize a probe by its interval of 0; see ocf_is_probe.
		"CRM_meta_interval": strconv.FormatInt(req.IntervalMS, 10),
		"CRM_meta_timeout":  strconv.FormatInt(req.Timeout.Milliseconds(), 10),
	}
	for k, v := range defaults {
		if _, ok := keys[k]; !ok {
			keys[k] = v
		}
	}
	for _, k := range slices.Sorted(maps.Keys(keys)) {
		switch {
		case k == "OCF_CHECK_LEVEL": // the only parameter passed without the OCF_RESKEY_ prefix
			set(k, keys[k])
		case strings.HasPrefix(k, "CRM_meta_"):
			set("OCF_RESKEY_"+strings.ReplaceAll(k, "-", "_"), keys[k])
		case !strings.ContainsAny(k, "=\x00"):
			set("OCF_RESKEY_"+k, keys[k])
		}
	}
	return env
}

// unimplemented returns the outcome for an action that a built-in agent does not support.
func unimplemented(action string) ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCUnimplemented, Reason: fmt.Sprintf("the agent does not implement the action %q", action)}
}
