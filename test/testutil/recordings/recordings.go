// Package recordings loads recordings of the original pcs and Pacemaker tools for tests that compare gpcs with them.
// The recordings are not part of the repository. They are in the directory named by GPCS_RECORDINGS, or else in a
// directory called "shared" next to the repository. If they are absent, the functions return ErrMissing and the caller
// should skip its test. The command test/compare/record creates such recordings.
package recordings

import (
	"archive/tar"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// RecordedAt is the time at which the recordings were created. Calls are replayed at this time instead of the current
// time, because rules in the recorded CIBs depend on the date.
var RecordedAt = time.Date(2026, 11, 23, 6, 0, 0, 0, time.UTC)

// ErrMissing indicates that a recording is not available on this machine.
var ErrMissing = errors.New("not found in GPCS_RECORDINGS or in ../shared next to the repository")

// Find returns the path of a recorded file or directory. It searches GPCS_RECORDINGS if that variable is set.
// Otherwise, it searches a directory "shared" next to the working directory or next to one of its ancestors. If the
// recording does not exist, the error wraps ErrMissing.
func Find(name string) (string, error) {
	if dir := os.Getenv("GPCS_RECORDINGS"); dir != "" {
		file := filepath.Join(dir, name)
		if _, err := os.Stat(file); err != nil {
			return "", fmt.Errorf("recording %s: %w", name, ErrMissing)
		}
		return file, nil
	}
	dir, err := os.Getwd()
	for ; err == nil && dir != "/"; dir = filepath.Dir(dir) {
		file := filepath.Join(dir, "..", "shared", name)
		if _, err := os.Stat(file); err == nil {
			return file, nil
		}
	}
	return "", fmt.Errorf("recording %s: %w", name, ErrMissing)
}

// Archive returns the contents of the regular files in a recorded tar.gz archive, keyed by their paths in the archive.
// It returns an error if Find fails or the archive cannot be read.
func Archive(name string) (map[string]string, error) {
	path, err := Find(name)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	files := map[string]string{}
	for r := tar.NewReader(unzipped); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}
		data, err := io.ReadAll(r)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		files[h.Name] = string(data)
	}
}

// PCSCalls returns the recorded pcs calls that are reproducible, and the contents of their files keyed by hash. It
// returns an error if Find fails or a file cannot be read.
func PCSCalls() (calls []PCSCall, blobs map[string]string, err error) {
	dir, err := Find("corpus/pcs/cases")
	if err != nil {
		return nil, nil, err
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.jsonl"))
	if err != nil || len(files) == 0 {
		return nil, nil, fmt.Errorf("no recorded calls in %s: %w", dir, errors.Join(err, ErrMissing))
	}
	blobs = map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, nil, err
		}
		if filepath.Base(file) == "blobs.jsonl" {
			err = addBlobs(blobs, string(text))
		} else {
			err = eachLine(string(text), func(c PCSCall) error {
				if len(c.Flags) == 0 && c.Command != "" {
					calls = append(calls, c)
				}
				return nil
			})
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return calls, blobs, nil
}

func addBlobs(blobs map[string]string, text string) error {
	return eachLine(text, func(b Blob) error {
		if b.Text != nil {
			blobs[b.SHA] = *b.Text
			return nil
		}
		data, err := base64.StdEncoding.DecodeString(b.B64)
		blobs[b.SHA] = string(data)
		return err
	})
}

// ToolCalls returns the recorded calls of Pacemaker tools, and their input files keyed by path relative to cli/inputs.
// It returns the same errors as PCSCalls.
func ToolCalls() (calls []ToolCall, inputs map[string]string, err error) {
	files, err := Archive("corpus/cli/cli.tar.gz")
	if err != nil {
		return nil, nil, err
	}
	inputs = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if input, ok := strings.CutPrefix(path.Clean(name), "cli/inputs/"); ok {
			inputs[input] = files[name]
		}
		if path.Ext(name) != ".jsonl" {
			continue
		}
		if err := eachLine(files[name], func(c ToolCall) error { calls = append(calls, c); return nil }); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return calls, inputs, nil
}

func eachLine[T any](text string, do func(T) error) error {
	for d := json.NewDecoder(strings.NewReader(text)); ; {
		var line T
		if err := d.Decode(&line); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := do(line); err != nil {
			return err
		}
	}
}

// PCSCall is a recorded pcs call, stored as one line of corpus/pcs/cases/*.jsonl. In its arguments and files, {W}
// stands for a new working directory. File contents are stored separately, as Blobs, and referenced by hash.
type PCSCall struct {
	ID       string            `json:"id"`
	Command  string            `json:"command"`
	Argv     []string          `json:"argv"`
	Env      map[string]string `json:"env"`
	Settings map[string]string `json:"settings,omitempty"`
	Files    map[string]string `json:"files"` // name -> hash
	Dirs     []string          `json:"dirs,omitempty"`
	Flags    []string          `json:"flags,omitempty"` // if not empty, the call is not reproducible even with pcs
	Random   []string          `json:"random_files,omitempty"`
	Expect   PCSAnswer         `json:"expect"`
	Check    struct {
		Stdout Check `json:"stdout"`
		Stderr Check `json:"stderr"`
	} `json:"check"`
}

// PCSAnswer is the result of a pcs call.
type PCSAnswer struct {
	RC    int                `json:"rc"`
	Files map[string]*string `json:"files"` // changed files; nil means removed
	Out   string             `json:"stdout"`
	Err   string             `json:"stderr"`
}

// Check specifies how an output stream is compared. Mode is "full" or "none" (both compare the whole stream), "start",
// "regexp", "despace", or "rc-only" (the stream is ignored).
type Check struct {
	Mode  string          `json:"mode"`
	Value json.RawMessage `json:"value,omitempty"`
	Flags int             `json:"flags,omitempty"` // flags of Python's re module
}

// Blob holds the contents of a file. It is stored as one line of corpus/pcs/cases/blobs.jsonl.
type Blob struct {
	SHA  string  `json:"sha"`
	Text *string `json:"text,omitempty"`
	B64  string  `json:"b64,omitempty"`
}

// ToolCall is a recorded call of a Pacemaker tool, stored as one line of cli/*.jsonl in corpus/cli/cli.tar.gz. In its
// strings, CTS_CLI_DATA stands for the archive's cli/inputs directory.
type ToolCall struct {
	Suite    string          `json:"suite"`
	N        int             `json:"n"`
	Command  string          `json:"cmd"`
	RC       int             `json:"rc"`
	Output   []string        `json:"output"`        // standard error, then standard output
	Env      map[string]any  `json:"env,omitempty"` // a nil value unsets the variable
	Stdin    json.RawMessage `json:"stdin,omitempty"`
	Setup    json.RawMessage `json:"setup,omitempty"`
	Teardown json.RawMessage `json:"teardown,omitempty"`
	Context  json.RawMessage `json:"context,omitempty"`
	After    []string        `json:"cib_after,omitempty"`
	Before   json.RawMessage `json:"cib_before,omitempty"`
}

// ToolContext is the initial state for a group of ToolCalls.
type ToolContext struct {
	Setup  json.RawMessage `json:"group_setup,omitempty"`
	Shadow *struct {
		Create   bool    `json:"create"`
		Validate *string `json:"validate_with"`
	} `json:"shadow,omitempty"`
	Gen *ToolFile `json:"cib_gen,omitempty"`
}

// ToolFile describes how to create the CIB file of a group. Function is "write_cib", which takes the XML text, or
// "copy_existing_cib", which takes a file name.
type ToolFile struct {
	Function string   `json:"function"`
	Args     []string `json:"args"`
}
