package tag

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Tag is a CIB tag: a named list of resources.
type Tag struct {
	ID   string   `json:"id"`
	Refs []string `json:"idref_list"`
}

// Tags holds tags of a CIB.
type Tags struct {
	List []Tag `json:"tags"`
}

// Read returns the tags with the given IDs, in that order, or all tags if ids is empty.
func Read(doc *cib.Document, ids []string) (Tags, report.List) {
	all := map[string]Tag{}
	var order []string
	if section := doc.Find("tags"); section != nil {
		for _, e := range section.SelectElements("tag") {
			t := Tag{ID: cib.ID(e), Refs: tagRefs(e)}
			all[t.ID] = t
			order = append(order, t.ID)
		}
	}
	tags := Tags{List: []Tag{}}
	if len(ids) > 0 {
		order = ids
	}
	var out report.List
	for _, id := range order {
		if t, known := all[id]; known {
			tags.List = append(tags.List, t)
		} else {
			_, bad := edit.LookUp(doc, id, "tag")
			out = append(out, bad...)
		}
	}
	return tags, out
}

func tagRefs(e *cib.Element) []string {
	refs := []string{}
	for _, r := range e.SelectElements("obj_ref") {
		refs = append(refs, cib.ID(r))
	}
	return refs
}

// Lines formats the tags as text.
func (t Tags) Lines() []string {
	return edit.TextOf(t.List, func(tag Tag) []string { return append([]string{tag.ID}, edit.Indent(tag.Refs)...) })
}

// Commands returns the pcs commands that recreate the tags.
func (t Tags) Commands() []string {
	var commands []string
	for _, tag := range t.List {
		command := "pcs -- tag create " + edit.ShellQuote(tag.ID)
		for _, r := range tag.Refs {
			command += " " + edit.ShellQuote(r)
		}
		commands = append(commands, command)
	}
	return commands
}

// duplicateIDs returns an error if any ID occurs more than once. text is the start of the message.
func duplicateIDs(text string, ids []string) report.List {
	var twice []string
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			twice = append(twice, id)
		}
	}
	if twice == nil {
		return nil
	}
	return report.List{report.NewError("TAG_IDS_DUPLICATION", text+" must be unique, duplicate ids: "+edit.QuoteSorted(twice))}
}

func checkTagged(doc *cib.Document, ids []string) report.List {
	var out report.List
	for i, id := range ids {
		if !slices.Contains(ids[:i], id) {
			_, bad := edit.LookUp(doc, id, cib.ResourceTags...)
			out = append(out, bad...)
		}
	}
	return out
}

// Create creates a tag that refers to the given resources.
func Create(doc *cib.Document, id string, refs []string) report.List {
	b := edit.NewIDs(doc)
	out := b.CheckNewID(id, "id")
	if slices.Contains(refs, id) {
		out = append(out, report.NewError("TAG_CANNOT_CONTAIN_ITSELF", "Tag cannot contain itself"))
	}
	out = append(out, checkTagged(doc, refs)...)
	out = append(out, duplicateIDs("Ids to add", refs)...)
	if out.Failed() {
		return out
	}
	e := cib.NewElement("tag", "id", id)
	for _, r := range refs {
		e.AddChild(cib.NewElement("obj_ref", "id", r))
	}
	doc.Section("tags").AddChild(e)
	return nil
}

// Delete removes tags. It returns an error if a constraint refers to one of them.
func Delete(doc *cib.Document, ids []string) report.List {
	var out report.List
	for _, id := range ids {
		if users := constraint.ConstraintsReferring(doc, id); len(users) > 0 {
			out = append(out, report.NewError("TAG_CANNOT_REMOVE_TAG_REFERENCED_IN_CONSTRAINTS", fmt.Sprintf(
				"Tag '%s' cannot be removed because it is referenced in %s %s", id, report.Plural(len(users), "constraint"), edit.QuoteSorted(users))))
		}
	}
	_, missing := Read(doc, ids)
	out = append(out, missing...)
	if out.Failed() {
		return out
	}
	tags := slices.DeleteFunc(doc.Section("tags").SelectElements("tag"), func(e *cib.Element) bool {
		return !slices.Contains(ids, cib.ID(e))
	})
	removal := edit.NewRemoval(doc, tags) // includes the ACL permissions that refer to the tags
	out = removal.Dependents()
	removal.Apply()
	return out
}

// Change describes an update of a tag's references. New references are inserted after Adjacent, or before it if
// Before is true. If Adjacent is empty, they are appended.
type Change struct {
	Add, Remove []string
	Adjacent    string
	Before      bool
}

// Update adds resources to a tag, removes them or reorders them.
func Update(doc *cib.Document, id string, c Change) report.List {
	e, out := edit.LookUp(doc, id, "tag")
	var refs []string
	if e != nil {
		refs = tagRefs(e)
	}
	out = append(out, c.check(doc, id, refs, e != nil)...)
	if out.Failed() {
		return out
	}
	left := slices.DeleteFunc(slices.Clone(refs), func(r string) bool {
		return slices.Contains(c.Remove, r) || slices.Contains(c.Add, r)
	})
	at := len(left)
	if c.Adjacent != "" {
		at = slices.Index(left, c.Adjacent)
		if !c.Before {
			at++
		}
	}
	left = slices.Insert(left, at, c.Add...)
	for _, r := range e.SelectElements("obj_ref") {
		e.RemoveChild(r)
	}
	for _, r := range left {
		e.AddChild(cib.NewElement("obj_ref", "id", r))
	}
	return nil
}

func (c Change) check(doc *cib.Document, id string, refs []string, found bool) report.List {
	var out report.List
	var both, already, missing []string
	for _, r := range c.Add {
		if slices.Contains(c.Remove, r) {
			both = append(both, r)
		}
		if slices.Contains(refs, r) && c.Adjacent == "" {
			already = append(already, r)
		}
	}
	for _, r := range c.Remove {
		if !slices.Contains(refs, r) {
			missing = append(missing, r)
		}
	}
	addError := func(is bool, code, text string) {
		if is {
			out = append(out, report.NewError(code, text))
		}
	}
	addError(both != nil, "TAG_CANNOT_ADD_AND_REMOVE_IDS_AT_THE_SAME_TIME", "Ids cannot be added and removed at the same time: "+edit.QuoteSorted(both))
	out = append(out, duplicateIDs("Ids to add", c.Add)...)
	out = append(out, duplicateIDs("Ids to remove", c.Remove)...)
	out = append(out, checkTagged(doc, c.Add)...)
	addError(found && already != nil, "TAG_CANNOT_ADD_REFERENCE_IDS_ALREADY_IN_THE_TAG",
		fmt.Sprintf("Cannot add reference %s already in the tag '%s': %s", report.Plural(len(already), "id"), id, edit.QuoteSorted(already)))
	addError(found && missing != nil, "TAG_IDS_NOT_IN_THE_TAG",
		fmt.Sprintf("Tag '%s' does not contain %s: %s", id, report.Plural(len(missing), "id"), edit.QuoteSorted(missing)))
	if c.Adjacent != "" {
		addError(slices.Contains(c.Add, c.Adjacent), "TAG_CANNOT_PUT_ID_NEXT_TO_ITSELF", fmt.Sprintf("Cannot put id '%s' next to itself.", c.Adjacent))
		addError(slices.Contains(c.Remove, c.Adjacent), "TAG_CANNOT_REMOVE_ADJACENT_ID",
			fmt.Sprintf("Cannot remove id '%s' next to which ids are being added", c.Adjacent))
		addError(found && !slices.Contains(refs, c.Adjacent), "TAG_ADJACENT_REFERENCE_ID_NOT_IN_THE_TAG", fmt.Sprintf(
			"There is no reference id '%s' in the tag '%s', cannot put reference ids next to it in the tag", c.Adjacent, id))
	}
	emptied := len(c.Remove) > 0 && missing == nil && len(c.Add) == 0 && !slices.ContainsFunc(refs, func(r string) bool { return !slices.Contains(c.Remove, r) })
	addError(found && emptied, "TAG_CANNOT_REMOVE_REFERENCES_WITHOUT_REMOVING_TAG", fmt.Sprintf(
		"There would be no references left in the tag '%s', please remove the whole tag using the 'pcs tag remove %s' command", id, id))
	return out
}
