package store

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"
	"weak"

	"gpcs/internal/cib"
)

// bundleSuffix is the file name suffix of a bundle. The rest of the name is the time and version of its first CIB.
//
// Scripts can change the configuration a hundred times per second, and each version is saved. Creating a file is the
// most expensive step, so the CIBs of one batch are stored in a single file, called a bundle. A bundle consists of two
// gzip members. The first has a line "MS VERSION DIGEST BYTES" for each CIB, and the second holds the CIBs.

const bundleSuffix = ".several" + gzipSuffix

// encodedCIB is a serialized CIB that is ready to be written.
type encodedCIB struct {
	Snapshot
	text []byte
}

// encodeBundle returns the file name and the content of a bundle that holds the given CIBs.
func (b *Writer) encodeBundle(list []encodedCIB) (name string, data []byte) {
	var index, texts, out bytes.Buffer
	for _, p := range list {
		fmt.Fprintln(&index, p.At.UnixMilli(), p.Version, p.Digest, len(p.text))
		texts.Write(p.text)
	}
	for _, part := range []*bytes.Buffer{&index, &texts} {
		b.compress(&out, part.Bytes())
	}
	return fmt.Sprintf("%013d_%s%s", list[0].At.UnixMilli(), list[0].Version, bundleSuffix), out.Bytes()
}

// compress appends data to a buffer as a separate gzip member.
func (b *Writer) compress(to *bytes.Buffer, data []byte) {
	z := b.compressor.Value()
	if z == nil {
		z, _ = gzip.NewWriterLevel(to, gzip.BestSpeed) // the level is valid
		b.compressor = weak.Make(z)
	}
	z.Reset(to)
	_, _ = z.Write(data) // writes to a buffer do not fail
	_ = z.Close()
}

// readBundle returns the snapshots in a bundle file, or nil if the file cannot be read.
func (s Archive) readBundle(name string) (list []Snapshot) {
	data, err := readFile(filepath.Join(s.dir, cibDir, name))
	if err != nil {
		return nil
	}
	return bundleIndex(name, data)
}

// bundleIndex returns the snapshots in the compressed content of a bundle, or nil if the bundle is damaged.
func bundleIndex(name string, data []byte) (list []Snapshot) {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil
	}
	z.Multistream(false)
	index, err := io.ReadAll(io.LimitReader(z, maxTextBytes))
	if err != nil {
		return nil
	}
	from := len(index)
	for line := range strings.Lines(string(index)) {
		var ms int64
		m := Snapshot{file: name, from: from}
		if _, err := fmt.Sscan(line, &ms, &m.Version, &m.Digest, &m.size); err != nil || m.size <= 0 || m.size > maxTextBytes {
			return nil
		}
		m.At = time.UnixMilli(ms)
		from += m.size
		list = append(list, m)
	}
	return list
}

// text returns the XML text of a snapshot.
func (s Archive) text(m Snapshot) ([]byte, error) {
	data, err := readCompressed(filepath.Join(s.dir, cibDir, m.file))
	switch {
	case err != nil || m.size == 0:
		return data, err
	case len(data) < m.from+m.size:
		return nil, io.ErrUnexpectedEOF
	}
	return data[m.from : m.from+m.size], nil
}

// snapshotOf returns the Snapshot that describes a CIB at the given time.
func snapshotOf(doc *cib.Document, at int64) Snapshot {
	return Snapshot{At: time.UnixMilli(at), Version: doc.Version().String(), Digest: doc.Base().Digest}
}
