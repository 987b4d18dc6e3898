package remedy

import (
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	ciboption "gpcs/internal/cib/option"
)

// UpdateOperation changes or adds an operation of a resource. The command replaces the whole operation, so Options
// repeats what stays the same.
type UpdateOperation struct {
	Resource      string
	IsFenceDevice bool
	Options       edit.Pairs // has a "name"

	place   string // the operation that is changed; empty if one is added
	changed string // the option that is changed
}

// ChangeOperation returns the step that sets one option of the operation op.
func ChangeOperation(resource string, isFenceDevice bool, op *cib.Element, option, value string) UpdateOperation {
	var options edit.Pairs
	for _, a := range op.Attr {
		if a.Key != "id" && a.Key != option {
			options = options.With(a.Key, a.Value)
		}
	}
	for _, set := range op.ChildElements() {
		if set.Tag == "instance_attributes" { // OCF_CHECK_LEVEL
			options = append(options, edit.NvsetPairs(set)...)
		}
	}
	if threshold, isSet := edit.NvsetValue(op, cib.MetaAttributes, ciboption.FailureThreshold); isSet {
		options = options.With(ciboption.FailureThreshold, threshold)
	}
	options = options.With(option, value)
	name, _ := options.Get("name")
	if interval, _ := options.Get("interval"); cib.ID(op) != resource+"-"+name+"-interval-"+interval {
		options = options.With("id", cib.ID(op)) // otherwise the command generates the same ID
	}
	return UpdateOperation{resource, isFenceDevice, options, operationPlace(op), option}
}

// AddOperation returns the step that adds an operation.
func AddOperation(resource string, isFenceDevice bool, name string, options ...edit.Pair) UpdateOperation {
	return UpdateOperation{Resource: resource, IsFenceDevice: isFenceDevice, Options: slices.Concat(edit.Pairs{{Name: "name", Value: name}}, options)}
}

// Args implements Step.
func (s UpdateOperation) Args() []string {
	name, _ := s.Options.Get("name")
	return append([]string{commandGroup(s.IsFenceDevice), "update", s.Resource, "op", name}, pairArgs(s.Options.Without("name"))...)
}

func (s UpdateOperation) promises(c change) bool {
	if s.place == "" {
		return c.object == s.Resource && c.added && isOperationPlace(c.place)
	}
	return c.object == s.Resource && c.place == s.place && c.name == s.changed
}

func (s UpdateOperation) action() api.Action {
	name, _ := s.Options.Get("name")
	group, list := commandGroup(s.IsFenceDevice), "operation_list"
	if s.IsFenceDevice {
		list = "operations"
	}
	return api.Action{Label: "Set the " + name + " operation", Command: group + ".update",
		Params: params{group + "_id": s.Resource, list: []params{pairParams(s.Options)}}}
}

// DeleteOperation deletes an operation of a resource that is not a fence device.
type DeleteOperation struct{ ID string }

// Args implements Step.
func (s DeleteOperation) Args() []string { return []string{"resource", "op", "remove", s.ID} }

func (s DeleteOperation) promises(c change) bool {
	operation, _, _ := strings.Cut(c.place, "/")
	return c.removed && operation == "op#"+s.ID
}

func (s DeleteOperation) action() api.Action {
	return api.Action{Label: "Delete operation", Command: "resource.remove_operation", Params: params{"operation_id": s.ID}}
}
