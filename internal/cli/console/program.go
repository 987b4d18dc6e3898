package console

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/base/report"
)

// programTimeout is the maximum run time of an external program.
const programTimeout = 2 * time.Minute

// Program is an external program that a command needs, such as booth or systemctl. Name is the name of the software in
// messages, and Path is the executable.
type Program struct{ Name, Path string }

// Missing returns the "not installed" error message for the program.
func (f Program) Missing() string {
	return f.Name + " is not installed on this node: " + f.Path + " does not exist"
}

// Installed reports whether a program is installed on this node.
func (c *Call) Installed(f Program) bool {
	info, err := os.Stat(c.Root.Join(f.Path))
	return err == nil && info.Mode()&0o111 != 0
}

// RunProgram runs a program and returns its standard output, standard error and exit status. It returns an error only
// if the program could not be started, timed out or was canceled.
func (c *Call) RunProgram(ctx context.Context, f Program, args ...string) (out, errs string, code int, err error) {
	return c.runProgramIn(ctx, os.Environ(), f, args...)
}

// runProgramIn is like RunProgram, with the given environment.
func (c *Call) runProgramIn(ctx context.Context, env []string, f Program, args ...string) (out, errs string, code int, err error) {
	if !c.Installed(f) {
		return "", "", 0, errors.New(f.Missing())
	}
	ctx, cancel := context.WithTimeout(ctx, programTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.Root.Join(f.Path), args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = append(env, "LC_ALL=C")
	err = cmd.Run()
	var exit *exec.ExitError
	if errors.As(err, &exit) && ctx.Err() == nil {
		return stdout.String(), stderr.String(), exit.ExitCode(), nil
	}
	return stdout.String(), stderr.String(), 0, err
}

// ProgramOutput runs a program and returns its standard output. A non-zero exit status is an error, whose text is the
// program's output.
func (c *Call) ProgramOutput(ctx context.Context, f Program, args ...string) (out string, err error) {
	out, errs, code, err := c.RunProgram(ctx, f, args...)
	if err == nil && code != 0 {
		err = errors.New(Reason(out, errs))
	}
	return out, err
}

// Reason joins the standard error and the standard output of a failed program into one error message.
func Reason(out, errs string) string {
	return strings.TrimSpace(strings.TrimSpace(errs) + "\n" + strings.TrimSpace(out))
}

// Booth is the booth client, which the booth package installs.
var Booth = Program{Name: "booth", Path: "/usr/sbin/booth"}

var systemctl = Program{"systemd", "/usr/bin/systemctl"}

// ManageUnit tells systemd to start, stop, kill, enable or disable a unit. service is its name in messages. A unit that
// is not installed counts as stopped and disabled.
func (c *Call) ManageUnit(ctx context.Context, action, service, unit string) error {
	done := map[string]string{"start": "started", "stop": "stopped", "enable": "enabled", "disable": "disabled", "kill": "killed"}[action]
	if c.unitInstalled(unit) {
		_, err := c.ProgramOutput(ctx, systemctl, action, unit+".service")
		if err != nil && (action != "kill" || !c.unitIsDown(ctx, unit)) { // systemctl fails if there is no process to kill
			return Fail("Unable to %s %s: %v", action, service, err)
		}
	} else if action == "start" || action == "enable" {
		return Fail("Unable to %s %s: unit %s does not exist on this node, %s is not installed", action, service, unit, service)
	}
	c.Report(report.NewInfo("SERVICE_ACTION_SUCCEEDED", service+" "+done))
	return nil
}

// unitIsDown reports whether systemd confirms that a unit is not running.
func (c *Call) unitIsDown(ctx context.Context, unit string) bool {
	out, _, _, err := c.RunProgram(ctx, systemctl, "is-active", unit+".service")
	state := strings.TrimSpace(out)
	return err == nil && (state == "inactive" || state == "failed")
}

// unitInstalled reports whether a unit file, or the template of an instance, exists in one of systemd's unit
// directories.
func (c *Call) unitInstalled(unit string) bool {
	if name, _, template := strings.Cut(unit, "@"); template {
		unit = name + "@"
	}
	for _, dir := range c.Root.UnitDirs() {
		if _, err := os.Stat(filepath.Join(dir, unit+".service")); err == nil {
			return true
		}
	}
	return false
}

// UnitIs reports whether "systemctl is-active" or "systemctl is-enabled", as selected by query, succeeds for a unit. It
// returns false if the unit is not installed.
func (c *Call) UnitIs(ctx context.Context, query, unit string) bool {
	if !c.unitInstalled(unit) {
		return false
	}
	_, _, code, err := c.RunProgram(ctx, systemctl, query, unit+".service")
	return err == nil && code == 0
}
