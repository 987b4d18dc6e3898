package arch

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib/option"
)

// optionGetters are the methods of option.Values that fall back to an option's default.
var optionGetters = []string{"Choice", "Duration", "Flag", "Milliseconds", "Score", "Text"}

// The getters return a zero value for an unknown name, because a panic would stop the daemon.
func TestOptionNamesExist(t *testing.T) {
	known := map[string]bool{}
	for _, p := range slices.Concat(option.Properties(), option.MetaAttributes()) {
		known[p.Name] = true
	}
	checked := 0
	for _, file := range parseSources(t) {
		if strings.HasPrefix(file.pkg, "server/") { // Flag reads a field of an HTTP form there
			continue
		}
		ast.Inspect(file.syntax, func(n ast.Node) bool {
			if name, ok := optionName(n); ok && !readsCommandParameter(file, n) {
				checked++
				if !known[name] {
					t.Errorf("%s reads the option %q, which package cib/option does not define", file.name, name)
				}
			}
			return true
		})
	}
	if checked == 0 {
		t.Error("found no call of an option getter")
	}
}

// readsCommandParameter reports whether a call that optionName accepted is a method of param.Values, which the packages
// in admin/command always name p.
func readsCommandParameter(file sourceFile, call ast.Node) bool {
	receiver, _ := call.(*ast.CallExpr).Fun.(*ast.SelectorExpr).X.(*ast.Ident)
	return strings.HasPrefix(file.pkg, "admin/command") && receiver != nil && receiver.Name == "p"
}

// optionName returns the argument of n if n calls an option getter with a string literal.
func optionName(n ast.Node) (string, bool) {
	call, ok := n.(*ast.CallExpr)
	if !ok || len(call.Args) != 1 {
		return "", false
	}
	method, _ := call.Fun.(*ast.SelectorExpr)
	literal, _ := call.Args[0].(*ast.BasicLit)
	if method == nil || literal == nil || literal.Kind != token.STRING || !slices.Contains(optionGetters, method.Sel.Name) {
		return "", false
	}
	return strings.Trim(literal.Value, `"`), true
}
