package stonith

import (
	"gpcs/internal/admin"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/verb"
)

func newOp() *verb.Command {
	return verb.Group(verb.Spec{Use: "op", Summary: "Manage the operations of fence devices."},
		append(resource.OpVerbs(true), resource.NewDefaults(admin.OperationDefaults))...,
	)
}
