// Package lostchanges saves configuration changes that were lost when another node's CIB replaced the local one. It
// saves the whole CIB and, as patches, the edits that were made without quorum or in the losing partition. Package
// cluster/replica decides what is lost.
//
// An administrator reviews the files, and then applies or clears them. The cluster does that by itself only if the edits of
// agents have displaced the changes; see Restore.
package lostchanges

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/replica"
)

// Changes is the content of one lost-changes file.
type Changes struct {
	Name     string // file name without the suffix, derived from At
	At       time.Time
	Version  cib.Version // version of the CIB that was replaced
	Winner   cib.Version // version of the CIB that replaced it
	Requests int         // number of lost requests, as far as it is known
	Patches  []*cib.Element
	// CIBFile is the path of the whole losing CIB. It is empty for changes that an older release saved.
	CIBFile string
	// Incomplete is true if the patches do not cover everything that was lost.
	Incomplete bool
}

// The suffixes of the file with the patches and of the file with the whole CIB.
const (
	suffix    = ".xml"
	cibSuffix = ".cib"
)

// maxSize is the maximum size of a patch file in bytes. It allows for patches that replace a whole CIB.
const maxSize = 4 * cib.MaxSize

// Dir returns the directory in which lost changes are saved.
func Dir(root paths.Root) string { return filepath.Join(root.StateDir(), "lost-changes") }

// Save durably writes the losing CIB and its patches, and returns the name under which they were saved.
func Save(root paths.Root, at time.Time, l replica.Lost) (name string, err error) {
	data, err := encode(at, l)
	if err != nil {
		return "", err
	}
	name = at.Format("20060102-150405")
	for n := 2; exists(root, name); n++ {
		name = fmt.Sprintf("%s-%d", at.Format("20060102-150405"), n)
	}
	if err := atomicfile.Write(filepath.Join(Dir(root), name+cibSuffix), l.Doc.Final(), 0o600); err != nil {
		return "", err
	}
	if err := atomicfile.Write(filepath.Join(Dir(root), name+suffix), data, 0o600); err != nil {
		_ = os.Remove(filepath.Join(Dir(root), name+cibSuffix)) // a retry saves the CIB under a different name
		return "", err
	}
	return name, nil
}

func exists(root paths.Root, name string) bool {
	_, err := os.Lstat(filepath.Join(Dir(root), name+suffix))
	return err == nil
}

func encode(at time.Time, l replica.Lost) ([]byte, error) {
	e := cib.NewElement("lost-changes", "at", at.Format(time.RFC3339), "version", l.Version.String(),
		"winner", l.Winner.String(), "requests", strconv.Itoa(l.Changes.Requests()))
	if l.Acknowledged {
		e.CreateAttr("incomplete", "true")
	}
	for _, p := range l.Changes {
		diff, err := cib.ParseElement([]byte(p.Diff))
		if err != nil {
			return nil, fmt.Errorf("parse lost change: %w", err)
		}
		e.AddChild(diff)
	}
	return cib.Print(e), nil
}

// Names returns the names of all saved changes, oldest first. A missing directory is not an error.
func Names(root paths.Root) ([]string, error) {
	entries, err := os.ReadDir(Dir(root))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), suffix); ok && !strings.HasPrefix(name, ".") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// Load reads the changes that were saved under a name. It returns fs.ErrNotExist if the name is unknown.
func Load(root paths.Root, name string) (Changes, error) {
	if name != filepath.Base(name) || name == "." {
		return Changes{}, fs.ErrNotExist
	}
	file := filepath.Join(Dir(root), name+suffix)
	info, err := os.Stat(file)
	if err != nil {
		return Changes{}, err
	}
	if info.Size() > maxSize {
		return Changes{}, fmt.Errorf("%s is larger than %d bytes", file, maxSize)
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return Changes{}, err
	}
	c, err := parse(data)
	if err != nil {
		return Changes{}, fmt.Errorf("parse %s: %w", file, err)
	}
	c.Name = name
	whole := filepath.Join(Dir(root), name+cibSuffix)
	if _, err := os.Stat(whole); err == nil {
		c.CIBFile = whole
	}
	return c, nil
}

func parse(data []byte) (Changes, error) {
	e, err := cib.ParseElement(data)
	if err != nil {
		return Changes{}, err
	}
	if e.Tag != "lost-changes" {
		return Changes{}, fmt.Errorf("unexpected root element <%s>", e.Tag)
	}
	c := Changes{Patches: e.SelectElements("diff"), Incomplete: e.SelectAttrValue("incomplete", "") == "true"}
	if c.At, err = time.Parse(time.RFC3339, e.SelectAttrValue("at", "")); err != nil {
		return Changes{}, fmt.Errorf("invalid time: %w", err)
	}
	c.Requests, _ = strconv.Atoi(e.SelectAttrValue("requests", ""))
	for _, v := range []struct {
		name string
		into *cib.Version
	}{{"version", &c.Version}, {"winner", &c.Winner}} {
		if _, err := fmt.Sscanf(e.SelectAttrValue(v.name, ""), "%d.%d.%d", &v.into.AdminEpoch, &v.into.Epoch, &v.into.NumUpdates); err != nil {
			return Changes{}, fmt.Errorf("invalid %s attribute: %w", v.name, err)
		}
	}
	return c, nil
}

// ReadCIB returns the whole losing CIB, or nil if it was not saved.
func (c Changes) ReadCIB() (*cib.Document, error) {
	if c.CIBFile == "" {
		return nil, nil
	}
	data, err := os.ReadFile(c.CIBFile)
	if err != nil {
		return nil, err
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("parse %s: %w", c.CIBFile, err)
	}
	return doc, nil
}

// Remove deletes the patches and the CIB that were saved under a name.
func Remove(root paths.Root, name string) error {
	if err := os.Remove(filepath.Join(Dir(root), name+cibSuffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Remove(filepath.Join(Dir(root), name+suffix))
}

// Apply applies the saved patches to doc, which may differ from their original base CIB, and returns the result. It skips
// changes that doc already contains, and it does not modify doc. The error wraps cib.ErrPatch if a change refers to an
// element that no longer exists or would duplicate an id.
func (c Changes) Apply(doc *cib.Document) (*cib.Document, error) {
	return applyAll(doc, c.Patches, withoutAppliedChanges)
}

// adapter returns a copy of diff that fits doc.
type adapter func(doc *cib.Document, diff *cib.Element) (*cib.Element, error)

func applyAll(doc *cib.Document, patches []*cib.Element, adapt adapter) (*cib.Document, error) {
	next := doc
	for _, p := range patches {
		diff, err := adapt(next, p)
		if err != nil {
			return nil, err
		}
		if cib.DiffEmpty(diff) {
			continue
		}
		r := txn.Request{Ops: []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(diff))}}}
		if next, err = txn.Apply(next, r, ""); err != nil {
			return nil, err
		}
	}
	was := countIDs(doc)
	for id, n := range countIDs(next) {
		if n > 1 && n > was[id] {
			return nil, fmt.Errorf("%w: the id '%s' is already used by another element", cib.ErrPatch, id)
		}
	}
	return next, nil
}

// withoutAppliedChanges returns a copy of diff without the changes that doc already contains: creations of existing
// elements and deletions of missing ones.
func withoutAppliedChanges(doc *cib.Document, diff *cib.Element) (*cib.Element, error) {
	diff, err := mergeSets(doc, diff)
	if err != nil {
		return nil, err
	}
	for _, change := range cib.Changes(diff) {
		path, operation := targetPath(change), cib.ChangeOperation(change)
		found, err := doc.XPath(path)
		if err != nil {
			return nil, fmt.Errorf("%w: invalid path %q", cib.ErrPatch, path)
		}
		if (operation == "create" && len(found) > 0) || (operation == "delete" && len(found) == 0) {
			diff.RemoveChild(change)
		}
	}
	return diff, nil
}

// mergeSets returns a copy of diff that adds pairs to the attribute sets of doc instead of creating those sets again. Two
// partitions create the same set if each gives a node its first attribute.
func mergeSets(doc *cib.Document, diff *cib.Element) (*cib.Element, error) {
	diff = diff.Copy()
	for _, change := range cib.Changes(diff) {
		path, set := targetPath(change), createdSet(change)
		if set == nil {
			continue
		}
		if found, err := doc.XPath(path); err != nil {
			return nil, fmt.Errorf("%w: invalid path %q", cib.ErrPatch, path)
		} else if len(found) == 0 {
			continue
		}
		diff.RemoveChild(change)
		for _, pair := range set.ChildElements() {
			add := cib.NewElement("change", "operation", "create", "path", path)
			add.AddChild(pair.Copy())
			diff.AddChild(add)
		}
	}
	return diff, nil
}

// createdSet returns the attribute set that a change creates, or nil. It ignores a set with a rule or a score.
func createdSet(change *cib.Element) *cib.Element {
	for _, e := range change.ChildElements() {
		if cib.ChangeOperation(change) == "create" && len(e.Attr) == 1 && e.SelectElement("rule") == nil &&
			cib.IsTag(e, cib.InstanceAttributes, cib.MetaAttributes, cib.PropertySet, "utilization") {
			return e
		}
	}
	return nil
}

// targetPath returns the path of the element that a change creates, modifies, moves or deletes.
func targetPath(change *cib.Element) string {
	if children := change.ChildElements(); cib.ChangeOperation(change) == "create" && len(children) == 1 {
		return childPath(cib.ChangePath(change), children[0])
	}
	return cib.ChangePath(change)
}

func childPath(parent string, e *cib.Element) string {
	if id := cib.ID(e); id != "" {
		return parent + "/" + e.FullTag() + "[@id='" + id + "']"
	}
	return parent + "/" + e.FullTag()
}

// countIDs returns how often each id occurs in the configuration section.
func countIDs(doc *cib.Document) map[string]int {
	count := map[string]int{}
	var walk func(e *cib.Element)
	walk = func(e *cib.Element) {
		if id := cib.ID(e); id != "" {
			count[id]++
		}
		for _, c := range e.ChildElements() {
			walk(c)
		}
	}
	if conf := doc.Configuration(); conf != nil {
		walk(conf)
	}
	return count
}
