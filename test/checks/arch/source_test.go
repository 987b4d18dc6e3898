package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
)

const internalDir = "../../../internal"

// sourceFile is a parsed Go file. Its name and package are relative to internal/.
type sourceFile struct {
	name, pkg string
	syntax    *ast.File
}

func (f sourceFile) imports() []string {
	var paths []string
	for _, spec := range f.syntax.Imports {
		paths = append(paths, strings.Trim(spec.Path.Value, `"`))
	}
	return paths
}

// parseSources returns the Go files below internal/, except for tests.
func parseSources(t *testing.T) []sourceFile {
	t.Helper()
	var files []sourceFile
	err := fs.WalkDir(os.DirFS(internalDir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata":
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), path.Join(internalDir, name), nil, parser.SkipObjectResolution)
		files = append(files, sourceFile{name, path.Dir(name), syntax})
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("parse %s: %d files, error %v", internalDir, len(files), err)
	}
	return files
}
