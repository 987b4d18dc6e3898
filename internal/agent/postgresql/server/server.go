// Package server operates the PostgreSQL server of this node for the agent ocf:gpcs:postgresql: its files, its settings
// and its processes. It uses PostgreSQL's own programs, and knows nothing about the cluster.
package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/paths"
)

// Server is one database on this node. The process must have called Owner.Assume.
type Server struct {
	Layout
	Owner Owner
	// Dir holds the agent's files. It is outside the data directory, so that a copy or rewind does not replace them.
	Dir string
	// Lock is inherited by pg_rewind and pg_basebackup, so that it is held until they have exited. It may be nil.
	Lock *os.File
	// TLS applies to the connections between the nodes.
	TLS postgresql.TLS

	manualDir       string     // holds manualFile, and is lost at a reboot
	unitRoot        paths.Root // has the files of systemd; only tests set it
	leavesBacklog   bool       // see LeaveBacklog
	leavesConsumers bool       // see LeaveConsumers
}

// New returns the server of the resource with the given ID.
func New(layout Layout, owner Owner, resource string) *Server {
	s := &Server{Layout: layout, Owner: owner, Dir: filepath.Join(owner.Home, "gpcs", resource)}
	s.manualDir = filepath.Join(socketDir, "gpcs-"+resource)
	if strings.HasPrefix(s.Dir, s.DataDir+"/") {
		s.Dir = s.DataDir + ".gpcs"
	}
	return s
}

func (s *Server) inData(name ...string) string {
	return filepath.Join(append([]string{s.DataDir}, name...)...)
}

const untranslated = "LC_ALL=C"

// command returns a command that runs one of PostgreSQL's programs as the owner, with untranslated messages.
func (s *Server) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(s.BinDir, program), args...)
	cmd.Dir, cmd.WaitDelay = "/", time.Second
	cmd.Env = []string{"PATH=" + s.BinDir + ":/usr/local/bin:/usr/bin:/bin", "HOME=" + s.Owner.Home, "USER=" + s.Owner.Name, untranslated}
	if os.Getuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &s.Owner.credential}
	} else {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	return cmd
}

// run runs a command and returns its standard output. The error contains its standard error.
func run(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	if cmd.Stdout = &stdout; cmd.Stderr == nil {
		cmd.Stderr = &stderr
	} else {
		cmd.Stderr = io.MultiWriter(cmd.Stderr, &stderr)
	}
	err := AsRoot(cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if message := strings.Join(strings.Fields(stderr.String()), " "); err != nil && message != "" {
		err = programError{message, err}
	} else if err != nil {
		err = fmt.Errorf("%s: %w", filepath.Base(cmd.Path), err)
	}
	return strings.TrimSpace(stdout.String()), err
}

// programError is the message of a program that has failed.
type programError struct {
	message string
	exit    error
}

func (e programError) Error() string { return e.message }
func (e programError) Unwrap() error { return e.exit }

// Poll calls done at short intervals until it returns true or an error, or until the context ends.
func Poll(ctx context.Context, done func() (bool, error)) error {
	for pause := 10 * time.Millisecond; ; pause = min(pause*5/4, 500*time.Millisecond) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// PollFor is like Poll, but returns false instead of an error after the given time.
func PollFor(ctx context.Context, limit time.Duration, done func() (bool, error)) (ok bool, err error) {
	end := time.Now().Add(limit)
	err = Poll(ctx, func() (bool, error) {
		ok, err = done()
		return ok || time.Now().After(end), err
	})
	return ok && err == nil, err
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

func (s *Server) logFile() string { return cmp.Or(s.LogFile, filepath.Join(s.Dir, "postgresql.log")) }

// OpenLog opens the file to which the server writes until its logging collector takes over.
func (s *Server) OpenLog() (*os.File, error) {
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return nil, err
	}
	const flags = os.O_WRONLY | os.O_APPEND | os.O_CREATE
	file, err := os.OpenFile(s.logFile(), flags, 0o640)
	if err != nil && s.LogFile != "" {
		s.LogFile = ""
		return os.OpenFile(s.logFile(), flags, 0o640)
	}
	return file, err
}

// aboutClient matches the fatal messages that end a client's session.
const aboutClient = `^(the database system is|terminating |.* authentication failed for|\w+ ".*" does not exist$|sorry, too many clients)`

// aboutUpstream matches those that end a standby's connection.
const aboutUpstream = `primary server|WAL stream|message to primary|of the primary`

// ConnectionProblem returns the latest message in the server's logs that may explain why it does not stream.
func (s *Server) ConnectionProblem() string { return s.lastProblem(aboutClient) }

// exitCause returns the latest message that may explain why the server has exited.
func (s *Server) exitCause() string { return s.lastProblem(aboutClient + "|" + aboutUpstream) }

// lastProblem returns the latest fatal message that does not match a pattern, with the name of its file.
func (s *Server) lastProblem(ignored string) string {
	files := []string{s.logFile()}
	current, _ := os.ReadFile(s.inData("current_logfiles")) // exists only with the logging collector
	for line := range strings.Lines(string(current)) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "stderr "); ok {
			if !filepath.IsAbs(name) {
				name = s.inData(name)
			}
			files = append(files, name)
		}
	}
	slices.SortFunc(files, func(a, b string) int { return modified(b).Compare(modified(a)) })
	problem := regexp.MustCompile(`(?:FATAL|PANIC): +(.*)|LOG: +(.* was terminated by .*|could not bind .*)`)
	isIgnored := regexp.MustCompile(ignored).MatchString
	for _, m := range slices.Backward(problem.FindAllStringSubmatch(lastRun(files[0]), -1)) {
		if message := m[1] + m[2]; !isIgnored(message) {
			return fmt.Sprintf("%s (see %s)", message, files[0])
		}
	}
	return "the cause is unknown (see " + files[0] + ")"
}

func modified(name string) time.Time {
	if info, err := os.Stat(name); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// startMark is written to the log before each start.
const startMark = "gpcs: starting PostgreSQL\n"

// lastRun returns the end of a log file, without the messages of earlier starts.
func lastRun(name string) string {
	const size = 32 << 10
	file, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer file.Close()
	_, _ = file.Seek(-size, io.SeekEnd) // fails if the file is shorter
	tail, _ := io.ReadAll(io.LimitReader(file, size))
	return string(tail[max(bytes.LastIndex(tail, []byte(startMark)), 0):])
}
