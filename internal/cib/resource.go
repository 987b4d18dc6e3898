package cib

import (
	"slices"
	"strings"
)

// This file has the accessors for the resource tree and for name/value sets as they are written. Package option
// resolves templates, id-refs and rules.

// TopResources returns the resources that are not part of a group, clone or bundle, in document order.
func TopResources(doc *Document) []*Element {
	if section := doc.Find("resources"); section != nil {
		return Members(section)
	}
	return nil
}

// Members returns the resources that a group, clone or bundle directly contains, in document order.
func Members(parent *Element) []*Element {
	var members []*Element
	for e := range parent.ChildElementsSeq() {
		if IsResource(e) {
			members = append(members, e)
		}
	}
	return members
}

// Lineage returns id followed by the IDs of the resources that contain that resource, from the innermost outwards. It
// returns nil if there is no such resource. It does not use parent pointers, so it also works on a shared Document.
func Lineage(doc *Document, id string) []string {
	if section := doc.Find("resources"); section != nil {
		return lineage(section, id)
	}
	return nil
}

func lineage(parent *Element, id string) []string {
	for _, t := range parent.Child {
		e, _ := t.(*Element)
		if !IsResource(e) {
			continue
		}
		if ID(e) == id {
			return []string{id}
		}
		if ids := lineage(e, id); ids != nil {
			return append(ids, ID(e))
		}
	}
	return nil
}

// PrimitiveIDs returns the IDs of the primitives in the resource with the given ID. For a primitive, that is its own
// ID. It returns nil if there is no such resource.
func PrimitiveIDs(doc *Document, id string) []string {
	r := FindResource(doc, id)
	if r == nil {
		return nil
	}
	var ids []string
	for _, p := range Primitives(r) {
		ids = append(ids, ID(p))
	}
	return ids
}

// AgentName returns the agent of a primitive, a template or a resource history as class:provider:type, without the
// parts that are missing.
func AgentName(e *Element) string {
	parts := []string{AgentClass(e), AgentProvider(e), AgentType(e)}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ":")
}

// BundleContainer returns the container runtime of a bundle, such as "podman", and its image. Both are empty if the
// bundle names no image.
func BundleContainer(bundle *Element) (runtime, image string) {
	for e := range bundle.ChildElementsSeq() {
		if name := Value(e, "image"); name != "" {
			runtime, image = e.Tag, name
		}
	}
	return runtime, image
}

// OwnPairs returns the nvpairs in the sets of e that have the tag kind, in document order. It does not follow id-ref or
// evaluate rules. e may be nil.
func OwnPairs(e *Element, kind string) []*Element {
	if e == nil {
		return nil
	}
	var pairs []*Element
	for set := range e.SelectElementsSeq(kind) {
		pairs = slices.AppendSeq(pairs, set.SelectElementsSeq("nvpair"))
	}
	return pairs
}

// OptionalValue is like PairValue, but distinguishes a missing value from an empty one.
func OptionalValue(pair *Element) Optional { return OptionalAttr(pair, "value") }

// ContainsPair reports whether e contains, at any depth, an nvpair with one of the names. e may be nil.
func ContainsPair(e *Element, names ...string) bool {
	if e == nil {
		return false
	}
	if e.Tag == "nvpair" && slices.Contains(names, Name(e)) {
		return true
	}
	for _, t := range e.Child {
		if child, ok := t.(*Element); ok && ContainsPair(child, names...) {
			return true
		}
	}
	return false
}
