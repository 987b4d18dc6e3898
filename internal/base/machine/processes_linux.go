package machine

import (
	"bytes"
	"context"
	"os"
	"strconv"
	"strings"
	"syscall"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/smallfile"
)

func (local) Start(ctx context.Context, cmd *launch.Cmd) (Child, error) { return cmd, cmd.Start(ctx) }

func (local) Kill(pid int, signal syscall.Signal) error { return syscall.Kill(pid, signal) }

// Indexes of the fields of /proc/PID/stat that follow the command name. They begin with field 3 of proc_pid_stat(5).
const (
	statState     = 0
	statGroup     = 2
	statSession   = 3
	statThreads   = 17
	statStartTime = 19
)

func (local) Process(pid int) (Process, bool) {
	data, err := smallfile.Read("/proc/" + strconv.Itoa(pid) + "/stat")
	// The command name may contain spaces and parentheses.
	stat := strings.Fields(string(data[bytes.LastIndexByte(data, ')')+1:]))
	if err != nil || len(stat) <= statStartTime {
		return Process{}, false
	}
	p := Process{PID: pid, StartTime: stat[statStartTime], Exited: stat[statState] == "Z" && stat[statThreads] == "1"}
	p.Group, _ = strconv.Atoi(stat[statGroup]) // the kernel writes numbers
	p.Session, _ = strconv.Atoi(stat[statSession])
	return p, true
}

func (l local) AllProcesses() (list []Process, err error) {
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			if p, ok := l.Process(pid); ok {
				list = append(list, p)
			}
		}
	}
	return list, err
}
