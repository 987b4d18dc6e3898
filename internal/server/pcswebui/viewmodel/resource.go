package viewmodel

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
	"gpcs/internal/status"
)

// Resource is a primitive, group or clone. Exactly one of the embedded pointers is set. Bundles are omitted, because
// pcs-web-ui does not support them.
type Resource struct {
	ID        string  `json:"id"`
	ClassType string  `json:"class_type"`
	Status    string  `json:"status"`
	Disabled  bool    `json:"disabled"`
	Parent    *string `json:"parent_id"`
	Meta      []NV    `json:"meta_attr"`
	Errors    []Issue `json:"error_list"`
	Warnings  []Issue `json:"warning_list"`
	*Primitive
	*Group
	*Clone
}

// Primitive holds the fields that only a primitive has.
type Primitive struct {
	Class       string      `json:"class"`
	Provider    *string     `json:"provider"`
	Type        string      `json:"type"`
	Agent       string      `json:"agentname"` // "ocf::heartbeat:IPaddr2"
	Fences      bool        `json:"stonith"`
	Instance    []NV        `json:"instance_attr"`
	Utilization []NV        `json:"utilization"`
	Instances   []Instance  `json:"crm_status"`
	Operations  []Operation `json:"operations"`
}

// Group holds the fields that only a group has.
type Group struct {
	Members []Resource `json:"members"`
}

// Clone holds the fields that only a clone has.
type Clone struct {
	Member     Resource `json:"member"`
	Promotable bool     `json:"promotable"`
}

// Instance is the status of one instance of a primitive.
type Instance struct {
	ID             string        `json:"id"`
	Agent          string        `json:"resource_agent"`
	Role           string        `json:"role"`
	TargetRole     *string       `json:"target_role"`
	Managed        bool          `json:"managed"`
	Failed         bool          `json:"failed"`
	Active         bool          `json:"active"`
	Orphaned       bool          `json:"orphaned"`
	FailureIgnored bool          `json:"failure_ignored"`
	Blocked        bool          `json:"blocked"`
	On             int           `json:"nodes_running_on"`
	Pending        *string       `json:"pending"`
	Node           *InstanceNode `json:"node"`
}

// InstanceNode is the node on which an instance is active.
type InstanceNode struct {
	Name   string `json:"name"`
	ID     string `json:"id"`
	Cached bool   `json:"cached"`
}

// reader converts a CIB to the types that pcs-web-ui expects.
type reader struct {
	options    *option.Reader
	instances  map[string][]*status.Resource // by resource ID in the configuration
	operations map[string][]Operation
	failures   map[string][]Issue
	groups     []string
}

func newReader(doc *cib.Document, view *status.View) *reader {
	r := &reader{options: option.NewReader(doc), instances: map[string][]*status.Resource{}, operations: operations(doc),
		failures: failures(view), groups: []string{}}
	for _, top := range view.Top {
		r.indexInstances(top)
	}
	return r
}

func (r *reader) resources(doc *cib.Document) []Resource {
	found := []Resource{}
	for _, e := range cib.TopResources(doc) {
		if res, shown := r.resource(e, ""); shown {
			found = append(found, res)
		}
	}
	return found
}

func (r *reader) indexInstances(v *status.Resource) {
	r.instances[v.Defined] = append(r.instances[v.Defined], v)
	for _, c := range v.Children {
		r.indexInstances(c)
	}
}

// resource converts a resource element. parent is empty for a top-level resource. shown is false for elements that
// pcs-web-ui does not support.
func (r *reader) resource(e *cib.Element, parent string) (res Resource, shown bool) {
	res = Resource{ID: cib.ID(e), ClassType: e.Tag, Parent: orNull(parent), Meta: r.pairsIn(e, "meta_attributes"), Errors: []Issue{}, Warnings: []Issue{}}
	if instances := r.instances[res.ID]; len(instances) > 0 {
		res.Disabled = strings.EqualFold(instances[0].TargetRole, "Stopped")
	}
	switch {
	case e.Tag == "primitive":
		r.primitive(e, &res)
	case e.Tag == "group":
		r.groups = append(r.groups, res.ID)
		res.Group = &Group{Members: r.members(e)}
		setGroupStatus(&res)
	case cib.IsClone(e):
		res.ClassType = "clone"
		members := r.members(e)
		if len(members) == 0 { // the ACLs hide the cloned resource
			return res, false
		}
		res.Clone = &Clone{Member: members[0], Promotable: e.Tag == "master" || value.True(valueOf(res.Meta, "promotable"))}
		setCloneStatus(&res)
	default:
		return res, false
	}
	return res, true
}

func (r *reader) members(e *cib.Element) []Resource {
	members := []Resource{}
	for _, c := range cib.Members(e) {
		if m, shown := r.resource(c, cib.ID(e)); shown {
			members = append(members, m)
		}
	}
	return members
}

func (r *reader) primitive(e *cib.Element, res *Resource) {
	resolved, _ := r.options.Primitive(e)
	p := &Primitive{Class: cib.AgentClass(resolved), Provider: orNull(cib.AgentProvider(resolved)), Type: cib.AgentType(resolved),
		Fences:   cib.IsFenceDevice(resolved),
		Instance: r.pairsIn(resolved, "instance_attributes"), Utilization: r.pairsIn(resolved, "utilization"),
		Instances: []Instance{}, Operations: orEmpty(r.operations[res.ID])}
	p.Agent = p.Class + ":" + p.Type
	if p.Provider != nil {
		p.Agent = p.Class + "::" + *p.Provider + ":" + p.Type
	}
	for _, i := range r.instances[res.ID] {
		p.Instances = append(p.Instances, instance(i))
	}
	res.Primitive = p
	setPrimitiveStatus(res, r.failures[res.ID])
}

// instance converts a resource instance. It uses the role names of crm_mon in Pacemaker 2.1, which pcs-web-ui expects.
func instance(v *status.Resource) Instance {
	i := Instance{ID: v.ID, Agent: v.Agent(), Role: cib.LegacyRoleName(v.CurrentRole()), TargetRole: orNull(cib.LegacyRoleName(v.TargetRole)),
		Managed: v.Managed, Failed: v.Failed, Active: v.RunsAnywhere(), Orphaned: v.Orphan, FailureIgnored: v.FailureIgnored,
		Blocked: v.Blocked, On: len(v.Active)}
	if v.Pending == "Monitoring" {
		i.Pending = &v.Pending
	}
	if len(v.Active) > 0 {
		n := v.Active[0]
		i.Node = &InstanceNode{Name: n.Name, ID: n.ID, Cached: n.Online}
	}
	return i
}

// pairsIn returns the name-value pairs of e. kind is the XML tag of the sets to read. If a name occurs more than once,
// the first value is used.
func (r *reader) pairsIn(e *cib.Element, kind string) []NV {
	found := []NV{}
	for _, set := range r.options.Sets(e, kind) {
		for _, pair := range r.pairsOf(set) {
			if !slices.ContainsFunc(found, func(n NV) bool { return n.Name == pair.Name }) {
				found = append(found, pair)
			}
		}
	}
	return found
}

// pairsOf reads the pairs of a set in a redacted CIB. A value that contains a secret is masked as a whole, because
// pcs-web-ui would save an edited value together with its mask.
func (r *reader) pairsOf(set *cib.Element) []NV {
	var found []NV
	if set == nil {
		return nil
	}
	for _, e := range cib.Pairs(set) {
		if e = r.options.Deref(e); e == nil {
			continue
		}
		pair := NV{ID: cib.ID(e), Name: cib.Name(e), Value: cib.PairValue(e)}
		if strings.Contains(pair.Value, redact.Mark) {
			pair.Value = redact.Mark
		}
		found = append(found, pair)
	}
	return found
}

func valueOf(list []NV, name string) string {
	i := slices.IndexFunc(list, func(n NV) bool { return n.Name == name })
	if i < 0 {
		return ""
	}
	return list[i].Value
}

// orNull returns a pointer to s, or nil (JSON null) if s is empty.
func orNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// orEmpty returns items, or an empty slice if items is nil, so that it is not encoded as JSON null.
func orEmpty[T any](items []T) []T {
	if items == nil {
		return []T{}
	}
	return items
}
