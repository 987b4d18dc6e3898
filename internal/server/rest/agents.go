package rest

import (
	"net/http"
	"slices"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/redact"
)

// getAgents lists the names of this node's resource agents, or of its fence agents if the query has stonith=1.
func (s *Server) getAgents(w http.ResponseWriter, r *http.Request, _ auth.User) error {
	find, names := catalog.Finder{Root: s.Root}, []string{}
	if r.URL.Query().Get("stonith") == "1" {
		for _, fence := range find.Fence() {
			names = append(names, metadata.Name{Standard: "stonith", Type: fence}.String())
		}
	} else {
		for _, name := range find.Resources() {
			names = append(names, name.String())
		}
	}
	writeJSON(w, http.StatusOK, names)
	return nil
}

// getAgent returns the metadata from which the web UI builds the form for an agent.
func (s *Server) getAgent(w http.ResponseWriter, r *http.Request, _ auth.User) error {
	text := pathParam(r, "agent")
	name, err := metadata.ParseName(text)
	if err != nil {
		return &api.Error{Code: api.CodeInvalid, Message: "invalid agent name '" + text + "'"}
	}
	var m metadata.Agent
	err = s.metadataSlots.run(r.Context(), func() (err error) {
		m, err = catalog.Finder{Root: s.Root}.Metadata(r.Context(), name)
		return err
	})
	if err != nil {
		return &api.Error{Code: api.CodeNotFound, Message: "agent '" + text + "' is not installed on this node or does not provide valid metadata: " + err.Error()}
	}
	out := api.Agent{Name: text, Short: m.ShortDesc, Long: m.LongDesc, Parameters: []api.AgentParameter{}, Monitors: defaultMonitors(&m)}
	for _, p := range m.Parameters {
		if p.Deprecated {
			continue
		}
		f := api.AgentParameter{Name: p.Name, Type: p.Type, Short: p.ShortDesc, Long: p.LongDesc, Required: p.Required, Advanced: p.Advanced,
			Secret: p.Private || redact.IsName(p.Name), Values: p.Enum}
		if !f.Secret {
			f.Default = p.Default
		}
		out.Parameters = append(out.Parameters, f)
	}
	writeJSON(w, http.StatusOK, out)
	return nil
}

// defaultMonitors returns the monitor operations that "pcs resource create" adds if the command names none.
func defaultMonitors(agent *metadata.Agent) []api.ConfigOperation {
	var monitors []api.ConfigOperation
	for _, op := range agent.DefaultOperations(true) {
		options := []api.ConfigValue{
			{Name: "interval", Value: op.Interval}, {Name: "timeout", Value: op.Timeout}, {Name: "role", Value: op.Role},
			{Name: "start-delay", Value: op.StartDelay}, {Name: "OCF_CHECK_LEVEL", Value: op.CheckLevel},
		}
		options = slices.DeleteFunc(options, func(v api.ConfigValue) bool { return v.Value == "" })
		monitors = append(monitors, api.ConfigOperation{Name: op.Name, Options: options})
	}
	return monitors
}
