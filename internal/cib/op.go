package cib

// OpKind is the type of a CIB operation.
type OpKind string

// The operation types, named as in cibadmin(8).
const (
	// Modify merges XML into the CIB. It finds each element by tag and ID under the same parent, sets its attributes
	// and merges its children. Missing elements are created. If Path is empty, the root of XML must be <cib>,
	// <configuration> or a section. Otherwise, Path selects its parent.
	Modify OpKind = "modify"
	// Create adds XML as a child of the element that Path selects. The child must not exist yet.
	Create OpKind = "create"
	// Replace replaces the element that Path selects with XML. If Path is empty, it replaces the section with the same
	// tag.
	Replace OpKind = "replace"
	// Delete removes all elements that Path selects. It is not an error if there are none.
	Delete OpKind = "delete"
	// Patch applies XML, a <diff format="2">.
	Patch OpKind = "patch"
)

// Op is one operation. Path is an XPath expression.
type Op struct {
	Kind OpKind `json:"kind"`
	Path string `json:"path,omitempty"`
	XML  string `json:"xml,omitempty"`
	// Stamp, if set, is the ID of an nvpair in XML whose value is a Unix time. The DC replaces that value with its own
	// time; see txn.Request.Stamped.
	Stamp string `json:"stamp,omitempty"`
}

// NewEpoch returns the operation that increments the epoch, which causes a status change to be saved to disk.
func NewEpoch() Op { return Op{Kind: Modify, XML: `<cib epoch="epoch++"/>`} }

// AttachedOps returns the operations that SetAttachedOps recorded in d, or in a Document that d was copied from.
func (d *Document) AttachedOps() []Op { return d.attached }

// SetAttachedOps records operations that belong to an edit of d but are not part of its XML. The client that submits
// the edit sends them too.
func (d *Document) SetAttachedOps(ops []Op) { d.attached = ops }
