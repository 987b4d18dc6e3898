package arch

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"gpcs/test/testutil/testbin"
)

// If a program can look up a method by a variable name, as text/template does, the linker keeps every exported method.
// That makes gpcsd 7 MB larger, and an idle node keeps most of its executable in memory.
func TestGpcsd_LinkerRemovesUnusedMethods(t *testing.T) {
	dir := t.TempDir()
	if err := testbin.Install(dir); err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(filepath.Join(dir, "gpcsd"))
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(program, []byte("reflect.Value.MethodByName")) {
		t.Error("gpcsd looks up methods by name, probably in a template. " +
			"To find the caller, run: go build -o /dev/null -ldflags=-dumpdep ./cmd/gpcsd 2>&1 | grep ReflectMethod")
	}
}
