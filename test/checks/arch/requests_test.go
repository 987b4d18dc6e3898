package arch

import (
	"go/ast"
	"testing"
)

// cib.ApplyBatch checks no permission and protects no record.
func TestOnlyTxnAppliesBatches(t *testing.T) {
	calls := 0
	for _, file := range parseSources(t) {
		ast.Inspect(file.syntax, func(n ast.Node) bool {
			if selector, ok := n.(*ast.SelectorExpr); ok && selector.Sel.Name == "ApplyBatch" {
				if pkg, _ := selector.X.(*ast.Ident); pkg != nil && pkg.Name == "cib" {
					calls++
					if file.pkg != "cib/txn" {
						t.Errorf("%s uses cib.ApplyBatch. Use txn.Apply", file.name)
					}
				}
			}
			return true
		})
	}
	if calls == 0 {
		t.Error("cib.ApplyBatch is not used. If it was renamed, update this test")
	}
}
