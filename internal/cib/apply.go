package cib

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"gpcs/internal/cib/value"
)

// Errors that callers of ApplyBatch and PatchDocument can test for.
var (
	ErrNotFound = errors.New("no such element in the configuration")
	ErrExists   = errors.New("the element already exists")
	ErrOlder    = errors.New("the update was older than the existing configuration")
)

// Batch is a list of operations that take effect together.
type Batch struct {
	Ops                  []Op
	Origin, Client, User string // stored as update-origin, update-client and update-user
	// Guard, if set, receives the result before it gets its version, and may reject it. It may edit the result only if
	// FullCopy is set.
	Guard func(next *Document) error
	// FullCopy keeps the result from sharing elements with the original. See Share.
	FullCopy bool
}

// ApplyBatch runs a batch on a copy of doc and returns the copy with the next version. It increments epoch if the
// configuration changed, and num_updates if only the status changed. If nothing changed, it returns doc itself. now is
// the value for cib-last-written, in ctime(3) format. ApplyBatch never modifies doc, and checks no permission: other
// packages must call txn.Apply.
//
// ApplyBatch returns the guard's error unchanged. It returns ErrNotFound, ErrExists, ErrOlder or ErrPatch, wrapped with
// the failed operation. All other errors match ErrInvalid.
func ApplyBatch(doc *Document, b Batch, now string) (*Document, error) {
	current := doc.Version()
	next, err := doc.applyOps(b)
	if err != nil {
		return nil, err
	}
	if err := next.checkSize(b.Ops); err != nil {
		return nil, invalidError{err}
	}
	if slices.ContainsFunc(b.Ops, mayAddLongResourceID) {
		if err := checkNewResourceIDs(doc, next); err != nil {
			return nil, invalidError{err}
		}
	}
	if slices.ContainsFunc(b.Ops, func(op Op) bool { return len(op.XML) > reservedEnvBytes }) {
		if err := next.checkAgentLimits(doc); err != nil {
			return nil, invalidError{err}
		}
	}
	if b.Guard != nil {
		if err := b.Guard(next); err != nil {
			return nil, err
		}
	}
	config := next.BumpVersion(doc)
	if config {
		next.setAuthor(b, now)
	} else if next.Version() == current {
		return doc, nil
	}
	return next, nil
}

// applyOps runs the operations of a batch on a copy of d. If d is shared, the copy may share the unchanged elements
// with d; see applyShared.
func (d *Document) applyOps(b Batch) (*Document, error) {
	if d.shared && !b.FullCopy {
		if next := d.applyShared(b.Ops); next != nil {
			return next, nil
		}
	}
	next := d.Copy()
	for i, op := range b.Ops {
		if err := next.applyOp(op); err != nil {
			return nil, markInvalid(fmt.Errorf("operation %d (%s): %w", i+1, op.Kind, err))
		}
		if err := next.checkParseable(); err != nil {
			return nil, invalidError{fmt.Errorf("operation %d (%s) would produce an invalid CIB: %w", i+1, op.Kind, err)}
		}
	}
	return next, nil
}

// BumpVersion sets the version of d, which was derived from old, to the next version as described at ApplyBatch. It
// reports whether the configuration changed.
func (d *Document) BumpVersion(old *Document) (config bool) {
	current := old.Version()
	version := current
	if given := d.Version(); given.Compare(current) > 0 {
		version = given
	}
	config, status := changedSections(old, d)
	switch {
	case config:
		if version.AdminEpoch == current.AdminEpoch {
			version.Epoch = max(version.Epoch, current.Epoch+1)
		}
		version.NumUpdates = 0
	case status:
		version.NumUpdates = max(version.NumUpdates, current.NumUpdates+1)
	}
	d.SetVersion(version)
	return config
}

// checkParseable returns an error if Parse would reject the CIB because of its root element or depth. Such a CIB could
// not be read by the other nodes or after a restart.
func (d *Document) checkParseable() error {
	root := d.tree.Root()
	if root == nil {
		return errors.New("the root element is missing")
	}
	if root.Tag != "cib" {
		return fmt.Errorf("%w but <%s>", ErrNotCIB, root.Tag)
	}
	return checkDepth(root, maxDepth)
}

func (d *Document) setAuthor(b Batch, now string) {
	set := func(name, value string) {
		if value != "" {
			d.Root().CreateAttr(name, value)
		}
	}
	set("cib-last-written", now)
	set("update-origin", b.Origin)
	set("update-client", b.Client)
	set("update-user", b.User)
}

// runtimeAttrs are the attributes of <cib> that the DC maintains. Changing them is not a configuration change.
var runtimeAttrs = map[string]bool{
	"epoch": true, "num_updates": true, "admin_epoch": true, "cib-last-written": true, "update-origin": true,
	"update-client": true, "update-user": true, "have-quorum": true, "dc-uuid": true, "no-quorum-panic": true,
}

// IsRuntimeAttr reports whether the DC maintains the attribute of <cib> that has the given name.
func IsRuntimeAttr(name string) bool { return runtimeAttrs[name] }

func sameAttrs(a, b *Element) bool {
	for i, at := range a.Attr {
		if has := &b.Attr[i]; has.Key == at.Key && has.Space == at.Space && has.Value == at.Value {
			continue
		}
		other := b.SelectAttr(at.FullKey())
		if other == nil || other.Value != at.Value {
			return false
		}
	}
	return true
}

func sameToken(a, b etree.Token) bool {
	switch a := a.(type) {
	case *Element:
		b, ok := b.(*Element)
		return ok && SameTree(a, b)
	case *etree.CharData:
		b, ok := b.(*etree.CharData)
		return ok && a.Data == b.Data
	case *etree.Comment:
		b, ok := b.(*etree.Comment)
		return ok && a.Data == b.Data
	}
	return true
}

func (d *Document) applyOp(op Op) error {
	if op.Kind == Delete {
		return d.remove(op.Path)
	}
	e, err := ParseElement([]byte(op.XML))
	if err != nil {
		return fmt.Errorf("parse XML: %w", err)
	}
	switch op.Kind {
	case Modify:
		return d.modify(op.Path, e)
	case Create:
		return d.create(op.Path, e)
	case Replace:
		return d.replace(op.Path, e)
	case Patch:
		return d.patch(e)
	}
	return fmt.Errorf("unknown operation %q", op.Kind)
}

func (d *Document) remove(path string) error {
	found, err := d.XPath(path)
	if err != nil {
		return err
	}
	for _, e := range found {
		if e == d.Root() {
			return errors.New("the root element of the CIB cannot be deleted")
		}
		if e.Parent() != nil { // nil if e is already detached
			e.Parent().RemoveChild(e)
		}
	}
	return nil
}

// findFirst returns the first element that path selects, or an error that wraps ErrNotFound.
func (d *Document) findFirst(path string) (*Element, error) {
	found, err := d.XPath(path)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: %s", ErrNotFound, path)
	}
	return found[0], nil
}

// defaultTarget returns the element that an operation without a path merges into or replaces: <cib>, <configuration> or
// the section with the given tag. It creates a missing section.
func (d *Document) defaultTarget(tag string) *Element {
	switch tag {
	case "cib":
		return d.Root()
	case "configuration":
		return d.Configuration()
	}
	return d.Section(tag)
}

func (d *Document) modify(path string, e *Element) error {
	if path == "" {
		merge(d.defaultTarget(e.Tag), e)
		return nil
	}
	parent, err := d.findFirst(path)
	if err != nil {
		return err
	}
	mergeChild(parent, e)
	return nil
}

func merge(into, from *Element) {
	for _, a := range from.Attr {
		into.CreateAttr(a.FullKey(), resolveIncrement(into, a))
	}
	if len(from.Child) <= maxLinearLookups {
		for _, c := range from.ChildElements() {
			mergeChild(into, c)
		}
		return
	}
	existing := make(map[key]*Element, len(into.Child))
	for _, c := range into.ChildElements() {
		if k := keyOf(c); existing[k] == nil {
			existing[k] = c
		}
	}
	for _, c := range from.ChildElements() {
		k := keyOf(c)
		if existing[k] == nil {
			existing[k] = appendCopy(into, c)
			continue
		}
		merge(existing[k], c)
	}
}

// resolveIncrement returns the value to store when attribute a is set on the element into. If a's value is its own name
// followed by "++" or "+=N", the current value is incremented (Pacemaker Administration, "Incrementing attribute
// values"). A missing attribute counts as 0. The attribute named "value" is a score and is capped at INFINITY. Other
// attributes, such as epoch, are plain integers.
func resolveIncrement(into *Element, a Attr) string {
	rest, ok := strings.CutPrefix(a.Value, a.FullKey()+"+")
	if !ok {
		return a.Value
	}
	parse, limit := value.Score, value.Infinity
	if a.FullKey() != "value" {
		parse, limit = parseInt, math.MaxInt
	}
	delta := 1
	if rest != "+" {
		if delta, ok = parse(strings.TrimPrefix(rest, "=")); !ok || rest[0] != '=' {
			return a.Value
		}
	}
	current, _ := parse(into.SelectAttrValue(a.FullKey(), "0")) // a non-numeric value counts as 0
	return strconv.Itoa(min(current+delta, limit))
}

func parseInt(text string) (int, bool) {
	n, err := strconv.Atoi(text)
	return n, err == nil
}

func mergeChild(parent, from *Element) {
	if same := lookup(parent, keyOf(from)); same != nil {
		merge(same, from)
		return
	}
	appendCopy(parent, from)
}

// appendCopy appends a copy of from to the children of parent and returns the copy.
func appendCopy(parent, from *Element) *Element {
	fresh := from.Copy()
	resolveNewIncrements(fresh)
	parent.AddChild(fresh)
	return fresh
}

// resolveNewIncrements resolves the increments in a new element and its descendants, starting from 0.
func resolveNewIncrements(e *Element) {
	for i, a := range e.Attr {
		e.Attr[i].Value = resolveIncrement(noElement, a)
	}
	for _, c := range e.ChildElements() {
		resolveNewIncrements(c)
	}
}

var noElement = NewElement("none")

func (d *Document) create(path string, e *Element) error {
	parent, err := d.findFirst(path)
	if err != nil {
		return err
	}
	if e.SelectAttr("id") != nil && lookup(parent, keyOf(e)) != nil {
		return fmt.Errorf("%w: <%s id=\"%s\">", ErrExists, e.Tag, e.SelectAttrValue("id", ""))
	}
	parent.AddChild(e.Copy())
	return nil
}

func (d *Document) replace(path string, e *Element) error {
	if path == "" && e.Tag == "cib" {
		if given := (&Document{tree: documentOf(e)}).Version(); given.config().Compare(d.Version().config()) < 0 {
			return fmt.Errorf("%w: %s, existing %s", ErrOlder, given, d.Version())
		}
	}
	var target *Element
	if path == "" {
		target = d.defaultTarget(e.Tag) // created if missing
	} else {
		var err error
		if target, err = d.findFirst(path); err != nil {
			return err
		}
	}
	if target == d.Root() {
		keep := target.SelectElement("status")
		d.tree.SetRoot(e.Copy())
		// Keep the current status section, so that pushing a saved CIB does not restore old operation results.
		if keep != nil {
			if old := d.Root().SelectElement("status"); old != nil {
				d.Root().RemoveChild(old)
			}
			d.Root().AddChild(keep.Copy())
		}
		return nil
	}
	parent, at := target.Parent(), target.Index()
	parent.RemoveChildAt(at)
	parent.InsertChildAt(at, e.Copy())
	return nil
}

// Fragment returns a Document whose root is a copy of e, so that paths can be evaluated against a part of a CIB.
func Fragment(e *Element) *Document { return &Document{tree: documentOf(e)} }

func documentOf(e *Element) *etree.Document {
	t := etree.NewDocument()
	t.SetRoot(e.Copy())
	return t
}

// config returns the version with NumUpdates set to 0.
func (v Version) config() Version { return Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch} }
