// Package peinput stores the scheduler's inputs in the same files as Pacemaker. For example, pe-input-7.bz2 is the CIB
// from which a transition was computed. The files are used by 'crm_simulate -x', by crmsh's history command, and in
// support requests.
//
// Each series wraps around to number 0 when it reaches the maximum that its cluster property sets. The file SERIES.last
// contains the next number. If bzip2 is not installed, the files are plain XML.
package peinput

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
)

// Series is a numbered sequence of input files of one kind.
type Series struct {
	name     string
	Property string // cluster property with the maximum number of files; negative keeps all, 0 none
}

// The three series of input files. Warnings holds the inputs that led to fencing, Errors those that the scheduler
// failed on, and Plain all others.
var (
	Plain    = Series{"pe-input", "pe-input-series-max"}
	Warnings = Series{"pe-warn", "pe-warn-series-max"}
	Errors   = Series{"pe-error", "pe-error-series-max"}
)

// Store is the directory that contains the input files.
type Store struct {
	dir       string
	uid, gid  int
	bzip2Path string         // path of bzip2, or "" if it is not installed
	next      map[Series]int // next file number of each series
}

// Open returns the store below root and reads the next number of each series. New files belong to uid and gid, or to
// the current user if uid is -1.
func Open(root paths.Root, uid, gid int) *Store {
	s := &Store{dir: root.SchedulerInputs(), uid: uid, gid: gid, next: map[Series]int{}}
	if name := root.Join("/usr/bin/bzip2"); exists(name) {
		s.bzip2Path = name
	}
	for _, series := range []Series{Plain, Warnings, Errors} {
		text, _ := os.ReadFile(s.lastFile(series)) // without the file, the series starts at 0
		s.next[series], _ = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	return s
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// Slot is the file that is reserved for one input.
type Slot struct {
	Path   string
	series Series
	number int
}

// Next reserves the next slot of a series that is limited to maxFiles files. It returns nil if maxFiles is 0. It does
// not access the disk.
func (s *Store) Next(series Series, maxFiles int) *Slot {
	if maxFiles == 0 {
		return nil
	}
	n := s.next[series]
	if n < 0 || maxFiles > 0 && n >= maxFiles {
		n = 0
	}
	s.next[series] = n + 1
	ext := ".xml"
	if s.bzip2Path != "" {
		ext = ".bz2"
	}
	return &Slot{filepath.Join(s.dir, series.name+"-"+strconv.Itoa(n)+ext), series, n}
}

func (s *Store) lastFile(series Series) string { return filepath.Join(s.dir, series.name+".last") }

// Save writes a CIB to a slot and updates the series' .last file.
func (s *Store) Save(ctx context.Context, slot *Slot, doc *cib.Document) error {
	text := cib.Print(doc.Root())
	if s.bzip2Path != "" {
		var err error
		if text, err = s.compress(ctx, text); err != nil {
			return fmt.Errorf("%s: %w", s.bzip2Path, err)
		}
	}
	if err := s.ensureDir(); err != nil {
		return err
	}
	if err := s.write(slot.Path, text); err != nil {
		return err
	}
	return s.write(s.lastFile(slot.series), []byte(strconv.Itoa(slot.number+1)))
}

// ensureDir creates the directory if the distribution package has not done so.
func (s *Store) ensureDir() error {
	if exists(s.dir) {
		return nil
	}
	if err := os.MkdirAll(s.dir, 0o750); err != nil || s.uid < 0 {
		return err
	}
	return os.Chown(s.dir, s.uid, s.gid)
}

// write replaces a file atomically. It does not sync the directory, so a power loss can lose the new file, but cannot
// leave an empty one.
func (s *Store) write(name string, text []byte) error {
	tmp := name + ".part"
	if err := writeAndSync(tmp, text); err != nil {
		return errors.Join(err, removeIfExists(tmp))
	}
	if s.uid >= 0 {
		if err := os.Chown(tmp, s.uid, s.gid); err != nil {
			return errors.Join(err, removeIfExists(tmp))
		}
	}
	return os.Rename(tmp, name)
}

func writeAndSync(name string, text []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Sync(), f.Close())
}

// removeEmpty deletes the empty files that release 0.4 can leave after a power loss.
func (s *Store) removeEmpty() {
	names, _ := filepath.Glob(filepath.Join(s.dir, "pe-*")) // the pattern is valid
	for _, name := range names {
		if info, err := os.Stat(name); err == nil && info.Size() == 0 {
			_ = os.Remove(name) // the next start retries
		}
	}
}

func removeIfExists(name string) error {
	if err := os.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// compress runs bzip2 on text at the lowest CPU priority.
func (s *Store) compress(ctx context.Context, text []byte) ([]byte, error) {
	var out bytes.Buffer
	cmd := launch.Command(s.bzip2Path, "-c")
	cmd.Stdin, cmd.Stdout = bytes.NewReader(text), &out
	if err := cmd.Start(ctx); err != nil {
		return nil, err
	}
	const idle = 19
	_ = unix.Setpriority(unix.PRIO_PROCESS, cmd.PID(), idle) // the process may have exited already
	err := cmd.Wait(ctx)
	return out.Bytes(), err
}
