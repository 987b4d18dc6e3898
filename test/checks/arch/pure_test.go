package arch

import (
	_ "embed"
	"go/ast"
	"slices"
	"strings"
	"testing"
)

//go:embed pure.txt
var pureList string

// purePackages are deterministic: they do no I/O, read no clock and start no goroutine. scripts/test reads the same list.
var purePackages = strings.Fields(pureList)

// impureImports are the standard packages that a pure package must not import.
var impureImports = []string{
	"context", "crypto/rand", "io/ioutil", "log", "log/slog", "math/rand", "math/rand/v2", "net", "net/http", "os",
	"os/exec", "os/signal", "os/user", "runtime", "sync", "sync/atomic", "syscall",
	"golang.org/x/sys/unix", "golang.org/x/sync/errgroup",
}

// clockFunctions are the functions of package time that read or wait for the clock.
var clockFunctions = []string{"After", "AfterFunc", "NewTicker", "NewTimer", "Now", "Since", "Sleep", "Tick", "Until"}

func TestPurePackages(t *testing.T) {
	unseen := slices.Clone(purePackages)
	for _, file := range parseSources(t) {
		if !slices.Contains(purePackages, file.pkg) {
			continue
		}
		unseen = slices.DeleteFunc(unseen, func(pkg string) bool { return pkg == file.pkg })
		for _, path := range file.imports() {
			if slices.Contains(impureImports, path) {
				t.Errorf("%s: pure package imports %s", file.name, path)
			}
		}
		ast.Inspect(file.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: pure package starts a goroutine", file.name)
			case *ast.SelectorExpr:
				if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "time" && slices.Contains(clockFunctions, n.Sel.Name) {
					t.Errorf("%s: pure package calls time.%s", file.name, n.Sel.Name)
				}
			}
			return true
		})
	}
	for _, pkg := range unseen {
		t.Errorf("purePackages lists %s, which does not exist", pkg)
	}
}
