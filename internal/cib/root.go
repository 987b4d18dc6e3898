package cib

import "gpcs/internal/cib/value"

// This file has the accessors for the <cib> element.

// FeatureSet returns the Pacemaker feature set that the CIB declares, or "".
func FeatureSet(doc *Document) string { return Value(doc.Root(), "crm_feature_set") }

// HasQuorum reports whether the DC has recorded its partition as quorate.
func HasQuorum(doc *Document) bool { return value.True(Value(doc.Root(), "have-quorum")) }

// ClearDC removes the record of the DC and of its quorum.
func ClearDC(doc *Document) {
	doc.Root().RemoveAttr("dc-uuid")
	if HasQuorum(doc) {
		doc.Root().CreateAttr("have-quorum", "0")
	}
}

// Update describes a configuration change. Any field may be empty.
type Update struct {
	Time   string // in ctime(3) format
	User   string
	Client string // the program that requested the change
	Origin string // the node on which it was requested
}

// LastUpdate returns the time and author of the last configuration change.
func LastUpdate(doc *Document) Update {
	root := doc.Root()
	return Update{Time: Value(root, "cib-last-written"), User: Value(root, "update-user"),
		Client: Value(root, "update-client"), Origin: Value(root, "update-origin")}
}

// FindConfiguration is like Configuration, but returns nil if the element is missing.
func (d *Document) FindConfiguration() *Element { return d.Root().SelectElement("configuration") }
