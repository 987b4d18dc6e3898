package library

import (
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/edit"
)

// resourceOptionCommands returns the commands for individual resource operations, and for resource and operation
// defaults.
func resourceOptionCommands() []Command {
	return slices.Concat(plainResource.operationCommands("resource"), fenceDevice.operationCommands("stonith"),
		defaultsCommands("resource", defaults.Resources), defaultsCommands("operation", defaults.Operations))
}

func (k resourceKind) operationCommands(group string) []Command {
	add := func(p *params) command.AddOperation {
		return command.AddOperation{ID: p.id(k.id), Operation: p.operation("operation"), Stonith: k.stonith, Force: p.force}
	}
	return notInV1(auth.Write, []Command{
		{Name: group + ".add_operation", Params: k.id + " operation", decode: func(p *params) command.Request { return add(p) }},
		{Name: group + ".update_operation", Params: k.id + " operation_id operation", decode: func(p *params) command.Request {
			r := add(p)
			r.Replaces = p.id("operation_id")
			return r
		}},
	})
}

// operation decodes a parameter that holds a single resource operation.
func (p *params) operation(name string) edit.Pairs {
	p.recordType(name, api.ParamOperation)
	op := modernizeRole(p.requiredPairs(name))
	action, _ := op.Get("name")
	if !validName(action) {
		p.wrongType(name, "operation with a name")
	}
	return slices.Concat(optionalPair("name", action), op.Without("name"))
}

func defaultsCommands(subject string, of defaults.Section) []Command {
	prefix := "cib_options." + subject + "_defaults_"
	return notInV1(auth.Write, []Command{
		{Name: prefix + "config", Need: auth.Read, decode: constant(command.ReadDefaults{Of: of})},
		{Name: prefix + "create", Params: "nvpairs nvset_options? nvset_rule?", decode: func(p *params) command.Request {
			return command.CreateDefaults{Of: of, Meta: p.requiredPairs("nvpairs"), Options: p.pairs("nvset_options"),
				Rule: p.text("nvset_rule"), Force: p.force}
		}},
		{Name: prefix + "update", Params: "nvpairs nvset_id?", decode: func(p *params) command.Request {
			r := command.UpdateDefaults{Of: of, Meta: p.requiredPairs("nvpairs")}
			if id := p.text("nvset_id"); id != "" {
				r.Set = &id
			}
			return r
		}},
		{Name: prefix + "remove", Params: "nvset_id_list", decode: func(p *params) command.Request {
			return command.DeleteDefaults{Of: of, Sets: p.ids("nvset_id_list")}
		}},
	})
}
