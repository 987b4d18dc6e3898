package console

import (
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// decompressors maps the magic bytes of a compression format to its reader. Scheduler inputs (pe-input-7.bz2) and the
// CIBs in reports are stored compressed.
var decompressors = map[string]func(io.Reader) (io.Reader, error){
	"BZh":      func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil },
	"\x1f\x8b": func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) },
}

// Decompress returns the content of bzip2 or gzip data, limited to cib.MaxSize+1 bytes. It returns other data
// unchanged.
func Decompress(data []byte) ([]byte, error) {
	for magic, open := range decompressors {
		if !bytes.HasPrefix(data, []byte(magic)) {
			continue
		}
		r, err := open(bytes.NewReader(data))
		if err != nil {
			return nil, fmt.Errorf("cannot decompress the file: %w", err)
		}
		text, err := io.ReadAll(io.LimitReader(r, cib.MaxSize+1))
		if err != nil {
			return nil, fmt.Errorf("cannot decompress the file: %w", err)
		}
		return text, nil
	}
	return data, nil
}

// isCompressed reports whether the named file exists and is compressed.
func isCompressed(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, 3)
	n, _ := io.ReadFull(f, head)
	for magic := range decompressors {
		if bytes.HasPrefix(head[:n], []byte(magic)) {
			return true
		}
	}
	return false
}

// BackupSuffix is the file name suffix of a configuration backup.
const BackupSuffix = ".tar.bz2"

var bzip2Program = Program{"bzip2", "/usr/bin/bzip2"}

// Compress compresses an archive with bzip2, as pcs does. If bzip2 is not installed, it prints a warning and uses gzip.
// Both pcs and tar detect the format by themselves.
func (c *Call) Compress(ctx context.Context, data []byte) ([]byte, error) {
	var out bytes.Buffer
	if c.Installed(bzip2Program) {
		cmd := exec.CommandContext(ctx, c.Root.Join(bzip2Program.Path), "-c")
		cmd.Stdin, cmd.Stdout = bytes.NewReader(data), &out
		err := cmd.Run()
		return out.Bytes(), err
	}
	c.Report(report.NewWarning("BACKUP_COMPRESSION", bzip2Program.Missing()+"; the archive is compressed with gzip, which pcs and tar can also read"))
	z := gzip.NewWriter(&out)
	if _, err := z.Write(data); err != nil {
		return nil, err
	}
	err := z.Close()
	return out.Bytes(), err
}
