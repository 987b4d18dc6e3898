package device

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/launch"
)

// A fence agent outlives a daemon that is killed. It could then switch off a node that has
// long since been fenced by another member and has rejoined. Each agent is therefore recorded
// in /run while it runs, and the next daemon kills it before it joins the cluster.

// serviceVariable is set in the environment of every fence agent.
// It makes agents disable their own timeouts and rely on the caller's.
const (
	serviceName     = "pacemaker-fenced"
	serviceVariable = "PCMK_service=" + serviceName
)

// orphanTimeout limits the wait for killed agents. A process that has not exited by then is stuck in
// the kernel, and its pending SIGKILL keeps it from running any more of its own code.
const orphanTimeout = 2 * time.Second

// agentDir holds one file per running agent. The name is the agent's PID, which is also its
// session ID. The content is its start time.
func (r *Runner) agentDir() string { return filepath.Join(r.root.RunDir(), "fence-agents") }

// runRecorded runs an agent in its own session. The agent gets its input only after it has been recorded,
// so an unrecorded agent does not know which device or node to act on.
func (r *Runner) runRecorded(ctx context.Context, cmd *launch.Cmd, input string) error {
	agentEnd, stdin, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdin.Close() // ends a blocked write
	cmd.Stdin = agentEnd
	err = cmd.Start(ctx)
	agentEnd.Close()
	if err != nil {
		return err
	}
	record := filepath.Join(r.agentDir(), strconv.Itoa(cmd.PID()))
	p, err := readProcess(cmd.PID())
	if err == nil {
		err = errors.Join(os.MkdirAll(r.agentDir(), 0o700), os.WriteFile(record, []byte(p.startTime), 0o600))
	}
	if err != nil { // a full /run must not prevent fencing
		r.log.Warn("cannot record a running fence agent", "err", err)
	}
	defer os.Remove(record)
	go func() {
		_, _ = io.WriteString(stdin, input) // an agent may exit without reading
		_ = stdin.Close()
	}()
	return cmd.Wait(ctx)
}

// KillOrphans kills the agents of an earlier daemon, with their children, and waits until they have exited.
// It must be called before this daemon runs any agent.
func (r *Runner) KillOrphans() {
	records, _ := os.ReadDir(r.agentDir()) // absent until the first agent runs
	for _, entry := range records {
		record := filepath.Join(r.agentDir(), entry.Name())
		startTime, _ := os.ReadFile(record) // if the start time is unreadable, isAgentSession identifies the agent by its environment
		if session, err := strconv.Atoi(entry.Name()); err == nil && isAgentSession(session, string(startTime)) {
			r.log.Warn("killing a fence agent that outlived the previous daemon", "pid", session)
			if !killSession(session) {
				r.log.Error("a killed fence agent has not exited", "pid", session)
				continue
			}
		}
		_ = os.Remove(record) // a leftover record is checked again at the next start
	}
}

// isAgentSession reports whether a session still belongs to the recorded agent. Its ID may have been reused.
func isAgentSession(session int, startTime string) bool {
	return slices.ContainsFunc(sessionProcesses(session), func(p process) bool {
		if p.pid == session && startTime != "" {
			return p.startTime == startTime
		}
		environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.pid)) // the process may have exited
		return slices.Contains(strings.Split(string(environ), "\x00"), serviceVariable)
	})
}

// killSession kills all processes of a session and reports whether they exited in time.
func killSession(session int) bool {
	for deadline := time.Now().Add(orphanTimeout); time.Now().Before(deadline); time.Sleep(firstPause) {
		running := sessionProcesses(session)
		if len(running) == 0 {
			return true
		}
		for _, p := range running {
			_ = syscall.Kill(p.pid, syscall.SIGKILL) // the next iteration checks whether it has exited
		}
	}
	return false
}

// process holds fields of /proc/PID/stat.
type process struct {
	pid, session int
	startTime    string // in clock ticks since boot
	zombie       bool
}

func readProcess(pid int) (process, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return process{}, err
	}
	const state, session, startTime = 0, 3, 19 // field indices, counted from the field after the command name
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= startTime {
		return process{}, fmt.Errorf("parse /proc/%d/stat: too few fields", pid)
	}
	p := process{pid: pid, startTime: fields[startTime], zombie: fields[state] == "Z"}
	p.session, err = strconv.Atoi(fields[session])
	return p, err
}

// sessionProcesses returns the processes of a session that have not exited.
func sessionProcesses(session int) []process {
	var found []process
	entries, _ := os.ReadDir("/proc") // on error, ReadDir still returns the entries that it has read
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if p, err := readProcess(pid); err == nil && p.session == session && !p.zombie {
			found = append(found, p)
		}
	}
	return found
}
