package library

import (
	"context"
	"errors"
	"strings"

	"gpcs/internal/admin/command"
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

// errDescribing makes a planFunc return right after it has read its parameters, so that describe can record them.
var errDescribing = errors.New("command not run: only its parameter description was requested")

// describe runs the command's decoder without values and records how it reads each parameter. The types in the
// descriptor are therefore the ones that the command accepts.
func (c Command) describe() api.CommandDescriptor {
	out := api.CommandDescriptor{Permission: string(c.Need), Parameters: []api.CommandParameter{}}
	p := &params{err: errDescribing, reads: map[string]api.CommandParameter{}, mayRunAgents: func() bool { return false }}
	switch {
	case c.decode != nil:
		_, out.Plannable = c.decode(p).(command.Described)
	case c.rollout != nil:
		_, _ = c.rollout(context.Background(), nil, p) // returns errDescribing
	}
	for _, declared := range strings.Fields(c.Params) {
		name, optional := strings.CutSuffix(declared, "?")
		d := p.reads[name]
		d.Name, d.Optional = name, optional
		if d.Type == "" {
			d.Type = api.ParamJSON
		}
		helpFor(c.Name, name).addTo(&d)
		out.Parameters = append(out.Parameters, d)
	}
	return out
}

// record updates the descriptor of a parameter, if the command is being described.
func (p *params) record(name string, update func(*api.CommandParameter)) {
	if p.reads != nil {
		d := p.reads[name]
		update(&d)
		p.reads[name] = d
	}
}

// recordType records the type of a parameter. The first call takes precedence, because the reader of a specific type,
// such as a duration, calls the reader of a more general type.
func (p *params) recordType(name, kind string) {
	p.record(name, func(d *api.CommandParameter) {
		if d.Type == "" {
			d.Type = kind
		}
	})
}
