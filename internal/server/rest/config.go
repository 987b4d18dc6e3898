package rest

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/server/core"
	"gpcs/internal/status/decisions"
)

// getConfig returns the cluster configuration. The response is cached for each configuration version.
func (s *Server) getConfig(w http.ResponseWriter, r *http.Request, user auth.User) error {
	doc, err := s.Cluster.Document(r.Context(), true)
	if err != nil {
		return err
	}
	a, err := s.configCache.get(doc.Version().Configuration(), aclKey(doc, user), func() (any, error) {
		visible, err := cibacl.Readable(doc, option.Restricted(doc, core.ACLSubject(user)))
		if err != nil {
			return nil, err
		}
		config, err := s.config(s.Secrets(r.Context(), doc).Document(visible))
		if err == nil {
			config.ACLs.Enabled = option.AccessControl(doc)
		}
		return config, err
	})
	if err == nil {
		sendPrivate(a, w, r)
	}
	return err
}

// configReader reads a redacted CIB for the web UI.
type configReader struct {
	*option.Reader
	doc         *cib.Document
	now         int64
	ruleMatches func(*cib.Element) bool
}

func (s *Server) config(doc *cib.Document) (*api.Config, error) {
	now := s.Now()
	c := &configReader{Reader: option.NewReader(doc), doc: doc, now: now.Unix()}
	c.ruleMatches = c.At(c.now)
	out := &api.Config{Version: doc.Version().Configuration(), Resources: []api.ConfigResource{}, Constraints: []api.ConfigConstraint{}, Nodes: []api.ConfigNode{},
		Levels: []api.ConfigFenceLevel{}, Tags: map[string][]string{}, Properties: c.pairs(doc.Find("crm_config"), cib.PropertySet)}
	out.Properties = slices.DeleteFunc(out.Properties, func(p api.ConfigValue) bool { return dbrecord.IsName(p.Name) })
	for _, e := range cib.Nodes(doc) {
		out.Nodes = append(out.Nodes, api.ConfigNode{Name: cib.NodeName(e), Attributes: c.pairs(e, cib.InstanceAttributes), Utilization: c.pairs(e, cib.Utilization)})
	}
	for _, e := range cib.TopResources(doc) {
		out.Resources = c.appendResources(out.Resources, e, "")
	}
	c.addFenceTargets(out)
	out.Alerts, out.ACLs = c.alerts(), c.acls()
	for _, e := range cib.FencingLevels(doc) {
		out.Levels = append(out.Levels, api.ConfigFenceLevel{Target: levelTarget(e), Level: e.Index,
			Devices: e.Devices})
	}
	for _, e := range cib.Tags(doc) {
		out.Tags[cib.ID(e)] = cib.TagMembers(e)
	}
	pairs, err := decisions.SetPairs(doc, c.now)
	if err != nil {
		return nil, err
	}
	for _, e := range cib.Constraints(doc) {
		if kind, ok := strings.CutPrefix(e.Tag, "rsc_"); ok {
			list := constraint.LinesOf(e, false, now)
			for i := range list {
				list[i] = strings.TrimSpace(list[i])
			}
			out.Constraints = append(out.Constraints, constraintOf(e, kind, strings.ReplaceAll(strings.Join(list, "; "), ":; ", ": "), pairs[cib.ID(e)]))
		}
	}
	return out, nil
}

// pairs returns the options of e, with rules evaluated at the current time. kind is the XML tag of the sets to read. e
// may be nil.
func (c *configReader) pairs(e *cib.Element, kind string) []api.ConfigValue {
	list := []api.ConfigValue{}
	if e != nil {
		for _, a := range c.Values(e, kind, c.ruleMatches) {
			list = append(list, c.value(a))
		}
	}
	return list
}

func (c *configReader) value(a value.Attr) api.ConfigValue {
	if a.Value == redact.Mark {
		return api.ConfigValue{Name: a.Name, Secret: true}
	}
	return api.ConfigValue{Name: a.Name, Value: a.Value}
}

// appendResources appends the resource e and all resources inside it to list.
func (c *configReader) appendResources(list []api.ConfigResource, e *cib.Element, parent string) []api.ConfigResource {
	resolved, _ := c.Primitive(e)
	r := api.ConfigResource{ID: cib.ID(e), Kind: e.Tag, Parent: parent, Fences: cib.IsFenceDevice(resolved), Description: cib.Description(e),
		Parameters: c.pairs(resolved, cib.InstanceAttributes), Meta: c.pairs(resolved, cib.MetaAttributes), Utilization: c.pairs(resolved, cib.Utilization)}
	if cib.IsClone(e) {
		r.Kind, r.Promotable = "clone", e.Tag == "master" || value.True(c.Values(e, cib.MetaAttributes, c.ruleMatches).Get("promotable"))
	}
	if e.Tag == "primitive" {
		r.Agent = cib.AgentName(resolved)
	}
	for _, op := range c.Operations(resolved) {
		r.Operations = append(r.Operations, c.operation(op))
	}
	list = append(list, r)
	for _, child := range cib.Members(e) {
		list = c.appendResources(list, child, r.ID)
	}
	return list
}

func (c *configReader) operation(op *cib.Element) api.ConfigOperation {
	out := api.ConfigOperation{ID: cib.ID(op), Name: cib.Name(op), Options: []api.ConfigValue{}}
	for _, a := range op.Attr {
		if a.Key != "id" && a.Key != "name" {
			out.Options = append(out.Options, api.ConfigValue{Name: a.Key, Value: a.Value})
		}
	}
	out.Options = slices.Concat(out.Options, c.pairs(op, cib.InstanceAttributes), c.pairs(op, cib.MetaAttributes))
	return out
}

// addFenceTargets sets the Targets of each fence device in config to the nodes that the device is known to fence.
func (c *configReader) addFenceTargets(config *api.Config) {
	for _, d := range fence.DevicesOf(c.doc, c.now).On("") {
		i := slices.IndexFunc(config.Resources, func(r api.ConfigResource) bool { return r.ID == d.ID })
		for _, n := range config.Nodes {
			if i >= 0 && d.CanFence(n.Name) == fence.Yes {
				config.Resources[i].Targets = append(config.Resources[i].Targets, n.Name)
			}
		}
	}
}

// levelTarget returns the target of a fencing level in the syntax of pcs commands.
func levelTarget(l cib.FencingLevel) string {
	switch {
	case l.Target != "":
		return l.Target
	case l.TargetPattern != "":
		return "regexp%" + l.TargetPattern
	}
	return "attrib%" + l.TargetAttribute + "=" + l.TargetValue
}

func constraintOf(e *cib.Element, kind, text string, pairs [][2]string) api.ConfigConstraint {
	c := cib.ReadConstraint(e)
	out := api.ConfigConstraint{ID: c.ID, Kind: kind, Text: text, Node: c.Node, Score: c.Score, Ticket: c.Ticket, Pairs: pairs,
		Resources: append([]string{}, c.NamedIDs()...), Sets: len(cib.ResourceSets(e)) > 0}
	if c.Pattern != "" {
		out.Resources = []string{"regexp%" + c.Pattern}
	}
	out.Resources = append(out.Resources, c.SetIDs()...)
	for _, rule := range c.Rules() {
		out.Rule = strings.TrimPrefix(out.Rule+" or "+syntax.ConditionText(rule.XML), " or ")
		out.Score = cmp.Or(out.Score, rule.Score)
	}
	score, _ := value.Score(out.Score)
	out.Mandatory, out.Request = max(score, -score) >= value.Infinity, creationRequest(e, kind)
	out.FromMove = strings.HasPrefix(c.ID, "cli-ban-") || strings.HasPrefix(c.ID, "cli-prefer-")
	return out
}

// maskAttributes returns a masked copy of node attributes, which are keyed by node and name.
func maskAttributes(nodes map[string]map[string]string, secrets *redact.Secrets) map[string]map[string]string {
	masked := map[string]map[string]string{}
	for node, attributes := range nodes {
		masked[node] = map[string]string{}
		for name, value := range attributes {
			masked[node][name] = secrets.Value(name, value)
		}
	}
	return masked
}
