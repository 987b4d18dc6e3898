package actions

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"gpcs/internal/agent/postgresql/server"
)

// background is a kind of process that outlasts the action that starts it. An instance has at most one of each kind.
type background struct {
	action string // with which the agent starts itself
	file   string // in the run directory; it holds the input and the result
}

var (
	jobProcess     = background{jobAction, jobFile}
	archiveProcess = background{"run-archive-round", "archive"}
	// watchProcess runs from the first connection of a standby until its stop or promotion.
	watchProcess = background{"watch-manual-starts", "manual-starts"}
)

// inheritedLock is the file descriptor of the lock that a background process and its children hold.
const inheritedLock = 3

func (d runDir) openLock(b background) (lock *os.File, err error) {
	err = server.AsRoot(func() error {
		lock, err = os.OpenFile(d.file(b.file+".lock"), os.O_RDONLY|os.O_CREATE, 0o600)
		return err
	})
	if err == nil {
		err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err != nil {
			_ = lock.Close() // nothing was written
		}
	}
	return lock, err
}

func (i *instance) isActive(b background) bool { return i.host.isActive(i.runDir, b) }

func (linuxHost) isActive(d runDir, b background) bool {
	lock, err := d.openLock(b)
	if err == nil {
		_ = lock.Close() // nothing was written
	}
	return errors.Is(err, syscall.EWOULDBLOCK)
}

// spawn stores the input of a process, and starts the process in its own session.
func (linuxHost) spawn(i *instance, b background, input any) error {
	lock, err := i.runDir.openLock(b)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := errors.Join(i.runDir.remove(b.file+".pid"), i.runDir.store(b.file, input)); err != nil {
		return err
	}
	cmd := exec.Command("/proc/self/exe", b.action)
	cmd.Args[0] = i.Program
	cmd.Dir = "/"
	cmd.ExtraFiles = []*os.File{lock}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if log, err := i.server.Log.Open(); err == nil {
		defer log.Close()
		cmd.Stderr = log
	}
	if err := server.AsRoot(cmd.Start); err != nil {
		return fmt.Errorf("start the agent's action %s: %w", b.action, err)
	}
	return i.runDir.store(b.file+".pid", cmd.Process.Pid)
}

func (linuxHost) sendKill(d runDir, b background) {
	var pid int
	d.load(b.file+".pid", &pid)
	if pid > 1 {
		_ = syscall.Kill(-pid, syscall.SIGKILL) // the lock shows the result
	}
}

// kill kills a process with its children, and removes its file.
func (i *instance) kill(ctx context.Context, b background) error {
	err := server.Poll(ctx, func() (bool, error) {
		if !i.isActive(b) {
			return true, nil
		}
		i.host.sendKill(i.runDir, b)
		return false, nil
	})
	if err != nil {
		return errors.New("the agent's background job is still running after SIGKILL")
	}
	return i.runDir.remove(b.file)
}
