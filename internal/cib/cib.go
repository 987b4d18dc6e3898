// Package cib implements the cluster information base (CIB), Pacemaker's XML document of configuration and status. It
// parses, prints, validates and versions the CIB, applies cibadmin-style operations to it, and computes and applies
// patches in Pacemaker's format 2.
//
// Package cib/txn adds what a request of a user or a daemon needs: conflict detection, ACLs and protected records.
//
// The package does no I/O and does not read the clock. Package cib/store saves the CIB on disk, and cluster/replica
// replicates it between nodes. Together they replace pacemaker-based.
package cib

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/beevik/etree"

	"gpcs/internal/base/charset"
)

// Element is an XML element. The alias lets other packages use elements without importing etree.
type Element = etree.Element

// Attr is one attribute of an element.
type Attr = etree.Attr

// NewElement returns a detached element with attributes given as name, value pairs.
func NewElement(tag string, pairs ...string) *Element {
	e := etree.NewElement(tag)
	for i := 0; i+1 < len(pairs); i += 2 {
		e.CreateAttr(pairs[i], pairs[i+1])
	}
	return e
}

// Document is a CIB. The zero value is not usable; see Parse and New.
type Document struct {
	tree *etree.Document
	// size is a rough upper bound on the printed size in bytes. checkSize updates it.
	size int
	// text caches the printed form. Final sets it.
	text []byte
	// shared is true if unchanged elements may be shared with other Documents. See Share.
	shared bool
	// historyIndexes speeds up lookups of resource histories. Only a shared Document has it.
	historyIndexes historyIndexes
	// cache is non-nil only while this Document is being derived from another.
	cache *editCache
	// attached lists the operations to submit together with an edit. See SetAttachedOps.
	attached []Op
}

// configurationSections are the mandatory sections of <configuration>, in Pacemaker's order.
var configurationSections = []string{"crm_config", "nodes", "resources", "constraints"}

// New returns an empty CIB with version 0.0.0, the given schema (such as "pacemaker-3.9") and feature set.
func New(schema, featureSet string) *Document {
	tree := etree.NewDocument()
	root := tree.CreateElement("cib")
	root.CreateAttr("crm_feature_set", featureSet)
	root.CreateAttr("validate-with", schema)
	Version{}.write(root)
	conf := root.CreateElement("configuration")
	for _, s := range configurationSections {
		conf.CreateElement(s)
	}
	root.CreateElement("status")
	return &Document{tree: tree}
}

// MaxSize is the maximum size in bytes of a CIB that Parse accepts.
const MaxSize = 64 << 20

// sizeLimit is MaxSize minus a reserve for the version and author attributes that Apply adds.
const sizeLimit = MaxSize - 4096

// maxDepth is the maximum nesting depth of elements, the same as in libxml2. The tree is walked recursively, and a
// stack overflow would terminate the process.
const maxDepth = 256

// ErrNotCIB is returned by Parse for XML whose root element is not <cib>.
var ErrNotCIB = errors.New("the root element is not <cib>")

// Parse parses a CIB. It drops white space between elements, and keeps comments and the order of attributes. A syntax
// error includes the line number.
func Parse(data []byte) (*Document, error) {
	tree, err := parseTree(data)
	if err != nil {
		return nil, err
	}
	if tree.Root().Tag != "cib" {
		return nil, fmt.Errorf("%w but <%s>", ErrNotCIB, tree.Root().Tag)
	}
	if schema := tree.Root().SelectAttr("validate-with"); schema != nil {
		schema.Value = canonicalSchema(schema.Value)
	}
	return &Document{tree: tree, size: 2 * len(data)}, nil
}

// ParseElement parses XML with any root element, such as a section, a patch or a fragment.
func ParseElement(data []byte) (*Element, error) {
	tree, err := parseTree(data)
	if err != nil {
		return nil, err
	}
	return tree.Root(), nil
}

func parseTree(data []byte) (*etree.Document, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("XML document of %d bytes is larger than the limit of %d", len(data), MaxSize)
	}
	data, err := charset.XML(data)
	if err != nil {
		return nil, err
	}
	if tree := parseFast(data); tree != nil {
		return tree, nil
	}
	tree := etree.NewDocument()
	if _, err := tree.ReadFrom(io.Reader(bytes.NewReader(data))); err != nil {
		return nil, withLineNumber(data, err)
	}
	if tree.Root() == nil {
		return nil, errors.New("no element found")
	}
	if err := checkDepth(tree.Root(), maxDepth); err != nil {
		return nil, err
	}
	dropWhitespace(tree.Root())
	return tree, nil
}

// withLineNumber parses data again with encoding/xml to get an error that includes the line number. etree omits it for
// mismatched tags. If encoding/xml finds no error, withLineNumber returns err.
func withLineNumber(data []byte, err error) error {
	d := xml.NewDecoder(bytes.NewReader(data))
	for {
		switch _, tokenErr := d.Token(); {
		case errors.Is(tokenErr, io.EOF):
			return err
		case tokenErr != nil:
			return tokenErr
		}
	}
}

// dropWhitespace removes text nodes that contain only white space. Print generates its own indentation.
func dropWhitespace(e *Element) {
	kept := e.Child[:0]
	for _, c := range e.Child {
		if t, ok := c.(*etree.CharData); ok && t.IsWhitespace() {
			continue
		}
		kept = append(kept, c)
	}
	e.Child = kept
	e.ReindexChildren()
	for _, c := range e.ChildElements() {
		dropWhitespace(c)
	}
}

// checkDepth returns an error if elements are nested more than depth levels deep.
func checkDepth(e *Element, depth int) error {
	if depth == 0 {
		return fmt.Errorf("elements are nested deeper than %d levels", maxDepth)
	}
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok {
			if err := checkDepth(c, depth-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// Root returns the <cib> element.
func (d *Document) Root() *Element { return d.tree.Root() }

// Configuration returns the <configuration> element, creating it if it is missing.
func (d *Document) Configuration() *Element { return child(d.Root(), "configuration") }

// Section returns the "status" section or a section of the configuration: "crm_config", "nodes", "resources",
// "constraints", "rsc_defaults", "op_defaults", "tags", "acls", "alerts" or "fencing-topology". It creates the section
// if it is missing.
func (d *Document) Section(name string) *Element {
	if name == "status" {
		return child(d.Root(), "status")
	}
	return child(d.Configuration(), name)
}

// Find is like Section, but returns nil if the section is missing.
func (d *Document) Find(name string) *Element {
	if name == "status" {
		return d.Root().SelectElement("status")
	}
	conf := d.Root().SelectElement("configuration")
	if conf == nil {
		return nil
	}
	return conf.SelectElement(name)
}

func child(parent *Element, tag string) *Element {
	if c := parent.SelectElement(tag); c != nil {
		return c
	}
	return parent.CreateElement(tag)
}

// Copy returns a deep copy.
func (d *Document) Copy() *Document {
	tree := d.tree.Copy()
	detachCopy(&tree.Element)
	return &Document{tree: tree, size: d.size, attached: d.attached}
}

// CopyElement returns a deep copy of e that may be edited. In the result of e.Copy, no child can be removed if e belongs to a
// shared Document.
func CopyElement(e *Element) *Element {
	e = e.Copy()
	detachCopy(e)
	return e
}

// detachCopy prepares a copied tree for independent use. It clears the pointers from attributes to their original
// elements, which would keep every earlier CIB from being garbage collected. It also resets the child indexes, which
// are not valid in a shared Document.
func detachCopy(e *Element) {
	detachAttrs(e)
	e.ReindexChildren()
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok {
			detachCopy(c)
		}
	}
}

func detachAttrs(e *Element) {
	for i, a := range e.Attr {
		if a.Space == "" { // a prefixed attribute needs its element to resolve the namespace
			e.Attr[i] = Attr{Key: a.Key, Value: a.Value}
		}
	}
}

// Bytes returns the CIB as XML, indented by two spaces per level as in Pacemaker.
func (d *Document) Bytes() []byte { return Print(d.Root()) }

// Final is like Bytes, but caches the result. The caller must not modify the CIB afterwards, or the returned slice. The
// first call is not safe for concurrent use, so make it before passing d to other goroutines that call Final.
func (d *Document) Final() []byte {
	if d.text == nil {
		d.text = d.Bytes()
	}
	return d.text
}

// Version is the version of a CIB. It defines an order only among CIBs that were derived from one another.
type Version struct {
	AdminEpoch, Epoch, NumUpdates int64
}

// Version returns the version of the CIB. A missing or non-numeric attribute counts as 0.
func (d *Document) Version() Version {
	n := func(name string) int64 {
		v, _ := strconv.ParseInt(d.Root().SelectAttrValue(name, "0"), 10, 64)
		return v
	}
	return Version{n("admin_epoch"), n("epoch"), n("num_updates")}
}

// SetVersion sets the version attributes of the CIB.
func (d *Document) SetVersion(v Version) { v.write(d.Root()) }

func (v Version) write(root *Element) {
	root.CreateAttr("epoch", strconv.FormatInt(v.Epoch, 10))
	root.CreateAttr("num_updates", strconv.FormatInt(v.NumUpdates, 10))
	root.CreateAttr("admin_epoch", strconv.FormatInt(v.AdminEpoch, 10))
}

// Compare returns -1, 0 or 1 as v is older than, equal to or newer than w.
func (v Version) Compare(w Version) int {
	for _, p := range [][2]int64{{v.AdminEpoch, w.AdminEpoch}, {v.Epoch, w.Epoch}, {v.NumUpdates, w.NumUpdates}} {
		switch {
		case p[0] < p[1]:
			return -1
		case p[0] > p[1]:
			return 1
		}
	}
	return 0
}

// String returns the version in Pacemaker's format, admin_epoch.epoch.num_updates.
func (v Version) String() string {
	return fmt.Sprintf("%d.%d.%d", v.AdminEpoch, v.Epoch, v.NumUpdates)
}

// Configuration returns the version of the configuration only, as "admin_epoch.epoch".
func (v Version) Configuration() string { return fmt.Sprintf("%d.%d", v.AdminEpoch, v.Epoch) }
