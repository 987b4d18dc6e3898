package model

import (
	"slices"
	"sort"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

func (u *unpacker) unpackResources() {
	u.Unfencing = mentionsUnfencing(u.doc.Root().SelectElement("configuration"))
	var implicit []*cib.Element
	for _, e := range u.Section("resources") {
		if isResource(e) {
			implicit = append(implicit, e)
		}
	}
	for i := 0; i < len(implicit); i++ {
		e := implicit[i]
		if u.rscByID[cib.ID(e)] != nil && isGuestConnection(e) {
			continue // the connection is already configured
		}
		r := u.newResource(e, nil, -1)
		u.Resources = append(u.Resources, r)
		implicit = append(implicit, u.connectionsOf(r)...)
	}
	for _, r := range u.All {
		u.linkConnection(r)
		u.HasDevice = u.HasDevice || r.IsFenceDevice
	}
	u.HasDevice = u.HasDevice || u.Config.Flag("have-watchdog")
	sort.SliceStable(u.Resources, func(i, j int) bool { return u.Resources[i].Priority > u.Resources[j].Priority })
}

func isResource(e *cib.Element) bool {
	switch e.Tag {
	case "primitive", "group", "clone", "master", "bundle":
		return cib.Value(e, "id") != ""
	}
	return false
}

// connectionsOf returns the definitions of the implicit connection resources for the guest nodes that r or its group
// members launch.
func (u *unpacker) connectionsOf(r *Resource) []*cib.Element {
	var out []*cib.Element
	for _, p := range append([]*Resource{r}, r.Children...) {
		if p.Kind == Primitive && p.GuestName != "" && (p == r || r.Kind == Group) {
			out = append(out, guestConnection(p.XML, p.Meta))
		}
	}
	return out
}

// linkConnection links a remote connection to its node, and a launched resource to its launcher.
func (u *unpacker) linkConnection(r *Resource) {
	if r.Kind != Primitive {
		return
	}
	if n := u.nodeByID[r.ID]; n != nil && r.IsRemoteConnection {
		n.Connection = r
	}
	if id := r.Meta.Get("container"); id != "" {
		if launcher := u.rscByID[id]; launcher != nil && launcher != r {
			r.ContainedBy = launcher
			launcher.Fillers = append(launcher.Fillers, r)
		}
	}
}

// newResource creates a resource and its descendants. number is the instance number if the resource is a clone instance
// or part of one, and -1 otherwise.
func (u *unpacker) newResource(e *cib.Element, parent *Resource, number int) *Resource {
	r := &Resource{Index: len(u.All), ID: cib.Value(e, "id"), XML: e, Parent: parent, Number: number,
		ResourceStatus: ResourceStatus{Role: RoleStopped}}
	u.All = append(u.All, r)
	switch e.Tag {
	case "group":
		r.Kind = Group
	case "clone", "master":
		r.Kind = Clone
	case "bundle":
		r.Kind = Bundle
	default:
		r.resolvePrimitive(u.Cluster)
	}
	if number >= 0 {
		r.ID += ":" + strconv.Itoa(number)
	}
	if u.rscByID[r.ID] == nil {
		u.rscByID[r.ID] = r
	}
	r.Known = make([]bool, len(u.Nodes))
	r.Allowed = make(NodeTable, len(u.Nodes))
	if r.Kind != Bundle {
		u.allowEverywhere(r)
	}
	u.unpackMeta(r)
	u.unpackCommon(r)
	u.unpackChildren(r)
	if r.Kind == Bundle {
		u.allowEverywhere(r)
	}
	return r
}

// resolvePrimitive merges the definition of a primitive with its template and sets the agent fields.
func (r *Resource) resolvePrimitive(c *Cluster) {
	r.XML, r.template = c.read.Primitive(r.XML)
	r.Class = cib.Value(r.XML, "class")
	r.Provider = cib.Value(r.XML, "provider")
	r.Type = cib.Value(r.XML, "type")
	r.IsFenceDevice = r.Class == "stonith"
	r.IsRemoteConnection = isRemoteAgent(r.XML)
}

// OwnMeta returns the meta-attributes that r does not inherit: the XML attributes of its element and its own
// meta_attributes sets.
func (c *Cluster) OwnMeta(r *Resource) option.Values {
	var v option.Values
	for _, a := range r.XML.Attr {
		if a.Key != "id" && a.Space == "" {
			v.SetDefault(a.Key, a.Value)
		}
	}
	c.addSets(&v, r.XML, "meta_attributes", &ruleEnv{agent: ruleResource(r)})
	return v
}

// unpackMeta resolves the meta-attributes of r. In descending precedence, the sources are the resource itself, its
// ancestors (nearest first), rsc_defaults, and the parent's resolved values.
func (u *unpacker) unpackMeta(r *Resource) {
	r.Meta = u.OwnMeta(r)
	env := &ruleEnv{agent: ruleResource(r)}
	for p := r.Parent; p != nil; p = p.Parent {
		u.addSets(&r.Meta, p.XML, "meta_attributes", env)
	}
	u.addSets(&r.Meta, u.doc.Find("rsc_defaults"), "meta_attributes", env)
	if r.Parent != nil {
		for _, a := range r.Parent.Meta {
			switch a.Name {
			case "class", "provider", "type", "template":
			default:
				r.Meta.SetDefault(a.Name, a.Value)
			}
		}
	}
}

func (u *unpacker) unpackCommon(r *Resource) {
	meta := func(name string) string { return r.Meta.Get(name) }
	r.Priority = r.Meta.Score("priority")
	r.Critical = r.Meta.Flag("critical")
	r.Notify = value.True(meta("notify"))
	r.Managed = r.Meta.Flag("is-managed")
	if r.Meta.Flag("maintenance") || u.Config.Maintenance {
		r.Managed, r.Maintenance = false, true
	}
	// Connections to remote nodes can migrate by default. Connections to guest nodes follow their launcher instead.
	r.AllowMigrate = value.BoolOr(meta("allow-migrate"), r.IsRemoteConnection && meta("container") == "")
	r.AllowUnhealthy = r.Meta.Flag("allow-unhealthy-nodes")
	if r.IsRemoteConnection {
		r.ReconnectMS = max(0, parseMS(u.Params(r, nil).Get("reconnect_interval")))
	} else if guestName(r.XML) != "" { // remote-node is not inherited, and a connection cannot itself launch a guest node
		r.GuestName = meta("remote-node")
	}
	r.Promotable = r.Parent != nil && r.Parent.Promotable
	r.Unique = r.Parent == nil || r.Parent.Unique
	if r.MigrationThreshold = r.Meta.Score("migration-threshold"); r.MigrationThreshold < 0 {
		r.MigrationThreshold = Infinity
	}
	r.failureTimeoutS = r.Meta.Milliseconds("failure-timeout") / 1000
	if r.ReconnectMS != 0 { // failures expire at the next connection attempt
		r.failureTimeoutS = r.ReconnectMS / 1000
	}
	switch r.Meta.Choice("multiple-active") {
	case "stop_only":
		r.MultipleActive = StopOnly
	case "block":
		r.MultipleActive = BlockMultiple
	case "stop_unexpected":
		r.MultipleActive = StopUnexpected
	}
	r.Stickiness = r.Meta.Score("resource-stickiness")
	r.Requires = u.requirementOf(r, meta("requires"))
	r.TargetRole = parseTargetRole(r, meta("target-role"))
	r.NextRole = r.TargetRole
	u.addSets(&r.Utilization, r.XML, "utilization", &ruleEnv{})
}

// requirementOf parses the requires meta-attribute, or returns the default for r.
func (u *unpacker) requirementOf(r *Resource, value string) Requirement {
	if r.Kind != Primitive {
		return RequiresNothing
	}
	def, device := RequiresQuorum, r.IsFenceDevice || r.IsRemoteConnection
	switch {
	case device:
	case u.Unfencing:
		def = RequiresUnfencing
	case u.Config.Fencing:
		def = RequiresFencing
	case u.Config.NoQuorumPolicy == QuorumIgnore:
		def = RequiresNothing
	}
	switch strings.ToLower(value) {
	case "nothing":
		return RequiresNothing
	case "quorum":
		return RequiresQuorum
	case "fencing":
		return RequiresFencing
	case "unfencing":
		def = RequiresUnfencing
	}
	if def >= RequiresFencing && (device || !u.Config.Fencing) {
		return RequiresQuorum
	}
	return def
}

// ParseRole parses a role name, including the legacy names. It returns RoleUnknown if s is invalid.
func ParseRole(s string) Role {
	s = cib.CurrentRoleName(s)
	return Role(max(0, slices.IndexFunc(roleNames[:], func(name string) bool { return strings.EqualFold(name, s) })))
}

// parseTargetRole returns the highest role that target-role allows, or RoleUnknown if it sets no limit.
func parseTargetRole(r *Resource, s string) Role {
	role := ParseRole(s)
	promotable := r.Promotable || r.Top().Promotable || value.True(r.Meta.Get("promotable")) || r.XML.Tag == "master"
	if role < RoleStarted || role == RoleUnpromoted && promotable {
		return role
	}
	return RoleUnknown
}

func (u *unpacker) unpackChildren(r *Resource) {
	switch r.Kind {
	case Group:
		for _, e := range r.XML.SelectElements("primitive") {
			r.Children = append(r.Children, u.newResource(e, r, r.Number))
		}
	case Clone:
		u.unpackClone(r)
	case Bundle:
		u.unpackBundle(r)
	}
}

// Params returns the instance attributes of r on n. If n is nil, rules are evaluated without node attributes. The
// result is cached.
func (c *Cluster) Params(r *Resource, n *Node) option.Values {
	if n != nil && !c.ParamsVary(r) {
		n = nil
	}
	if at := slices.IndexFunc(r.params, func(p nodeParams) bool { return p.node == n }); at >= 0 {
		return r.params[at].Values
	}
	var v option.Values
	env := &ruleEnv{node: n}
	for p := r; p != nil; p = p.Parent {
		c.addSets(&v, p.XML, "instance_attributes", env)
	}
	c.addSets(&v, c.doc.Find("rsc_defaults"), "instance_attributes", env)
	r.params = append(r.params, nodeParams{n, v})
	return v
}

// ParamsVary reports whether the instance attributes of r depend on rules and may therefore differ between nodes.
func (c *Cluster) ParamsVary(r *Resource) bool {
	if r.paramsVary == nil {
		vary := c.hasRules(r.XML) || c.hasRules(c.doc.Find("rsc_defaults")) || r.Parent != nil && c.ParamsVary(r.Parent)
		r.paramsVary = &vary
	}
	return *r.paramsVary
}

func (c *Cluster) hasRules(e *cib.Element) bool {
	return e != nil && slices.ContainsFunc(e.SelectElements("instance_attributes"), func(set *cib.Element) bool {
		return c.read.Deref(set).SelectElement("rule") != nil
	})
}

// mentionsUnfencing reports whether provides=unfencing or requires=unfencing appears anywhere in e.
func mentionsUnfencing(e *cib.Element) bool {
	if e.Tag == "nvpair" && cib.Value(e, "value") == "unfencing" {
		name := cib.Value(e, "name")
		return name == "provides" || name == "requires"
	}
	for _, t := range e.Child {
		if c, ok := t.(*cib.Element); ok && mentionsUnfencing(c) {
			return true
		}
	}
	return false
}
