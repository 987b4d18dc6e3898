package worker

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/cib/trait"
)

// This file reloads a web server that an OCF agent has started. It sends the signal itself, because "apachectl graceful" would start a
// server whose PID file it does not find, and because "nginx -s reload" does not tell whether the reload has worked.

// process is a process with the same view of the file systems as this one, and so is not in a container.
type process struct {
	pid, parent int
	isRoot      bool
	args        []string
}

func listProcesses() map[int]process {
	processes := map[int]process{}
	own, _ := os.Readlink("/proc/self/ns/mnt")
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		namespace, _ := os.Readlink(dir + "/ns/mnt") // all of these fail for a process that has exited
		status, _ := os.ReadFile(dir + "/status")
		line, _ := os.ReadFile(dir + "/cmdline")
		// nginx replaces its arguments by a title.
		p := process{args: strings.FieldsFunc(string(line), func(r rune) bool { return r == 0 || r == ' ' })}
		p.pid, _ = strconv.Atoi(filepath.Base(dir))
		for line := range strings.Lines(string(status)) {
			if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "PPid:" {
				p.parent, _ = strconv.Atoi(fields[1])
			} else if len(fields) > 1 && fields[0] == "Uid:" {
				p.isRoot = fields[1] == "0"
			}
		}
		if len(p.args) > 0 && (namespace == own || namespace == "") {
			processes[p.pid] = p
		}
	}
	return processes
}

// isServer reports whether a process is one of the server's that runs as root with the resource's configuration.
func (r *resource) isServer(p process) bool {
	if !p.isRoot || !slices.Contains(p.args, r.mainConfig()) || slices.Contains(p.args, "-t") {
		return false
	}
	if r.Server == trait.ServerNginx {
		return len(p.args) > 1 && p.args[0] == "nginx:" && p.args[1] == "master"
	}
	return p.args[0] == r.Program || slices.Contains(r.Defaults.Programs, filepath.Base(p.args[0]))
}

func childrenOf(pid int) (children []int) {
	for _, p := range listProcesses() {
		if p.parent == pid {
			children = append(children, p.pid)
		}
	}
	return children
}

// signalServer asks the main process for a graceful reload, and waits for its new workers. nginx starts none if it keeps its old
// configuration, and Apache exits.
func (r *resource) signalServer(ctx context.Context) error {
	const limit, interval = 15 * time.Second, 50 * time.Millisecond
	var mains []int
	processes := listProcesses()
	for _, p := range processes {
		if r.isServer(p) && !r.isServer(processes[p.parent]) {
			mains = append(mains, p.pid)
		}
	}
	if len(mains) != 1 {
		return fmt.Errorf("%d main processes of %s use %s instead of one, so none was reloaded", len(mains), r.Server, r.mainConfig())
	}
	signal, old := syscall.SIGHUP, childrenOf(mains[0])
	if r.Server == trait.ServerApache {
		signal = syscall.SIGUSR1
	}
	if err := syscall.Kill(mains[0], signal); err != nil {
		return fmt.Errorf("signal %s: %w", r.Server, err)
	}
	for deadline := time.Now().Add(limit); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(interval) {
		if slices.ContainsFunc(childrenOf(mains[0]), func(pid int) bool { return !slices.Contains(old, pid) }) {
			return nil
		}
	}
	return fmt.Errorf("%s has not accepted the new configuration, for example because a port is in use. See its error log", r.Server)
}
