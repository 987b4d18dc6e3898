package controller

import (
	"strings"

	"gpcs/internal/cib/option"
)

// onlyLostVerdict reports whether the only change in a node's state is that a check has removed its attribute, as it
// does when it stops. A missing verdict never moves a resource, so the transition that stops the check can continue.
func onlyLostVerdict(was, is *nodeSnapshot) bool {
	name := onlyChangedAttribute(was, is)
	return strings.HasPrefix(name, option.CheckAttributePrefix) && attributesOf(is.state)[name] == ""
}
