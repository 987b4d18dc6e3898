package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/shebang"
	"gpcs/internal/base/version"
)

// ErrNotInstalled is returned if an agent is not installed.
var ErrNotInstalled = errors.New("no such agent")

// ErrTimeout is returned for an agent that does not exit in time.
var ErrTimeout = errors.New("did not finish")

// defaultTimeout is the default timeout of an agent's metadata and validation actions.
const defaultTimeout = 20 * time.Second

// Metadata returns the parsed metadata of an agent. The error wraps ErrNotInstalled, the agent's failure,
// metadata.ErrMetadata or metadata.ErrVersion.
func (f Finder) Metadata(ctx context.Context, name metadata.Name) (metadata.Agent, error) {
	switch name.Standard {
	case "lsb":
		return f.lsbMetadata(name)
	case "systemd":
		return f.unitMetadata(name)
	case "service":
		if a, err := f.unitMetadata(name); err == nil {
			return a, nil
		}
		return f.lsbMetadata(name)
	}
	text, err := f.queryMetadata(ctx, name)
	if err != nil {
		return metadata.Agent{}, err
	}
	meta, err := metadata.Parse(name, text)
	if err != nil {
		return meta, err
	}
	return f.withMissingParameters(name, meta)
}

// Raw returns an agent's metadata as the agent prints it. For a fence agent, it applies the same additions as
// Pacemaker; see completeFenceMetadata.
func (f Finder) Raw(ctx context.Context, name metadata.Name) ([]byte, error) {
	text, err := f.queryMetadata(ctx, name)
	if err == nil && name.IsStonith() {
		text = completeFenceMetadata(text)
	}
	return text, err
}

// queryMetadata returns the metadata XML that an OCF or fence agent prints.
func (f Finder) queryMetadata(ctx context.Context, name metadata.Name) ([]byte, error) {
	agent, err := f.find(name)
	if err != nil || agent.builtin != nil {
		return agent.builtin, err
	}
	args := []string{"meta-data"}
	if name.IsStonith() {
		args = []string{"-o", "metadata"}
	}
	return f.run(ctx, name, agent.path, args, nil, "")
}

// Installed reports whether the agent exists, either built in or on disk.
func (f Finder) Installed(name metadata.Name) bool {
	unit := func() bool { _, err := f.unitFile(name.Type); return err == nil }
	script := func() bool { return slices.Contains(f.lsb(), name.Type) }
	switch name.Standard {
	case "lsb":
		return script()
	case "systemd":
		return unit()
	case "service":
		return unit() || script()
	}
	_, err := f.find(name)
	return err == nil
}

// run runs an agent with the environment that OCF 1.1 specifies and returns its standard output. Standard error appears
// only in the returned error.
func (f Finder) run(ctx context.Context, name metadata.Name, path string, args, env []string, input string) ([]byte, error) {
	timeout := cmp.Or(f.Timeout, defaultTimeout)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := launch.Command(path, args...)
	cmd.Env = append(f.environ(name), env...)
	out, errs := bounded.Buffer{Limit: bounded.SmallFile}, bounded.Buffer{Limit: bounded.SmallFile}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &out, &errs
	err := machine.Run(ctx, machine.Or(f.Machine), cmd)
	if out.Exceeded || errs.Exceeded {
		return nil, fmt.Errorf("the output of %s is %w", path, bounded.TooLargeError{Limit: out.Limit})
	}
	if ctx.Err() == context.DeadlineExceeded {
		return nil, fmt.Errorf("%s %w within %s", strings.Join(append([]string{path}, args...), " "), ErrTimeout, timeout)
	}
	if problem := shebang.Diagnose(path); err != nil && problem != "" {
		err = fmt.Errorf("cannot run %s: %s", path, problem)
	}
	if err != nil {
		return out.Bytes, &runError{name: name, action: strings.Join(args, " "), output: strings.TrimSpace(string(errs.Bytes)), err: err}
	}
	return out.Bytes, nil
}

// environ returns the environment for an agent that is called directly rather than as a cluster resource.
func (f Finder) environ(name metadata.Name) []string {
	env := append([]string{"OCF_TRACE_FILE=/dev/stderr"}, Environment("crm_resource")...)
	env = append(env, "PCMK_logfacility=none", "HA_logfacility=none", "HA_LOGFACILITY=none", // agents log to stderr, which is shown to the user
		"OCF_ROOT="+f.Root.OCFRoot(), "OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1",
		"OCF_EXIT_REASON_PREFIX=ocf-exit-reason:", "OCF_OUTPUT_FORMAT=text", "OCF_RESKEY_crm_feature_set="+version.Features)
	if name.IsOCF() {
		env = append(env, "OCF_RESOURCE_TYPE="+name.Type, "OCF_RESOURCE_PROVIDER="+name.Provider)
	}
	return env
}

// runError describes a failed agent call.
type runError struct {
	name   metadata.Name
	action string
	output string // the agent's standard error
	err    error
}

func (e *runError) Error() string {
	text := fmt.Sprintf("%s of %s failed: %v", e.action, e.name, e.err)
	if e.output != "" {
		text += ": " + e.output
	}
	return text
}

func (e *runError) Unwrap() error { return e.err }

// Describe formats an error from Metadata the way pcs reports the corresponding crm_resource error.
func Describe(name metadata.Name, err error) string {
	var run *runError
	reason := err.Error()
	switch {
	case errors.Is(err, ErrNotInstalled):
		reason = "No such device or address"
	case errors.As(err, &run) && run.output != "":
		reason = run.output
	}
	return fmt.Sprintf("crm_resource: Metadata query for %s failed: %s, Error performing operation: No such object", name, strings.ReplaceAll(reason, "\n", ", "))
}
