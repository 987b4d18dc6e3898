package remedy

import (
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/option"
)

// Step is one pcs command. There is deliberately no step that grants a ticket or confirms a fencing.
type Step interface {
	// Args returns the arguments of the pcs command.
	Args() []string
	// promises reports whether the step is meant to make a change.
	promises(change) bool
	action() api.Action
}

type params = map[string]any

// commandGroup returns the pcs command group for a fence device or another resource.
func commandGroup(isFenceDevice bool) string {
	if isFenceDevice {
		return "stonith"
	}
	return "resource"
}

// DeleteConstraint deletes a constraint.
type DeleteConstraint struct{ ID string }

// Args implements Step.
func (s DeleteConstraint) Args() []string { return []string{"constraint", "delete", s.ID} }

func (s DeleteConstraint) promises(c change) bool { return c.object == s.ID && c.removed }

func (s DeleteConstraint) action() api.Action {
	return api.Action{Label: "Delete constraint", Command: "constraint.delete", Params: params{"constraint_id": s.ID}}
}

// ClearMove deletes the constraint that a move or a ban has created for a resource.
type ClearMove struct{ Resource, Constraint string }

// Args implements Step.
func (s ClearMove) Args() []string { return []string{"resource", "clear", s.Resource} }

func (s ClearMove) promises(c change) bool { return c.object == s.Constraint && c.removed }

func (s ClearMove) action() api.Action {
	return api.Action{Label: "Clear ban", Command: "resource.unmove_unban", Params: params{"resource_id": s.Resource}}
}

// Colocate adds a mandatory colocation. WithRole may be empty.
type Colocate struct{ Resource, With, WithRole string }

// Args implements Step.
func (s Colocate) Args() []string {
	return slices.Concat([]string{"constraint", "colocation", "add", s.Resource, "with"}, strings.Fields(s.WithRole), []string{s.With})
}

func (s Colocate) promises(c change) bool { return c.kind == "rsc_colocation" && c.added }

func (s Colocate) action() api.Action {
	request := params{"resource_id": s.Resource, "with_resource_id": s.With}
	if s.WithRole != "" {
		request["with_resource_role"] = s.WithRole
	}
	return api.Action{Label: "Add colocation", Command: "constraint.colocation.create", Params: request}
}

// Order adds a mandatory ordering of two starts.
type Order struct{ First, Then string }

// Args implements Step.
func (s Order) Args() []string { return []string{"constraint", "order", s.First, "then", s.Then} }

func (s Order) promises(c change) bool { return c.kind == "rsc_order" && c.added }

func (s Order) action() api.Action {
	return api.Action{Label: "Add ordering", Command: "constraint.order.create", Params: params{"first_resource_id": s.First, "then_resource_id": s.Then}}
}

// SetProperty sets a cluster property. An empty value removes it.
type SetProperty struct{ Name, Value string }

// Args implements Step.
func (s SetProperty) Args() []string { return []string{"property", "set", s.Name + "=" + s.Value} }

func (s SetProperty) promises(c change) bool {
	return c.kind == "crm_config" && (c.name == s.Name || option.Synonym(c.name) == s.Name)
}

func (s SetProperty) action() api.Action {
	label := "Set " + s.Name
	if s.Value == "false" {
		label = "Turn off"
	}
	return api.Action{Label: label, Command: "cluster_property.set_properties", Params: params{"cluster_properties": params{s.Name: s.Value}}}
}

// SetDefault sets a resource default. An empty value removes it.
type SetDefault struct{ Name, Value string }

// Args implements Step.
func (s SetDefault) Args() []string {
	return []string{"resource", "defaults", "update", s.Name + "=" + s.Value}
}

func (s SetDefault) promises(c change) bool { return c.kind == "rsc_defaults" && c.name == s.Name }

func (s SetDefault) action() api.Action {
	return api.Action{Label: "Change the default", Command: "cib_options.resource_defaults_update", Params: params{"nvpairs": params{s.Name: s.Value}}}
}

// SetMeta sets meta attributes of a resource. An empty value removes one.
type SetMeta struct {
	Resource      string
	IsFenceDevice bool
	Values        edit.Pairs
}

// Meta returns the step that sets one meta attribute.
func Meta(resource string, isFenceDevice bool, name, value string) SetMeta {
	return SetMeta{resource, isFenceDevice, edit.Pairs{{Name: name, Value: value}}}
}

// Args implements Step.
func (s SetMeta) Args() []string {
	return append([]string{commandGroup(s.IsFenceDevice), "meta", s.Resource}, pairArgs(s.Values)...)
}

func (s SetMeta) promises(c change) bool {
	return c.object == s.Resource && c.place == "meta_attributes" && s.Values.Has(c.name)
}

func (s SetMeta) action() api.Action {
	if s.IsFenceDevice {
		return api.Action{Label: "Change " + s.Resource, Command: "stonith.update", Params: params{"stonith_id": s.Resource, "meta_attributes": pairParams(s.Values)}}
	}
	return api.Action{Label: "Change " + s.Resource, Command: "resource.meta", Params: params{"resource_id": s.Resource, "meta_attributes": pairParams(s.Values)}}
}

// SetParameters sets parameters of a resource. An empty value removes one.
type SetParameters struct {
	Resource      string
	IsFenceDevice bool
	Values        edit.Pairs
}

// Args implements Step.
func (s SetParameters) Args() []string {
	return append([]string{commandGroup(s.IsFenceDevice), "update", s.Resource}, pairArgs(s.Values)...)
}

func (s SetParameters) promises(c change) bool {
	return c.object == s.Resource && c.place == "instance_attributes" && s.Values.Has(c.name)
}

func (s SetParameters) action() api.Action {
	group := commandGroup(s.IsFenceDevice)
	return api.Action{Label: "Change " + s.Resource, Command: group + ".update",
		Params: params{group + "_id": s.Resource, "instance_attributes": pairParams(s.Values)}}
}

// Enable lets the cluster start a resource.
type Enable struct {
	Resource      string
	IsFenceDevice bool
}

// Args implements Step.
func (s Enable) Args() []string { return []string{commandGroup(s.IsFenceDevice), "enable", s.Resource} }

// promises covers the parents and members of the resource too, because the command enables all of them.
func (s Enable) promises(c change) bool {
	return c.place == "meta_attributes" && c.name == "target-role"
}

func (s Enable) action() api.Action {
	if s.IsFenceDevice {
		return api.Action{Label: "Enable " + s.Resource, Command: "stonith.enable", Params: params{"stonith_ids": []string{s.Resource}}}
	}
	return api.Action{Label: "Enable " + s.Resource, Command: "resource.enable", Params: params{"resource_or_tag_ids": []string{s.Resource}}}
}

// Manage lets the cluster start and stop a resource.
type Manage struct{ Resource string }

// Args implements Step.
func (s Manage) Args() []string { return []string{"resource", "manage", s.Resource} }

// promises covers the parents and members of the resource too, because the command manages all of them.
func (s Manage) promises(c change) bool {
	return c.place == "meta_attributes" && c.name == "is-managed"
}

func (s Manage) action() api.Action {
	return api.Action{Label: "Manage", Command: "resource.manage", Params: params{"resource_or_tag_ids": []string{s.Resource}}}
}

// EndNodeMode takes a node out of a mode, which is "standby" or "maintenance".
type EndNodeMode struct{ Node, Mode string }

// Args implements Step.
func (s EndNodeMode) Args() []string { return []string{"node", "un" + s.Mode, s.Node} }

func (s EndNodeMode) promises(c change) bool {
	return c.kind == "node" && strings.EqualFold(c.object, s.Node) &&
		(c.name == s.Mode || s.Mode == "standby" && slices.Contains(fencingstandby.Attributes(), c.name))
}

func (s EndNodeMode) action() api.Action {
	return api.Action{Label: "Leave " + s.Mode, Command: "node." + s.Mode + "_un" + s.Mode + "_list",
		Params: params{s.Mode: false, "node_names": []string{s.Node}}}
}

// StartNodes starts the cluster services on nodes.
type StartNodes struct{ Nodes []string }

// Args implements Step.
func (s StartNodes) Args() []string { return append([]string{"cluster", "start"}, s.Nodes...) }

func (StartNodes) promises(change) bool { return false }

func (s StartNodes) action() api.Action {
	return api.Action{Label: "Start " + strings.Join(s.Nodes, ", "), Command: "cluster.start", Params: params{"nodes": slices.Clone(s.Nodes)}}
}

// Cleanup clears the failures of a resource, so that the cluster tries it again.
type Cleanup struct {
	Resource      string
	IsFenceDevice bool
}

// Args implements Step.
func (s Cleanup) Args() []string {
	return []string{commandGroup(s.IsFenceDevice), "cleanup", s.Resource}
}

func (Cleanup) promises(change) bool { return false }

func (s Cleanup) action() api.Action {
	group := commandGroup(s.IsFenceDevice)
	return api.Action{Label: "Clean up", Command: group + ".cleanup", Params: params{group + "_id": s.Resource}}
}

func pairArgs(pairs edit.Pairs) []string {
	var args []string
	for _, p := range pairs {
		args = append(args, p.Name+"="+p.Value)
	}
	return args
}

func pairParams(pairs edit.Pairs) params {
	out := params{}
	for _, p := range pairs {
		out[p.Name] = p.Value
	}
	return out
}
