package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// execImporters lists the packages in gpcsd that may import os/exec, with the reason why they never fork.
var execImporters = map[string]string{
	"gpcs/internal/base/launch":            "uses only LookPath",
	"github.com/godbus/dbus/v5":            "runs dbus-launch only for the session bus",
	"github.com/hashicorp/go-sockaddr":     "runs ip only to guess an address, and memberlist is given one",
	"github.com/bougou/go-ipmi/pkg/client": "runs ipmitool only in the client that wraps it",
}

// forkingFunctions use vfork(2). FindProcess does so to test whether the kernel supports process descriptors.
var forkingFunctions = []string{
	"os.StartProcess", "os.FindProcess", "syscall.StartProcess", "syscall.ForkExec", "exec.Command", "exec.CommandContext", "exec.Cmd",
}

// gpcsd must start every child through package launch. See that package for the reason.
func TestDaemonDoesNotFork(t *testing.T) {
	const format = `{{if not .Standard}}{{.ImportPath}}	{{.Dir}}	{{join .Imports " "}}	{{join .GoFiles " "}}{{"\n"}}{{end}}`
	list, err := exec.Command("go", "list", "-deps", "-f", format, "gpcs/cmd/gpcsd").Output()
	if err != nil || len(list) == 0 {
		t.Fatalf("list the packages of gpcsd: %v", err)
	}
	for line := range strings.Lines(string(list)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		pkg, dir, imports, files := fields[0], fields[1], strings.Fields(fields[2]), strings.Fields(fields[3])
		if slices.Contains(imports, "os/exec") && execImporters[pkg] == "" {
			t.Errorf("%s imports os/exec; use package base/launch", pkg)
		}
		if !strings.HasPrefix(pkg, "gpcs/") {
			continue
		}
		for _, name := range files {
			for _, used := range forkingFunctionsIn(t, filepath.Join(dir, name)) {
				t.Errorf("%s/%s uses %s; use package base/launch", pkg, name, used)
			}
		}
	}
}

func forkingFunctionsIn(t *testing.T, file string) (used []string) {
	t.Helper()
	syntax, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(syntax) {
		if selector, ok := node.(*ast.SelectorExpr); ok {
			if pkg, ok := selector.X.(*ast.Ident); ok && slices.Contains(forkingFunctions, pkg.Name+"."+selector.Sel.Name) {
				used = append(used, pkg.Name+"."+selector.Sel.Name)
			}
		}
	}
	return used
}
