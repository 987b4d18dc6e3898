package ocf

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/paths"
)

// Agent exit codes (OCF 1.1, section 5).
const (
	success          = 0
	errGeneric       = 1
	errArgs          = 2
	errUnimplemented = 3
	errPerm          = 4
	errInstalled     = 5
	errConfigured    = 6
	notRunning       = 7
	runningPromoted  = 8
)

// Program runs a command to completion and returns its output and exit status. The status is 127 if the command does
// not exist.
type Program func(ctx context.Context, name string, args ...string) (output string, status int)

// Call is one invocation of an agent.
type Call struct {
	Type   string            // such as "ping"
	Action string            // empty if no action was given
	Vars   map[string]string // the environment
	Root   paths.Root
	Host   string // host name, as printed by uname -n
	Stdout io.Writer
	Stderr io.Writer
	Tool   Program // runs Pacemaker tools
	Exec   Program // runs all other commands
	Sleep  func(context.Context, time.Duration) bool
	Now    func() time.Time
}

// param returns the named resource parameter, or value if the parameter is unset or empty.
func (c *Call) param(name, value string) string { return cmp.Or(c.Vars["OCF_RESKEY_"+name], value) }

// instance returns the resource ID, or a placeholder for use in metadata if there is none.
func (c *Call) instance() string { return cmp.Or(c.Vars["OCF_RESOURCE_INSTANCE"], "RESOURCE_ID") }

// isGloballyUnique reports whether the resource is an instance of a globally unique clone.
func (c *Call) isGloballyUnique() bool {
	return c.param("CRM_meta_globally_unique", "false") != "false"
}

// isProbe reports whether the current monitor is a probe rather than a recurring monitor.
func (c *Call) isProbe() bool { return c.param("CRM_meta_interval", "0") == "0" }

// checkLevel returns OCF_CHECK_LEVEL, the depth of a monitor or validation.
func (c *Call) checkLevel() string { return c.Vars["OCF_CHECK_LEVEL"] }

// runDir returns the directory that resource-agents calls HA_VARRUN.
func (c *Call) runDir() string { return c.Root.Join("/var/run") }

// stateFile returns the path of the file that marks the resource as started. This is the state parameter or, by
// default, a file named after the resource. Instances of an anonymous clone share one file.
func (c *Call) stateFile(prefix string) string {
	name := c.instance()
	if !c.isGloballyUnique() {
		name = cloneNumber().ReplaceAllString(name, "")
	}
	return c.param("state", filepath.Join(c.runDir(), prefix+"-"+name+".state"))
}

var cloneNumber = lazyregexp.Of(`:[0-9]+$`)

// logf writes a line to standard error, which the executor logs. level is an ocf_log level: debug, info, warn or err.
func (c *Call) logf(level, format string, args ...any) {
	label := cmp.Or(map[string]string{"warn": "WARNING", "err": "ERROR"}[level], strings.ToUpper(level))
	fmt.Fprintf(c.Stderr, "%s: %s\n", label, fmt.Sprintf(format, args...))
}

// exitReason prints the OCF exit reason, which the cluster status shows for a failed action.
func (c *Call) exitReason(format string, args ...any) {
	fmt.Fprintf(c.Stderr, "%s%s\n", cmp.Or(c.Vars["OCF_EXIT_REASON_PREFIX"], "ocf-exit-reason:"), fmt.Sprintf(format, args...))
}

// updateAttribute sets a node attribute with attrd_updater and returns its exit status. option is -v, or -B to set the
// dampening too.
func (c *Call) updateAttribute(ctx context.Context, name, option, value, dampen string, more ...string) int {
	args := append([]string{"-n", name, option, value, "-d", dampen}, more...)
	_, status := c.Tool(ctx, "attrd_updater", args...)
	return status
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// touch creates the named state file if it does not exist, and returns an OCF status.
func (c *Call) touch(name string) int {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o644)
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		c.exitReason("cannot write state file %s: %v", name, err)
		return errGeneric
	}
	return success
}

// writeState writes text to the named state file and returns an OCF status.
func (c *Call) writeState(name, text string) int {
	if err := os.WriteFile(name, []byte(text+"\n"), 0o644); err != nil {
		c.exitReason("cannot write state file: %v", err)
		return errGeneric
	}
	return success
}

// removeFile removes a file and ignores errors, because the file may not exist.
func removeFile(name string) { _ = os.Remove(name) }

// checkDirWritable checks that files can be created in the directory of the named file, and returns an OCF status.
func (c *Call) checkDirWritable(name string) int {
	f, err := os.CreateTemp(filepath.Dir(name), ".check-*")
	if err == nil {
		removeFile(f.Name())
		err = f.Close()
	}
	if err != nil {
		c.logf("err", "%s is not a writable directory", filepath.Dir(name))
		return errArgs
	}
	return success
}

// parseCount parses a non-negative integer.
func parseCount(s string) (int, bool) {
	n, err := strconv.Atoi(s)
	return n, err == nil && n >= 0
}
