package cibacl

import (
	"bytes"
	"strings"

	"gpcs/internal/cib"
)

// AccessStyles are the output styles of ShowAccess: text markers between lines, terminal colors, or XML namespaces.
var AccessStyles = []string{"text", "color", "namespace"}

// accessNames holds the representation of each access level in the three styles. An unset level is shown as denied.
var accessNames = map[access]struct{ text, color, space string }{
	accessUnset: {"~DENIED~", "31", "pcmk-access-denied"},
	denied:      {"~DENIED~", "31", "pcmk-access-denied"},
	mayRead:     {"READABLE", "34", "pcmk-access-readable"},
	mayWrite:    {"WRITABLE", "32", "pcmk-access-writable"},
}

// ShowAccess prints e, annotated with the access that the ACLs give c to each element, even if ACLs are disabled. e is
// a part of the CIB or a query result made of such parts. The ACL paths are evaluated against e only.
func ShowAccess(d *cib.Document, e *cib.Element, c Caller, style string) []byte {
	part := cib.Fragment(e)
	a := accessPrinter{style: style, accesses: evaluateRules(part, accessRules(d, c))}
	a.WriteString("<!-- ACLs as evaluated for user " + c.User + " -->\n")
	a.print(part.Root(), denied, 0)
	return a.Bytes()
}

type accessPrinter struct {
	bytes.Buffer
	style    string
	accesses map[*cib.Element]access
}

// print prints e and its descendants, one per line. outer is the access level of e's parent.
func (a *accessPrinter) print(e *cib.Element, outer access, depth int) {
	own := outer
	if w := a.accesses[e]; w != accessUnset {
		own = w
	}
	names, margin := accessNames[own], strings.Repeat("  ", depth)
	begin, end := margin, "\n"
	switch {
	case a.style == "color":
		begin, end = margin+"\x1b["+names.color+"m", "\x1b[0m\n"
	case own == outer && depth > 0:
	case a.style == "text":
		begin = margin + "vvv---[ " + names.text + " ]---vvv\n" + margin
		if depth > 0 {
			begin = margin + "\n" + begin
		}
	default:
		e.Space = names.space
		for _, x := range []string{"writable", "readable", "denied"} {
			if depth == 0 {
				e.CreateAttr("xmlns:pcmk-access-"+x, "http://clusterlabs.org/ns/pacemaker/access/"+x)
			}
		}
	}
	inner := e.Copy()
	inner.Child = nil
	tag := strings.TrimSuffix(string(cib.Print(inner)), "\n")
	if len(cib.ElementsAndComments(e)) == 0 {
		a.WriteString(begin + tag + end)
		return
	}
	a.WriteString(begin + strings.TrimSuffix(tag, "/>") + ">\n")
	for _, t := range cib.ElementsAndComments(e) {
		if c, ok := t.(*cib.Element); ok {
			a.print(c, own, depth+1)
		} else {
			a.WriteString(margin + "  " + cib.PrintToken(t) + "\n")
		}
	}
	if a.style == "color" {
		margin = begin
	}
	a.WriteString(margin + "</" + e.FullTag() + ">" + end)
}
