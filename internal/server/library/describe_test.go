package library

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestDescribe_DerivesParametersFromDecoders(t *testing.T) {
	commands := Describe().Commands
	for _, c := range []struct {
		command string
		want    api.CommandParameter
	}{
		{"resource.ban", api.CommandParameter{Name: "resource_id", Type: api.ParamString, Required: true, Refers: "resource"}},
		{"resource.ban", api.CommandParameter{Name: "wait", Type: api.ParamSeconds, Optional: true}},
		{"resource.create_in_group", api.CommandParameter{Name: "resource_id", Type: api.ParamString, Required: true}},
		{"resource.create", api.CommandParameter{Name: "meta_attributes", Type: api.ParamPairs, Options: "meta"}},
		{"resource.create", api.CommandParameter{Name: "allow_absent_agent", Type: api.ParamBoolean, Optional: true, Override: true}},
		{"constraint.order.create", api.CommandParameter{Name: "symmetrical", Type: api.ParamBoolean, Optional: true, Default: "true"}},
		{"tag.update", api.CommandParameter{Name: "idref_add", Type: api.ParamList, Refers: "resource"}},
		{"cluster.setup", api.CommandParameter{Name: "cluster_name", Type: api.ParamString, Required: true}},
	} {
		parameters := commands[c.command].Parameters
		got := parameters[slices.IndexFunc(parameters, func(p api.CommandParameter) bool { return p.Name == c.want.Name })]
		got.Label, got.Description = "", ""
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: parameter = %+v, want %+v", c.command, got, c.want)
		}
	}
	if !commands["resource.ban"].Plannable || commands["resource.relations"].Plannable {
		t.Error("want resource.ban to be plannable, and resource.relations not to be")
	}
}

func TestParameterHelps_MatchCommands(t *testing.T) {
	catalog := Describe()
	for key, help := range parameterHelps {
		prefix, name, scoped := strings.Cut(key, " ")
		if !scoped {
			prefix, name = "", key
		}
		if !slices.ContainsFunc(Commands(), func(c Command) bool {
			return strings.HasPrefix(c.Name, prefix) && slices.Contains(strings.Fields(strings.ReplaceAll(c.Params, "?", "")), name)
		}) {
			t.Errorf("no command has the parameter %q", key)
		}
		if help.options != "" && catalog.Options[help.options] == nil {
			t.Errorf("%q refers to the unknown option table %q", key, help.options)
		}
	}
}
