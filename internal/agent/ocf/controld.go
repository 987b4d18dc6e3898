package ocf

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/value"
)

// controld returns the agent for dlm_controld, the daemon of the distributed lock manager (DLM). GFS2, OCFS2 and
// lvmlockd depend on it.
//
// If the kernel still has lockspaces but the daemon is not running, only a reboot recovers the node. The agent then
// reports a failure and leaves fencing to the cluster.
func controld() agent {
	return agent{describeControld, map[string]action{
		"start": controldStart, "stop": controldStop, "monitor": controldMonitor, "validate-all": controldValidate,
	}}
}

func describeControld(*Call) meta {
	return meta{short: "DLM Agent for cluster file systems",
		long: "Runs dlm_controld, the daemon of the distributed lock manager. Configure it as a clone, because GFS2, OCFS2 and lvmlockd need it on every " +
			"node that they run on. Working fencing is required, because the locks of a lost node are released only after it has been fenced.",
		params: []param{
			{name: "args", kind: "string", value: withDefault("-s 0"),
				short: "Daemon options", long: "Command-line options for the daemon. They can also be set in dlm.conf(5)."},
			{name: "daemon", group: "daemon", kind: "string", value: withDefault("dlm_controld"),
				short: "Daemon", long: "Name of the program to run."},
			{name: "allow_stonith_disabled", kind: "string", value: withDefault("false"),
				short: "Start without fencing (older name)", long: "Former name of the allow_fencing_disabled parameter."},
			{name: "allow_fencing_disabled", kind: "string", value: withDefault("false"), short: "Start without fencing",
				long: "Whether to start if fencing is disabled. Without fencing, anything that needs the locks of a lost node hangs."},
		},
		actions: []op{
			{name: "start", timeout: "90s"}, {name: "stop", timeout: "100s"},
			{name: "monitor", timeout: "20s", interval: "10s", depth: "0", delay: "0s"},
			{name: "meta-data", timeout: "5s"}, {name: "validate-all", timeout: "30s", depth: "0"},
		}}
}

// Kernel interfaces of the DLM. lockspaces contains one directory for each lockspace.
const (
	configFS   = "/sys/kernel/config"
	dlmConfig  = configFS + "/dlm"
	lockspaces = "/sys/kernel/dlm"
)

// controldPollInterval is the polling interval while the daemon starts or stops.
const controldPollInterval = 250 * time.Millisecond

func (c *Call) lockDaemon() string { return c.param("daemon", "dlm_controld") }

// lockDaemons returns the PIDs of the running DLM daemons. It excludes the daemon's helper child process, which must
// not be signaled because the daemon needs it to request fencing.
func (c *Call) lockDaemons() (list []int) {
	name := c.lockDaemon()
	parents := map[int]int{}
	files, _ := filepath.Glob(c.Root.Join("/proc/[0-9]*/stat"))
	for _, file := range files {
		text, _ := os.ReadFile(file) // the process may have exited
		pid, rest, _ := strings.Cut(string(text), " (")
		comm, rest, _ := strings.Cut(rest, ") ")
		state := strings.Fields(rest)
		if n, err := strconv.Atoi(pid); err == nil && comm == name[:min(len(name), 15)] && len(state) > 1 && state[0] != "Z" {
			parents[n], _ = strconv.Atoi(state[1])
		}
	}
	for pid, parent := range parents {
		if _, isHelper := parents[parent]; !isHelper {
			list = append(list, pid)
		}
	}
	return list
}

// heldLockspaces returns a comma-separated list of the lockspaces in the kernel.
func (c *Call) heldLockspaces() string {
	dirs, _ := os.ReadDir(c.Root.Join(lockspaces)) // the directory is missing if the dlm module is not loaded
	var names []string
	for _, d := range dirs {
		names = append(names, d.Name())
	}
	return strings.Join(names, ", ")
}

func controldMonitor(ctx context.Context, c *Call) int {
	if status := controldValidate(ctx, c); status != success {
		return status
	}
	if len(c.lockDaemons()) == 0 {
		if held := c.heldLockspaces(); held != "" {
			c.exitReason("%s is not running, but the kernel still has the lockspaces %s. This node has to be restarted", c.lockDaemon(), held)
			return errGeneric
		}
		return notRunning
	}
	if out, _ := c.Exec(ctx, "dlm_tool", "status", "-v"); strings.Contains(out, "stateful_merge_wait=1") {
		c.exitReason("the lock manager is blocked because partitions merged while both had lock state (stateful merge). The " +
			"nodes of one partition have to be restarted")
		return errGeneric
	}
	return success
}

func controldStart(ctx context.Context, c *Call) int {
	if status := controldMonitor(ctx, c); status != notRunning {
		return status
	}
	if status := c.requireFencing(ctx); status != success {
		return status
	}
	if !c.loadDLMModule(ctx) {
		c.exitReason("this kernel has no distributed lock manager: %s does not exist after 'modprobe dlm'. Install the extra kernel modules package", dlmConfig)
		return errInstalled
	}
	if err := os.MkdirAll(c.Root.Join("/run/cluster"), 0o755); err != nil {
		c.exitReason("cannot create /run/cluster: %v", err)
		return errGeneric
	}
	if out, status := c.Exec(ctx, c.lockDaemon(), strings.Fields(c.param("args", "-s 0"))...); status == noProgram {
		c.exitReason("%s is not installed. Install the dlm-controld or dlm package", c.lockDaemon())
		return errInstalled
	} else if status != 0 {
		c.exitReason("failed to start %s: %s", c.lockDaemon(), strings.TrimSpace(out))
		return errGeneric
	}
	// The daemon is ready once it has configured the node addresses in the kernel.
	for ctx.Err() == nil {
		c.Sleep(ctx, controldPollInterval)
		if status := controldMonitor(ctx, c); status != success {
			return status
		}
		if c.kernelHasNodeAddresses() {
			return success
		}
	}
	return errGeneric
}

// kernelHasNodeAddresses reports whether at least one node address is configured in the kernel's DLM.
func (c *Call) kernelHasNodeAddresses() bool {
	lists, _ := filepath.Glob(c.Root.Join(dlmConfig + "/cluster/comms/*/addr_list"))
	return slices.ContainsFunc(lists, func(file string) bool {
		text, err := os.ReadFile(file)
		return err == nil && len(text) > 0
	})
}

// requireFencing returns errConfigured if fencing is disabled, unless the resource's parameters allow that.
func (c *Call) requireFencing(ctx context.Context) int {
	if builtin.OCFTrue(c.param("allow_fencing_disabled", c.param("allow_stonith_disabled", "false"))) {
		return success
	}
	for _, name := range []string{"fencing-enabled", "stonith-enabled"} { // the newer name takes precedence
		text, _ := c.Tool(ctx, "crm_attribute", "--type=crm_config", "--name="+name, "--query", "--quiet", "--default=unset")
		enabled, set := value.Bool(strings.TrimSpace(text))
		if set && !enabled {
			c.exitReason("the lock manager requires fencing, which is disabled. Set %s to true", name)
			return errConfigured
		}
		if set {
			break
		}
	}
	return success
}

// loadDLMModule loads the dlm kernel module if necessary and reports whether the DLM is available.
func (c *Call) loadDLMModule(ctx context.Context) bool {
	exists := func(name string) bool {
		_, err := os.Stat(c.Root.Join(name))
		return err == nil
	}
	if exists(dlmConfig) {
		return true
	}
	if !exists(configFS) {
		c.Exec(ctx, "modprobe", "configfs")
	}
	c.Exec(ctx, "mount", "-t", "configfs", "none", configFS) // fails harmlessly if already mounted
	c.Exec(ctx, "modprobe", "dlm")
	return exists(dlmConfig)
}

func controldStop(ctx context.Context, c *Call) int {
	status := controldMonitor(ctx, c)
	if status == notRunning {
		return success
	}
	for _, pid := range c.lockDaemons() {
		_ = unix.Kill(pid, unix.SIGTERM) // the process may already have exited
	}
	for reported := false; len(c.lockDaemons()) > 0; c.Sleep(ctx, controldPollInterval) {
		if ctx.Err() != nil {
			return errGeneric
		}
		if held := c.heldLockspaces(); held != "" && !reported {
			reported = true
			c.exitReason("%s cannot stop while the lockspaces %s are in use. See 'dlm_tool ls'", c.lockDaemon(), held)
		}
	}
	if status = controldMonitor(ctx, c); status == notRunning {
		return success
	}
	return errGeneric
}

func controldValidate(_ context.Context, c *Call) int {
	if builtin.OCFTrue(c.param("CRM_meta_globally_unique", "false")) {
		c.exitReason("the clone must not have globally-unique=true, because a node can run only one lock manager")
		return errConfigured
	}
	return success
}
