package upgrade

import (
	"fmt"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// losses returns a warning for each outermost element that the upgrade has dropped, and for each dropped condition.
// split holds the IDs of the location constraints that were split.
func losses(before, after *cib.Document, split map[string][]string) (out report.List) {
	warn := func(format string, args ...any) {
		out = append(out, report.NewWarning("CIB_UPGRADE_DROPPED", "The upgrade to schema pacemaker-4.0 removes "+fmt.Sprintf(format, args...)))
	}
	kept := map[string]bool{}
	for _, e := range findAll(after.Configuration()) {
		if !isReference(e) {
			kept[cib.ID(e)] = true
		}
	}
	var walk func(e *cib.Element)
	walk = func(e *cib.Element) {
		switch id := cib.ID(e); {
		case id != "" && !kept[id] && split[id] == nil && !isReference(e):
			warn("%s '%s'%s", e.Tag, id, describe(e))
			return
		case e.Tag == "lifetime" && e.Parent().Tag != "rsc_location":
			warn("the lifetime of constraint '%s', so the constraint will always apply", cib.ID(e.Parent()))
			return
		case e.Tag == "date_spec" && e.SelectAttr("moon") != nil:
			warn("the moon phase from date_spec '%s'", id)
		}
		for _, child := range e.ChildElements() {
			walk(child)
		}
	}
	walk(before.Configuration())
	return out
}

// isReference reports whether the id attribute of an element names another element.
func isReference(e *cib.Element) bool { return cib.IsTag(e, "resource_ref", "obj_ref", "role") }

// describe returns, in parentheses, the attribute that caused an element to be dropped. It returns "" if there is none.
func describe(e *cib.Element) string {
	for _, name := range []string{"name", "class", "index"} {
		if text := cib.Value(e, name); text != "" {
			return fmt.Sprintf(" (%s=%s)", name, text)
		}
	}
	return ""
}
