package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// sibling returns a new name next to a directory, such as main.replaced-20270101T120000Z.
func sibling(dir, kind string) string {
	name := dir + "." + kind + "-" + time.Now().UTC().Format("20060102T150405Z")
	for exists(name) {
		name += "+"
	}
	return name
}

// DropSlots removes the agent's replication slots from the stopped server. On a standby, they would keep WAL needlessly.
func (s *Server) DropSlots() error {
	entries, _ := os.ReadDir(s.inData("pg_replslot")) // the server reports a missing directory
	for _, entry := range entries {
		// The server ignores and deletes a directory with this suffix, but refuses to start with a partly deleted slot.
		if dir := s.inData("pg_replslot", entry.Name()); strings.HasPrefix(entry.Name(), postgresql.NamePrefix) && !strings.HasSuffix(dir, ".tmp") {
			if err := errors.Join(os.RemoveAll(dir+".tmp"), os.Rename(dir, dir+".tmp")); err != nil {
				return err
			}
		}
	}
	return nil
}

// SaveWAL copies the WAL of the stopped server from fork to end into a new directory, which it returns.
func (s *Server) SaveWAL(control Control, fork, end wal.LSN) (dir string, err error) {
	size := s.Log(control).SegmentSize
	entries, err := os.ReadDir(s.inData("pg_wal"))
	if err != nil {
		return "", err
	}
	dir = sibling(filepath.Join(s.Dir, "wal"), "diverged")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	hasFork := false
	for _, entry := range entries {
		start, isSegment := size.Start(entry.Name())
		if isSegment && start >= size.Floor(fork) && start <= end || strings.HasSuffix(entry.Name(), ".history") {
			hasFork = hasFork || isSegment && start == size.Floor(fork)
			if err := copyFile(s.inData("pg_wal", entry.Name()), filepath.Join(dir, entry.Name())); err != nil {
				return "", errors.Join(fmt.Errorf("save the diverged WAL: %w", err), os.RemoveAll(dir))
			}
		}
	}
	if !hasFork {
		return "", errors.Join(ErrWALMissing, os.RemoveAll(dir))
	}
	return dir, errors.Join(atomicfile.SyncDir(dir), atomicfile.SyncDir(s.Dir))
}

// ErrWALMissing means that some changes since the fork are only in the data files.
var ErrWALMissing = errors.New("the WAL at the fork has been removed")

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}

// Rewind runs pg_rewind on the stopped server. After any error but ErrNoSession, the data directory may be unusable.
func (s *Server) Rewind(ctx context.Context, primary Peer, progress func(percent int64)) error {
	if err := s.removeStashed(); err != nil {
		return err
	}
	err := retrySession(ctx, func() error {
		err := s.transfer(s.command(ctx, "pg_rewind", "--progress", "--no-ensure-shutdown", "--target-pgdata="+s.DataDir,
			"--source-server="+s.conninfo(primary)), func(percent, _ int64) error {
			progress(percent)
			return nil
		})
		if err != nil && strings.HasPrefix(err.Error(), "pg_rewind: error: connection to server ") {
			return fmt.Errorf("%w: %w", ErrNoSession, err)
		}
		return err
	})
	if err != nil && !errors.Is(err, ErrNoSession) {
		return err
	}
	return errors.Join(err, s.unstash(true))
}

// partialCopy is the subdirectory in which a copy grows. It is the only data that the agent ever deletes.
const partialCopy = "gpcs-partial-copy"

// HasPartialCopy reports whether a copy has begun, and has neither ended nor been discarded.
func (s *Server) HasPartialCopy() bool { return exists(s.inData(partialCopy)) }

// Copy fills the empty data directory with pg_basebackup. walDir is the empty directory for the WAL, or "" for pg_wal.
func (s *Server) Copy(ctx context.Context, primary Peer, node, walDir string, progress func(percent int64)) (err error) {
	// The node's own slot keeps the WAL from the end of the copy until the server connects.
	cmd := s.command(ctx, "pg_basebackup", "--progress", "--checkpoint=fast", "--no-password", "--no-manifest",
		"--slot="+postgresql.StandbyName(node), "--pgdata="+s.inData(partialCopy), "--dbname="+s.conninfo(primary))
	dirs := []string{s.DataDir}
	if walDir != "" {
		dirs = []string{walDir, s.DataDir}
		cmd.Args = append(cmd.Args, "--waldir="+filepath.Join(walDir, partialCopy))
	}
	discard := func() (err error) {
		for _, dir := range dirs {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, partialCopy)))
		}
		return err
	}
	if err := errors.Join(discard(), os.MkdirAll(s.DataDir, 0o700), os.Chmod(s.DataDir, 0o700)); err != nil {
		return err
	}
	free, err := freeSpace(s.DataDir)
	if err != nil {
		return err
	}
	err = s.transfer(cmd, func(percent, total int64) error {
		if total > free {
			return fmt.Errorf("the database has %d MB, and %s has %d MB free", total>>20, s.DataDir, free>>20)
		}
		progress(percent)
		return nil
	})
	if link := s.inData(partialCopy, "pg_wal"); err == nil && walDir != "" {
		err = errors.Join(os.Remove(link), os.Symlink(walDir, link))
	}
	if err == nil {
		err = atomicfile.Write(s.inData(partialCopy, "standby.signal"), nil, 0o600)
	}
	for _, dir := range dirs {
		if err == nil {
			err = completeCopy(dir)
		}
	}
	if err != nil {
		return errors.Join(err, discard())
	}
	return s.unstash(true)
}

// completeCopy moves a finished copy up into its directory. The control file comes last, so that no part can be started.
func completeCopy(dir string) error {
	if isEmpty, err := isEmptyDir(dir); !isEmpty {
		return errors.Join(fmt.Errorf("files have been added to %s during the copy", dir), err)
	}
	partial := filepath.Join(dir, partialCopy)
	entries, err := os.ReadDir(partial)
	for _, isLast := range []bool{false, true} {
		for _, entry := range entries {
			if err == nil && (entry.Name() == "global") == isLast {
				err = os.Rename(filepath.Join(partial, entry.Name()), filepath.Join(dir, entry.Name()))
			}
		}
		err = errors.Join(err, atomicfile.SyncDir(dir))
	}
	if err != nil {
		return err
	}
	return os.Remove(partial)
}

// transfer runs a program that reports its progress, and ends it if progress returns an error. total is the number of bytes
// to copy, or 0 if they go to several tablespaces.
func (s *Server) transfer(cmd *exec.Cmd, progress func(percent, total int64) error) error {
	output, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if s.Lock != nil {
		cmd.ExtraFiles = []*os.File{s.Lock}
	}
	if err := AsRoot(cmd.Start); err != nil {
		return err
	}
	pattern := regexp.MustCompile(`/ *(\d+) kB \((\d+)%\)(, \d+/1 tablespace)?`)
	var problems []string
	for lines := bufio.NewScanner(output); err == nil && lines.Scan(); {
		if m := pattern.FindStringSubmatch(lines.Text()); m != nil {
			kilobytes, _ := strconv.ParseInt(m[1], 10, 64)
			percent, _ := strconv.ParseInt(m[2], 10, 64)
			if m[3] == "" {
				kilobytes = 0
			}
			if err = progress(percent, kilobytes<<10); err != nil {
				_ = cmd.Process.Kill() // it may have exited
			}
		} else if strings.Contains(lines.Text(), ": error: ") {
			problems = append(problems, lines.Text())
		}
	}
	if exit := cmd.Wait(); err == nil && exit != nil {
		err = programError{strings.Join(append(problems, filepath.Base(cmd.Path)+": "+exit.Error()), "; "), exit}
	}
	return err
}

func (s *Server) walDirFile() string { return filepath.Join(s.Dir, "wal-directory") }

// WALDir returns the target of pg_wal if that is a symbolic link, and "" otherwise. If the data directory has been emptied,
// it returns the result of the last start.
func (s *Server) WALDir() string {
	link := s.inData("pg_wal")
	if !exists(link) {
		text, _ := os.ReadFile(s.walDirFile()) // it exists only if there was a link
		dataDir, dir, _ := strings.Cut(string(text), "\n")
		if dataDir != s.DataDir {
			return ""
		}
		return dir
	}
	target, err := os.Readlink(link)
	if err != nil {
		return ""
	}
	if dir, err := filepath.EvalSymlinks(link); err == nil {
		return dir
	}
	if !filepath.IsAbs(target) {
		return s.inData(target)
	}
	return target
}

// rememberWALDir stores the result of WALDir outside the data directory.
func (s *Server) rememberWALDir() {
	text := s.WALDir()
	if text != "" {
		text = s.DataDir + "\n" + text
	}
	_, _ = editFile(s.walDirFile(), func(string) string { return text }) // a full disk must not prevent a start
}

// CheckRoomForCopy returns an error unless the data can be moved aside, and the disk can hold it a second time.
func (s *Server) CheckRoomForCopy() error {
	size, _ := s.Sizes()
	if free, err := freeSpace(s.DataDir); err == nil && free < size {
		return fmt.Errorf("the database has %d MB, and %s has %d MB free", size>>20, s.DataDir, free>>20)
	}
	return s.CheckRenamable()
}

// CheckMovable returns an error if MoveAside would leave a part of the database behind.
func (s *Server) CheckMovable() error {
	if tablespaces, _ := os.ReadDir(s.inData("pg_tblspc")); len(tablespaces) > 0 {
		return fmt.Errorf("the node needs a new copy, and has tablespaces. Stop its instance, and move %s and their directories aside", s.DataDir)
	}
	return nil
}

// CheckRenamable returns the reason for which MoveAside would fail, or nil.
func (s *Server) CheckRenamable() error {
	if s.CheckMovable() != nil {
		return errors.New("it has tablespaces")
	}
	for _, dir := range []string{s.DataDir, s.WALDir()} {
		var info unix.Statx_t
		switch isEmpty, _ := isEmptyDir(dir); {
		case isEmpty || unix.Statx(unix.AT_FDCWD, dir, 0, 0, &info) != nil: // there is nothing to move
		case info.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0:
			return fmt.Errorf("%s is a mount point", dir)
		case unix.Faccessat(unix.AT_FDCWD, filepath.Dir(dir), unix.W_OK, unix.AT_EACCESS) != nil:
			return fmt.Errorf("the user %s cannot write to %s", s.Owner.Name, filepath.Dir(dir))
		}
	}
	return nil
}

// MoveAside renames the data directory of the stopped server, and its separate WAL directory if walDir is not "". It
// returns the new name of the data directory, or "" if that was empty.
func (s *Server) MoveAside(walDir string) (name string, err error) {
	if err := s.CheckMovable(); err != nil {
		return "", err
	}
	if name, err = moveAside(s.DataDir); err != nil || walDir == "" {
		return name, err
	}
	movedWAL, err := moveAside(walDir)
	if link := filepath.Join(name, "pg_wal"); err == nil && name != "" && movedWAL != "" {
		err = errors.Join(os.Remove(link), os.Symlink(movedWAL, link))
	}
	return name, err
}

// moveAside replaces a directory with an empty one that has the same SELinux label. That one is created first, so that
// the label survives a crash.
func moveAside(dir string) (string, error) {
	successor := dir + ".gpcs-new"
	if !exists(dir) && exists(successor) {
		return "", os.Rename(successor, dir)
	}
	if isEmpty, err := isEmptyDir(dir); isEmpty || err != nil {
		return "", err
	}
	name := sibling(dir, "replaced")
	err := os.MkdirAll(successor, 0o700)
	if err == nil {
		copyAttributes(dir, successor)
		err = atomicfile.SyncDir(successor)
	}
	if err == nil {
		err = os.Rename(dir, name)
	}
	if err != nil {
		_ = os.Remove(successor) // it may not exist
		return "", fmt.Errorf("the node needs a new copy. Move the contents of %s aside, because the agent cannot: %w", dir, err)
	}
	return name, errors.Join(os.Rename(successor, dir), atomicfile.SyncDir(filepath.Dir(dir)))
}
