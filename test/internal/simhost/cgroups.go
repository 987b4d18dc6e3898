package simhost

import (
	"slices"
	"syscall"
)

// Daemonize creates a process in the cgroup of p that runs until it gets a signal. It stands for the service that a resource
// agent starts. If p has ended, the process is dead at once.
func (p *Process) Daemonize() *Process {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	service := p.Host.newProcess()
	service.cgroup = p.cgroup
	if p.info.Exited {
		service.exit(syscall.WaitStatus(syscall.SIGKILL))
	}
	return service
}

// CgroupProcesses returns the running agents of a resource, and the processes that its agents have created with Daemonize.
// Package runner uses it in place of the resource's cgroup.
func (p *Process) CgroupProcesses(rsc string) (pids []int) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	for pid, other := range p.Host.processes {
		if other.cgroup == rsc {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids
}
