package resourcecmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// resourceKind holds what differs between the commands for resources and for fence devices.
type resourceKind struct {
	stonith bool
	group   string // the command group, which is also the prefix of API commands and parameters
}

var (
	plainResource = resourceKind{false, "resource"}
	fenceDevice   = resourceKind{true, "stonith"}
)

// forEachKind calls describe for resources and for fence devices.
func forEachKind(describe func(resourceKind) command.Descriptor) []command.Descriptor {
	return []command.Descriptor{describe(plainResource), describe(fenceDevice)}
}

// id returns the name of the parameter that identifies the resource or fence device.
func (k resourceKind) id() string { return k.group + "_id" }

// asID labels the parameter that identifies the resource or fence device.
func (k resourceKind) asID(p param.Param) param.Param {
	if k.stonith {
		return p.Label("Fence device").Refers("device")
	}
	return command.AsResource(p)
}

func (k resourceKind) idParam(field *string) param.Param { return k.asID(param.ID(k.id(), field)) }

func (k resourceKind) exampleID() string { return command.Choose(k.stonith, "fence-node1", "web") }

func metaParam(field *edit.Pairs) param.Param {
	return param.Pairs("meta_attributes", field).Options("meta")
}

const codeWrongKind = "COMMAND_ARGUMENT_TYPE_MISMATCH"

// CheckKind returns an error if one of the IDs is a fence device and stonith is false, or an ordinary resource and
// stonith is true. The error suggests the subcommand of the other command group, unless subcommand is empty.
func CheckKind(ctx context.Context, env command.Env, ids []string, stonith bool, subcommand string) error {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	for _, id := range ids {
		agent, found := resource.AgentOf(doc, id)
		if stonith && !resource.IsPlainResource(doc, id) || !stonith && (!found || !agent.IsStonith()) {
			continue
		}
		rejected, hint := command.Choose(stonith, "resources", "stonith resources"), ""
		if subcommand != "" {
			hint = " Please use 'pcs " + command.Choose(stonith, "resource", "stonith") + " " + subcommand + "' instead."
		}
		return command.Errorf(codeWrongKind, report.Payload{"not_accepted_type": rejected}, "This command does not accept %s.%s", rejected, hint)
	}
	return nil
}
