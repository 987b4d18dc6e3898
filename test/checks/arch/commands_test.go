package arch

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// cibWriters are the methods of console.Call that change the CIB, or prepare to.
var cibWriters = []string{"EditCIB", "CheckEdit", "Temporarily"}

// A pcs command changes the CIB only by running a request of package command. cli/console implements the writes, and
// cli/tools has the Pacemaker tools, whose arguments are themselves CIB operations.
func TestCLI_EditsCIBOnlyThroughRequests(t *testing.T) {
	for _, file := range parseSources(t) {
		within := func(dir string) bool { return strings.HasPrefix(file.name, dir+"/") }
		if !within("cli") || within("cli/console") || within("cli/tools") {
			continue
		}
		ast.Inspect(file.syntax, func(node ast.Node) bool {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			owner, _ := selector.X.(*ast.Ident)
			// A txn.Request is what the API client needs to submit a change itself.
			if name := selector.Sel.Name; slices.Contains(cibWriters, name) ||
				owner != nil && owner.Name == "txn" && name == "Request" {
				t.Errorf("%s uses %s. Add a request type to a package in internal/admin/command, and run it with Call.Execute",
					file.name, name)
			}
			return true
		})
	}
}
