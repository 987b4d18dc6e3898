package store

import (
	"bytes"
	"encoding/json"
	"io"
	"path/filepath"
	"strings"

	"gpcs/internal/cib/redact"
	"gpcs/internal/history"
)

// DocumentFiles returns the paths of the files that hold CIBs.
func (s Archive) DocumentFiles() []string {
	names, _ := filepath.Glob(filepath.Join(s.dir, cibDir, "*"+gzipSuffix)) // the pattern is valid
	return names
}

// RecordFiles returns the paths of the uncompressed and of the compressed files that hold records.
func (s Archive) RecordFiles() (uncompressed, compressed []string) {
	uncompressed, _ = filepath.Glob(filepath.Join(s.dir, "*"+recordSuffix)) // the patterns are valid
	compressed, _ = filepath.Glob(filepath.Join(s.dir, "*"+recordSuffix+gzipSuffix))
	return uncompressed, compressed
}

// RewriteDocuments returns the content of one of DocumentFiles with rewrite applied to each CIB, or nil if that changes
// nothing. The CIBs keep their recorded digests, so that records still find them.
func (s Archive) RewriteDocuments(path string, rewrite func([]byte) []byte) ([]byte, error) {
	if !strings.HasSuffix(path, bundleSuffix) {
		return RewriteCompressed(path, rewrite)
	}
	compressed, err := readFile(path) // read only once, because a second read that fails would look like an empty bundle
	if err != nil {
		return nil, err
	}
	data, err := decompress(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	var list []encodedCIB
	changed := false
	for _, m := range bundleIndex(filepath.Base(path), compressed) {
		if len(data) < m.from+m.size {
			return nil, io.ErrUnexpectedEOF
		}
		old := data[m.from : m.from+m.size]
		text := rewrite(old)
		list, changed = append(list, encodedCIB{m, text}), changed || !bytes.Equal(text, old)
	}
	if !changed {
		return nil, nil
	}
	_, data = new(Writer).encodeBundle(list)
	return data, nil
}

// RewriteCompressed returns the content of a compressed file with rewrite applied, or nil if that changes nothing.
func RewriteCompressed(path string, rewrite func([]byte) []byte) ([]byte, error) {
	old, err := readCompressed(path)
	if err != nil {
		return nil, err
	}
	text := rewrite(old)
	if bytes.Equal(text, old) {
		return nil, nil
	}
	var out bytes.Buffer
	new(Writer).compress(&out, text)
	return out.Bytes(), nil
}

// MaskRecords returns the lines of a record file with the values of secrets masked. Every line keeps its length, so the
// result can overwrite a file to which records are still being appended.
func MaskRecords(text []byte, secrets *redact.Secrets) []byte {
	out := make([]byte, 0, len(text))
	for line := range bytes.Lines(text) {
		var r history.Record
		if secrets.ReplaceKnown(string(line)) == string(line) || json.Unmarshal(line, &r) != nil || r.ID == "" {
			out = append(out, line...)
			continue
		}
		r = r.Masked(secrets)
		masked := r.Line()
		if len(masked) > len(line) { // the secret is shorter than the mask that replaced it
			masked = bytes.ReplaceAll(masked, []byte(redact.Mark), []byte("****"))
		}
		if len(masked) > len(line) { // the line was incomplete
			out = append(out, line...)
			continue
		}
		out = append(append(out, masked[:len(masked)-1]...), bytes.Repeat([]byte(" "), len(line)-len(masked))...)
		out = append(out, '\n')
	}
	return out
}
