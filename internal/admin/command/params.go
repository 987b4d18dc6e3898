package command

import (
	"errors"
	"slices"
	"time"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/override"
)

// This file has the API parameters that commands on different subjects share.

// The values of the parameter force_flags, and of force_code in a report.
const (
	FlagForce       = "FORCE"
	FlagSkipOffline = "SKIP_OFFLINE_NODES"
)

// WaitHelp is the help text of the parameter "wait".
const WaitHelp = "Wait up to this many seconds for the cluster to apply the change."

// ResourceParam returns the parameter "resource_id".
func ResourceParam(field *string) param.Param { return AsResource(param.ID("resource_id", field)) }

// AsResource marks a parameter as the ID of a resource.
func AsResource(p param.Param) param.Param { return p.Label("Resource").Refers("resource") }

// ResourcesParam returns a parameter that lists resources.
func ResourcesParam(name string, field *[]string) param.Param {
	return param.IDs(name, field).Label("Resources").Refers("resource")
}

// NodeParam returns the parameter "node".
func NodeParam(field *string) param.Param { return param.ID("node", field).Refers("node") }

// OptionalNodeParam is like NodeParam, for a node that may be omitted.
func OptionalNodeParam(field *string) param.Param {
	return param.Text("node", field).Optional().Refers("node")
}

// NodeNameParam returns the parameter "node_name".
func NodeNameParam(field *string) param.Param {
	return param.ID("node_name", field).Label("Node").Refers("node")
}

// NodeNamesParam returns the parameter that lists nodes by name.
func NodeNamesParam(field *[]string) param.Param {
	return param.IDs("node_names", field).Label("Nodes").Refers("node")
}

// UtilizationParam returns the parameter for utilization attributes.
func UtilizationParam(field *edit.Pairs) param.Param {
	return param.RequiredPairs("utilization", field).
		Help("Each value is an integer. Utilization has an effect only if placement-strategy is set.")
}

// WaitParam returns the parameter "wait": a number of seconds, or true or null for the default timeout.
func WaitParam(field *Wait) param.Param {
	return param.Custom("wait", api.ParamSeconds, func(p *param.Values, name string) {
		switch v, given := p.Raw(name); {
		case !given || v == false || v == "":
		case v == nil || v == true:
			*field = Wait{Enabled: true}
		default:
			*field = Wait{Enabled: true, Timeout: p.Seconds(name)}
		}
	}).Optional().Help(WaitHelp)
}

// ForParam returns the parameter "for", which is a duration such as "2h".
func ForParam(field *time.Duration) param.Param {
	return param.Custom("for", api.ParamString, func(p *param.Values, name string) {
		*field = p.Duration(name, override.Durations)
	}).Optional().Label("Duration").Help("Restore the earlier state after this time, such as 30min, 2h or 1d.")
}

// NodeOverridesParam binds the --force and --skip-offline options of the native API.
func NodeOverridesParam(field *NodeOverrides) param.Param {
	return param.Implicit(func(p *param.Values) { *field = NodeOverrides{p.Force, p.SkipOffline} })
}

// SkipOfflineParam is like NodeOverridesParam, for a command on which --force has no effect.
func SkipOfflineParam(field *NodeOverrides) param.Param {
	return param.Implicit(func(p *param.Values) { field.SkipOffline = p.SkipOffline })
}

// ForceFlagsParam returns the parameter force_flags. The options of the native API imply its flags.
func ForceFlagsParam(field *NodeOverrides) param.Param {
	return param.Custom("force_flags", api.ParamList, func(p *param.Values, name string) {
		flags := p.List(name)
		field.Force = p.Force || slices.Contains(flags, FlagForce)
		field.SkipOffline = p.SkipOffline || slices.Contains(flags, FlagSkipOffline)
	}).Optional()
}

// SetParam returns a step of decoding that gives a field a constant value.
func SetParam[T any](field *T, value T) param.Param {
	return param.Implicit(func(*param.Values) { *field = value })
}

// RequireChange returns a step of decoding that fails if all sets of values are empty.
func RequireChange(sets ...*map[string]string) param.Param {
	return param.Implicit(func(p *param.Values) {
		if !slices.ContainsFunc(sets, func(values *map[string]string) bool { return len(*values) > 0 }) {
			p.Fail(errors.New("no value was changed"))
		}
	})
}

// OptionalPair returns the pair key=value, or nothing if value is empty.
func OptionalPair(key, value string) edit.Pairs {
	if value == "" {
		return nil
	}
	return edit.Pairs{{Name: key, Value: value}}
}

// ModernizeRole replaces the value Master or Slave of the option "role" with Promoted or Unpromoted, in place.
func ModernizeRole(options edit.Pairs) edit.Pairs {
	for i := range options {
		if options[i].Name == "role" {
			options[i].Value = cib.CurrentRoleName(options[i].Value)
		}
	}
	return options
}

// AsFenceDevices marks a parameter as a list of fence devices.
func AsFenceDevices(p param.Param) param.Param { return p.Label("Fence devices").Refers("device") }

// HostNameParam returns the parameter that names a host.
func HostNameParam(field *string) param.Param {
	return param.ID("host_name", field).Help("The name by which the cluster knows the host.")
}

// AllowNoFencingHelp describes the option that allows a change to remove the last means of fencing.
const AllowNoFencingHelp = "Continue even if no means of fencing would remain."

// AttributesParam returns the parameter for the instance attributes of a resource.
func AttributesParam(field *edit.Pairs) param.Param {
	return param.Pairs("instance_attributes", field).Label("Parameters")
}
