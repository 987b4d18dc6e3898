package noncestore

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gpcs/internal/base/atomicfile"
)

// fileSize is the size of a nonce file in bytes. Disks write a sector of this size atomically.
const fileSize = 512

// errDamaged means that a nonce file exists, but does not have the content that the store has written.
var errDamaged = errors.New("the nonce file is damaged")

// file is the nonce file of one database. Its name is CLUSTER-DATABASE, where both parts are digests.
type file struct {
	dir               string
	cluster, database string
}

func digest(text string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(text))) }

// clusterPrefix returns the beginning of the names of all files of the same cluster.
func (f file) clusterPrefix() string { return digest(f.cluster) + "-" }

func (f file) name() string { return f.clusterPrefix() + digest(f.database) }

func (f file) path() string { return filepath.Join(f.dir, f.name()) }

// encode returns the content of the file for a nonce. The checksum covers the file's name, so that the file of another
// database is not valid in its place. The names of the database and the cluster are for the administrator.
func (f file) encode(nonce string) []byte {
	const checksumSize = len("00000000\n")
	content := bytes.Repeat([]byte{' '}, fileSize-checksumSize)
	copy(content, fmt.Sprintf("nonce %s\ndatabase %s\ncluster %s\n", nonce, f.database, f.cluster))
	content[len(content)-1] = '\n'
	return fmt.Appendf(content, "%08x\n", crc32.ChecksumIEEE(append([]byte(f.name()), content...)))
}

// load returns the nonce in the file, or "" if there is no file. It fails if the file cannot be opened for writing.
func (f file) load() (string, error) {
	opened, err := os.OpenFile(f.path(), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	defer opened.Close()
	content, err := io.ReadAll(io.LimitReader(opened, fileSize+1))
	if errors.Is(err, syscall.EIO) { // a new file replaces the unreadable sector
		return "", errDamaged
	} else if err != nil {
		return "", err
	}
	firstLine, _, _ := strings.Cut(string(content), "\n")
	nonce := strings.TrimPrefix(firstLine, "nonce ")
	if !bytes.Equal(content, f.encode(nonce)) {
		return "", errDamaged
	}
	return nonce, nil
}

// overwrite writes a nonce into the sector of an intact file, and flushes it with sync.
func (f file) overwrite(nonce string, sync func(*os.File) error) error {
	opened, err := os.OpenFile(f.path(), os.O_WRONLY, 0) // O_TRUNC would free the sector
	if err != nil {
		return err
	}
	_, err = opened.Write(f.encode(nonce))
	if err == nil {
		err = sync(opened)
	}
	return errors.Join(err, opened.Close())
}

// create writes a new file, which replaces a damaged one.
func (f file) create(nonce string) error { return atomicfile.Write(f.path(), f.encode(nonce), 0o600) }

// testCreate returns the error that create would return. It leaves no file behind.
func (f file) testCreate() error {
	probe := filepath.Join(f.dir, ".probe")
	if err := atomicfile.Write(probe, f.encode(""), 0o600); err != nil {
		return err
	}
	return os.Remove(probe)
}

// syncDirectories makes the existence or the absence of the file durable.
func (f file) syncDirectories() error {
	return errors.Join(atomicfile.SyncDir(f.dir), atomicfile.SyncDir(filepath.Dir(f.dir)))
}

// listFiles returns the names of the nonce files in dir.
func listFiles(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), ".") {
			names = append(names, entry.Name())
		}
	}
	return names, err
}
