// Package update runs the update command of a rolling reboot on this host.
//
// The update may replace gpcs and restart gpcsd, so gpcsd does not wait for it. It starts a supervisor process, which
// leaves gpcsd's session and systemd unit, runs the command, and stores the result. Any later gpcsd derives the state
// of the update from these files:
//
//	/run/gpcs/update-commands.json  the commands, and the jobs that may run them
//	/run/gpcs/update-run.json       the job and the supervisor of the latest update; written before the supervisor runs
//	/run/gpcs/update-result.json    its result; written by the supervisor after the command has exited
//	/var/lib/gpcs/update.log        its output
//
// The next release reads the files that this one has written, so fields may only be added. Only root can read the
// files, and a command is never written to a disk.
package update

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

func commandsFile(root paths.Root) string {
	return filepath.Join(root.RunDir(), "update-commands.json")
}
func runFile(root paths.Root) string    { return filepath.Join(root.RunDir(), "update-run.json") }
func resultFile(root paths.Root) string { return filepath.Join(root.RunDir(), "update-result.json") }

// run identifies an update that was started.
type run struct {
	Job string `json:"job"`
	// PID and StartTime identify the supervisor, which leads the session of the command.
	PID       int    `json:"pid"`
	StartTime string `json:"start_time"`
}

// result is the outcome of an update.
type result struct {
	Job   string `json:"job"`
	Error string `json:"error"` // empty if the update has succeeded
	// Output is the end of the output. The log may lack it, because a full disk is a common reason for a failure.
	Output string `json:"output"`
}

// Host runs the updates of one host, one at a time. It is safe for concurrent use.
type Host struct {
	machine machine.Machine
	root    paths.Root
	mu      sync.Mutex // guards commandsFile and runFile
}

// NewHost returns the Host whose files are under root.
func NewHost(m machine.Machine, root paths.Root) *Host { return &Host{machine: m, root: root} }

// Status is the state of the latest update since the host has booted. It is the zero value if there was none.
type Status struct {
	Job     string // ID of the job that started the update
	Running bool
	Failure error // why the update has failed; nil if it is running or has succeeded
}

// Succeeded reports whether the update of a job has ended successfully.
func (s Status) Succeeded(job string) bool { return s.Job == job && !s.Running && s.Failure == nil }

var errKilled = errors.New("it was killed, or could not store its result")

// Status returns the state of the latest update. After an error, an update may be running.
func (h *Host) Status() (Status, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.statusLocked()
}

func (h *Host) statusLocked() (Status, error) {
	started, err := readJSON[run](runFile(h.root))
	if err != nil || started.Job == "" {
		return Status{}, err
	}
	// Check the processes first. The supervisor stores the result before it exits, so the result cannot be missed.
	isAlive, err := h.hasProcesses(started)
	if err != nil {
		return Status{}, fmt.Errorf("list processes: %w", err)
	}
	ended, err := readJSON[result](resultFile(h.root))
	if err != nil {
		return Status{}, err
	}
	status := Status{Job: started.Job}
	switch {
	case ended.Job == started.Job && ended.Error == "":
	case ended.Job == started.Job:
		status.Failure = errors.New(ended.Error)
	case isAlive:
		status.Running = true
	default:
		status.Failure = errKilled
	}
	return status, nil
}

// hasProcesses reports whether the supervisor of an update is running, or else another process of its session. The
// command can outlive a supervisor that was killed.
func (h *Host) hasProcesses(r run) (bool, error) {
	switch leader, exists := h.machine.Process(r.PID); {
	case exists && leader.StartTime != r.StartTime:
		return false, nil // Linux reuses an ID only after its session has ended
	case exists && !leader.Exited:
		return true, nil
	}
	all, err := h.machine.AllProcesses()
	return slices.ContainsFunc(all, func(p machine.Process) bool { return p.Session == r.PID && !p.Exited }), err
}

// CheckIdle returns an error if an update may be running.
func (h *Host) CheckIdle() error {
	status, err := h.Status()
	if status.Running {
		return errRunning
	}
	return err
}

var errRunning = errors.New("the update of a rolling reboot is still running on that node. Wait until it has ended")

// Start begins the update of a job, and does not wait for it. It fails unless Permit has stored a command for the job.
// It starts the update of a job only once, and never while another update is running.
func (h *Host) Start(ctx context.Context, job string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	status, err := h.statusLocked()
	command := h.commandLocked(job)
	switch {
	case err != nil:
		return err
	case status.Running:
		return errRunning
	case status.Job == job:
		return errors.New("the update has already run")
	case command == "":
		return errors.New("the node has no update command for this rolling reboot")
	}
	cmd := &launch.Cmd{
		Path: "/proc/self/exe", // works even if the executable was replaced
		Args: []string{processName, SupervisorCommand, job},
		Env:  []string{paths.Env + "=" + string(h.root), "PATH=" + os.Getenv("PATH"), commandVariable + "=" + command},
		Dir:  "/", Setsid: true, ResetOOMScore: true,
	}
	// The record comes first, so that the next daemon does not repeat the update if this one dies at any point.
	var recordErr error
	cmd.BeforeExec = func(pid int) {
		process, _ := h.machine.Process(pid) // if it has died, Status reports that
		recordErr = writeJSON(runFile(h.root), run{Job: job, PID: pid, StartTime: process.StartTime})
		if recordErr != nil {
			_ = h.machine.Kill(pid, syscall.SIGKILL)
		}
	}
	child, err := h.machine.Start(ctx, cmd)
	if err != nil {
		return fmt.Errorf("start %s: %w", processName, err)
	}
	go func() { _ = child.Wait(context.Background()) }() // only reaps the supervisor, which stores the result itself
	return recordErr
}

// Output returns the last lines that the update of a job has printed, or "" if the host does not have them.
func (h *Host) Output(job string) string {
	if ended, err := readJSON[result](resultFile(h.root)); err == nil && ended.Job == job {
		return ended.Output
	}
	return readLogTail(h.root, job)
}

// readJSON returns the content of a file, or the zero value if the file does not exist.
func readJSON[T any](name string) (value T, err error) {
	data, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return value, nil
	}
	if err == nil && json.Unmarshal(data, &value) != nil {
		err = fmt.Errorf("%s is damaged", name) // the decoder's error could quote a part of the content
	}
	return value, err
}

func writeJSON(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return atomicfile.Write(name, data, 0o600)
}
