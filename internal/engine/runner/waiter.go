package runner

import (
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// Only the parent of a process can read its exit status. The exit status of a state-changing action must survive a
// daemon restart, so the agent runs as the child of a waiter process. The waiter is the daemon's binary, re-executed
// under the name waiterName. The waiter appends the agent's process id and wait status to a status file, and holds a
// lock on that file until it has written the wait status.
//
// Starting a waiter costs about as much as a simple agent, so a waiter runs any number of agents, one at a time. For
// each agent, the daemon sends one byte with the agent's files, followed by a launchRequest. The waiter responds with a
// launchReply and, if the agent has started, with a second launchReply when it has exited. The waiter exits when it has
// no agent and the daemon has closed the socket.
const (
	waiterName = "gpcs-agent-waiter"
	socketFD   = 3
)

// Positions of the files that precede a launchRequest. The cgroup directory is optional.
const (
	stdoutIndex = iota
	stderrIndex
	statusIndex
	cgroupIndex
	maxLaunchFiles
)

type launchRequest struct {
	Path      string
	Args, Env []string
}

// launchReply holds the agent's process id, or the reason why it could not be started.
type launchReply struct {
	PID   int
	Errno syscall.Errno
}

// RunWaiter runs the waiter if args are a waiter's command line, and then returns its exit status and true. A program
// that sets Request.CallID must call RunWaiter at the start of main.
func RunWaiter(args []string) (status int, ok bool) {
	if len(args) != 1 || args[0] != waiterName {
		return 0, false
	}
	syscall.CloseOnExec(socketFD)
	// Catch these signals instead of ignoring them, because the agent would inherit the ignored disposition.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT, syscall.SIGPIPE)
	socket := os.NewFile(socketFD, "socket")
	defer socket.Close()
	requests, replies := gob.NewDecoder(socket), gob.NewEncoder(socket)
	for {
		var req launchRequest
		files := receiveFiles()
		if len(files) <= statusIndex || requests.Decode(&req) != nil {
			return 0, true
		}
		// Errors are ignored, because the exit status must be saved even if the daemon has gone.
		last := runAgent(req, files, func(pid int) { _ = replies.Encode(launchReply{PID: pid}) })
		for _, fd := range files {
			unix.Close(fd)
		}
		_ = replies.Encode(last)
	}
}

// receiveFiles waits for the files of the next agent. It returns nil if the daemon has closed the socket.
func receiveFiles() []int {
	control := make([]byte, unix.CmsgSpace(4*maxLaunchFiles))
	_, n, flags, _, err := unix.Recvmsg(socketFD, make([]byte, 1), control, unix.MSG_CMSG_CLOEXEC)
	if err == unix.EINTR {
		return receiveFiles()
	}
	if err != nil || flags&unix.MSG_CTRUNC != 0 {
		return nil
	}
	messages, err := unix.ParseSocketControlMessage(control[:n])
	if err != nil || len(messages) != 1 {
		return nil
	}
	files, _ := unix.ParseUnixRights(&messages[0])
	return files
}

// runAgent starts an agent, passes its process id to started, and waits for it. It returns the last reply.
func runAgent(req launchRequest, files []int, started func(pid int)) launchReply {
	record := func(fields ...any) error {
		_, err := unix.Write(files[statusIndex], fmt.Appendln(nil, fields...))
		return err
	}
	attr := &syscall.ProcAttr{Env: req.Env, Files: []uintptr{0, uintptr(files[stdoutIndex]), uintptr(files[stderrIndex])},
		Sys: &syscall.SysProcAttr{Setsid: true}}
	if len(files) > cgroupIndex {
		attr.Sys.UseCgroupFD, attr.Sys.CgroupFD = true, files[cgroupIndex]
	}
	var pid int
	err := record("launch")
	if err == nil {
		pid, err = syscall.ForkExec(req.Path, req.Args, attr)
	}
	if err != nil {
		errno := syscall.EIO
		errors.As(err, &errno)
		return launchReply{Errno: errno}
	}
	_ = record("pid", pid, startTime(pid))
	started(pid)
	var ws syscall.WaitStatus
	for err = syscall.EINTR; err == syscall.EINTR; {
		_, err = syscall.Wait4(pid, &ws, 0, nil)
	}
	if err == nil {
		_ = record("exit", uint32(ws)) // if the exit record is missing, the action counts as failed
	}
	return launchReply{PID: pid}
}
