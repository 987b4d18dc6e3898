package library

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/redact"
)

// Form reads a form of pcs-web-ui. Each method that returns a command.Request decodes the form of one endpoint. It
// returns nil if there is nothing to do. The request is valid only if Err returns nil afterwards.
type Form struct {
	values url.Values
	err    error
}

// NewForm returns a reader for form values.
func NewForm(values url.Values) *Form { return &Form{values: values} }

// Err returns the first error in the parameters that have been read. The message is meant for the web UI.
func (f *Form) Err() error { return f.err }

func (f *Form) reject(name, problem string) {
	f.err = cmp.Or(f.err, fmt.Errorf("Parameter '%s' is %s", name, problem)) //lint:ignore ST1005 the text of pcsd
}

func (f *Form) get(name string) string { return strings.TrimSpace(f.values.Get(name)) }

func (f *Form) required(name string) string {
	v := f.get(name)
	if v == "" {
		f.reject(name, "missing")
	}
	return v
}

// Flag reports whether a boolean parameter is set.
func (f *Form) Flag(name string) bool {
	v := f.get(name)
	return v != "" && v != "0" && v != "false"
}

// matching returns the parameters that are named prefix+NAME+suffix, sorted by NAME.
func (f *Form) matching(prefix, suffix string) edit.Pairs {
	var pairs edit.Pairs
	for _, key := range slices.Sorted(maps.Keys(f.values)) {
		name, hasPrefix := strings.CutPrefix(key, prefix)
		name, hasSuffix := strings.CutSuffix(name, suffix)
		if !hasPrefix || !hasSuffix || name == "" {
			continue
		}
		if !param.ValidName(name) {
			f.reject(key, "invalid")
		}
		pairs = append(pairs, edit.Pair{Name: name, Value: f.values.Get(key)})
	}
	return pairs.Sorted()
}

// assignment returns one name-value pair. It reads the name from the given form field, and the value from the field
// "value".
func (f *Form) assignment(parameter string) edit.Pairs {
	name := f.required(parameter)
	if !param.ValidName(name) {
		f.reject(parameter, "invalid")
	}
	return edit.Pairs{{Name: name, Value: f.get("value")}}
}

func (f *Form) isStonith() bool { return f.get("is-stonith") == "true" }

// UpdateResource decodes update_resource.
func (f *Form) UpdateResource() command.Request { return f.update(false) }

// UpdateFenceDevice decodes update_fence_device.
func (f *Form) UpdateFenceDevice() command.Request { return f.update(true) }

// update decodes an update of a resource or fence device. It ignores masked values, because the web UI sends a secret
// back as it was displayed.
func (f *Form) update(stonith bool) command.Request {
	r := resourcecmd.UpdateResource{ID: f.required("resource_id"), Stonith: stonith}
	r.Attributes = slices.DeleteFunc(f.matching("_res_paramne_", ""), func(p edit.Pair) bool { return p.Value == redact.Mark })
	for _, p := range r.Attributes {
		if strings.Contains(p.Value, redact.Mark) { // storing the masked value would overwrite the embedded password
			f.reject(p.Name, "partly masked: enter the whole value, including the password")
		}
	}
	if len(r.Attributes) == 0 {
		return nil
	}
	return r
}

// RemoveResources decodes remove_resource. exists reports whether a resource with the given ID is in the CIB.
func (f *Form) RemoveResources(exists func(id string) bool) command.Request {
	ids := f.matching("resid-", "").Names()
	if f.get("no_error_if_not_exists") == "true" {
		if ids = slices.DeleteFunc(ids, func(id string) bool { return !exists(id) }); len(ids) == 0 {
			return nil
		}
	}
	if len(ids) == 0 {
		f.reject("resid-ID", "missing")
	}
	return resourcecmd.DeleteResources{IDs: ids, Stonith: f.isStonith(), Force: f.Flag("force")}
}

// Cleanup decodes resource_cleanup.
func (f *Form) Cleanup() command.Request {
	return resourcecmd.ForgetHistory{Resource: f.required("resource"), OnlyFailed: true, Strict: f.Flag("strict")}
}

// Refresh decodes resource_refresh.
func (f *Form) Refresh() command.Request {
	return resourcecmd.ForgetHistory{Resource: f.required("resource"), Strict: f.Flag("strict")}
}

// Clone decodes resource_clone.
func (f *Form) Clone() command.Request {
	return resourcecmd.CloneResource{ID: f.required("resource_id")}
}

// Unclone decodes resource_unclone.
func (f *Form) Unclone() command.Request {
	return resourcecmd.UncloneResource{ID: f.required("resource_id")}
}

// ChangeGroup decodes resource_change_group. Without a new group, the resource leaves its group.
func (f *Form) ChangeGroup() command.Request {
	ids := []string{f.required("resource_id")}
	position := resource.GroupPosition{Group: f.get("group_id"), Adjacent: f.get("in_group_reference_resource_id")}
	if position.Group == "" {
		return resourcecmd.RemoveFromGroup{Group: f.required("old_group_id"), IDs: ids}
	}
	position.After = position.Adjacent != "" && f.get("in_group_position") != "before"
	return resourcecmd.AddToGroup{IDs: ids, Position: position}
}

// MetaAttribute decodes add_meta_attr_remote.
func (f *Form) MetaAttribute() command.Request {
	return resourcecmd.SetMeta{ID: f.required("res_id"), Stonith: f.isStonith(), Meta: f.assignment("key")}
}

// NodeAttribute decodes add_node_attr_remote.
func (f *Form) NodeAttribute() command.Request {
	return nodecmd.SetNodeAttributes{Node: f.required("node"), Values: f.assignment("key")}
}

// NodeUtilization decodes set_node_utilization.
func (f *Form) NodeUtilization() command.Request {
	return nodecmd.SetNodeUtilization{Node: f.required("node"), Values: f.assignment("name")}
}

// ResourceUtilization decodes set_resource_utilization.
func (f *Form) ResourceUtilization() command.Request {
	return resourcecmd.SetResourceUtilization{ID: f.required("resource_id"), Values: f.assignment("name")}
}

// AddConstraint decodes add_constraint_remote.
func (f *Form) AddConstraint() command.Request {
	resource, force := f.required("res_id"), f.Flag("force")
	switch f.get("c_type") {
	case "loc":
		node := constraint.NodeScore{Node: f.required("node_id"), Score: f.score(), Given: true}
		return constraintcmd.PreferNodes{Target: f.locationTarget(), Nodes: []constraint.NodeScore{node}, Force: force}
	case "col":
		return constraintcmd.AddColocation{Force: force, Colocation: constraint.NewColocation{
			Resource: resource, With: f.required("target_res_id"), Score: "INFINITY",
			Options: command.OptionalPair("score", f.score())}}
	case "ord":
		r := constraintcmd.AddOrder{First: resource, FirstAction: f.get("res_action"), Then: f.required("target_res_id"),
			ThenAction: f.get("target_action"), Options: command.OptionalPair("score", f.get("score")), Force: force}
		if f.get("order") == "before" { // the target resource is ordered first
			r.First, r.FirstAction, r.Then, r.ThenAction = r.Then, r.ThenAction, r.First, r.FirstAction
		}
		return r
	}
	f.reject("c_type", "missing")
	return nil
}

// AddRuleConstraint decodes add_constraint_rule_remote.
func (f *Form) AddRuleConstraint() command.Request {
	return constraintcmd.AddLocationRule{Target: f.locationTarget(), Options: command.OptionalPair("score", f.score()),
		Expression: f.required("rule"), Force: f.Flag("force")}
}

func (f *Form) score() string { return cmp.Or(f.get("score"), "INFINITY") }

func (f *Form) locationTarget() constraint.Target {
	target, err := constraintcmd.ParseLocationTarget(f.required("res_id"))
	f.err = cmp.Or(f.err, err)
	return target
}

// RemoveConstraint decodes remove_constraint_remote.
func (f *Form) RemoveConstraint() command.Request {
	return constraintcmd.DeleteConstraints{IDs: []string{f.required("constraint_id")}}
}

// RemoveRule decodes remove_constraint_rule_remote.
func (f *Form) RemoveRule() command.Request {
	return constraintcmd.DeleteConstraints{IDs: []string{f.required("rule_id")}}
}

// Properties returns the cluster properties of update_cluster_settings.
func (f *Form) Properties() edit.Pairs { return f.matching("config[", "]") }

// ClusterService decodes cluster_start, cluster_stop and cluster_destroy, for all nodes or for a named node.
// action is "start", "stop" or "destroy".
func (f *Form) ClusterService(action string) command.Request {
	nodes := clustercmd.NodeSelection{All: f.values.Has("all")}
	if !nodes.All {
		nodes.Nodes = []string{f.required("name")}
	}
	switch {
	case action == "start":
		return clustercmd.StartCluster{NodeSelection: nodes}
	case action == "stop":
		return clustercmd.StopCluster{NodeSelection: nodes, AllowQuorumLoss: f.Flag("force")}
	case !nodes.All:
		f.reject("name", "not supported: destroy the cluster on this node or on all nodes")
	}
	return clustercmd.DestroyCluster{}
}
