package backup

import (
	"os"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
)

func TestRestore_KeepsWhatNodesHaveLeftRunning(t *testing.T) {
	cibWith := func(node string) []byte {
		return []byte(`<cib epoch="1"><configuration/><status><left_running><departure node="` + node + `"/></left_running></status></cib>`)
	}
	root := paths.Root(t.TempDir())
	if err := os.MkdirAll(root.CIBDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root.CIB(), cibWith("current"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := (Archive{"cib.xml": cibWith("archived")}).Restore(root); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(root.CIB()); err != nil || !strings.Contains(string(got), "current") || strings.Contains(string(got), "archived") {
		t.Errorf("restored CIB = %s, %v, want only the record of the node named current", got, err)
	}
}
