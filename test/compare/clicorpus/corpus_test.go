package clicorpus

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"testing"

	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/recordings"
)

// load returns the recorded calls and a directory that contains their input files.
func load(t *testing.T) (calls []recordings.ToolCall, inputs string) {
	t.Helper()
	calls, files, err := recordings.ToolCalls()
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	inputs = t.TempDir()
	for name, text := range files {
		write(t, filepath.Join(inputs, filepath.Clean("/"+name)), text)
	}
	return calls, inputs
}

func write(t *testing.T, path, text string) {
	t.Helper()
	filetest.Write(t, path, text, 0o644)
}

// texts decodes a JSON string or list of strings. It returns nil for any other value, such as a reference to a function
// of the recorded test suite.
func texts(raw json.RawMessage) []string {
	var one string
	var many []string
	if json.Unmarshal(raw, &one) == nil && one != "" {
		return []string{one}
	}
	if json.Unmarshal(raw, &many) == nil {
		return many
	}
	return nil
}
