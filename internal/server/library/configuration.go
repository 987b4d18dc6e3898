package library

import (
	"slices"
	"strings"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

func aclCommands() []Command {
	return inV1(auth.Grant, slices.Concat([]Command{
		{Name: "acl.add_permission", Params: "role_id permission_info_list", decode: func(p *params) command.Request {
			r := command.AddPermissions{Role: p.id("role_id"), Permissions: p.permissions()}
			p.require("permission_info_list", len(r.Permissions))
			return r
		}},
		{Name: "acl.create_role", Params: "role_id permission_info_list description", decode: func(p *params) command.Request {
			return command.CreateRole{ID: p.id("role_id"), Description: p.text("description"), Permissions: p.permissions()}
		}},
		{Name: "acl.remove_role", Params: "role_id autodelete_users_groups?", decode: func(p *params) command.Request {
			return command.DeleteRole{ID: p.id("role_id"), Autodelete: p.isTrue("autodelete_users_groups")}
		}},
		{Name: "acl.remove_permission", Params: "permission_id", decode: func(p *params) command.Request {
			return command.DeletePermission{ID: p.id("permission_id")}
		}},
	}, aclTargetCommands("target", acl.User), aclTargetCommands("group", acl.Group)))
}

// aclTargetCommands returns the commands for users ("target") or for groups ("group").
func aclTargetCommands(subject, kind string) []Command {
	id := subject + "_id"
	target := func(p *params) command.ACLTarget { return command.ACLTarget{Kind: kind, Name: p.id(id)} }
	return []Command{
		{Name: "acl.create_" + subject, Params: id + " role_list", decode: func(p *params) command.Request {
			return command.CreateACLTarget{Target: target(p), Roles: p.list("role_list")}
		}},
		{Name: "acl.remove_" + subject, Params: id, decode: func(p *params) command.Request { return command.DeleteACLTarget{Target: target(p)} }},
		{Name: "acl.assign_role_to_" + subject, Params: "role_id " + id, decode: func(p *params) command.Request {
			return command.AssignRole{Role: p.id("role_id"), Target: target(p)}
		}},
		{Name: "acl.unassign_role_from_" + subject, Params: "role_id " + id + " autodelete_" + subject + "?", decode: func(p *params) command.Request {
			return command.UnassignRole{Role: p.id("role_id"), Target: target(p), Autodelete: p.isTrue("autodelete_" + subject)}
		}},
	}
}

// permissions returns permission_info_list, in which each item is a list of access, scope type and scope.
func (p *params) permissions() []acl.Permission {
	var permissions []acl.Permission
	for _, item := range p.items("permission_info_list") {
		nested := &params{values: map[string]any{"item": item}}
		parts := nested.list("item")
		if nested.err != nil || len(parts) != 3 {
			p.wrongType("permission_info_list", "list of three")
			return nil
		}
		permissions = append(permissions, acl.Permission{Kind: strings.ToLower(parts[0]), Scope: strings.ToLower(parts[1]), Value: parts[2]})
	}
	return permissions
}

func alertCommands() []Command {
	const sets = " instance_attribute_dict meta_attribute_dict "
	settings := func(p *params, plain ...edit.Pairs) alert.Args {
		return alert.Args{Plain: slices.Concat(plain...), Options: p.pairs("instance_attribute_dict"), Meta: p.pairs("meta_attribute_dict")}
	}
	description := func(p *params) edit.Pairs { return optionalPair("description", p.text("description")) }
	return inV1(auth.Write, []Command{
		{Name: "alert.create_alert", Params: "alert_id path" + sets + "description?", decode: func(p *params) command.Request {
			return command.CreateAlert{Alert: settings(p, optionalPair("path", p.id("path")), p.pair("id", "alert_id"), description(p))}
		}},
		{Name: "alert.update_alert", Params: "alert_id path" + sets + "description?", decode: func(p *params) command.Request {
			return command.UpdateAlert{ID: p.id("alert_id"), Alert: settings(p, p.pair("path", "path"), p.pair("description", "description"))}
		}},
		{Name: "alert.remove_alert", Params: "alert_id_list", decode: func(p *params) command.Request {
			return command.DeleteAlerts{IDs: p.ids("alert_id_list")}
		}},
		{Name: "alert.add_recipient", Params: "alert_id recipient_value" + sets + "recipient_id? description? allow_same_value?",
			decode: func(p *params) command.Request {
				return command.AddRecipient{AlertID: p.id("alert_id"), AllowSameValue: p.allow("allow_same_value"),
					Recipient: settings(p, optionalPair("value", p.id("recipient_value")), p.pair("id", "recipient_id"), description(p))}
			}},
		{Name: "alert.update_recipient", Params: "recipient_id" + sets + "recipient_value? description? allow_same_value?",
			decode: func(p *params) command.Request {
				return command.UpdateRecipient{ID: p.id("recipient_id"), AllowSameValue: p.allow("allow_same_value"),
					Recipient: settings(p, p.pair("value", "recipient_value"), p.pair("description", "description"))}
			}},
		{Name: "alert.remove_recipient", Params: "recipient_id_list", decode: func(p *params) command.Request {
			return command.DeleteRecipients{IDs: p.ids("recipient_id_list")}
		}},
	})
}

func constraintCommands() []Command {
	const overrides = " resource_in_clone_alowed? duplication_alowed?" // misspelled as in pcs
	allow := func(p *params) constraint.Overrides {
		return constraint.Overrides{InClone: p.allow("resource_in_clone_alowed"), Duplicate: p.allow("duplication_alowed")}
	}
	commands := []Command{
		{Name: "constraint.ticket.create", Params: "ticket_key resource_id options" + overrides, decode: func(p *params) command.Request {
			options := p.pairs("options")
			role, _ := options.Get("rsc-role")
			return command.AddTicket{Ticket: p.id("ticket_key"), Resource: p.id("resource_id"), Role: cib.CurrentRoleName(role),
				Options: options.Without("rsc-role"), Allow: allow(p)}
		}},
		{Name: "constraint.ticket.remove", Params: "ticket_key resource_id", decode: func(p *params) command.Request {
			return command.DeleteTicket{Ticket: p.id("ticket_key"), Resource: p.id("resource_id")}
		}},
	}
	for _, kind := range []command.SetKind{command.ColocationSet, command.OrderSet, command.TicketSet} {
		commands = append(commands, Command{Name: "constraint." + string(kind) + ".create_with_set",
			Params: "resource_set_list constraint_options" + overrides, decode: func(p *params) command.Request {
				return command.AddSetConstraint{Kind: kind, Sets: p.resourceSets(), Options: p.pairs("constraint_options"), Allow: allow(p)}
			}})
	}
	return inV1(auth.Write, commands)
}

func (p *params) resourceSets() []constraint.SetArg {
	p.recordType("resource_set_list", api.ParamResourceSets)
	var sets []constraint.SetArg
	for _, item := range p.items("resource_set_list") {
		object, _ := item.(map[string]any)
		nested := &params{values: object}
		sets = append(sets, constraint.SetArg{Resources: nested.ids("ids"), Options: modernizeRole(nested.pairs("options"))})
		if nested.err != nil {
			p.wrongType("resource_set_list", "list of ids and options")
		}
	}
	p.require("resource_set_list", len(sets))
	return sets
}

// pairConstraintCommands returns the commands for constraints without resource sets. pcs offers these only in its CLI,
// not in its API.
func pairConstraintCommands() []Command {
	return notInV1(auth.Write, []Command{
		{Name: "constraint.location.create", Params: "resource_id node score constraint_id? resource_discovery?", decode: func(p *params) command.Request {
			id, options := p.text("constraint_id"), p.pair("resource-discovery", "resource_discovery")
			if id != "" || options != nil {
				return command.AddLocation{Force: p.force, Location: constraint.NewLocation{
					ID: p.id("constraint_id"), Target: p.locationTarget(), Node: p.id("node"), Score: p.id("score"), Options: options}}
			}
			score, avoid := strings.CutPrefix(p.id("score"), "-")
			return command.PreferNodes{Target: p.locationTarget(), Avoid: avoid, Force: p.force,
				Nodes: []constraint.NodeScore{{Node: p.id("node"), Score: score, Given: true}}}
		}},
		{Name: "constraint.location.create_with_rule", Params: "resource_id rule score? role? constraint_id? resource_discovery?", decode: func(p *params) command.Request {
			return command.AddLocationRule{Target: p.locationTarget(), Expression: p.id("rule"), Force: p.force,
				Options: slices.Concat(p.pair("constraint-id", "constraint_id"), modernizeRole(p.pair("role", "role")), p.pair("score", "score"),
					p.pair("resource-discovery", "resource_discovery"))}
		}},
		{Name: "constraint.colocation.create", Params: "resource_id with_resource_id score? resource_role? with_resource_role? constraint_id? options?",
			decode: func(p *params) command.Request {
				return command.AddColocation{Force: p.force, Colocation: constraint.NewColocation{
					Resource: p.id("resource_id"), Role: cib.CurrentRoleName(p.text("resource_role")),
					With: p.id("with_resource_id"), WithRole: cib.CurrentRoleName(p.text("with_resource_role")),
					Score: "INFINITY", Options: slices.Concat(optionalPair("score", p.text("score")), p.constraintOptions())}}
			}},
		{Name: "constraint.order.create", Params: "first_resource_id then_resource_id first_action? then_action? kind? symmetrical? constraint_id? options?",
			decode: func(p *params) command.Request {
				options := slices.Concat(optionalPair("kind", p.text("kind")), p.constraintOptions())
				if p.isFalse("symmetrical") {
					options = options.With("symmetrical", "false")
				}
				return command.AddOrder{First: p.id("first_resource_id"), FirstAction: p.text("first_action"),
					Then: p.id("then_resource_id"), ThenAction: p.text("then_action"), Options: options, Force: p.force}
			}},
		{Name: "constraint.delete", Params: "constraint_id", decode: func(p *params) command.Request {
			return command.DeleteConstraints{IDs: []string{p.id("constraint_id")}}
		}},
	})
}

// constraintOptions returns the ID of a constraint and the options that have no parameter of their own.
func (p *params) constraintOptions() edit.Pairs {
	return slices.Concat(optionalPair("id", p.text("constraint_id")), p.pairs("options"))
}

func (p *params) locationTarget() constraint.Target {
	target, err := command.ParseLocationTarget(p.id("resource_id"))
	p.fail(err)
	return target
}

func queryCommands() []Command {
	commands := inV1(auth.Read, []Command{
		{Name: "status.full_cluster_status_plaintext", OnlyV1: true, Params: "hide_inactive_resources? verbose?", decode: func(p *params) command.Request {
			return command.ShowStatus{Full: p.isTrue("verbose"), HideInactive: p.isTrue("hide_inactive_resources")}
		}},
	})
	for _, query := range []struct {
		name    string
		section command.ConfigSection
	}{
		{"alert.get_config_dto", command.Alerts}, {"cluster.get_corosync_conf_struct", command.Corosync},
		{"cluster_property.get_properties", command.Properties}, {"constraint.get_config", command.Constraints},
		{"fencing_topology.get_config_dto", command.FencingLevels}, {"node.get_config_dto", command.Nodes},
		{"resource.get_configured_resources", command.Resources}, {"tag.get_config_dto", command.Tags},
	} {
		// pcs evaluates rules only on request. gpcs always evaluates them, so it accepts and ignores both parameters.
		commands = append(commands, Command{Name: query.name, Need: auth.Read, Params: "evaluate_expired? evaluate_rules?",
			decode: constant(command.ReadConfig{Section: query.section})})
	}
	return commands
}
