package runner

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// If a container's command is "/usr/sbin/gpcsd remote", the host's gpcs binaries are mounted into it at start, so
// images do not need to include them. The mounts are not added to the resource's parameters, because those are compared
// with the operation history.

const (
	// pacemakerRemoted is the default command of a bundle's containers. gpcsdRemote replaces it if the image does not
	// contain that program.
	pacemakerRemoted = "/usr/sbin/pacemaker-remoted"
	gpcsdRemote      = paths.DaemonProgram + " remote"

	// debugLogEnv makes ocf-shellfuncs also write its log to standard error. The agents log the container engine's
	// error messages there.
	debugLogEnv = "HA_DEBUGLOG=/dev/stderr"

	// logsTimeout limits how long the container engine may take to print a container's log.
	logsTimeout = 5 * time.Second
)

// isContainer reports whether the resource uses the podman or docker agent.
func (r Request) isContainer() bool {
	return trait.Agent{Standard: r.Rsc.Class, Provider: r.Rsc.Provider, Type: r.Rsc.Type}.Has(trait.Container)
}

// startContainer starts a container by calling run, which runs the agent. If the image lacks pacemaker-remoted, it
// retries with gpcsd. On failure, it adds the engine's error or the container's last log line to the exit reason.
func (r *Runner) startContainer(ctx context.Context, req Request, run func(req Request, env ...string) ophistory.Outcome) ophistory.Outcome {
	key := paths.Root("").PacemakerAuthkey()
	if _, err := os.Stat(r.opts.Root.Join(key)); err != nil && strings.Contains(req.params()["run_opts"], "-v "+key+":") {
		// docker would create a directory in place of the missing file.
		return notInstalled("%s is missing on this node. The cluster needs this key to connect to its containers. Copy it from another node", key)
	}
	out := run(r.withDaemonMounts(req), debugLogEnv)
	if req.params()["run_cmd"] == pacemakerRemoted && lacksDaemon(out) {
		r.log.Info("container image has no pacemaker-remoted; running gpcsd remote instead", "rsc", req.Rsc.ID)
		out = run(r.withDaemonMounts(req.with("run_cmd", gpcsdRemote)), debugLogEnv)
	}
	if !isFailure(out) {
		return out
	}
	cause := engineError(out)
	if cause == "" && out.Status == cib.ExecDone {
		cause = r.lastLogLine(ctx, req)
	}
	out.Reason = strings.Join(slices.DeleteFunc([]string{out.Reason, cause}, func(s string) bool { return s == "" }), ": ")
	return out
}

// lastLogLine returns the last line of a container's log. It must be read now, because the stop removes the container.
func (r *Runner) lastLogLine(ctx context.Context, req Request) string {
	engine := r.systemProgram(req.Rsc.Type)
	if engine == "" {
		return ""
	}
	name := cmp.Or(req.params()["name"], strings.ReplaceAll(req.Rsc.ID, ":", "-"))
	out := r.run(ctx, command{rsc: req.Rsc.ID, action: "logs", path: engine, args: []string{"logs", "--tail", "1", name},
		env: r.ocfEnv(req), timeout: logsTimeout})
	return strings.TrimSpace(out.Stdout + out.Stderr)
}

func isFailure(out ophistory.Outcome) bool {
	return out.Status != cib.ExecDone || out.RC != ophistory.RCOK
}

// withDaemonMounts adds the options that gpcsd needs to run_opts if gpcsd is the container's command.
func (r *Runner) withDaemonMounts(req Request) Request {
	command, options := strings.Fields(req.params()["run_cmd"]), req.params()["run_opts"]
	if !slices.Contains(command, paths.DaemonProgram) {
		return req
	}
	for _, m := range [][2]string{
		{paths.Installation.Locate(paths.DaemonProgram), paths.DaemonProgram},
		{paths.Installation.Locate(paths.ToolProgram), paths.ToolProgram},
		{paths.Root("").OCFRoot(), paths.HostAgents},
	} {
		mapped := regexp.MustCompile(":" + regexp.QuoteMeta(m[1]) + `(:|\s|$)`).MatchString(options)
		if source, err := filepath.EvalSymlinks(r.opts.Root.Join(m[0])); err == nil && !mapped {
			options += " -v " + source + ":" + m[1] + ":ro"
		}
	}
	if !strings.Contains(options, "PCMK_remote_pid1") {
		options += " -e PCMK_remote_pid1=full" // gpcsd must prepare the container even if process 1 is another init
	}
	return req.with("run_opts", options)
}

// with returns a copy of the request in which the named parameter is set to text.
func (r Request) with(name, text string) Request {
	r.Attrs = slices.DeleteFunc(slices.Clone(r.Attrs), func(a value.Attr) bool { return a.Name == name })
	r.Attrs = append(r.Attrs, value.Attr{Name: name, Value: text})
	return r
}

// lacksDaemon reports whether a container failed to start because its image does not contain pacemaker-remoted.
func lacksDaemon(out ophistory.Outcome) bool {
	cause := strings.ToLower(engineError(out))
	return isFailure(out) && strings.Contains(cause, pacemakerRemoted) && (strings.Contains(cause, "not found") || strings.Contains(cause, "no such file"))
}

// engineErrorPattern matches an error message of podman or docker, either alone or within a line of the agent's log.
var engineErrorPattern = lazyregexp.Of(`(?m)\bError(?: response from daemon)?: (.*?)\s*$`)

// engineError returns the last error message from podman or docker in the agent's standard error, or "".
func engineError(out ophistory.Outcome) string {
	all := engineErrorPattern().FindAllStringSubmatch(out.Stderr, -1)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1][1]
}
