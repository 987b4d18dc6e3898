package resource

import (
	"gpcs/internal/cli/verb"
)

func newPromotable() *verb.Command {
	return cloneVerb("promotable", "Run a resource or a group on several nodes, with some instances promoted.", true)
}
