package arch

import (
	"go/ast"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/cib/trait"
)

// agentNamers lists the files and packages that may contain the name of a resource agent, with the reason.
var agentNamers = map[string]string{
	"cib/trait":                          "has the table",
	"agent/ocf":                          "implements the ocf:pacemaker agents",
	"base/paths/tools.go":                "lists the symbolic links of the agents that gpcs implements",
	"status/decisions/known_failures.go": "has advice for error messages of agents",
	"engine/crash/process.go":            "names processes",
	"status/metrics/collect.go":          "names a collector after DRBD",
}

// commonWords are agent types that also name commands, parameters or XML elements. They are reported only if they are
// compared with a type.
var commonWords = []string{"attribute", "booth", "check", "docker", "named", "ping", "podman", "postgresql", "remote"}

var fullAgentName = regexp.MustCompile(`^ocf::?[\w-]+:[\w-]+$`)

func TestAgentNames_AppearOnlyInTraitTable(t *testing.T) {
	types := append(trait.Types(), trait.BoothSite.Type, trait.O2CB.Type)
	unused := maps.Clone(agentNamers)
	for _, file := range parseSources(t) {
		names := agentNamesIn(file.syntax, types)
		switch {
		case len(names) == 0:
		case agentNamers[file.name] != "" || agentNamers[file.pkg] != "":
			delete(unused, file.name)
			delete(unused, file.pkg)
		default:
			t.Errorf("%s names the agents %q; use a trait or a variable of package cib/trait", file.name, names)
		}
	}
	for name := range unused {
		t.Errorf("agentNamers lists %s, which names no agent", name)
	}
}

// agentNamesIn returns the string literals that are one of types, PROVIDER:TYPE with such a type, or the full name of any
// OCF agent. It skips the examples of help texts.
func agentNamesIn(syntax *ast.File, types []string) (names []string) {
	compared := map[ast.Node]bool{}
	ast.Inspect(syntax, func(n ast.Node) bool {
		for _, operand := range comparedWithType(n) {
			compared[operand] = true
		}
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			key, _ := n.Key.(*ast.Ident)
			return key == nil || key.Name != "Examples"
		case *ast.BasicLit:
			text, _ := strconv.Unquote(n.Value) // a number yields ""
			provider, typ, _ := strings.Cut(text, ":")
			if fullAgentName.MatchString(text) || provider != "" && slices.Contains(types, typ) ||
				slices.Contains(types, text) && (compared[n] || !slices.Contains(commonWords, text)) {
				names = append(names, text)
			}
		}
		return true
	})
	return names
}

// comparedWithType returns the expressions that n compares with a field Type or with the result of AgentType.
func comparedWithType(n ast.Node) (operands []ast.Expr) {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.EQL || n.Op == token.NEQ {
			operands = []ast.Expr{n.X, n.Y}
		}
	case *ast.SwitchStmt:
		operands = []ast.Expr{n.Tag}
		for _, clause := range n.Body.List {
			operands = append(operands, clause.(*ast.CaseClause).List...)
		}
	case *ast.CallExpr: // such as slices.Contains and strings.HasPrefix
		for _, arg := range n.Args {
			operands = append(operands, arg)
			if list, ok := arg.(*ast.CompositeLit); ok {
				operands = append(operands, list.Elts...)
			}
		}
	}
	if !slices.ContainsFunc(operands, isType) {
		return nil
	}
	return operands
}

func isType(e ast.Expr) bool {
	name := "Type"
	if call, ok := e.(*ast.CallExpr); ok {
		e, name = call.Fun, "AgentType"
	}
	selector, ok := e.(*ast.SelectorExpr)
	return ok && selector.Sel.Name == name
}

// coreDirectories must work in the same way for every agent.
var coreDirectories = []string{"cib", "cluster", "engine/controller", "engine/lrm", "engine/sched"}

func isBelow(pkg, dir string) bool { return strings.HasPrefix(pkg+"/", dir+"/") }

func TestCore_ImportsNoAgent(t *testing.T) {
	imports := map[string][]string{}
	for _, file := range parseSources(t) {
		for _, path := range file.imports() {
			if pkg, ok := strings.CutPrefix(path, "gpcs/internal/"); ok && !slices.Contains(imports[file.pkg], pkg) {
				imports[file.pkg] = append(imports[file.pkg], pkg)
			}
		}
	}
	delete(imports, "api/client") // it has the calls of all commands, including those for PostgreSQL
	for _, core := range slices.Sorted(maps.Keys(imports)) {
		if !slices.ContainsFunc(coreDirectories, func(dir string) bool { return isBelow(core, dir) }) {
			continue
		}
		reached := []string{core}
		for i := 0; i < len(reached); i++ {
			for _, pkg := range imports[reached[i]] {
				switch {
				case i == 0 && isBelow(pkg, "agent"):
					t.Errorf("%s imports %s; use package cib/trait", core, pkg)
				case isBelow(pkg, "agent/postgresql"):
					t.Errorf("%s depends on %s through %s", core, pkg, reached[i])
				case !slices.Contains(reached, pkg):
					reached = append(reached, pkg)
				}
			}
		}
	}
}
