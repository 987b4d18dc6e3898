package constraint

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// constraintRoles lists the roles that a constraint can name.
var constraintRoles = option.Roles

// constraintSection returns the constraints section, which it creates if necessary.
func constraintSection(doc *cib.Document) *cib.Element { return doc.Section("constraints") }

// cloneOrBundleOf returns the clone or bundle that contains e, or nil if there is none.
func cloneOrBundleOf(e *cib.Element) *cib.Element {
	for p := e.Parent(); p != nil; p = p.Parent() {
		if cib.IsTag(p, "clone", "master", "bundle") {
			return p
		}
	}
	return nil
}

// multiInstance returns the message that tells the user to constrain the enclosing clone or bundle instead of the
// resource id.
func multiInstance(id string, outer *cib.Element) string {
	kind := edit.TagName(outer.Tag)
	return fmt.Sprintf("%s is a %s resource, you should use the %s id: %s when adding constraints", id, kind, kind, cib.ID(outer))
}

// checkPlainResource validates the resource of a constraint without resource sets. The resource must exist and, unless
// force is true, must not be inside a clone or bundle.
func checkPlainResource(doc *cib.Document, id string, force bool) report.List {
	e := cib.FindResource(doc, id)
	switch {
	case e == nil:
		return report.List{report.Stop("ID_NOT_FOUND", fmt.Sprintf("Resource '%s' does not exist", id)).With(report.Payload{"id": id})}
	case cloneOrBundleOf(e) != nil && !force:
		return report.List{report.Stop(codeMultiInstance, multiInstance(id, cloneOrBundleOf(e))+". Use --force to override.")}
	}
	return nil
}

// checkSetResource performs the same checks as checkPlainResource, but with the messages of the newer pcs commands.
func checkSetResource(doc *cib.Document, id string, force bool) report.List {
	e := cib.ByID(doc, id)
	switch {
	case e == nil:
		return report.List{edit.NotFound(id)}
	case !cib.IsResource(e):
		return report.List{edit.WrongKind(id, cib.ResourceTags...)}
	}
	if outer := cloneOrBundleOf(e); outer != nil {
		return report.List{report.NewOverridable(codeMultiInstance, multiInstance(id, outer), report.Force, force)}
	}
	return nil
}

const codeMultiInstance = "RESOURCE_FOR_CONSTRAINT_IS_MULTIINSTANCE"

// badScore returns the error for an invalid score.
func badScore(value string) report.Report {
	return report.Stop("INVALID_SCORE", fmt.Sprintf("invalid score '%s', use integer or INFINITY or -INFINITY", value)).
		With(report.Payload{"score": value})
}

// checkOwnID validates a user-supplied ID for a constraint without resource sets.
func checkOwnID(b *edit.IDs, id string) report.List {
	if bad := edit.CheckID(id, "constraint id"); bad != nil {
		return bad[:1].MarkFatal()
	}
	if b.Has(id) {
		return report.List{report.Stop("ID_ALREADY_EXISTS", fmt.Sprintf("id '%s' is already in use, please specify another one", id)).With(report.Payload{"id": id})}
	}
	return nil
}

// badValue returns the error for an option value that is not one of the allowed values.
func badValue(name, value string, allowed ...string) report.Report {
	return report.Stop("INVALID_OPTION_VALUE",
		fmt.Sprintf("invalid %s value '%s', allowed values are: %s", name, value, edit.QuoteSorted(allowed))).
		With(report.Payload{"option_name": name, "option_value": value, "allowed_values": allowed, "cannot_be_empty": false})
}

// duplicatePlain returns the error for a new constraint without resource sets that duplicates existing constraints.
func duplicatePlain(existing []string) report.Report {
	lines := append([]string{"duplicate constraint already exists, use --force to override"}, edit.Indent(existing)...)
	return report.Stop("DUPLICATE_CONSTRAINTS_EXIST", strings.Join(lines, "\n"))
}

// duplicates reports duplicate constraints with the messages of the newer pcs commands. If force is true, the error
// becomes a warning.
func duplicates(existing []string, force bool) report.List {
	if len(existing) == 0 {
		return nil
	}
	return report.List{
		report.NewInfo("DUPLICATE_CONSTRAINTS_LIST", strings.Join(append([]string{"Duplicate constraints:"}, edit.Indent(existing)...), "\n")),
		report.NewOverridable("DUPLICATE_CONSTRAINTS_EXIST", "Duplicate constraint already exists", report.Force, force),
	}
}

// DeleteConstraints removes the constraints and location rules with the given IDs. Removing the last rule of a location
// constraint also removes the constraint.
func DeleteConstraints(doc *cib.Document, ids []string) report.List {
	return deleteByID(doc, ids, "constraints or constraint rules", true,
		"rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket")
}

// deleteByID removes the constraints that have the given IDs and one of the given tags. If rules is true, an ID may
// also name a top-level rule of a location constraint. kind describes these elements in the error message.
func deleteByID(doc *cib.Document, ids []string, kind string, rules bool, tags ...string) report.List {
	known := map[string]*cib.Element{}
	for _, c := range constraintSection(doc).ChildElements() {
		if !cib.IsTag(c, tags...) {
			continue
		}
		known[cib.ID(c)] = c
		for _, r := range c.SelectElements("rule") {
			if rules && c.Tag == "rsc_location" {
				known[cib.ID(r)] = r
			}
		}
	}
	var found []*cib.Element
	var missing []string
	for _, id := range ids {
		if e := known[id]; e != nil {
			found = append(found, e)
		} else {
			missing = append(missing, id)
		}
	}
	if missing != nil {
		return report.List{report.Stop("ID_NOT_FOUND", fmt.Sprintf("Unable to find %s: %s", kind, edit.QuoteSorted(missing)))}
	}
	return edit.RemoveAll(doc, found)
}

// ConstraintsReferring returns the sorted IDs of the constraints that refer to a resource.
func ConstraintsReferring(doc *cib.Document, resource string) []string {
	section := doc.Find("constraints")
	if section == nil {
		return nil
	}
	var ids []string
	for _, tag := range []string{"rsc_colocation", "rsc_location", "rsc_order", "rsc_ticket"} {
		for _, c := range section.SelectElements(tag) {
			if refersTo(c, resource) {
				ids = append(ids, cib.ID(c))
			}
		}
	}
	for _, c := range section.ChildElements() {
		if inSets(c, resource) {
			ids = append(ids, cib.ID(c))
		}
	}
	slices.Sort(ids)
	return ids
}

// refersTo reports whether the constraint c names the resource in one of its attributes.
func refersTo(c *cib.Element, resource string) bool {
	for _, name := range []string{"rsc", "first", "then", "with-rsc"} {
		if c.SelectAttrValue(name, "") == resource {
			return true
		}
	}
	return false
}

func inSets(c *cib.Element, resource string) bool {
	for _, set := range c.SelectElements("resource_set") {
		for _, ref := range set.SelectElements("resource_ref") {
			if cib.ID(ref) == resource {
				return true
			}
		}
	}
	return false
}

// dropReferences removes a resource from the resource sets of the constraints for which match returns true. It also
// removes the sets and constraints that become empty. It reports whether it found the resource.
func dropReferences(doc *cib.Document, resource string, match func(*cib.Element) bool) bool {
	found := false
	section := constraintSection(doc)
	for _, c := range section.ChildElements() {
		sets := c.SelectElements("resource_set")
		if len(sets) == 0 || !match(c) {
			continue
		}
		for _, set := range sets {
			for _, ref := range set.SelectElements("resource_ref") {
				if cib.ID(ref) == resource {
					set.RemoveChild(ref)
					found = true
				}
			}
			if len(set.SelectElements("resource_ref")) == 0 {
				c.RemoveChild(set)
			}
		}
		if len(c.SelectElements("resource_set")) == 0 {
			section.RemoveChild(c)
		}
	}
	return found
}
