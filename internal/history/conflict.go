package history

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// conflictError returns an error that explains why a change cannot be undone on its own. If possible, it names the
// later change that must be undone first.
func (h *History) conflictError(change *Record, found reversal) error {
	conflicts := found.conflicts
	name := h.changeName(change)
	later, _ := h.laterChanges(change, true)
	if !slices.ContainsFunc(later, func(r *Record) bool { return slices.ContainsFunc(conflicts, r.touches) }) {
		later, _ = h.laterChanges(change, false) // changes that cancel out may still have reordered elements
	}
	text := fmt.Sprintf("%s (%s) cannot be undone on its own: ", name, change.brief())
	undone := !found.revertedAny && !slices.ContainsFunc(conflicts, func(c conflict) bool { return !c.restored })
	for _, r := range slices.Backward(later) {
		for _, c := range conflicts {
			if !r.touches(c) {
				continue
			}
			if undone {
				return AlreadyUndoneError(name + " was already undone by " + h.changeName(r))
			}
			by := ""
			if r.User != "" {
				by = " by " + r.User
			}
			return fmt.Errorf("%s%s%s %s\nUndo %s first%s", text, h.changeName(r), by, r.describeConflict(c), h.changeName(r),
				h.restoreHint(change, ", or restore the configuration from before both changes: "))
		}
	}
	if undone {
		return AlreadyUndoneError(name + " was already undone")
	}
	return errors.New(text + describeElement(conflicts[0].path) + " has been modified since then" +
		h.restoreHint(change, "\nTo restore the configuration from before both changes: "))
}

// restoreHint returns intro followed by the commands that restore the whole configuration from before a change. It
// returns "" if the history does not contain that configuration.
func (h *History) restoreHint(change *Record, intro string) string {
	for _, r := range slices.Backward(h.Records) {
		if r.Kind == Change && r.Edit != nil && r.After == change.Before && r.At <= change.At && r.ID != change.ID {
			return fmt.Sprintf("%spcs at %s cluster cib > before.xml; pcs cluster cib-push before.xml", intro, h.Name(r.ID))
		}
	}
	return ""
}

// changeName returns the name of a change for use in messages, such as "change 41".
func (h *History) changeName(r *Record) string {
	return "change " + strings.TrimPrefix(h.Name(r.ID), "c")
}

// laterChanges returns the changes after change that are still in effect. undoneBy is the record that undid change
// itself, if any. If inverse is true, a change that exactly reverses another change also counts as an undo of it.
func (h *History) laterChanges(change *Record, inverse bool) (later []*Record, undoneBy *Record) {
	type state struct {
		record *Record
		holds  bool     // false once the change has been undone
		undid  []*state // the changes that this change reverted
	}
	list := []*state{{record: change, holds: true}}
	byInverse := map[uint64][]*state{partsHash(change.Parts, true): {list[0]}}
	found := false
	var last *Record // the most recent change by a user
	for i := range h.Records {
		r := &h.Records[i]
		if i > 0 && h.Records[i-1].Undoable() {
			last = &h.Records[i-1]
		}
		if !found || r.Kind != Change || r.Edit == nil || r.Lost != "" {
			found = found || r.ID == change.ID
			continue
		}
		s := &state{record: r, holds: true}
		matched, candidates := 0, list
		if !r.isUndo() { // comparing all pairs would take seconds, during which a concurrent change restarts the undo
			candidates = byInverse[partsHash(r.Parts, false)]
		}
		for _, other := range slices.Backward(candidates) {
			if matched == r.undoCount() || !other.holds || !r.undoes(other.record, last, inverse) {
				continue
			}
			matched++
			if other.holds = false; other.undid == nil {
				s.undid = append(s.undid, other)
			}
			for _, restored := range other.undid { // undoing an undo restores the changes that it reverted
				restored.holds = true
			}
		}
		s.holds = matched == 0 || s.undid != nil
		key := partsHash(r.Parts, true)
		list, byInverse[key] = append(list, s), append(byInverse[key], s)
	}
	for _, s := range list[1:] {
		switch {
		case !s.holds:
		case s.undid == nil:
			later = append(later, s.record)
		case slices.Contains(s.undid, list[0]):
			undoneBy = s.record
		}
	}
	return later, undoneBy
}

// isUndo reports whether "pcs undo" or a rollback made the change.
func (e *Edit) isUndo() bool {
	_, legacy := e.legacyUndo()
	return len(e.Undoes) > 0 || legacy
}

// undoCount returns the maximum number of changes that this change reverts.
func (e *Edit) undoCount() int { return max(1, len(e.Undoes)) }

// undoes reports whether r reverted other. If inverse is true, that includes a change that is not an undo but has
// exactly the opposite effect. last is the last change by a user before r.
func (r *Record) undoes(other, last *Record, inverse bool) bool {
	ids := r.Undoes
	if id, legacy := r.legacyUndo(); legacy && id == "" {
		return last != nil && last.ID == other.ID
	} else if legacy {
		ids = []string{id}
	}
	if len(ids) > 0 {
		return slices.Contains(ids, other.ID) || slices.Contains(ids, Short(other.ID))
	}
	if !inverse || len(r.Parts) == 0 || len(r.Parts) != len(other.Parts) || r.More+other.More > 0 {
		return false
	}
	if slices.ContainsFunc(r.Parts, func(p Part) bool { return strings.Contains(p.Old+p.New, redact.Mark) }) {
		return false // masked secrets cannot be compared
	}
	return slices.Equal(sortedParts(r.Parts, false), sortedParts(other.Parts, true))
}

var partsSeed = maphash.MakeSeed()

// partsHash returns a hash of the differences, or of their inverse, that does not depend on their order.
func partsHash(list []Part, inverse bool) (sum uint64) {
	for _, p := range list {
		if inverse {
			p.Old, p.New = p.New, p.Old
		}
		sum += maphash.Comparable(partsSeed, p)
	}
	return sum
}

func sortedParts(list []Part, inverse bool) []Part {
	list = slices.Clone(list)
	for i, p := range list {
		if inverse {
			list[i].Old, list[i].New = p.New, p.Old
		}
	}
	slices.SortFunc(list, func(a, b Part) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Old, b.Old), cmp.Compare(a.New, b.New))
	})
	return list
}

// touches reports whether the change affected the element or attribute of a conflict.
func (r *Record) touches(c conflict) bool {
	if c.uses != "" {
		return r.affectsID(lastIDIn(c.path)) || r.affectsID(c.uses)
	}
	for _, p := range r.Parts {
		switch {
		case p.Path == c.path:
			if p.Name == c.name || p.Name == "" || c.name == "" {
				return true
			}
		case strings.HasPrefix(p.Path, c.path+"/") && c.name == "", strings.HasPrefix(c.path, p.Path+"/") && p.Name == "" && !p.Moved:
			return true
		}
	}
	return false
}

// affectsID reports whether the change affected the element with the given ID.
func (r *Record) affectsID(id string) bool {
	return id != "" && slices.ContainsFunc(r.Parts, func(p Part) bool {
		return strings.Contains(p.Path, "[@id='"+id+"']") || strings.Contains(p.New+p.Old, ` id="`+id+`"`)
	})
}

// lastIDIn returns the last ID in a path.
func lastIDIn(path string) string {
	_, id, _ := strings.Cut(path[max(0, strings.LastIndex(path, "[@id='")):], "[@id='")
	id, _, _ = strings.Cut(id, "']")
	return id
}

// describeConflict describes what the later change r did to cause a conflict.
func (r *Record) describeConflict(c conflict) string {
	what := describeElement(c.path)
	switch {
	case c.duplicate:
		return "assigned the ID " + c.uses + " to " + what
	case c.uses != "" && !r.affectsID(lastIDIn(c.path)):
		return "deleted " + c.uses + ", which " + what + " needs"
	case c.uses != "":
		return "uses " + c.uses + " (" + what + ")"
	case c.name != "":
		return "changed " + c.name + " of " + what
	case !c.gone:
		return "changed " + what
	case slices.ContainsFunc(r.Parts, func(p Part) bool { return strings.Contains(p.New, `id="`+lastIDIn(c.path)+`"`) }):
		return "moved " + what
	}
	return "deleted " + what
}

// describeElement returns the user-facing name of the element at a path, such as "order db-then-web".
func describeElement(path string) string {
	tag, _, _ := strings.Cut(path[strings.LastIndexByte(path, '/')+1:], "[")
	return strings.TrimSpace(cmp.Or(elementNames[tag], tag) + " " + lastIDIn(path))
}

// elementNames maps XML tags to the names that are used in conflict messages.
var elementNames = map[string]string{"rsc_order": "order", "rsc_colocation": "colocation", "rsc_location": "location",
	"rsc_ticket": "ticket", "primitive": "resource",
	"nvpair": "option", "op": "operation", "fencing-level": "fencing level", "acl_role": "role", "acl_target": "user", "acl_group": "user group"}

// brief summarizes a change in a few words, such as "created db".
func (r *Record) brief() string {
	if len(r.Parts) == 0 {
		return "no recorded differences"
	}
	p := r.Parts[0]
	for _, other := range r.Parts[1:] { // prefer an element that was created or deleted as a whole
		if p.Name != "" && other.Name == "" && !other.Moved {
			p = other
		}
	}
	verb := "changed"
	switch {
	case p.Name != "" || p.Moved || lastIDIn(p.Path) != "" && lastIDIn(p.Path) != owner(p):
	case p.Old == "":
		verb = "created"
	case p.New == "":
		verb = "deleted"
	}
	return strings.TrimSpace(verb + " " + owner(p))
}

// owner returns the ID of the resource, constraint or other top-level element to which a part belongs.
func owner(p Part) string {
	steps := strings.Split(strings.TrimPrefix(p.Path, root+"/configuration/"), "/")
	id := ""
	for _, s := range steps {
		if tag, _, _ := strings.Cut(s, "["); id == "" || slices.Contains(cib.ResourceTags, tag) {
			id = cmp.Or(lastIDIn(s), id)
		}
	}
	if id == "" { // the part is a whole section
		if e, err := cib.ParseElement([]byte(cmp.Or(p.New, p.Old))); err == nil && len(e.ChildElements()) > 0 {
			id = cib.ID(e.ChildElements()[0])
		}
	}
	return cmp.Or(id, steps[len(steps)-1])
}
