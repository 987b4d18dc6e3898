package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/selinux"
	"gpcs/internal/cib/option"
)

// ErrRunsInDaemon is returned by Finder.Run for a check, which has no executable.
var ErrRunsInDaemon = errors.New("the agent " + option.CheckAgent +
	" is built into gpcsd, and only the cluster can run it")

// Outcome is the result of an agent action.
type Outcome struct {
	Code   int    // OCF exit code
	Output string // standard output followed by standard error
	Stderr string // the end of Output that the agent wrote to standard error; only Run sets it
}

// ExitReason returns the last exit reason that a failed action reported, or "" if there is none.
func (o Outcome) ExitReason() string {
	const prefix = "ocf-exit-reason:"
	i := strings.LastIndex(o.Stderr, prefix)
	if i < 0 || o.Code == 0 {
		return ""
	}
	line, _, _ := strings.Cut(o.Stderr[i+len(prefix):], "\n")
	return strings.TrimSpace(line)
}

// WithExitReason returns description, followed by the exit reason if there is one.
func (o Outcome) WithExitReason(description string) string {
	if reason := o.ExitReason(); reason != "" {
		return description + ": " + reason
	}
	return description
}

// codeNames maps OCF exit codes to their descriptions.
var codeNames = map[int]string{
	0: "ok", 1: "error", 2: "invalid parameter", 3: "unimplemented feature", 4: "insufficient privileges", 5: "not installed",
	6: "not configured", 7: "not running", 8: "promoted", 9: "promoted (failed)",
	190: "degraded", 191: "promoted (degraded)",
}

// CodeName returns the description of the exit code, such as "not running".
func (o Outcome) CodeName() string {
	if name, ok := codeNames[o.Code]; ok {
		return name
	}
	return fmt.Sprintf("OCF exit code %d", o.Code)
}

// Run runs one action of an OCF agent on this node, bypassing the cluster. env holds the resource's parameters as
// environment variables ("OCF_RESKEY_ip=..."). The agent is killed if it exceeds timeout.
func (f Finder) Run(ctx context.Context, name metadata.Name, action string, env []string, timeout time.Duration) (Outcome, error) {
	env, err := f.withSecrets(env)
	if err != nil {
		return Outcome{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd, err := f.command(name, env, action)
	if err != nil {
		if outcome, isBuiltin := validateInProcess(name, action, env); isBuiltin {
			return outcome, nil
		}
		if option.IsCheckAgent(name.Standard, name.Provider, name.Type) {
			return Outcome{}, ErrRunsInDaemon
		}
		return Outcome{}, err
	}
	cmd.Env = append(f.environ(name), env...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	defer selinux.LabelNewRunFiles(f.Root)()
	err = cmd.Run(ctx)
	code, exited := launch.ExitCode(err)
	outcome := Outcome{Code: code, Output: out.String() + errs.String(), Stderr: errs.String()}
	switch {
	case ctx.Err() == context.DeadlineExceeded:
		return outcome, fmt.Errorf("%s of %s did not finish within %s", action, name, timeout)
	case exited:
		return outcome, nil
	}
	return outcome, err
}
