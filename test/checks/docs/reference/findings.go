package reference

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/status/finding"
)

// findingComment matches the comment of a finding.Code constant, and captures the severities and the cause.
var findingComment = regexp.MustCompile(`(?s)^\w+ \(([a-z, ]+)\): (.+)\n$`)

// findingSections returns a heading and a table for each block of finding.Code constants. It fails if a code in
// finding.DoctorCodes is not described.
func findingSections(root string) (string, error) {
	path := filepath.Join(root, "internal/status/finding/codes.go")
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
	if err != nil {
		return "", err
	}
	var sections []string
	missing := slices.Clone(finding.DoctorCodes)
	for _, decl := range file.Decls {
		block, ok := decl.(*ast.GenDecl)
		if !ok || block.Tok != token.CONST {
			continue
		}
		var rows [][]string
		for _, spec := range block.Specs {
			constant := spec.(*ast.ValueSpec)
			literal, isLiteral := constant.Values[0].(*ast.BasicLit)
			match := findingComment.FindStringSubmatch(constant.Doc.Text())
			if !isLiteral || match == nil {
				return "", fmt.Errorf(`%s: %s needs a string and the comment "Name (severities): cause"`, path, constant.Names[0])
			}
			name, err := strconv.Unquote(literal.Value)
			if err != nil {
				return "", err
			}
			missing = slices.DeleteFunc(missing, func(c finding.Code) bool { return string(c) == name })
			rows = append(rows, []string{code(name), match[1], match[2]})
		}
		heading := strings.TrimSuffix(block.Doc.Text(), ".\n")
		sections = append(sections, "## "+heading+"\n\n"+table([]string{"Code", "Severity", "Cause"}, rows))
	}
	if len(missing) > 0 {
		return "", fmt.Errorf("%s does not describe the codes %v", path, missing)
	}
	return strings.Join(sections, "\n\n"), nil
}
