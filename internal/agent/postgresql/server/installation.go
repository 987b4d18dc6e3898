package server

import (
	"bufio"
	"bytes"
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
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/paths"
)

// installation says where a database is, and runs PostgreSQL's programs as its owner. All parts of a Server share one.
type installation struct {
	Layout
	Owner Owner
	// Dir holds the agent's files. It is outside the data directory, so that a copy or rewind does not replace them.
	Dir string

	lock      *os.File   // see Options.Lock
	manualDir string     // holds manualFile, and is lost at a reboot
	unitRoot  paths.Root // has the files of systemd; only tests set it
}

// AgentDir returns the directory in which the agent of a resource keeps its files.
func AgentDir(layout Layout, owner Owner, resource string) string {
	dir := filepath.Join(owner.Home, "gpcs", resource)
	if strings.HasPrefix(dir, layout.DataDir+"/") {
		return layout.DataDir + ".gpcs"
	}
	return dir
}

// fileMode returns the mode of files in the data directory, which a backup tool may read through its group.
func (in *installation) fileMode() fs.FileMode {
	if info, err := os.Stat(in.DataDir); err == nil {
		return info.Mode() & 0o640
	}
	return 0o600
}

// Version returns the major version of the programs.
func (in *installation) Version(ctx context.Context) (string, error) {
	text, err := run(in.command(ctx, "postgres", "--version"))
	return regexp.MustCompile(`\d+`).FindString(text), err
}

func (in *installation) isInData(dir string) bool {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	return strings.HasPrefix(dir+"/", in.DataDir+"/")
}

// topEntry returns the entry of the data directory that contains a path, or "" if there is none that could be kept.
func (in *installation) topEntry(path string) string {
	if !filepath.IsAbs(path) {
		path = in.inData(path)
	}
	for path = filepath.Clean(path); path != "/"; path = filepath.Dir(path) {
		name := filepath.Base(path)
		if IsSameDir(filepath.Dir(path), in.DataDir) && !slices.Contains(databaseDirs, name) {
			return name
		}
	}
	return ""
}

// transfer runs a program that reports its progress, and ends it if progress returns an error. total is the number of
// bytes to copy, or 0 if they go to several tablespaces.
func (in *installation) transfer(cmd *exec.Cmd, progress func(percent, total int64) error) error {
	output, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if in.lock != nil {
		cmd.ExtraFiles = []*os.File{in.lock}
	}
	if err := AsRoot(cmd.Start); err != nil {
		return err
	}
	pattern := regexp.MustCompile(`/ *(\d+) kB \((\d+)%\)(, \d+/1 tablespace)?`)
	const maxDetails = 10
	// The server's messages may be translated.
	isDetail := regexp.MustCompile(`: (warning|detail|hint): |^\pL+ ?:  `).MatchString
	var problems, details []string
	for lines := bufio.NewScanner(output); err == nil && lines.Scan(); {
		if m := pattern.FindStringSubmatch(lines.Text()); m != nil {
			kilobytes, _ := strconv.ParseInt(m[1], 10, 64)
			percent, _ := strconv.ParseInt(m[2], 10, 64)
			if m[3] == "" {
				kilobytes = 0
			}
			err = progress(percent, kilobytes<<10)
			if err != nil {
				_ = cmd.Process.Kill() // it may have exited
			}
		} else if strings.Contains(lines.Text(), ": error: ") {
			problems = append(problems, lines.Text())
		} else if isDetail(lines.Text()) && len(details) < maxDetails {
			details = append(details, lines.Text())
		}
	}
	if exit := cmd.Wait(); err == nil && exit != nil {
		problems = append(append(problems, details...), filepath.Base(cmd.Path)+": "+exit.Error())
		err = programError{strings.Join(problems, "; "), exit}
	}
	return err
}

func (in *installation) inData(name ...string) string {
	return filepath.Join(append([]string{in.DataDir}, name...)...)
}

const untranslated = "LC_ALL=C"

// command returns a command that runs one of PostgreSQL's programs as the owner, with untranslated messages.
func (in *installation) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(in.BinDir, program), args...)
	cmd.Dir, cmd.WaitDelay = "/", time.Second
	cmd.Env = []string{"PATH=" + in.BinDir + ":/usr/local/bin:/usr/bin:/bin", "HOME=" + in.Owner.Home,
		"USER=" + in.Owner.Name, untranslated}
	if os.Getuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &in.Owner.credential}
	} else {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	return cmd
}

// run runs a command and returns its standard output. The error contains its standard error.
func run(cmd *exec.Cmd) (string, error) { return start(cmd)() }

// start starts a command. The caller must call wait, which returns the same results as run. Several commands can thus run at
// once without goroutines, which AsRoot does not permit.
func start(cmd *exec.Cmd) (wait func() (string, error)) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	if cmd.Stderr == nil {
		cmd.Stderr = &stderr
	} else {
		cmd.Stderr = io.MultiWriter(cmd.Stderr, &stderr)
	}
	err := AsRoot(cmd.Start)
	return func() (string, error) {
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
}

// programError is the message of a program that has failed.
type programError struct {
	message string
	exit    error
}

func (e programError) Error() string { return e.message }

func (e programError) Unwrap() error { return e.exit }

func (in *installation) settingsFile() string { return filepath.Join(in.Dir, "postgresql.conf") }

func (in *installation) rootFile() string { return filepath.Join(in.Dir, "includes.conf") }

const socketDir = "/run/postgresql"

// makeSocketDir does the work of systemd-tmpfiles, on hosts on which that has not run.
func (in *installation) makeSocketDir() error {
	return AsRoot(func() error {
		if err := os.Mkdir(socketDir, 0o755); errors.Is(err, syscall.EEXIST) {
			return nil
		} else if err != nil {
			return err
		}
		return os.Chown(socketDir, int(in.Owner.credential.Uid), int(in.Owner.credential.Gid))
	})
}

// shell returns a command that runs the shell as the owner, in the server's environment. It does not inherit the lock
// of a background process, because a daemon that it starts would hold that lock, and keep the instance from stopping.
func (in *installation) shell(ctx context.Context, args ...string) *exec.Cmd {
	like := in.command(ctx, "sh")
	cmd := exec.CommandContext(ctx, "/bin/sh", args...)
	cmd.Dir = like.Dir
	cmd.Env = append(like.Env, in.processSettings().environment...)
	cmd.SysProcAttr = like.SysProcAttr
	cmd.ExtraFiles = []*os.File{nil}
	return cmd
}
