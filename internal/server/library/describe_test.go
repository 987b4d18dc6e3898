package library

import (
	"reflect"
	"slices"
	"testing"

	"gpcs/internal/api"
)

func TestDescribe_DerivesParametersFromDescriptors(t *testing.T) {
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
	if !commands["resource.ban"].Plannable || commands["resource.relations"].Plannable ||
		commands["cluster.setup"].Plannable {
		t.Error("want resource.ban to be plannable, and resource.relations and cluster.setup not to be")
	}
}

func TestDescribe_NamesOnlyExistingOptionTables(t *testing.T) {
	catalog := Describe()
	for name, c := range catalog.Commands {
		for _, p := range c.Parameters {
			if p.Options != "" && catalog.Options[p.Options] == nil {
				t.Errorf("%s: %s refers to the unknown option table %q", name, p.Name, p.Options)
			}
		}
	}
}

func TestCommands_HaveUniqueNames(t *testing.T) {
	for i, c := range Commands()[1:] {
		if c.Name == Commands()[i].Name {
			t.Errorf("%s is declared twice", c.Name)
		}
	}
}
