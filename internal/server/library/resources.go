package library

import (
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/tag"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/edit"
)

// Parameters that several commands share.
const (
	creationParams = " meta_attributes instance_attributes allow_absent_agent? allow_invalid_operation? allow_invalid_instance_attributes? " +
		"use_default_operations? ensure_disabled? wait? allow_not_suitable_command? enable_agent_self_validation? "
	groupParams   = " group_id adjacent_resource_id? put_after_adjacent? "
	updateParams  = " instance_attributes? meta_attributes? wait? "
	historyParams = " node? operation? interval? strict? "
)

// resourceKind holds the parameter names that differ between resources and fence devices.
type resourceKind struct {
	stonith               bool
	id, agent, operations string
}

var (
	plainResource = resourceKind{false, "resource_id", "resource_agent_name", "operation_list"}
	fenceDevice   = resourceKind{true, "stonith_id", "stonith_agent_name", "operations"}
)

func resourceCreationCommands() []Command {
	const primitive, device = "resource_id resource_agent_name operation_list", "stonith_id stonith_agent_name operations"
	return inV1(auth.Write, []Command{
		{Name: "resource.create", Params: primitive + creationParams, decode: func(p *params) command.Request { return plainResource.create(p) }},
		{Name: "resource.create_in_group", Params: primitive + creationParams + groupParams, decode: plainResource.createInGroup},
		{Name: "resource.create_as_clone", Params: primitive + creationParams + "clone_meta_options clone_id? allow_incompatible_clone_meta_attributes?",
			decode: func(p *params) command.Request {
				r := plainResource.create(p)
				r.Resource.Clone = &resource.Clone{ID: p.text("clone_id"), Meta: p.pairs("clone_meta_options")}
				return r
			}},
		{Name: "stonith.create", Params: device + creationParams, decode: func(p *params) command.Request { return fenceDevice.create(p) }},
		{Name: "stonith.create_in_group", Params: device + creationParams + groupParams, decode: fenceDevice.createInGroup},
	})
}

func (k resourceKind) create(p *params) command.CreateResource {
	return command.CreateResource{
		Resource: resource.New{
			ID: p.id(k.id), Attributes: p.pairs("instance_attributes"), Meta: p.pairs("meta_attributes"), Operations: p.operations(k.operations),
			MonitorsOnly: p.isFalse("use_default_operations"), Disabled: p.isTrue("ensure_disabled"),
			Allow: resource.CreateOverrides{
				AbsentAgent:           p.allow("allow_absent_agent"),
				InvalidOperation:      p.allow("allow_invalid_operation"),
				InvalidAttributes:     p.allow("allow_invalid_instance_attributes"),
				UnsuitableCommand:     p.allow("allow_not_suitable_command"),
				IncompatibleCloneMeta: p.allow("allow_incompatible_clone_meta_attributes"),
			},
		},
		AgentName: p.id(k.agent), Stonith: k.stonith, Wait: p.wait(),
		Validation: p.validation(p.isTrue("enable_agent_self_validation")),
	}
}

func (k resourceKind) createInGroup(p *params) command.Request {
	r := k.create(p)
	r.Resource.Group = new(p.groupPosition())
	return r
}

func (k resourceKind) update(p *params) command.Request {
	return command.UpdateResource{ID: p.id(k.id), Stonith: k.stonith, Attributes: p.pairs("instance_attributes"),
		Meta: p.pairs("meta_attributes"), Operations: p.operations(k.operations), Force: p.force, Wait: p.wait(),
		Validation: p.validation(false)}
}

func (k resourceKind) delete(p *params) command.Request {
	return command.DeleteResources{IDs: []string{p.id(k.id)}, Stonith: k.stonith, Force: p.force}
}

func (k resourceKind) cleanup(p *params) command.Request {
	return command.ForgetHistory{Resource: p.text(k.id), Node: p.text("node"), Operation: p.text("operation"), Interval: p.text("interval"),
		OnlyFailed: true, Strict: p.isTrue("strict"), Stonith: k.stonith}
}

func (k resourceKind) refresh(p *params) command.Request {
	for _, name := range []string{"operation", "interval"} {
		if p.values[name] != nil {
			p.wrongType(name, "null: a refresh applies to all operations")
		}
	}
	return command.ForgetHistory{Resource: p.text(k.id), Node: p.text("node"), Strict: p.isTrue("strict"), AllowManyProbes: p.force, Stonith: k.stonith}
}

// operations returns a list of operations, each of which is an object with a name.
func (p *params) operations(name string) []edit.Pairs {
	p.recordType(name, api.ParamOperations)
	var operations []edit.Pairs
	for _, item := range p.items(name) {
		object, _ := item.(map[string]any)
		op := modernizeRole(p.pairsOf(name, object))
		action, _ := op.Get("name")
		if !validName(action) {
			p.wrongType(name, "list of operations with names")
		}
		operations = append(operations, slices.Concat(optionalPair("name", action), op.Without("name")))
	}
	return operations
}

func (p *params) groupPosition() resource.GroupPosition {
	m := resource.GroupPosition{Group: p.id("group_id"), Adjacent: p.text("adjacent_resource_id")}
	m.After = p.isTrue("put_after_adjacent") && m.Adjacent != ""
	return m
}

func (p *params) placement() command.Placement {
	return command.Placement{Resource: p.id("resource_id"), Node: p.text("node"), Promoted: p.isTrue("master"), Lifetime: p.text("lifetime")}
}

func resourceStateCommands() []Command {
	const ids, placement = "resource_or_tag_ids", "resource_id node? master? "
	return inV1(auth.Write, []Command{
		{Name: "resource.ban", Params: placement + "lifetime? wait? for?", decode: func(p *params) command.Request {
			return command.ConstrainResource{Placement: p.placement(), Ban: true, Wait: p.wait(), For: p.expiry()}
		}},
		{Name: "resource.move", Params: placement + "lifetime? wait?", decode: func(p *params) command.Request {
			return command.ConstrainResource{Placement: p.placement(), Wait: p.wait()}
		}},
		{Name: "resource.unmove_unban", Params: placement + "expired? wait?", decode: func(p *params) command.Request {
			return command.ClearResource{Placement: p.placement(), OnlyExpired: p.isTrue("expired"), Wait: p.wait()}
		}},
		{Name: "resource.move_autoclean", Params: placement + "wait_timeout? strict?", decode: func(p *params) command.Request {
			r := command.MoveResource{Placement: p.placement(), Strict: p.isTrue("strict")}
			if !strings.HasPrefix(p.text("wait_timeout"), "-") { // in pcs, a negative number selects the default timeout
				r.Timeout = p.seconds("wait_timeout")
			}
			return r
		}},
		{Name: "resource.disable", Params: ids + " wait? for?", decode: func(p *params) command.Request {
			return command.DisableResources{IDs: p.ids(ids), Wait: p.wait(), For: p.expiry()}
		}},
		{Name: "resource.disable_safe", Params: ids + " strict wait? for?", decode: func(p *params) command.Request {
			return command.DisableResources{IDs: p.ids(ids), Safe: !p.force, AllowMoves: !p.isTrue("strict"), Wait: p.wait(), For: p.expiry()}
		}},
		{Name: "resource.enable", Params: ids + " wait?", decode: func(p *params) command.Request {
			return command.EnableResources{IDs: p.ids(ids), Wait: p.wait()}
		}},
		{Name: "resource.manage", Params: ids + " with_monitor?", decode: func(p *params) command.Request {
			return command.ManageResources{IDs: p.ids(ids), Managed: true, Monitors: p.isTrue("with_monitor")}
		}},
		{Name: "resource.unmanage", Params: ids + " with_monitor? for?", decode: func(p *params) command.Request {
			return command.ManageResources{IDs: p.ids(ids), Monitors: p.isTrue("with_monitor"), For: p.expiry()}
		}},
		{Name: "resource.group_add", Params: "group_id resource_id_list adjacent_resource_id? put_after_adjacent? wait?",
			decode: func(p *params) command.Request {
				return command.AddToGroup{Position: p.groupPosition(), IDs: p.ids("resource_id_list"), Wait: p.wait()}
			}},
	})
}

// resourceEditCommands returns the resource commands that pcs has only in its CLI, history.undo, and the
// commands for configuration files.
func resourceEditCommands() []Command {
	return notInV1(auth.Write, []Command{
		{Name: "history.undo", Params: "change?", NeedsWholeCIB: true, decode: func(p *params) command.Request {
			return command.Undo{Change: p.text("change"), Confirmed: true}
		}},
		{Name: "config.export", decode: func(*params) command.Request { return command.ExportConfig{} }},
		{Name: "config.diff", Params: "config secrets?", NeedsWholeCIB: true, decode: func(p *params) command.Request {
			return command.DiffConfig{File: p.configFile()}
		}},
		{Name: "config.apply", Params: "config secrets? prune?", NeedsWholeCIB: true, decode: func(p *params) command.Request {
			return command.ApplyConfig{File: p.configFile(), Prune: p.isTrue("prune"), Force: p.force}
		}},
		{Name: "resource.cleanup", Params: "resource_id?" + historyParams, decode: plainResource.cleanup},
		{Name: "resource.refresh", Params: "resource_id?" + historyParams, decode: plainResource.refresh},
		{Name: "resource.update", Params: "resource_id operation_list?" + updateParams, decode: plainResource.update},
		{Name: "resource.delete", Params: "resource_id", decode: plainResource.delete},
		{Name: "resource.restart", Params: "resource_id wait?", decode: func(p *params) command.Request {
			return command.RestartResource{ID: p.id("resource_id"), Timeout: p.wait().Timeout}
		}},
		{Name: "resource.meta", Params: "resource_id meta_attributes wait?", decode: func(p *params) command.Request {
			return command.SetMeta{ID: p.id("resource_id"), Meta: p.requiredPairs("meta_attributes"), Force: p.force, Wait: p.wait()}
		}},
		{Name: "resource.remove_operation", Params: "operation_id", decode: func(p *params) command.Request {
			return command.RemoveOperation{ID: p.id("operation_id")}
		}},
		{Name: "resource.utilization", Params: "resource_id utilization", decode: func(p *params) command.Request {
			return command.SetResourceUtilization{ID: p.id("resource_id"), Values: p.requiredPairs("utilization")}
		}},
		{Name: "resource.group_remove", Params: "group_id resource_id_list? wait?", decode: func(p *params) command.Request {
			return command.RemoveFromGroup{Group: p.id("group_id"), IDs: p.list("resource_id_list"), Wait: p.wait()}
		}},
		{Name: "resource.clone", Params: "resource_id clone_meta_options? wait?", decode: func(p *params) command.Request {
			clone := resource.Clone{Meta: p.pairs("clone_meta_options")}
			return command.CloneResource{ID: p.id("resource_id"), Clone: clone, Force: p.force, Wait: p.wait()}
		}},
		{Name: "resource.unclone", Params: "resource_id wait?", decode: func(p *params) command.Request {
			return command.UncloneResource{ID: p.id("resource_id"), Wait: p.wait()}
		}},
		{Name: "resource.relations", Need: auth.Read, Params: "resource_id", decode: func(p *params) command.Request {
			return command.ResourceRelations{ID: p.id("resource_id")}
		}},
	})
}

// fenceDeviceCommands returns the fence device commands that pcs has only in its CLI.
func fenceDeviceCommands() []Command {
	return notInV1(auth.Write, []Command{
		{Name: "stonith.update", Params: "stonith_id operations?" + updateParams, decode: fenceDevice.update},
		{Name: "stonith.delete", Params: "stonith_id", decode: fenceDevice.delete},
		{Name: "stonith.cleanup", Params: "stonith_id?" + historyParams, decode: fenceDevice.cleanup},
		{Name: "stonith.refresh", Params: "stonith_id?" + historyParams, decode: fenceDevice.refresh},
		{Name: "stonith.enable", Params: "stonith_ids wait?", decode: func(p *params) command.Request {
			return command.EnableResources{IDs: p.ids("stonith_ids"), Stonith: true, Wait: p.wait()}
		}},
		{Name: "stonith.disable", Params: "stonith_ids wait? for?", decode: func(p *params) command.Request {
			return command.DisableResources{IDs: p.ids("stonith_ids"), Stonith: true, AllowNoFencing: p.force, Wait: p.wait(), For: p.expiry()}
		}},
		{Name: "stonith.fence", Need: auth.Full, Params: "node off?", decode: func(p *params) command.Request {
			return command.FenceNode{Node: p.id("node"), Off: p.isTrue("off")}
		}},
		{Name: "stonith.confirm", Need: auth.Full, Params: "node", decode: func(p *params) command.Request {
			return command.ConfirmFencing{Node: p.id("node")}
		}},
		{Name: "stonith.history_cleanup", Need: auth.Full, Params: "node?", decode: func(p *params) command.Request {
			return command.CleanFenceHistory{Node: p.text("node")}
		}},
	})
}

func tagCommands() []Command {
	return notInV1(auth.Write, []Command{
		{Name: "tag.create", Params: "tag_id idref_list", decode: func(p *params) command.Request {
			return command.CreateTag{ID: p.id("tag_id"), References: p.ids("idref_list")}
		}},
		{Name: "tag.remove", Params: "tag_list", decode: func(p *params) command.Request { return command.DeleteTags{IDs: p.ids("tag_list")} }},
		{Name: "tag.update", Params: "tag_id idref_add idref_remove adjacent_idref? put_after_adjacent?", decode: func(p *params) command.Request {
			change := tag.Change{Add: p.list("idref_add"), Remove: p.list("idref_remove"), Adjacent: p.text("adjacent_idref")}
			change.Before = !p.isTrue("put_after_adjacent") && change.Adjacent != ""
			if len(change.Add)+len(change.Remove) == 0 {
				p.failEmpty("idref_add")
			}
			return command.UpdateTag{ID: p.id("tag_id"), Change: change}
		}},
	})
}

func (p *params) configFile() command.ConfigFile {
	return command.ConfigFile{Name: "config", Text: p.text("config"), Variables: p.stringMap("secrets")}
}
