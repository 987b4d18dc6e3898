package scrub

import (
	"bytes"
	"compress/bzip2"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/history/store"
)

// pass holds the state of one scrubbing run over the files.
type pass struct {
	ctx     context.Context
	root    paths.Root
	since   time.Time // files whose ctime is before this time are skipped
	secrets *redact.Secrets
	stash   func(text []byte) []byte // rewrites the text of a CIB

	checked, rewritten int
	err                error // the first error
}

// file is a file to scrub, together with its stat data from before it was read.
type file struct {
	path string
	stat unix.Stat_t
}

// scrubAll masks the history records before it rewrites the old CIBs. The order matters because only those CIBs contain
// the earlier values of a parameter. After an interruption, the next pass must still be able to find the values.
func (p *pass) scrubAll() {
	stash := p.stash
	p.stash = func(text []byte) []byte { stash(text); return text } // collect the secret values without changing the files
	p.scrubCIBs()
	p.stash = stash
	p.scrubRecords()
	p.scrubCIBs()
}

func (p *pass) scrubCIBs() {
	glob := func(dir, pattern string) []string {
		names, _ := filepath.Glob(filepath.Join(dir, pattern)) // the patterns are valid
		return names
	}
	history := store.OpenArchive(p.root)
	p.each(glob(p.root.CIBDir(), "cib-*.raw"), p.checkpoint)
	p.each(history.DocumentFiles(), func(f file) error {
		data, err := history.RewriteDocuments(f.path, p.stash)
		return errors.Join(readFailure(err), p.replace(f, data))
	})
	p.each(glob(p.root.SchedulerInputs(), "pe-*.xml"), p.schedulerInput)
	p.each(glob(p.root.SchedulerInputs(), "pe-*.bz2"), p.schedulerInput)
}

func (p *pass) scrubRecords() {
	uncompressed, compressed := store.OpenArchive(p.root).RecordFiles()
	p.each(uncompressed, p.openRecords)
	p.each(compressed, func(f file) error {
		data, err := store.RewriteCompressed(f.path, func(text []byte) []byte { return store.MaskRecords(text, p.secrets) })
		return errors.Join(readFailure(err), p.replace(f, data))
	})
}

// readFailure returns err if it is a disk error, so that the pass is repeated. It returns nil for damaged content,
// because a retry would fail again.
func readFailure(err error) error {
	if errors.Is(err, store.ErrDiskTimeout) || errors.As(err, new(*fs.PathError)) {
		return err
	}
	return nil
}

// each calls scrub for the files that have changed. After each file, it sleeps for as long as scrubbing took, to leave
// CPU and disk capacity for the cluster.
func (p *pass) each(names []string, scrub func(file) error) {
	for _, name := range names {
		f := file{path: name}
		if p.ctx.Err() != nil || unix.Lstat(name, &f.stat) != nil || f.stat.Mode&unix.S_IFMT != unix.S_IFREG ||
			time.Unix(f.stat.Ctim.Unix()).Before(p.since) {
			continue
		}
		start := time.Now()
		p.checked++
		if err := scrub(f); err != nil && !errors.Is(err, fs.ErrNotExist) && p.err == nil {
			p.err = fmt.Errorf("scrub %s: %w", name, err)
		}
		ctxtime.Sleep(p.ctx, time.Since(start))
	}
}

// replace gives a file new content and keeps its owner, mode and modification time. It does nothing if data is nil or
// if the file was replaced after it was read. The next pass checks such a file.
func (p *pass) replace(f file, data []byte) error {
	var now unix.Stat_t
	if data == nil || p.ctx.Err() != nil || unix.Lstat(f.path, &now) != nil || now.Ino != f.stat.Ino {
		return nil
	}
	p.rewritten++
	return writeLike(f.path, data, f.stat)
}

func writeLike(path string, data []byte, like unix.Stat_t) error {
	if err := atomicfile.Write(path, data, fs.FileMode(like.Mode).Perm()); err != nil {
		return err
	}
	if err := os.Lchown(path, int(like.Uid), int(like.Gid)); err != nil {
		return err
	}
	return unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{like.Atim, like.Mtim}, unix.AT_SYMLINK_NOFOLLOW)
}

// checkpoint scrubs a cib-N.raw file and updates its digest file.
func (p *pass) checkpoint(f file) error {
	var live unix.Stat_t
	if unix.Lstat(p.root.CIB(), &live) == nil && live.Ino == f.stat.Ino {
		return nil // still hard-linked to cib.xml; replacing cib.xml updates the ctime, so a later pass checks it
	}
	old, err := os.ReadFile(f.path)
	if err != nil {
		return err
	}
	text := p.stash(old)
	if bytes.Equal(text, old) {
		return nil
	}
	sigFile := f.path + ".sig"
	sig, _ := os.ReadFile(sigFile)
	if want := strings.TrimSpace(string(sig)); want == "" || want != fileDigest(old) && want != cib.DigestBytes(old) {
		return p.replace(f, text) // do not sign a checkpoint that is unsigned or damaged
	}
	// Remove the digest first, so that a crash cannot leave a mismatched pair. A checkpoint without a digest is valid.
	if err := os.Remove(sigFile); err != nil {
		return err
	}
	before := p.rewritten
	if err := p.replace(f, text); err != nil || p.rewritten == before {
		return err
	}
	return writeLike(sigFile, []byte(fileDigest(text)), f.stat)
}

// fileDigest returns the content of the digest file for a CIB, or "" if the CIB cannot be parsed.
func fileDigest(text []byte) string {
	doc, err := cib.Parse(text)
	if err != nil {
		return ""
	}
	return cib.FileDigest(doc.Root())
}

func (p *pass) schedulerInput(f file) error {
	old, err := os.ReadFile(f.path)
	if err != nil {
		return err
	}
	compressed := strings.HasSuffix(f.path, ".bz2")
	if compressed {
		// The readable part of a damaged file is scrubbed too.
		old, _ = io.ReadAll(io.LimitReader(bzip2.NewReader(bytes.NewReader(old)), 4*cib.MaxSize))
	}
	text := p.stash(old)
	if bytes.Equal(text, old) {
		return nil
	}
	if compressed {
		cmd := launch.Command(p.root.Join("/usr/bin/bzip2"), "-c")
		cmd.Stdin = bytes.NewReader(text)
		if text, err = cmd.Output(p.ctx); err != nil {
			return fmt.Errorf("run bzip2: %v", err) // not %w: a missing bzip2 is not a missing file
		}
	}
	return p.replace(f, text)
}

// openRecords scrubs a history file in place, because the history store may append to it at any time.
func (p *pass) openRecords(f file) error {
	records, err := os.OpenFile(f.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer records.Close()
	old, err := io.ReadAll(records)
	if err != nil {
		return err
	}
	old = old[:bytes.LastIndexByte(old, '\n')+1]
	text := store.MaskRecords(old, p.secrets)
	if bytes.Equal(text, old) {
		return nil
	}
	p.rewritten++
	if _, err := records.WriteAt(text, 0); err != nil {
		return err
	}
	return records.Sync()
}
