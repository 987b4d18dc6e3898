package listing

import (
	"strings"

	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// DescribeAgent formats an agent's description, its options and the default operations of a new resource. If full is
// true, it includes advanced and deprecated options.
func DescribeAgent(a metadata.Agent, full bool) []string {
	name, kind := a.Name.String(), "Resource"
	if a.Name.IsStonith() {
		name, kind = a.Name.Type, "Stonith"
	}
	if a.ShortDesc != "" {
		name += " - " + oneLine(a.ShortDesc)
	}
	lines := []string{name}
	if a.LongDesc != "" {
		lines = append(lines, "", oneLine(a.LongDesc))
	}
	var options []string
	for _, p := range a.Parameters {
		if full || !p.Advanced && !p.Deprecated {
			options = append(options, parameterLines(p)...)
		}
	}
	if options != nil {
		lines = append(lines, "", kind+" options:")
		lines = append(lines, edit.Indent(options)...)
	}
	// Make duplicate intervals unique, in the same way as when a resource is created.
	if ops, _ := resource.UniqueIntervals(a.DefaultOperations(false)); len(ops) > 0 {
		lines = append(lines, "", "Default operations:")
		for _, op := range ops {
			lines = append(lines, "  "+op.Name+":", "    "+edit.NameValues(resource.DefaultOperationPairs(op).Without("name")))
		}
	}
	return lines
}

// oneLine joins the lines of text with spaces.
func oneLine(text string) string {
	return strings.TrimSpace(strings.ReplaceAll(text, "\n", " "))
}

func parameterLines(p metadata.Parameter) []string {
	var notes []string
	if p.Advanced {
		notes = append(notes, "advanced use only")
	}
	switch {
	case p.Deprecated && len(p.DeprecatedBy) > 0:
		notes = append(notes, "deprecated by "+strings.Join(p.DeprecatedBy, ", "))
	case p.Deprecated:
		notes = append(notes, "deprecated")
	}
	if p.Required {
		notes = append(notes, "required")
	}
	switch {
	case p.UniqueGroup == "":
	case strings.HasPrefix(p.UniqueGroup, metadata.ImplicitGroupPrefix):
		notes = append(notes, "unique")
	default:
		notes = append(notes, "unique group: "+p.UniqueGroup)
	}
	head := p.Name
	if notes != nil {
		head += " (" + strings.Join(notes, ") (") + ")"
	}
	text := p.LongDesc
	if text == "" {
		text = p.ShortDesc
	}
	if text == "" {
		text = "No description available"
	}
	lines := []string{head, "  Description: " + oneLine(text)}
	if p.Type == "select" && len(p.Enum) > 0 {
		lines = append(lines, "  Allowed values: "+report.Quote(p.Enum))
	} else if p.Type != "" {
		lines = append(lines, "  Type: "+p.Type)
	}
	if p.HasDefault && p.Default != "" {
		lines = append(lines, "  Default: "+p.Default)
	}
	if p.DeprecatedDesc != "" {
		lines = append(lines, "  Deprecation: "+oneLine(p.DeprecatedDesc))
	}
	return lines
}
