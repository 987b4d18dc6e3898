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

// waitHelp is the help text of the parameter "wait".
const waitHelp = "Wait up to this many seconds for the cluster to apply the change."

func resourceParam(field *string) param.Param { return asResource(param.ID("resource_id", field)) }

func asResource(p param.Param) param.Param { return p.Label("Resource").Refers("resource") }

func resourcesParam(name string, field *[]string) param.Param {
	return param.IDs(name, field).Label("Resources").Refers("resource")
}

func nodeParam(field *string) param.Param { return param.ID("node", field).Refers("node") }

func optionalNodeParam(field *string) param.Param {
	return param.Text("node", field).Optional().Refers("node")
}

func nodeNameParam(field *string) param.Param {
	return param.ID("node_name", field).Label("Node").Refers("node")
}

func nodeNamesParam(field *[]string) param.Param {
	return param.IDs("node_names", field).Label("Nodes").Refers("node")
}

func utilizationParam(field *edit.Pairs) param.Param {
	return param.RequiredPairs("utilization", field).
		Help("Each value is an integer. Utilization has an effect only if placement-strategy is set.")
}

// waitParam returns the parameter "wait": a number of seconds, or true or null for the default timeout.
func waitParam(field *Wait) param.Param {
	return param.Custom("wait", api.ParamSeconds, func(p *param.Values, name string) {
		switch v, given := p.Raw(name); {
		case !given || v == false || v == "":
		case v == nil || v == true:
			*field = Wait{Enabled: true}
		default:
			*field = Wait{Enabled: true, Timeout: p.Seconds(name)}
		}
	}).Optional().Help(waitHelp)
}

// forParam returns the parameter "for", which is a duration such as "2h".
func forParam(field *time.Duration) param.Param {
	return param.Custom("for", api.ParamString, func(p *param.Values, name string) {
		*field = p.Duration(name, override.Durations)
	}).Optional().Label("Duration").Help("Restore the earlier state after this time, such as 30min, 2h or 1d.")
}

// nodeOverridesParam binds the --force and --skip-offline options of the native API.
func nodeOverridesParam(field *NodeOverrides) param.Param {
	return param.Implicit(func(p *param.Values) { *field = NodeOverrides{p.Force, p.SkipOffline} })
}

// skipOfflineParam is like nodeOverridesParam, for a command on which --force has no effect.
func skipOfflineParam(field *NodeOverrides) param.Param {
	return param.Implicit(func(p *param.Values) { field.SkipOffline = p.SkipOffline })
}

// forceFlagsParam returns the parameter force_flags. The options of the native API imply its flags.
func forceFlagsParam(field *NodeOverrides) param.Param {
	return param.Custom("force_flags", api.ParamList, func(p *param.Values, name string) {
		flags := p.List(name)
		field.Force = p.Force || slices.Contains(flags, FlagForce)
		field.SkipOffline = p.SkipOffline || slices.Contains(flags, FlagSkipOffline)
	}).Optional()
}

// set returns a step of decoding that gives a field a constant value.
func set[T any](field *T, value T) param.Param {
	return param.Implicit(func(*param.Values) { *field = value })
}

// requireChange returns a step of decoding that fails if all sets of values are empty.
func requireChange(sets ...*map[string]string) param.Param {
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

// modernizeRole replaces the value Master or Slave of the option "role" with Promoted or Unpromoted, in place.
func modernizeRole(options edit.Pairs) edit.Pairs {
	for i := range options {
		if options[i].Name == "role" {
			options[i].Value = cib.CurrentRoleName(options[i].Value)
		}
	}
	return options
}
