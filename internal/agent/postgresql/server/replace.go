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
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

const stampFormat = "20060102T150405Z"

// sibling returns a new name next to a directory, such as main.replaced-20270101T120000Z.
func sibling(dir, kind string) string {
	name := dir + "." + kind + "-" + time.Now().UTC().Format(stampFormat)
	for exists(name) {
		name += "+"
	}
	return name
}

// DropSlots removes the agent's replication slots from the stopped server. On a standby, they would keep WAL needlessly.
func (s *Server) DropSlots() error {
	return s.dropSlots(slices.DeleteFunc(listDir(s.inData("pg_replslot")), func(name string) bool {
		return !strings.HasPrefix(name, postgresql.NamePrefix) || strings.HasSuffix(name, ".tmp")
	}))
}

func (s *Server) dropSlots(names []string) error {
	for _, name := range names {
		// The server ignores and deletes a directory with this suffix, but refuses to start with a partly deleted slot.
		dir := s.inData("pg_replslot", name)
		if err := errors.Join(os.RemoveAll(dir+".tmp"), os.Rename(dir, dir+".tmp")); err != nil {
			return err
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
	before := tablespacesIn(s.DataDir)
	dataDir, err := s.beginRewind()
	if err != nil {
		return fmt.Errorf("prepare the rewind: %w", err)
	}
	err = retrySession(ctx, func() error {
		err := s.transfer(s.command(ctx, "pg_rewind", "--progress", "--no-ensure-shutdown", "--target-pgdata="+dataDir,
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
	if err := s.endRewind(before); err != nil {
		return fmt.Errorf("complete the rewind: %w", err)
	}
	return errors.Join(err, s.unstash(true))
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
	const maxDetails = 10
	isDetail := regexp.MustCompile(`: (warning|detail|hint): |^\pL+ ?:  `).MatchString // the server's messages may be translated
	var problems, details []string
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
