package main

import (
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/test/compare/twin/record"
	"gpcs/test/compare/twin/sequence"
)

// cache stores the recordings of one stack. The cache key covers the programs, the sequence and the test scripts.
type cache struct {
	dir   string
	stack record.Stack
}

func openCache(base string, stack record.Stack) (cache, error) {
	identity := []string{filepath.Join(stack.Root, "usr/sbin/pacemakerd"), filepath.Join(stack.Root, "usr/sbin/corosync")}
	if stack.BinDir != "" {
		identity = []string{filepath.Join(stack.BinDir, "gpcs"), filepath.Join(stack.BinDir, "gpcsd")}
	}
	hash := sha256.New()
	for _, name := range identity {
		data, err := os.ReadFile(name)
		if err != nil {
			return cache{}, fmt.Errorf("identify the %s stack: %w", stack.Name(), err)
		}
		hash.Write(data)
	}
	dir := filepath.Join(base, fmt.Sprintf("%s-%.6x", stack.Name(), hash.Sum(nil)))
	return cache{dir, stack}, os.MkdirAll(dir, 0o755)
}

// path returns the file of the n-th recording of seq.
func (c cache) path(seq sequence.Sequence, n int) (string, error) {
	files, err := record.Files(seq)
	if err != nil {
		return "", err
	}
	input, err := json.Marshal([]any{seq, files})
	return filepath.Join(c.dir, fmt.Sprintf("%d-%.6x-%d.json.gz", seq.Seed, sha256.Sum256(input), n)), err
}

func loadRecording(path string) (rec record.Recording, err error) {
	file, err := os.Open(path)
	if err != nil {
		return rec, err
	}
	defer file.Close()
	reader, err := gzip.NewReader(file)
	if err == nil {
		err = json.NewDecoder(reader).Decode(&rec)
	}
	if err != nil {
		return rec, fmt.Errorf("read %s: %w", path, err)
	}
	return rec, nil
}

func saveRecording(path string, rec record.Recording) error {
	file, err := os.Create(path + ".tmp")
	if err != nil {
		return err
	}
	writer := gzip.NewWriter(file)
	if err := errors.Join(json.NewEncoder(writer).Encode(rec), writer.Close(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
