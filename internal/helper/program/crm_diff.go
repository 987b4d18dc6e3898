package program

import (
	"context"
	"fmt"

	"gpcs/internal/cib"
)

const crmDiffOptions = `
original|o=FILE        Read the original XML from this file.
original-string|O=XML  Use this text as the original XML.
new|n=FILE             Read the new XML from this file.
new-string|N=XML       Use this text as the new XML.
patch|p=FILE           Apply the patch in this file to the original XML.
cib|c                  Treat the input as CIBs, and include their versions in the patch.
stdin|s                Read both inputs from standard input.
no-version|u           Omit the versions from the patch.
`

// crmDiff compares two configurations or applies a patch to one: crm_diff(8).
// The exit status is 1 where the two differ.
func crmDiff(_ context.Context, a *answer) int {
	if a.has("cib") && a.has("no-version") {
		return a.end(exitUsage, "-u/--no-version incompatible with -c/--cib")
	}
	patch := a.has("patch")
	if patch && a.has("no-version") {
		a.addError("Warning: -u/--no-version ignored with -p/--patch")
	}
	old, err := a.oneOf("original", "original-string")
	if err != nil {
		return a.end(exitNoInput, "Could not parse the first XML fragment: %v", err)
	}
	second, err := a.oneOf("new", "new-string", "patch")
	if err != nil {
		return a.end(exitNoInput, "Could not parse the second XML fragment: %v", err)
	}
	before, err := cib.Parse(old)
	if err != nil {
		return a.end(exitDataError, "Could not parse the first XML fragment: %s%v", a.fileOf("original"), err)
	}
	if patch {
		return a.patch(before, second)
	}
	after, err := cib.Parse(second)
	if err != nil {
		return a.end(exitDataError, "Could not parse the second XML fragment: %s%v", a.fileOf("new"), err)
	}
	if a.has("no-version") {
		after.SetVersion(before.Version())
	}
	diff := cib.FieldDiff(before, after, !a.has("cib"))
	if cib.DiffEmpty(diff) {
		return a.end(exitOK, "")
	}
	if a.has("no-version") {
		diff.RemoveChild(diff.SelectElement("version"))
	}
	if a.has("cib") {
		diff.CreateAttr("digest", cib.PatchDigest(after.Root()))
	}
	a.putXML("patchset", diff)
	return a.end(exitError, "")
}

// oneOf reads what one of several options names: a file, or the text itself
// where the option's name ends in "string".
func (a *answer) oneOf(options ...string) ([]byte, error) {
	for _, o := range options {
		value, ok := a.value(o)
		switch {
		case !ok:
		case o == options[0] || o == "patch":
			return a.input(value)
		default:
			return []byte(value), nil
		}
	}
	if a.has("stdin") {
		return a.input("-")
	}
	return nil, fmt.Errorf("no --%s given", options[0])
}

// fileOf begins a message with the file that an option names, if it does.
func (a *answer) fileOf(option string) string {
	if name, ok := a.value(option); ok {
		return name + ": "
	}
	return ""
}

func (a *answer) patch(doc *cib.Document, text []byte) int {
	diff, err := cib.ParseElement(text)
	if err != nil {
		return a.end(exitDataError, "Could not parse the second XML fragment: %s%v", a.fileOf("patch"), err)
	}
	patched, err := cib.FieldPatch(doc, diff)
	if err != nil {
		return a.end(exitError, "Could not apply patch: Application of update diff failed")
	}
	a.putXML("updated", patched.Root())
	return a.end(exitOK, "")
}

// putXML adds a document to the answer; within XML it stands as text.
func (a *answer) putXML(tag string, e *cib.Element) {
	text := string(cib.Print(e))
	holder := cib.NewElement(tag)
	if a.xml {
		holder.CreateCData(text)
	}
	a.put(holder, "%s", text)
}
