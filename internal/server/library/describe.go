package library

import (
	"gpcs/internal/api"
	"gpcs/internal/cib/option"
)

// Describe returns the descriptors of the commands of the native API.
func Describe() api.CommandCatalog {
	catalog := api.CommandCatalog{Commands: map[string]api.CommandDescriptor{}, Options: map[string][]api.AgentParameter{}}
	for _, c := range Commands() {
		if !c.OnlyV1 {
			catalog.Commands[c.Name] = c.describe()
		}
	}
	for name, table := range optionTables() {
		for _, o := range table {
			if !o.Generated && !o.Deprecated {
				catalog.Options[name] = append(catalog.Options[name], describeOption(o))
			}
		}
	}
	return catalog
}

func describeOption(o option.Property) api.AgentParameter {
	out := api.AgentParameter{Name: o.Name, Type: o.Type, Short: o.Summary, Long: o.Description, Default: o.Default,
		Advanced: o.Advanced, Values: o.Values, ReplacedBy: o.ReplacedBy}
	if out.Short == "" {
		out.Short, out.Long = out.Long, ""
	}
	return out
}

func (c Command) describe() api.CommandDescriptor {
	_, hasLine := CommandLine(c, Call{})
	return api.CommandDescriptor{Permission: string(c.Need), Plannable: hasLine && !c.InDaemon, Parameters: c.Parameters}
}
