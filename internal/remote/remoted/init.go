package remoted

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch"
)

// forwardedSignals are the signals that RunInit forwards to its command.
var forwardedSignals = []os.Signal{unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT, unix.SIGUSR1, unix.SIGUSR2}

// drainTimeout is how long RunInit waits for the remaining output after its command has exited. Other processes may
// keep the pipe open.
const drainTimeout = 100 * time.Millisecond

// RunInit acts as the init process of a container. It runs command, copies its output to out, reaps orphaned processes
// and forwards signals. It returns the command's exit status when the command exits.
func RunInit(command []string, out io.Writer) (status int, err error) {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, forwardedSignals...)
	children := make(chan os.Signal, 1)
	signal.Notify(children, unix.SIGCHLD)
	defer signal.Stop(signals)
	defer signal.Stop(children)
	reader, writer, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer reader.Close()
	drained := make(chan struct{})
	go func() {
		_, _ = io.Copy(out, reader)
		close(drained)
	}()
	cmd := launch.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = writer, writer
	err = cmd.Start(context.Background())
	writer.Close()
	if err != nil {
		return 0, err
	}
	for {
		select {
		case s := <-signals:
			cmd.Signal(s.(unix.Signal))
		case <-children:
			if ended, exitStatus := reap(cmd.PID()); ended {
				var notRun *os.PathError
				if errors.As(cmd.Wait(context.Background()), &notRun) { // any other error only says that reap came first
					return 0, notRun
				}
				select {
				case <-drained:
				case <-time.After(drainTimeout):
				}
				return exitStatus, nil
			}
		}
	}
}

// reap collects all child processes that have exited. It reports whether pid was among them and, if so, its exit status
// as a shell would report it.
func reap(pid int) (ended bool, status int) {
	for {
		var waitStatus unix.WaitStatus
		dead, err := unix.Wait4(-1, &waitStatus, unix.WNOHANG, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil || dead == 0:
			return ended, status
		case dead == pid && waitStatus.Signaled():
			ended, status = true, 128+int(waitStatus.Signal())
		case dead == pid:
			ended, status = true, waitStatus.ExitStatus()
		}
	}
}
