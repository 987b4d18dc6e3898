package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// nodePath is the value of PATH in a node.
const nodePath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

func nodeEnvironment() []string {
	env := []string{"PATH=" + nodePath, "HOME=/root", "USER=root", "LOGNAME=root", "SHELL=/bin/bash", "LANG=C.UTF-8"}
	if term := os.Getenv("TERM"); term != "" {
		env = append(env, "TERM="+term)
	}
	return env
}

// Command returns a command for Start or Run. In a node, the command has a clean environment and starts in /root. On
// the client, it inherits the caller's environment and working directory.
func (s *Sandbox) Command(node string, argv ...string) *exec.Cmd {
	cmd := &exec.Cmd{Args: argv, SysProcAttr: &unix.SysProcAttr{}}
	if node != Client {
		cmd.Dir, cmd.Env = "/root", nodeEnvironment()
	}
	return cmd
}

// Run starts cmd in a node and waits for it to exit.
func (s *Sandbox) Run(node string, cmd *exec.Cmd) error {
	if err := s.Start(node, cmd); err != nil {
		return err
	}
	return cmd.Wait()
}

// Start starts cmd in a node or on the client. A command in a node is killed when the node is powered off.
func (s *Sandbox) Start(node string, cmd *exec.Cmd) error {
	leader, err := s.leader(node)
	if err != nil {
		return err
	}
	if group := openCgroup(s.name, node); group != nil {
		defer group.Close()
		cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(group.Fd())
	}
	namespaces := unix.CLONE_NEWNS | unix.CLONE_NEWUTS | unix.CLONE_NEWNET
	if node == Client {
		if cmd.Dir == "" {
			cmd.Dir, _ = os.Getwd() // on error, Dir stays empty and the command starts in "/"
		}
	} else {
		namespaces |= unix.CLONE_NEWPID | unix.CLONE_NEWIPC | unix.CLONE_NEWCGROUP
	}
	return runInNamespaces(leader, namespaces, func() error {
		path, err := lookPath(cmd.Args[0])
		if err != nil {
			return err
		}
		cmd.Path = path
		return cmd.Start()
	})
}

// runInNamespaces calls f on a thread that has entered the given namespaces of process pid. The thread is discarded
// afterwards, because it cannot return to its original root directory.
func runInNamespaces(pid, namespaces int, f func() error) error {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return fmt.Errorf("process %d: %w", pid, err)
	}
	defer unix.Close(fd)
	root, err := os.Open(fmt.Sprintf("/proc/%d/root", pid))
	if err != nil {
		return err
	}
	defer root.Close()
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() {
			// The main thread is never discarded, and /proc/self refers to it, so it must not change namespaces. Keep
			// it locked, which forces the work onto another thread.
			defer runtime.UnlockOSThread()
			done <- runInNamespaces(pid, namespaces, f)
			return
		}
		done <- enter(fd, root, namespaces, f) // the thread stays locked, so it exits with the goroutine
	}()
	return <-done
}

// enter moves the current thread into the namespaces and calls f. With a mount namespace, it also changes to the root
// directory of the target process. That differs from the root of the namespace if the sandbox was created inside a
// chroot.
func enter(fd int, root *os.File, namespaces int, f func() error) error {
	if namespaces&unix.CLONE_NEWNS != 0 {
		if err := unix.Unshare(unix.CLONE_FS); err != nil {
			return err
		}
	}
	if err := unix.Setns(fd, namespaces); err != nil {
		return fmt.Errorf("cannot enter the namespaces: %w", err)
	}
	if namespaces&unix.CLONE_NEWNS != 0 {
		if err := errors.Join(root.Chdir(), unix.Chroot(".")); err != nil {
			return fmt.Errorf("cannot enter the root directory: %w", err)
		}
	}
	return f()
}

// lookPath searches nodePath for a program in the current thread's file system.
func lookPath(name string) (string, error) {
	if strings.Contains(name, "/") {
		return name, nil
	}
	for _, dir := range strings.Split(nodePath, ":") {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && !info.IsDir() && info.Mode()&0o111 != 0 {
			return path, nil
		}
	}
	return "", &exec.Error{Name: name, Err: exec.ErrNotFound}
}

// ExitCode converts an error from Run to a shell exit status: 127 if the program was not found, and 128 plus the signal
// number if it was killed. ok is false if the error did not come from the program.
func ExitCode(err error) (code int, ok bool) {
	var exit *exec.ExitError
	switch {
	case err == nil:
		return 0, true
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, os.ErrNotExist):
		return 127, true
	case !errors.As(err, &exit):
		return 0, false
	}
	if ws, is := exit.Sys().(interface {
		Signaled() bool
		Signal() unix.Signal
	}); is && ws.Signaled() {
		return 128 + int(ws.Signal()), true
	}
	return exit.ExitCode(), true
}

// Path returns the host path of a file in a running node. It also works for sockets.
func (s *Sandbox) Path(node, name string) (string, error) {
	leader, err := s.leader(node)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("/proc/%d/root%s", leader, name), nil
}

// DiskPath returns the host path of a file that a node has written to its disk. The path is also valid while the node
// is powered off.
func (s *Sandbox) DiskPath(node, name string) string {
	return filepath.Join(s.dir, node, "disk/upper", name)
}
