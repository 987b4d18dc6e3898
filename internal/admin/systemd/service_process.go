package systemd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

// serviceProcess controls a server on a host without systemd, such as a container. gpcsd starts the daemon
// as a detached process, which keeps running if gpcsd exits.
type serviceProcess struct {
	server
	machine machine.Machine
	root    paths.Root
	program string // path of gpcsd
}

// log returns the daemon's log file on a host without a journal.
func (p serviceProcess) log() string { return "/var/log/gpcsd-" + p.command + ".log" }

func (p serviceProcess) enabledFile() string {
	return filepath.Join(p.root.StateDir(), p.command+"-enabled")
}
func (p serviceProcess) pidFile() string { return filepath.Join(p.root.RunDir(), p.command+".pid") }

// pid returns the daemon's process ID, or 0 if it is not running. It verifies the command line, because the ID in the
// file may have been reused after a reboot.
func (p serviceProcess) pid() int {
	text, err := os.ReadFile(p.pidFile())
	if err != nil {
		return 0
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0
	}
	if !p.machine.HasKernel() { // a simulated machine has no /proc, and never reuses an ID
		process, _ := p.machine.Process(pid)
		return process.PID
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil || !bytes.HasSuffix(line, []byte("\x00"+p.command+"\x00")) {
		return 0
	}
	return pid
}

func (p serviceProcess) service() api.Service {
	_, err := os.Stat(p.enabledFile())
	return api.Service{Installed: true, Enabled: err == nil, Running: p.pid() != 0}
}

func (p serviceProcess) do(ctx context.Context, command string) error {
	switch command {
	case "enable":
		return atomicfile.Write(p.enabledFile(), nil, 0o600)
	case "disable":
		if err := os.Remove(p.enabledFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		return nil
	case "start":
		return p.start()
	case "stop":
		return p.stop(ctx)
	}
	return p.invalidCommand(command)
}

func (p serviceProcess) start() error {
	if p.pid() != 0 {
		return nil
	}
	log, err := os.OpenFile(p.root.Join(p.log()), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o640)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := launch.Command(p.program, p.command)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Setsid = true
	child, err := p.machine.Start(context.Background(), cmd)
	if err != nil {
		return fmt.Errorf("start %s: %w", p.what, err)
	}
	exited := make(chan error, 1)
	go func() { exited <- child.Wait(context.Background()) }()
	if err := atomicfile.Write(p.pidFile(), []byte(strconv.Itoa(child.PID())), 0o600); err != nil {
		_ = p.machine.Kill(-child.PID(), syscall.SIGKILL) // the daemon may have exited
		return err
	}
	select {
	case err := <-exited:
		if _, ran := launch.ExitCode(err); !ran {
			return fmt.Errorf("start %s: %w", p.what, err)
		}
		return fmt.Errorf("the %s exited immediately. See %s on this host", p.what, p.log())
	case <-time.After(startCheckDelay):
		go func() {
			if err := <-exited; err == nil {
				return
			}
			// The daemon has crashed. Restart it, because its resources are still running and the cluster must monitor
			// them.
			time.Sleep(restartPause)
			if last, err := os.ReadFile(p.pidFile()); err == nil && string(last) == strconv.Itoa(child.PID()) { // stop has not been called
				_ = p.start() // the reason for a failure is in its log
			}
		}()
		return nil
	}
}

// A daemon that exits within startCheckDelay has failed to start. restartPause limits the CPU usage of a daemon that
// crashes repeatedly.
const (
	startCheckDelay = 200 * time.Millisecond
	restartPause    = time.Second
)

// stop sends SIGTERM to the daemon and waits for it to exit. The daemon exits after the cluster has moved its
// resources.
func (p serviceProcess) stop(ctx context.Context) error {
	pid := p.pid()
	if pid == 0 {
		return p.removePIDFile()
	}
	if err := p.machine.Kill(pid, syscall.SIGTERM); err != nil {
		return err
	}
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for p.pid() == pid {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("the %s is still stopping, because the cluster has not moved its resources yet. See %s on this host", p.what, p.log())
		}
	}
	return p.removePIDFile()
}

// removePIDFile deletes the PID file, which prevents a crashed daemon from being restarted.
func (p serviceProcess) removePIDFile() error {
	if err := os.Remove(p.pidFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
