// Package backup creates and restores archives of a node's cluster configuration. It implements "pcs config backup" and
// "pcs config restore". The archive layout is the same as in pcs, so each program can read the other's archives.
//
// The package does not check the state of the cluster. The caller must stop cluster services before a restore.
package backup

import (
	"archive/tar"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/conf"
)

// Version is the version of the archive layout.
const Version = 1

// Archive limits. Sizes are in bytes.
const (
	// MaxSize is the maximum size of a backup, compressed or not. It allows for the largest CIB plus the other files.
	MaxSize = cib.MaxSize + 16<<20
	// MaxReportSize is the limit for one node's unpacked part of a cluster report.
	MaxReportSize = 1 << 30
	maxFileSize   = cib.MaxSize
	maxEntries    = 20_000
)

// file describes where an archive entry is stored on a node. If dir is true, the entry covers all files in the
// directory.
type file struct {
	path      string
	required  bool
	dir       bool
	mode      os.FileMode
	hacluster bool // owned by hacluster:haclient
}

func files(root paths.Root) map[string]file {
	return map[string]file{
		"cib.xml":           {path: root.CIB(), required: true, mode: 0o600, hacluster: true},
		"corosync_authkey":  {path: root.CorosyncAuthkey(), mode: 0o400},
		"pacemaker_authkey": {path: root.PacemakerAuthkey(), mode: 0o440, hacluster: true},
		"corosync.conf":     {path: root.CorosyncConf(), required: true, mode: 0o644},
		"uidgid.d":          {path: root.UIDGIDDir(), dir: true, mode: 0o644},
		"pcs_settings.conf": {path: root.PcsSettings(), mode: 0o644},
	}
}

// Pack returns an uncompressed tar archive of a node's configuration. It fails if a required file is missing or a file
// cannot be read.
func Pack(root paths.Root, now time.Time) ([]byte, error) {
	if err := RollBackInterrupted(root); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	add := func(name string, mode os.FileMode, data []byte) error {
		h := &tar.Header{Name: name, Mode: int64(mode), Size: int64(len(data)), ModTime: now, Uname: "root", Gname: "root"}
		if err := w.WriteHeader(h); err != nil {
			return err
		}
		_, err := w.Write(data)
		return err
	}
	err := add("version.txt", 0o600, []byte(strconv.Itoa(Version)))
	all := files(root)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		f := all[name]
		contents := map[string]string{name: f.path}
		if f.dir {
			contents = map[string]string{}
			found, _ := filepath.Glob(filepath.Join(f.path, "*")) // the pattern is valid
			for _, match := range found {
				contents[path.Join(name, filepath.Base(match))] = match
			}
		}
		for entry, from := range contents {
			data, readErr := read(root, from)
			if errors.Is(readErr, fs.ErrNotExist) && !f.required {
				continue
			}
			err = errors.Join(err, readErr)
			if err == nil {
				err = add(entry, f.mode, data)
			}
		}
	}
	err = errors.Join(err, w.Close()) // Close writes the end-of-archive marker
	return out.Bytes(), err
}

// read returns the content of a file. For the CIB, it returns the last acknowledged version, which may exist only in
// the journal.
func read(root paths.Root, name string) ([]byte, error) {
	if name == root.CIB() {
		return store.Newest(root.CIBDir())
	}
	return os.ReadFile(name)
}

// Archive maps the file names in an archive to their contents.
type Archive map[string][]byte

// Open reads a backup, which may be compressed with bzip2 or gzip. It rejects paths that point outside the archive.
func Open(data []byte) (Archive, error) { return OpenLimited(data, MaxSize) }

// OpenLimited is like Open, but limits the total size of the files to limit bytes.
func OpenLimited(data []byte, limit int64) (Archive, error) {
	var in io.Reader = bytes.NewReader(data)
	switch {
	case bytes.HasPrefix(data, []byte("BZh")):
		in = bzip2.NewReader(in)
	case bytes.HasPrefix(data, []byte{0x1f, 0x8b}):
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = z
	}
	// Limit the stream too, because the tar reader may consume any number of headers without returning an entry.
	r := tar.NewReader(io.LimitReader(in, 2*limit))
	a, total := Archive{}, int64(0)
	for entries := 1; ; entries++ {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return a, nil
		}
		if err != nil {
			return nil, err
		}
		switch total += h.Size; {
		case h.Size > maxFileSize:
			return nil, fmt.Errorf("%.100q is larger than the limit of %d bytes", h.Name, maxFileSize)
		case total > limit:
			return nil, fmt.Errorf("the unpacked archive is larger than the limit of %d bytes", limit)
		case entries > maxEntries:
			return nil, fmt.Errorf("the archive has more than the limit of %d entries", maxEntries)
		case h.Typeflag != tar.TypeReg:
			continue
		}
		name := path.Clean(h.Name)
		if path.IsAbs(name) || strings.HasPrefix(name, "..") {
			return nil, fmt.Errorf("the archive contains an unsafe path: %q", h.Name)
		}
		a[name] = make([]byte, h.Size)
		if _, err := io.ReadFull(r, a[name]); err != nil {
			return nil, err
		}
	}
}

// Problem is an error about an invalid archive. Its text matches pcs.
type Problem string

func (p Problem) Error() string { return string(p) }

// Check returns an error if the archive cannot be restored, and a warning if it has an older layout version. The
// messages match pcs.
func (a Archive) Check() (warning string, err error) {
	for _, name := range []string{"cib.xml", "corosync.conf"} {
		if _, ok := a[name]; !ok {
			return "", fmt.Errorf("unable to restore the cluster, missing files in backup: %s", name)
		}
	}
	version, err := strconv.Atoi(strings.TrimSpace(string(a["version.txt"])))
	switch {
	case err != nil:
		return "", Problem("Cannot determine version of the backup")
	case version > Version:
		return "", Problem(fmt.Sprintf("Unsupported version of the backup, supported version is %d, backup version is %d", Version, version))
	case version < Version:
		warning = fmt.Sprintf("Restoring from the backup version %d, current supported version is %d", version, Version)
	}
	if root, err := cib.ParseElement(a["cib.xml"]); err != nil {
		return "", fmt.Errorf("unable to restore the cluster, cib.xml in the backup is not valid XML: %w", err)
	} else if root.Tag != "cib" {
		return "", errors.New("unable to restore the cluster, cib.xml in the backup is not a CIB")
	}
	if _, err := conf.ParseCorosync(a["corosync.conf"]); err != nil {
		return "", fmt.Errorf("unable to restore the cluster, corosync.conf in the backup is not valid: %w", err)
	}
	return warning, nil
}
