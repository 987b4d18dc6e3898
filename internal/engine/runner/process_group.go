package runner

import (
	"context"
	"errors"
	"slices"
	"syscall"

	"gpcs/internal/base/machine"
)

// process identifies an agent, which leads a process group. The start time guards against reused process ids. The zero
// value is not alive.
type process struct {
	on      machine.Processes
	pid     int
	started string
}

// findProcess returns the process that has an ID now. If it is gone, its start time is "0".
func findProcess(on machine.Processes, pid int) process {
	if found, ok := on.Process(pid); ok {
		return process{on, pid, found.StartTime}
	}
	return process{on, pid, "0"}
}

// alive reports whether the agent itself is still running.
func (p process) alive() bool {
	if p.pid <= 1 {
		return false
	}
	found, ok := p.on.Process(p.pid)
	return ok && found.StartTime == p.started && !found.Exited
}

// groupAlive reports whether any process of the agent's group is still running. Linux does not reuse the id of a
// process group that has members.
func (p process) groupAlive() bool {
	if p.pid <= 1 || errors.Is(p.on.Kill(-p.pid, 0), syscall.ESRCH) {
		return false
	}
	if found, ok := p.on.Process(p.pid); ok && found.StartTime != p.started {
		return false
	}
	all, err := p.on.AllProcesses()
	return err != nil || slices.ContainsFunc(all, func(other machine.Process) bool { return other.Group == p.pid && !other.Exited })
}

func (p process) signalGroup(signal syscall.Signal) {
	_ = p.on.Kill(-p.pid, signal) // the group may have just exited
}

// killGroup sends SIGTERM and then SIGKILL to the agent's process group, and reports whether the group has exited.
func (p process) killGroup() bool {
	if !p.groupAlive() {
		return true
	}
	p.signalGroup(syscall.SIGTERM)
	processPolling.PollFor(context.Background(), killGrace, func() bool { return !p.alive() })
	p.signalGroup(syscall.SIGKILL)
	return processPolling.PollFor(context.Background(), killTimeout, func() bool { return !p.groupAlive() })
}
