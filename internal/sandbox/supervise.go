package sandbox

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	notifySocket = "/run/gpcs-sandbox-notify"
	serviceLog   = "/var/log/gpcsd.log"

	// restartDelay matches systemd's default for RestartSec=.
	restartDelay = 100 * time.Millisecond
	// readyTimeout is how long the service may take to become ready after a boot.
	readyTimeout = 20 * time.Second
)

var errWatchdogExpired = errors.New("the watchdog was not fed: power off")

// service is the program that a node's init keeps running.
type service struct {
	command []string
	pid     int // 0 if it is not running
}

// supervise reaps orphaned processes and restarts command whenever it exits. It calls up once, when the command has
// sent READY=1, or immediately if there is no command. It returns an error on failure, or when watchdogExpired or
// powerButton is closed. It never returns nil.
func supervise(command []string, watchdogExpired, powerButton <-chan struct{}, up func()) error {
	children := make(chan os.Signal, 1)
	signal.Notify(children, unix.SIGCHLD)
	if len(command) == 0 {
		up()
		for {
			select {
			case <-children:
				reap()
			case <-watchdogExpired:
				return errWatchdogExpired
			case <-powerButton:
				return errPowerButton
			}
		}
	}
	ready, err := listenNotify()
	if err != nil {
		return err
	}
	s := &service{command: command}
	if err := s.start(); err != nil {
		return err
	}
	restart := make(<-chan time.Time)
	readyDeadline := time.After(readyTimeout)
	for {
		select {
		case <-children:
			if slices.Contains(reap(), s.pid) {
				s.pid, restart = 0, time.After(restartDelay)
			}
		case <-watchdogExpired:
			return errWatchdogExpired
		case <-powerButton:
			return errPowerButton
		case <-restart:
			if err := s.start(); err != nil {
				fmt.Fprintln(os.Stderr, err)
				restart = time.After(time.Second)
			}
		case <-ready:
			up()
			ready, readyDeadline = nil, nil
		case <-readyDeadline:
			return fmt.Errorf("%s is not ready after %v; last log lines: %s",
				filepath.Base(command[0]), readyTimeout, serviceLogTail())
		}
	}
}

func (s *service) start() error {
	log, err := os.OpenFile(serviceLog, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	defer log.Close()
	path, err := lookPath(s.command[0])
	if err != nil {
		return err
	}
	cmd := &exec.Cmd{Path: path, Args: s.command, Dir: "/", Env: append(nodeEnvironment(), "NOTIFY_SOCKET="+notifySocket),
		Stdout: log, Stderr: log, SysProcAttr: &unix.SysProcAttr{Setsid: true}}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.pid = cmd.Process.Pid
	return cmd.Process.Release() // the function reap collects the exit status
}

// reap collects all child processes that have exited, and returns their IDs.
func reap() []int {
	var dead []int
	for {
		pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil || pid == 0:
			return dead
		default:
			dead = append(dead, pid)
		}
	}
}

// listenNotify returns a channel that is closed on the first READY=1 notification; see sd_notify(3).
func listenNotify() (<-chan struct{}, error) {
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: notifySocket, Net: "unixgram"})
	if err != nil {
		return nil, err
	}
	ready := make(chan struct{})
	go func() { // runs for the lifetime of the node
		buffer := make([]byte, 4096)
		for notified := false; ; {
			n, err := conn.Read(buffer)
			if err != nil {
				return
			}
			if !notified && slices.Contains(strings.Split(string(buffer[:n]), "\n"), "READY=1") {
				notified = true
				close(ready)
			}
		}
	}()
	return ready, nil
}

// serviceLogTail returns the last lines of the service's log.
func serviceLogTail() string {
	text, err := os.ReadFile(serviceLog)
	if err != nil || len(text) == 0 {
		return "none"
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-3):], " / ")
}

// watchdogPath is the path of the simulated watchdog device.
const watchdogPath = "/dev/watchdog"

// watchdogTimeout is the default timeout of the watchdog.
const watchdogTimeout = 60 * time.Second

// startWatchdog creates a named pipe that simulates a watchdog device. Any write feeds the watchdog, "timeout=N" sets
// its timeout in seconds, and a trailing "V" disarms it. The returned channel is closed when the watchdog expires. init
// must then exit, which powers the node off.
func startWatchdog() (watchdogExpired <-chan struct{}, err error) {
	if err := unix.Mkfifo(watchdogPath, 0o600); err != nil {
		return nil, fmt.Errorf("cannot create the watchdog: %w", err)
	}
	// Open the pipe for reading and writing, so that a read does not return EOF when a writer closes it.
	pipe, err := os.OpenFile(watchdogPath, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	expired := make(chan struct{})
	timer := time.AfterFunc(time.Hour, sync.OnceFunc(func() { close(expired) }))
	timer.Stop()
	go func() { // runs for the lifetime of the node
		timeout := watchdogTimeout
		buffer := make([]byte, 512)
		for {
			n, err := pipe.Read(buffer)
			if err != nil {
				return
			}
			text := string(buffer[:n])
			if _, after, found := strings.Cut(text, "timeout="); found {
				seconds := 0
				if _, err := fmt.Sscan(after, &seconds); err == nil && seconds > 0 {
					timeout = time.Duration(seconds) * time.Second
				}
			}
			timer.Reset(timeout)
			if strings.HasSuffix(text, "V") {
				timer.Stop()
			}
		}
	}()
	return expired, nil
}
