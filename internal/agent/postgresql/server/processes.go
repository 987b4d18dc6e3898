package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/atomicfile"
)

// process is a process of the server.
type process struct {
	pid   int
	title string
}

// processes returns the PostgreSQL processes whose working directory is the data directory. Unlike the PID file, that
// survives a full or failed disk, and is never out of date after a reboot.
func (s *Server) processes() (found []process) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		names, _ := filepath.Glob("/proc/[0-9]*")
		data, dataErr := os.Stat(s.DataDir)
		for _, dir := range names {
			target, _ := os.Readlink(dir + "/cwd") // fails for a process that has exited
			if target != s.DataDir && target != s.DataDir+" (deleted)" {
				continue
			}
			if cwd, err := os.Stat(dir + "/cwd"); target == s.DataDir && err == nil && (errors.Is(dataErr, os.ErrNotExist) || dataErr == nil && !os.SameFile(cwd, data)) {
				continue // a container has the same path
			}
			name, _ := os.ReadFile(dir + "/comm")
			title, _ := os.ReadFile(dir + "/cmdline")
			if pid, _ := strconv.Atoi(filepath.Base(dir)); string(name) == "postgres\n" || string(name) == "postmaster\n" {
				found = append(found, process{pid, string(title)})
			}
		}
		return nil
	})
	return found
}

// pidFile is the content of postmaster.pid.
type pidFile struct {
	pid             int
	port, socketDir string
	status          string // starting, ready, standby or stopping
}

func (s *Server) readPIDFile() (f pidFile) {
	text, _ := os.ReadFile(s.inData("postmaster.pid")) // a missing file has no fields
	lines := append(strings.Split(string(text), "\n"), make([]string, 8)...)
	f.pid, _ = strconv.Atoi(lines[0])
	f.port, f.socketDir, f.status = lines[3], lines[4], strings.TrimSpace(lines[7])
	return f
}

// mainProcess returns the zero process if the server is not running.
func (s *Server) mainProcess() process {
	pid := s.readPIDFile().pid
	for _, p := range s.processes() {
		if p.pid == pid {
			return p
		}
	}
	return process{}
}

// postmaster returns the ID of the server's main process, or 0 if it is not running.
func (s *Server) postmaster() int { return s.mainProcess().pid }

// IsRunning reports whether the server's main process is running.
func (s *Server) IsRunning() bool { return s.postmaster() != 0 }

// runsReplacedProgram reports whether the executable of the running server has been replaced, as a package upgrade does.
func (s *Server) runsReplacedProgram() bool {
	var program string
	_ = AsRoot(func() (err error) { // without the link, no upgrade is known
		program, err = os.Readlink(filepath.Join("/proc", strconv.Itoa(s.readPIDFile().pid), "exe"))
		return err
	})
	return strings.HasSuffix(program, " (deleted)")
}

// HasProcesses reports whether any process of the server is left.
func (s *Server) HasProcesses() bool { return len(s.processes()) > 0 }

// IsReceiving reports whether the server has a process that receives WAL.
func (s *Server) IsReceiving() bool {
	return slices.ContainsFunc(s.processes(), func(p process) bool { return strings.Contains(p.title, " walreceiver") })
}

// Port returns the port of the running server.
func (s *Server) Port() (int64, error) { return strconv.ParseInt(s.readPIDFile().port, 10, 32) }

// IsStandby reports whether the server runs, or would start, as a standby. A promotion removes the file.
func (s *Server) IsStandby() bool { return exists(s.inData("standby.signal")) }

// MarkStandby makes the stopped server start as a standby.
func (s *Server) MarkStandby() error {
	if !s.IsStandby() {
		if err := atomicfile.Write(s.inData("standby.signal"), nil, 0o600); err != nil {
			return err
		}
	}
	return os.RemoveAll(s.inData("recovery.signal")) // a promotion would leave it, and the primary could not restart
}

// Start starts the server. It waits until the server accepts connections, or limit has passed. A recovery that takes
// longer is not an error. settings have the form NAME=VALUE.
func (s *Server) Start(ctx context.Context, limit time.Duration, settings ...string) error {
	if err := s.releaseTimelines(); err != nil {
		return err
	}
	return s.startAsItIs(ctx, limit, settings...)
}

// startAsItIs is like Start, but keeps the placeholders of SkipTimelines.
func (s *Server) startAsItIs(ctx context.Context, limit time.Duration, settings ...string) error {
	log, err := s.OpenLog()
	if err != nil {
		return err
	}
	defer log.Close()
	_, _ = log.WriteString(startMark) // a full log must not prevent the start
	cmd := s.command(context.WithoutCancel(ctx), "postgres", "-D", s.DataDir, "-c", "config_file="+s.rootFile())
	for _, setting := range append(s.keptPreparedLimit(ctx), settings...) {
		cmd.Args = append(cmd.Args, "-c", setting)
	}
	cmd.Env = slices.DeleteFunc(cmd.Env, func(pair string) bool { return pair == untranslated })
	inherited := s.processSettings()
	cmd.Env = append(cmd.Env, inherited.environment...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setsid = log, log, true
	dir, err := os.Open(s.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	cmd.ExtraFiles = []*os.File{dir} // dirDescriptor
	if err := AsRoot(cmd.Start); err != nil {
		return err
	}
	if err := inherited.applyOOMScore(cmd.Process.Pid); err != nil { // a container may forbid it
		fmt.Fprintf(log, "gpcs: cannot set the OOM score of PostgreSQL: %v\n", err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	began := time.Now()
	return Poll(ctx, func() (bool, error) {
		if len(exited) > 0 {
			return false, fmt.Errorf("PostgreSQL did not start: %s", s.exitCause())
		}
		f := s.readPIDFile()
		return f.pid == cmd.Process.Pid && (f.status == "ready" || f.status != "" && time.Since(began) > limit), nil
	})
}

// Stop stops the server and all its processes. It tries a clean shutdown until limit has passed.
func (s *Server) Stop(ctx context.Context, limit time.Duration) error {
	const abortTime = 7 * time.Second // after SIGQUIT, the server waits 5 s before it kills its children
	isGone := func() (bool, error) { return !s.HasProcesses(), nil }
	s.withdrawManualUpstream()
	if pid := s.postmaster(); pid != 0 {
		if s.isStopping() { // an earlier shutdown has not ended, and this one may not either
			limit = min(limit, stuckShutdownTime)
		}
		_ = syscall.Kill(pid, syscall.SIGINT) // isGone shows the result of each signal
		if !s.awaitShutdown(ctx, limit) && s.postmaster() == pid {
			_ = syscall.Kill(pid, syscall.SIGQUIT)
			_, _ = PollFor(ctx, abortTime, isGone)
		}
	}
	err := Poll(ctx, func() (bool, error) {
		left := s.processes()
		for _, p := range left {
			_ = syscall.Kill(p.pid, syscall.SIGKILL)
		}
		return len(left) == 0, nil
	})
	if err != nil {
		return fmt.Errorf("processes of PostgreSQL in %s are still running after SIGKILL", s.DataDir)
	}
	return nil
}

// reload makes a running server read its configuration.
func (s *Server) reload() error {
	if pid := s.postmaster(); pid != 0 {
		return syscall.Kill(pid, syscall.SIGHUP)
	}
	return nil
}

// CheckAlive returns an error that names the cause if the server is not running.
func (s *Server) CheckAlive() error {
	if !s.IsRunning() {
		return fmt.Errorf("PostgreSQL has stopped: %s", s.exitCause())
	}
	return nil
}

// Promote ends the recovery, and waits until the server accepts writes.
func (s *Server) Promote(ctx context.Context) error {
	if _, err := run(s.command(ctx, "pg_ctl", "promote", "--no-wait", "--pgdata="+s.DataDir)); err != nil {
		return err
	}
	return Poll(ctx, func() (bool, error) {
		if err := s.CheckAlive(); err != nil || s.IsStandby() {
			return false, err
		}
		answer, _ := s.query(ctx, "select pg_is_in_recovery()") // fails until the server accepts connections
		return answer == "f", nil
	})
}
