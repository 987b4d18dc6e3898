package crmtools

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// Constraints implements crm_resource --constraints. It lists the location and colocation constraints of a resource,
// and the location constraints of the resources colocated with it. If All is true, it follows colocations recursively,
// as --stack does.
type Constraints struct {
	Cluster     *model.Cluster
	Colocations sched.Colocations
	Resource    *model.Resource
	All         bool
}

// direction is one direction in which to follow colocations: towards the dependents or towards the primaries.
type direction struct {
	title     string // format string; %s is the current resource
	roleLabel string // word that precedes the primary's role in the output
	follow    func(*model.Resource) []sched.Colocation
	other     func(sched.Colocation) *model.Resource
}

func (c Constraints) directions() []direction {
	return []direction{
		{"Resources colocated with %s:", "needs", c.Colocations.Followers, func(t sched.Colocation) *model.Resource { return t.Dependent }},
		{"Resources %s is colocated with:", "with", c.Colocations.With, func(t sched.Colocation) *model.Resource { return t.Primary }},
	}
}

// Text returns the list as text, or "" if there are no constraints.
func (c Constraints) Text() string {
	var o outline
	c.locationText(&o, c.Resource)
	for _, s := range c.directions() {
		c.colocationText(&o, s, c.Resource, map[*model.Resource]bool{})
	}
	return o.b.String()
}

// location is a resource's score on one node, from one location constraint or rule.
type location struct{ id, node, score string }

// locations returns the location scores of a resource in reverse constraint order.
func (c Constraints) locations(r *model.Resource) []location {
	var list []location
	for _, l := range slices.Backward(c.Cluster.Locations()) {
		if l.Resource != r {
			continue
		}
		for _, on := range slices.Backward(l.Nodes) {
			list = append(list, location{l.ID, on.Node.Name, model.ScoreText(on.Score)})
		}
	}
	return list
}

func (c Constraints) locationText(o *outline, r *model.Resource) {
	list := c.locations(r)
	if len(list) == 0 {
		return
	}
	o.title("Locations:")
	for _, l := range list {
		o.item("Node %s (score=%s, id=%s, rsc=%s)", l.node, l.score, l.id, r.ID)
	}
	o.depth--
}

func (c Constraints) colocationText(o *outline, s direction, r *model.Resource, seen map[*model.Resource]bool) {
	list := s.follow(r)
	if seen[r] || len(list) == 0 {
		return
	}
	seen[r] = true
	o.title(s.title, r.ID)
	for _, t := range list {
		other := s.other(t)
		if seen[other] {
			o.item("%s (id=%s - loop)", other.ID, t.ID)
			continue
		}
		role := ""
		if t.PrimaryRole > model.RoleStarted {
			role = fmt.Sprintf("%s role=%s, ", s.roleLabel, t.PrimaryRole)
		}
		o.item("%s (score=%s, %sid=%s)", other.ID, model.ScoreText(t.Score), role, t.ID)
		o.depth++
		c.locationText(o, other)
		if c.All {
			c.colocationText(o, s, other, seen)
		}
		o.depth--
	}
	o.depth--
}

// XML returns the list as a <constraints> element.
func (c Constraints) XML() *cib.Element {
	root := cib.NewElement("constraints")
	c.locationXML(root, c.Resource)
	for _, s := range c.directions() {
		c.colocationXML(root, s, c.Resource, map[*model.Resource]bool{})
	}
	return root
}

func (c Constraints) locationXML(root *cib.Element, r *model.Resource) {
	for _, l := range c.locations(r) {
		root.AddChild(cib.NewElement("rsc_location", "node", l.node, "rsc", r.ID, "id", l.id, "score", l.score))
	}
}

func (c Constraints) colocationXML(root *cib.Element, s direction, r *model.Resource, seen map[*model.Resource]bool) {
	if seen[r] {
		return
	}
	seen[r] = true
	for _, t := range s.follow(r) {
		e := cib.NewElement("rsc_colocation", "id", t.ID, "rsc", t.Dependent.ID, "with-rsc", t.Primary.ID,
			"score", model.ScoreText(t.Score), "node-attribute", t.Attribute)
		if t.DependentRole != model.RoleUnknown {
			e.CreateAttr("rsc-role", t.DependentRole.String())
		}
		if t.PrimaryRole != model.RoleUnknown {
			e.CreateAttr("with-rsc-role", t.PrimaryRole.String())
		}
		root.AddChild(e)
		other := s.other(t)
		if seen[other] {
			continue
		}
		c.locationXML(root, other)
		if c.All {
			c.colocationXML(root, s, other, seen)
		}
	}
}
