package device

import (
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
	"gpcs/internal/base/machine"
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

// targetMemory is how long the record of an agent that may have cut off a node is kept. This node may have been cut off
// too, and then restarts its cluster services before its report has any effect.
const targetMemory = 5 * time.Minute

// agentDir holds one agentRecord per running agent. The file's name is the agent's PID, which is also its session ID.
func (r *Runner) agentDir() string { return filepath.Join(r.root.RunDir(), "fence-agents") }

// agentRecord describes a running agent to the next daemon. Its file has one line per field.
type agentRecord struct {
	// startTime is machine.Process.StartTime, which tells the agent from a later process with the same PID. If it is
	// empty, isAgentSession identifies the agent by its environment.
	startTime string
	// cutsOff is the node that the agent may cut off from its storage, or "".
	cutsOff string
	// began is the time at which the agent was started, in whole seconds.
	began time.Time
}

func (a agentRecord) encode() []byte {
	return fmt.Appendf(nil, "%s\n%s\n%d", a.startTime, a.cutsOff, a.began.Unix())
}

// readAgentRecord reads a record. Missing fields are empty, because the daemon may have been killed while writing it.
func readAgentRecord(path string) agentRecord {
	text, _ := os.ReadFile(path)
	startTime, rest, _ := strings.Cut(string(text), "\n")
	cutsOff, began, _ := strings.Cut(rest, "\n")
	seconds, _ := strconv.ParseInt(began, 10, 64)
	return agentRecord{startTime: startTime, cutsOff: cutsOff, began: time.Unix(seconds, 0)}
}

// runRecorded runs an agent in its own session. The agent gets its input only after it has been recorded,
// so an unrecorded agent does not know which device or node to act on. cutsOff is the node that the agent
// fences from its storage, or "".
func (r *Runner) runRecorded(ctx context.Context, cmd *launch.Cmd, input, cutsOff string) error {
	agentEnd, stdin, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdin.Close() // ends a blocked write
	cmd.Stdin = agentEnd
	agent, err := r.Machine.Start(ctx, cmd)
	agentEnd.Close()
	if err != nil {
		return err
	}
	recordPath := r.recordAgent(agent.PID(), cutsOff)
	defer func() {
		remove := func() { _ = os.Remove(recordPath) }
		if cutsOff != "" && ctx.Err() != nil { // the daemon may be exiting, and the next one has to report the agent
			time.AfterFunc(time.Minute, remove)
		} else {
			remove()
		}
	}()
	go func() {
		_, _ = io.WriteString(stdin, input) // an agent may exit without reading
		_ = stdin.Close()
	}()
	return agent.Wait(ctx)
}

// recordAgent writes the record of a running agent, and returns its path. It only logs a failure, because a full /run
// must not prevent fencing.
func (r *Runner) recordAgent(pid int, cutsOff string) (path string) {
	path = filepath.Join(r.agentDir(), strconv.Itoa(pid))
	process, _ := r.Machine.Process(pid)
	record := agentRecord{startTime: process.StartTime, cutsOff: cutsOff, began: time.Now()}
	err := errors.Join(os.MkdirAll(r.agentDir(), 0o700), os.WriteFile(path, record.encode(), 0o600))
	if err != nil {
		r.log.Warn("cannot record a running fence agent", "err", err)
	}
	return path
}

// KillOrphans kills the agents of an earlier daemon, with their children, and waits until they have exited. It must be
// called before this daemon runs any agent. It returns the nodes that those agents may have cut off from their storage.
func (r *Runner) KillOrphans() (targets []string) {
	entries, _ := os.ReadDir(r.agentDir()) // absent until the first agent runs
	for _, entry := range entries {
		path := filepath.Join(r.agentDir(), entry.Name())
		record := readAgentRecord(path)
		if record.cutsOff != "" && !slices.Contains(targets, record.cutsOff) {
			targets = append(targets, record.cutsOff)
		}
		if session, err := strconv.Atoi(entry.Name()); err == nil && r.isAgentSession(session, record.startTime) {
			r.log.Warn("killing a fence agent that outlived the previous daemon", "pid", session)
			if !r.killSession(session) {
				r.log.Error("a killed fence agent has not exited", "pid", session)
				continue // keep the record for the next start
			}
		}
		isRecent := time.Since(record.began).Abs() <= targetMemory // the time of day can jump backwards
		mustReportAgain := record.cutsOff != "" && isRecent
		if !mustReportAgain {
			_ = os.Remove(path) // a leftover record is checked again at the next start
		}
	}
	return targets
}

// isAgentSession reports whether a session still belongs to the recorded agent. Its ID may have been reused. The agent
// itself is recognized by its start time, and the children that it has left by their environment.
func (r *Runner) isAgentSession(session int, startTime string) bool {
	return slices.ContainsFunc(r.sessionProcesses(session), func(p machine.Process) bool {
		if p.PID == session && startTime != "" {
			return p.StartTime == startTime
		}
		environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.PID)) // the process may have exited
		return slices.Contains(strings.Split(string(environ), "\x00"), serviceVariable)
	})
}

// killSession kills all processes of a session and reports whether they exited in time.
func (r *Runner) killSession(session int) bool {
	deadline := time.Now().Add(orphanTimeout)
	for time.Now().Before(deadline) {
		running := r.sessionProcesses(session)
		if len(running) == 0 {
			return true
		}
		for _, p := range running {
			_ = r.Machine.Kill(p.PID, syscall.SIGKILL) // the next iteration checks whether it has exited
		}
		time.Sleep(minPollInterval)
	}
	return false
}

// sessionProcesses returns the processes of a session that have not exited.
func (r *Runner) sessionProcesses(session int) []machine.Process {
	all, _ := r.Machine.AllProcesses() // after an error, the list has the processes that could be read
	return slices.DeleteFunc(all, func(p machine.Process) bool { return p.Session != session || p.Exited })
}
