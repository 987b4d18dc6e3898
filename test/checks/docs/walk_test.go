package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// walkStep matches a numbered step that names a Go file and a declaration in it.
var walkStep = regexp.MustCompile("(?m)^[0-9]+\\. `([^`]+\\.go)`, `([^`]+)`")

func TestDocs_WalksNameExistingDeclarations(t *testing.T) {
	for _, page := range []string{"ARCHITECTURE.md", "CONTRIBUTING.md"} {
		text, err := os.ReadFile(filepath.Join("../../..", page))
		if err != nil {
			t.Fatal(err)
		}
		steps := walkStep.FindAllStringSubmatch(string(text), -1)
		if len(steps) == 0 {
			t.Errorf("%s has no steps of the form \"1. `file.go`, `name`\"", page)
		}
		for _, step := range steps {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join("../../..", step[1]), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Errorf("%s: %v", page, err)
			} else if !slices.Contains(declaredNames(file), step[2]) {
				t.Errorf("%s names %s, which %s does not declare", page, step[2], step[1])
			}
		}
	}
}

// declaredNames returns the functions, methods, constants and variables that a file declares at the top level.
func declaredNames(file *ast.File) (names []string) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			names = append(names, node.Name.Name)
			return false
		case *ast.ValueSpec:
			for _, ident := range node.Names {
				names = append(names, ident.Name)
			}
			return false
		}
		return true
	})
	return names
}
