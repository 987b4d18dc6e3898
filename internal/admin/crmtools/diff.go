package crmtools

import (
	"cmp"
	"errors"
	"strings"

	"gpcs/internal/cib"
)

// Diff returns the patch that turns one XML document into another, as crm_diff prints it. The
// documents need not be CIBs. If ordered is true, the patch also records changes in attribute order.
func Diff(old, new *cib.Element, ordered bool) (*cib.Element, error) {
	wrapped := old.Tag != "cib" || new.Tag != "cib"
	before, errOld := asDocument(old, wrapped)
	after, errNew := asDocument(new, wrapped)
	if err := errors.Join(errOld, errNew); err != nil {
		return nil, err
	}
	diff := cib.PacemakerDiff(before, after, ordered)
	if wrapped {
		for _, change := range diff.SelectElements("change") {
			change.CreateAttr("path", cmp.Or(strings.TrimPrefix(cib.Value(change, "path"), "/cib"), "/"))
		}
	}
	return diff, nil
}

// Patch applies a patch in the format of Diff to a copy of an XML document.
func Patch(old, diff *cib.Element) (*cib.Element, error) {
	wrapped := old.Tag != "cib"
	doc, err := asDocument(old, wrapped)
	if err != nil {
		return nil, err
	}
	if wrapped {
		diff = diff.Copy()
		diff.RemoveAttr("digest") // the digest would not match once the <cib> wrapper is added
		for _, change := range diff.SelectElements("change") {
			change.CreateAttr("path", strings.TrimSuffix("/cib"+cib.Value(change, "path"), "/"))
		}
	}
	patched, err := cib.PacemakerPatch(doc, diff)
	switch {
	case err != nil:
		return nil, err
	case !wrapped:
		return patched.Root(), nil
	case len(patched.Root().ChildElements()) != 1:
		return nil, cib.ErrPatch
	}
	return patched.Root().ChildElements()[0], nil
}

// asDocument copies an element into a new document. If wrapped is true, the element becomes the only child of a <cib>
// element. That wrapper has the version that Pacemaker assumes for non-CIB XML.
func asDocument(e *cib.Element, wrapped bool) (*cib.Document, error) {
	if wrapped {
		root := cib.NewElement("cib", "admin_epoch", "1", "epoch", "1", "num_updates", "1")
		root.AddChild(e.Copy())
		e = root
	}
	return cib.Parse(cib.Print(e))
}
