package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// archiver kills PostgreSQL's archiver to shorten a shutdown, and later the archive command that it has left running.
type archiver struct {
	*installation
	log       *Log
	processes *Processes
}

// file holds the process ID of the last archiver that kill has ended. That is also the ID of its process group.
func (a *archiver) file() string { return filepath.Join(a.Dir, "last-archiver") }

// kill kills the archiver, but not its command, which could leave a part of a file in the archive. The archiver reacts
// to no other signal while it runs a command. The control file still says "shut down" afterwards.
func (a *archiver) kill() {
	a.processes.signal(syscall.SIGKILL, func(p process) bool {
		if !strings.Contains(p.title, ": archiver") {
			return false
		}
		a.killCommand(0)
		// Without it, only the limit is lost.
		_, _ = editFile(a.file(), func(string) string { return strconv.Itoa(p.pid) })
		if log, err := a.log.Open(); err == nil {
			defer log.Close()
			fmt.Fprintln(log, "gpcs: the shutdown is complete; ending the archiver, "+
				"because the next primary archives the remaining files")
		}
		return true
	})
}

// killCommand kills the command of the last killed archiver if that was at least age ago. A command that hangs could
// otherwise read its file after the server has reused it.
func (a *archiver) killCommand(age time.Duration) {
	text, err := os.ReadFile(a.file())
	if err != nil || time.Since(modified(a.file())).Abs() < age {
		return
	}
	// The ID of a group is not reused while it has a member. After that, a process with the ID would lead the new
	// group.
	if group, _ := strconv.Atoi(string(text)); group > 1 && unix.Kill(group, 0) == unix.ESRCH {
		dirs, _ := filepath.Glob("/proc/[0-9]*")
		for _, dir := range dirs {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			if found, _ := unix.Getpgid(pid); found == group && a.processes.isWorkingDirOf(dir) {
				_ = syscall.Kill(-group, syscall.SIGKILL) // it may have exited
				break
			}
		}
	}
	_ = os.Remove(a.file()) // the next monitor tries again
}
