package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"gpcs/test/testutil/recordings"
)

// storeDecision stores the files and the metadata of a scheduler case.
func (r *recorder) storeDecision(name string, args []string, tier int, files map[string]string) error {
	meta, err := json.Marshal(map[string]any{"name": name, "args": append([]string{}, args...), "tier": tier})
	files["meta.json"] = string(meta)
	for file, text := range files {
		r.cases[filepath.Join("shared", name, file)] = text
	}
	return err
}

// write saves all recordings below the directory into, in the layout that package recordings expects.
func (r *recorder) write(into string) error {
	files := map[string][]byte{}
	if len(r.cases) > 0 {
		files["corpus/scheduler/cases.tar.gz"] = pack(r.cases)
	}
	if len(r.toolCalls) > 0 {
		archive := map[string]string{}
		for name, text := range r.inputs {
			archive[filepath.Join("cli/inputs", name)] = text
		}
		for _, c := range r.toolCalls {
			line, err := line(c)
			if err != nil {
				return err
			}
			archive["cli/"+c.Suite+".jsonl"] += line
		}
		files["corpus/cli/cli.tar.gz"] = pack(archive)
	}
	if len(r.pcs) > 0 {
		if err := r.addPCS(files); err != nil {
			return err
		}
	}
	for name, text := range files {
		file := filepath.Join(into, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, 0o644)); err != nil {
			return err
		}
	}
	fmt.Printf("wrote %d scheduler cases, %d pcs calls and %d Pacemaker tool calls to %s\n", len(r.cases)/5, len(r.pcs), len(r.toolCalls), into)
	return nil
}

func (r *recorder) addPCS(files map[string][]byte) error {
	for _, c := range r.pcs {
		line, err := line(c)
		if err != nil {
			return err
		}
		files["corpus/pcs/cases/calls.jsonl"] = append(files["corpus/pcs/cases/calls.jsonl"], line...)
	}
	for _, sha := range slices.Sorted(maps.Keys(r.blobs)) {
		text := r.blobs[sha]
		b := recordings.Blob{SHA: sha, Text: &text}
		if !utf8.ValidString(text) {
			b = recordings.Blob{SHA: sha, B64: base64.StdEncoding.EncodeToString([]byte(text))}
		}
		line, err := line(b)
		if err != nil {
			return err
		}
		files["corpus/pcs/cases/blobs.jsonl"] = append(files["corpus/pcs/cases/blobs.jsonl"], line...)
	}
	for name, text := range r.agents {
		files["corpus/pcs/data/agents/"+name] = []byte(text)
	}
	return nil
}

func line(v any) (string, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return b.String(), err
}

// pack returns a tar.gz archive of files. It ignores errors, because writing to memory cannot fail.
func pack(files map[string]string) []byte {
	var b bytes.Buffer
	zip := gzip.NewWriter(&b)
	w := tar.NewWriter(zip)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		_ = w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(files[name]))})
		_, _ = w.Write([]byte(files[name]))
	}
	_, _ = w.Close(), zip.Close()
	return b.Bytes()
}
