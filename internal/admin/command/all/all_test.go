package all

import (
	"go/build"
	"path"
	"path/filepath"
	"slices"
	"testing"
)

func TestImports_IncludeEverySubject(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	dirs, err := filepath.Glob("../*cmd")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("Glob(../*cmd) = %v, %v; want the packages of the commands", dirs, err)
	}
	for _, dir := range dirs {
		if name := path.Join("gpcs/internal/admin/command/all", dir); !slices.Contains(pkg.Imports, name) {
			t.Errorf("all.go does not import %s", name)
		}
	}
}
