package cib

// NewCluster returns the CIB with which a new cluster starts. It is like New, but has a default resource-stickiness of
// 1, so that the scheduler moves no running resource just to balance the load. Pacemaker on RHEL 9 writes the same
// set, with the same IDs.
func NewCluster(schema, featureSet string) *Document {
	set := NewElement(MetaAttributes, "id", "build-resource-defaults")
	set.AddChild(NewElement("nvpair", "id", "build-resource-stickiness", "name", "resource-stickiness", "value", "1"))
	doc := New(schema, featureSet)
	doc.Section("rsc_defaults").AddChild(set)
	return doc
}
