package lrm

import (
	"slices"

	"gpcs/internal/cib/value"
)

// withFormerClone returns the attributes for the demotion or stop of an instance whose promotable clone has been
// removed from the configuration. It gets the parameters and the meta attributes with which it was started, as in
// Core.Stops. Without them, the agent demotes another instance or none, and the failed stop gets the node fenced. For
// any other resource, the result is given.
func withFormerClone(given, last []value.Attr) []value.Attr {
	has := func(attrs []value.Attr, name string) bool {
		return slices.ContainsFunc(attrs, func(a value.Attr) bool { return a.Name == name })
	}
	wasPromotable := has(last, "CRM_meta_master_max")
	isStillCloned := has(given, "CRM_meta_clone_max")
	if !wasPromotable || isStillCloned {
		return given
	}
	attrs := slices.DeleteFunc(slices.Clone(last), describesOperation)
	for _, a := range given {
		if !has(attrs, a.Name) && isMeta(a) {
			attrs = append(attrs, a)
		}
	}
	return attrs
}
