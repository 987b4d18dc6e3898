package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Processes finds the server's processes in /proc, and sends signals to them.
type Processes struct {
	*installation
	log *Log
}

// process is a process of the server.
type process struct {
	pid   int
	title string
}

// list returns the PostgreSQL processes whose working directory is the data directory. Unlike the PID file, that
// survives a full or failed disk, and is never out of date after a reboot.
func (t *Processes) list() (found []process) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		names, _ := filepath.Glob("/proc/[0-9]*")
		data, dataErr := os.Stat(t.DataDir)
		isOtherDir := func(cwd os.FileInfo) bool {
			return errors.Is(dataErr, os.ErrNotExist) || (dataErr == nil && !os.SameFile(cwd, data))
		}
		for _, dir := range names {
			target, _ := os.Readlink(dir + "/cwd") // fails for a process that has exited
			if target != t.DataDir && target != t.DataDir+" (deleted)" {
				continue
			}
			cwd, err := os.Stat(dir + "/cwd")
			hasSamePath := target == t.DataDir && err == nil
			if hasSamePath && isOtherDir(cwd) {
				continue // a container has the same path
			}
			name, _ := os.ReadFile(dir + "/comm")
			title, _ := os.ReadFile(dir + "/cmdline")
			pid, _ := strconv.Atoi(filepath.Base(dir))
			if string(name) == "postgres\n" || string(name) == "postmaster\n" {
				found = append(found, process{pid, string(title)})
			}
		}
		return nil
	})
	return found
}

// pidFile is the content of postmaster.pid.
type pidFile struct {
	pid             int
	port, socketDir string
	status          string // starting, ready, standby or stopping
}

func (t *Processes) readPIDFile() (f pidFile) {
	text, _ := os.ReadFile(t.inData("postmaster.pid")) // a missing file has no fields
	lines := append(strings.Split(string(text), "\n"), make([]string, 8)...)
	f.pid, _ = strconv.Atoi(lines[0])
	f.port, f.socketDir, f.status = lines[3], lines[4], strings.TrimSpace(lines[7])
	return f
}

// mainProcess returns the zero process if the server is not running.
func (t *Processes) mainProcess() process {
	pid := t.readPIDFile().pid
	for _, p := range t.list() {
		if p.pid == pid {
			return p
		}
	}
	return process{}
}

// postmaster returns the ID of the server's main process, or 0 if it is not running.
func (t *Processes) postmaster() int { return t.mainProcess().pid }

// IsRunning reports whether the server's main process is running.
func (t *Processes) IsRunning() bool { return t.postmaster() != 0 }

// runsReplacedProgram reports whether the executable of the running server has been replaced, as a package upgrade
// does.
func (t *Processes) runsReplacedProgram() bool {
	var program string
	_ = AsRoot(func() (err error) { // without the link, no upgrade is known
		program, err = os.Readlink(filepath.Join("/proc", strconv.Itoa(t.readPIDFile().pid), "exe"))
		return err
	})
	return strings.HasSuffix(program, " (deleted)")
}

// Exist reports whether any process of the server is left.
func (t *Processes) Exist() bool { return len(t.list()) > 0 }

// IsReceiving reports whether the server has a process that receives WAL.
func (t *Processes) IsReceiving() bool {
	return slices.ContainsFunc(t.list(), func(p process) bool { return strings.Contains(p.title, " walreceiver") })
}

// Port returns the port of the running server.
func (t *Processes) Port() (int64, error) { return strconv.ParseInt(t.readPIDFile().port, 10, 32) }

// reload makes a running server read its configuration.
func (t *Processes) reload() error {
	if pid := t.postmaster(); pid != 0 {
		return syscall.Kill(pid, syscall.SIGHUP)
	}
	return nil
}

// CheckAlive returns an error that names the cause if the server is not running.
func (t *Processes) CheckAlive() error {
	if !t.IsRunning() {
		return fmt.Errorf("PostgreSQL has stopped: %s", t.log.exitCause())
	}
	return nil
}

func (t *Processes) isStopping() bool { return t.readPIDFile().status == "stopping" }

// recoveryProgress returns the context switches of the processes that perform a recovery. A process that is running, or
// that waits for the disk, counts as making progress.
func (t *Processes) recoveryProgress() (progress string) {
	for _, p := range t.list() {
		if !strings.Contains(p.title, " startup") && !strings.Contains(p.title, " checkpointer") {
			continue
		}
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid)) // an unknown state counts as progress too
		if !regexp.MustCompile(`(?m)^State:\s+[STt]`).Match(status) {
			return time.Now().String()
		}
		progress += fmt.Sprint(p.pid, regexp.MustCompile(`ctxt_switches:.*`).FindAllString(string(status), -1))
	}
	return progress
}

// signal sends a signal to the processes of the server that match.
func (t *Processes) signal(sig syscall.Signal, matches func(process) bool) {
	for _, p := range t.list() {
		if matches(p) {
			_ = syscall.Kill(p.pid, sig) // it may have exited
		}
	}
}

// isWorkingDirOf reports whether the process with the given directory in /proc works in the data directory.
func (t *Processes) isWorkingDirOf(proc string) (isSame bool) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		isSame = IsSameDir(proc+"/cwd", t.DataDir)
		return nil
	})
	return isSame
}
