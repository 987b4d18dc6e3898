package history

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"gpcs/internal/base/printable"
	"gpcs/internal/base/wrap"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// BlameEntry identifies the change that last set one option.
type BlameEntry struct {
	Option  string `json:"option"`               // such as "op monitor timeout=40s"; secrets are masked
	Change  string `json:"change,omitempty"`     // the change's ID; empty if the option is older than the history
	At      int64  `json:"at,omitempty"`         // Unix ms; the start of the history if Change is empty
	User    string `json:"user,omitempty"`       // empty if unknown
	Command string `json:"command,omitempty"`    // the command line, or else the name of the client
	Reason  string `json:"reason,omitempty"`     // the value of --reason
	Cluster bool   `json:"by-cluster,omitempty"` // true if the cluster made the change, not a user
	// Unrecorded is true if the option was set after At, by a change that is missing from the history.
	Unrecorded bool `json:"unrecorded,omitempty"`
}

// Blame returns the change in h that last set each option of e. See the package-level function Blame.
func (h *History) Blame(e *cib.Element) []BlameEntry {
	oldest := h.Oldest
	if oldest == 0 && len(h.Records) > 0 {
		oldest = h.Records[0].At
	}
	return Blame(e, oldest, func(yield func(*Record) bool) {
		for i := range slices.Backward(h.Records) {
			if !yield(&h.Records[i]) {
				return
			}
		}
	})
}

// Blame returns the change that last set each option of e, newest first. e can be any element of the current
// configuration that has an ID. To mask secrets that cannot be recognized from e alone, pass an element of a redacted
// CIB.
//
// The changes must come newest first; oldest is the time in milliseconds at which the history begins.
func Blame(e *cib.Element, oldest int64, changes iter.Seq[*Record]) []BlameEntry {
	var secrets redact.Secrets
	secrets.LearnCIB(e, nil)
	all := options(e, "", &secrets)
	var list []BlameEntry
	indexOf := map[string]int{} // position in list by element and change ID, to merge an operation's options
	for i, b := range blameOptions(all, oldest, changes) {
		o := all[i]
		b.Command, b.Reason = secrets.Command(b.Command), secrets.MaskWords(b.Reason)
		group := o.id + " " + b.Change
		if first, more := indexOf[group]; more && o.tag == "op" {
			list[first].Option += " " + o.name + "=" + o.value
			continue
		}
		indexOf[group] = len(list)
		list = append(list, b)
	}
	slices.SortStableFunc(list, func(a, b BlameEntry) int {
		return cmp.Or(cmp.Compare(b2i(a.Change == ""), b2i(b.Change == "")), cmp.Compare(b.At, a.At), cmp.Compare(b.Change, a.Change))
	})
	return list
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

// parentAttr is a pseudo-attribute of a resource. Its value is the ID of the enclosing group, clone or bundle.
const parentAttr = "."

// setting is one attribute of an element that has an ID. text is the form shown to the user.
type setting struct {
	tag, id, name, value string
	text                 string
}

func options(e *cib.Element, prefix string, secrets *redact.Secrets) []setting {
	var list []setting
	add := func(name, text string) {
		list = append(list, setting{e.Tag, cib.ID(e), name, secrets.Attribute(e, name), text})
	}
	inner := prefix
	switch {
	case e.Tag == "nvpair":
		add("value", prefix+cib.Name(e)+"="+secrets.Attribute(e, "value"))
		return list
	case slices.Contains([]string{cib.InstanceAttributes, cib.MetaAttributes, cib.PropertySet, "operations"}, e.Tag):
	case e.Tag == cib.Utilization:
		inner += "utilization "
	case e.Tag == "primitive":
		add("type", prefix+cib.AgentName(e))
		for _, a := range e.Attr {
			if !slices.Contains([]string{"id", "class", "provider", "type"}, a.FullKey()) {
				add(a.FullKey(), prefix+a.FullKey()+"="+secrets.Attribute(e, a.FullKey()))
			}
		}
	default:
		if e.Tag == "op" {
			inner += "op " + cib.Name(e) + " "
		} else if prefix != "" || e.Parent() == nil || e.Parent().Tag != "constraints" {
			inner += e.Tag + " "
		}
		for _, a := range e.Attr {
			if name := a.FullKey(); name != "id" && (e.Tag != "op" || name != "name") {
				add(name, inner+name+"="+secrets.Attribute(e, name))
			}
		}
	}
	for _, c := range e.ChildElements() {
		if cib.IsResource(c) {
			list = append(list, setting{c.Tag, cib.ID(c), parentAttr, cib.ID(e), prefix + "resource " + cib.ID(c)})
			continue
		}
		list = append(list, options(c, inner, secrets)...)
	}
	return list
}

// blameOptions returns, for each option, the last change that set it, ignoring discarded changes. It stops reading
// changes once all options are found.
func blameOptions(all []setting, oldest int64, changes iter.Seq[*Record]) []BlameEntry {
	list, open := make([]BlameEntry, len(all)), make([]int, len(all))
	for i, o := range all {
		list[i], open[i] = BlameEntry{Option: o.text, At: oldest}, i
	}
	for r := range changes {
		if r.Kind != Change || r.Edit == nil || r.Lost != "" {
			continue
		}
		open = slices.DeleteFunc(open, func(i int) bool {
			newValue, changed := r.effect(all[i])
			if changed {
				list[i] = r.blame(all[i], newValue)
			}
			return changed
		})
		if len(open) == 0 {
			break
		}
	}
	return list
}

// blame returns the BlameEntry for option o. r must be the last recorded change that set the option. newValue is the
// value that r set. If the current value differs, a later change was not recorded.
func (r *Record) blame(o setting, newValue string) BlameEntry {
	if newValue != o.value && !strings.Contains(newValue+o.value, redact.Mark) {
		return BlameEntry{Option: o.text, At: r.At, Unrecorded: true}
	}
	b := BlameEntry{Option: o.text, Change: r.ID, At: r.At, User: r.User, Command: cmp.Or(r.Edit.Command, r.Client), Reason: r.Edit.Reason}
	if !r.byUser() {
		b.User, b.Cluster = "", true
	}
	return b
}

// effect returns the value of an attribute after the change, and reports whether the change modified it. Moving an
// element to another parent does not modify its attributes.
func (r *Record) effect(o setting) (newValue string, changed bool) {
	const nowhere = "\x00"
	oldValue, newValue := nowhere, nowhere
	step := key{o.tag, o.id}.step()
	for _, p := range r.Parts {
		if p.Name != "" {
			if p.Name == o.name && strings.HasSuffix(p.Path, step) {
				return p.New, true
			}
			continue
		}
		if v, found := o.valueIn(p.Old, p.Path); found {
			oldValue = v
		}
		if v, found := o.valueIn(p.New, p.Path); found {
			newValue = v
		}
	}
	return newValue, oldValue != newValue
}

// valueIn returns the value of the attribute in an XML fragment, and reports whether the fragment contains its element.
// path is the path of the fragment's root element.
func (o setting) valueIn(xml, path string) (string, bool) {
	if !strings.Contains(xml, `id="`) || !strings.Contains(xml, "<"+o.tag) {
		return "", false
	}
	e, err := cib.ParseElement([]byte(xml))
	if err != nil {
		return "", false
	}
	if e = o.findElement(e); e == nil {
		return "", false
	}
	switch {
	case o.name != parentAttr:
		return e.SelectAttrValue(o.name, ""), true
	case e.Parent() != nil && e.Parent().Tag != "":
		return cib.ID(e.Parent()), true
	}
	parent := path[:max(0, strings.LastIndex(path, "/"+o.tag+"[@"))]
	_, id, _ := strings.Cut(parent[strings.LastIndexByte(parent, '/')+1:], "[@id='")
	return strings.TrimSuffix(id, "']"), true
}

func (o setting) findElement(e *cib.Element) *cib.Element {
	if e.Tag == o.tag && cib.ID(e) == o.id {
		return e
	}
	for _, c := range e.ChildElements() {
		if found := o.findElement(c); found != nil {
			return found
		}
	}
	return nil
}

// BlameLines returns the output of "pcs blame". Each command is printed once, next to the last option that it set.
// If the table is wider than columns, each change is printed as a paragraph instead. 0 columns means no limit.
func BlameLines(h *History, list []BlameEntry, now time.Time, columns int) []string {
	rows := make([][3]string, len(list))
	widths := [3]int{4, 26, 29}
	for i, b := range list {
		day := time.UnixMilli(b.At).In(now.Location())
		who := b.User
		if b.Cluster {
			who = "cluster"
		}
		rows[i] = [3]string{h.Name(b.Change), day.Format("2006-01-02 15:04 ") + cmp.Or(who, "unknown"), printable.Line(b.Option)}
		switch {
		case b.Unrecorded:
			rows[i][0], rows[i][1] = "-", "after "+day.Format(time.DateOnly)
		case b.Change == "":
			rows[i][0], rows[i][1] = "-", "before "+day.Format(time.DateOnly)
		}
		for c, text := range rows[i] {
			widths[c] = max(widths[c], utf8.RuneCountInString(text))
		}
	}
	var table, paragraphs []string
	for i, b := range list {
		text := ""
		for c, cell := range rows[i] {
			text += cell + strings.Repeat(" ", widths[c]-utf8.RuneCountInString(cell)+1+c%2)
		}
		source := b.Command
		switch {
		case b.Unrecorded:
			source = "not recorded"
		case b.Change == "":
			source = "older than the history"
		}
		if i == 0 || rows[i-1][0] != rows[i][0] || rows[i-1][1] != rows[i][1] {
			paragraphs = append(paragraphs, strings.TrimSpace(rows[i][0]+"  "+rows[i][1]), "  "+source)
		}
		paragraphs = append(paragraphs, "    "+rows[i][2])
		if b.Unrecorded || b.Change == "" || i == len(list)-1 || list[i+1].Change != b.Change {
			text += source
		}
		table = append(table, strings.TrimRight(text, " "))
	}
	if columns > 0 && slices.ContainsFunc(table, func(line string) bool { return wrap.Width(line) > columns }) {
		return printable.Lines(paragraphs)
	}
	return printable.Lines(table)
}
