package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// edge is a mandatory relation between two resources. source is a constraint ID, or describes a group.
type edge struct {
	to, source string
}

// relations is a directed graph that maps a resource ID to its outgoing edges.
type relations map[string][]edge

// findPath returns the shortest chain of edges between two resources, or nil if there is none.
func (g relations) findPath(from, to string) []edge {
	type step struct {
		previous string
		edge     edge
	}
	reached := map[string]step{}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		for _, e := range g[queue[0]] {
			if _, seen := reached[e.to]; seen || e.to == from {
				continue
			}
			reached[e.to], queue = step{queue[0], e}, append(queue, e.to)
			if e.to != to {
				continue
			}
			var path []edge
			for at := to; at != from; at = reached[at].previous {
				path = append(path, reached[at].edge)
			}
			slices.Reverse(path)
			return path
		}
	}
	return nil
}

func sources(path []edge) []string {
	var list []string
	for _, e := range path {
		list = appendNew(list, e.source)
	}
	return list
}

// pair is a mandatory constraint between two resources.
type pair struct{ id, from, to string }

// mandatory holds the constraints and group memberships that the scheduler cannot violate.
type mandatory struct {
	before, together relations
	orders, apart    []pair
}

func (m *mandatory) addOrder(p pair, isConstraint bool) {
	m.before[p.from] = append(m.before[p.from], edge{p.to, p.id})
	if isConstraint {
		m.orders = append(m.orders, p)
	}
}

func (m *mandatory) addColocation(p pair, score int) {
	if score <= -model.Infinity {
		m.apart = append(m.apart, p)
	} else if score >= model.Infinity {
		m.together[p.from] = append(m.together[p.from], edge{p.to, p.id})
		m.together[p.to] = append(m.together[p.to], edge{p.from, p.id})
	}
}

// readMandatory collects the relations between resources. It omits resource sets. It also omits the colocations of
// clones, because different instances of one clone can be colocated with resources that are anti-colocated with each
// other.
func readMandatory(c *model.Cluster) *mandatory {
	m := &mandatory{before: relations{}, together: relations{}}
	isSingle := func(id string) bool {
		r := c.Named(id)
		return r != nil && (r.Top().Kind == model.Primitive || r.Top().Kind == model.Group)
	}
	for _, e := range c.Section("constraints") {
		def := cib.ReadConstraint(e)
		switch e.Tag {
		case "rsc_order":
			if def.First != "" && def.Kind.Or("Mandatory") == "Mandatory" && def.Score != "0" &&
				def.FirstAction.Or("start") == "start" && def.ThenAction.Or("start") == "start" {
				m.addOrder(pair{def.ID, def.First, def.Then}, true)
			}
		case "rsc_colocation":
			if isSingle(def.Resource) && isSingle(def.With) && def.NodeAttribute.Or("#uname") == "#uname" {
				m.addColocation(pair{def.ID, def.Resource, def.With}, model.ParseScore(def.Score))
			}
		}
	}
	for _, group := range c.Resources {
		if group.Kind != model.Group {
			continue
		}
		for i, member := range group.Children {
			source := "group " + group.ID
			if group.Colocated() {
				m.addColocation(pair{source, member.ID, group.ID}, model.Infinity)
			}
			if i > 0 && value.BoolOr(group.Meta.Get("ordered"), true) {
				m.addOrder(pair{source, group.Children[i-1].ID, member.ID}, false)
			}
		}
	}
	return m
}

func checkConstraints(c *model.Cluster) []finding.Finding {
	m := readMandatory(c)
	var found []finding.Finding
	var reported []string                         // constraints in cycles that have already been reported
	for _, p := range slices.Backward(m.orders) { // the newest constraint is the most likely mistake
		if path := m.before.findPath(p.to, p.from); path != nil && !slices.Contains(reported, p.id) {
			reported = append(reported, sources(path)...)
			found = append(found, finding.OrderCycle.Errorf("The start order of %s and %s forms a cycle", p.from, p.to).ForResource(p.to).
				WithEvidence("%s contradicts %s", p.id, joinNames(sources(path))).About(p.id).WithRemedy(deleteIfWrong(p.id)))
		}
	}
	for _, p := range m.apart {
		if path := m.together.findPath(p.from, p.to); path != nil {
			found = append(found, finding.ColocationConflict.Errorf("%s is both colocated and anti-colocated with %s", p.from, p.to).ForResource(p.from).
				WithEvidence("%s contradicts %s", p.id, joinNames(sources(path))).About(p.id).WithRemedy(deleteIfWrong(p.id)))
		}
	}
	return append(found, checkLocations(c)...)
}

// checkLocations finds resources that are both pinned to and banned from a node, or that no node may run.
func checkLocations(c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	index := indexLocations(c)
	for _, top := range c.Resources {
		// Rules are omitted, because their result changes with time and with node attributes.
		fixed := slices.DeleteFunc(slices.Clone(index.byTop[top]), func(l *model.Location) bool { return l.Rule != nil || len(l.Nodes) != 1 })
		var bans, banned []string
		for _, ban := range fixed {
			node := ban.Nodes[0].Node
			if ban.Nodes[0].Score > -model.Infinity {
				continue
			}
			bans, banned = append(bans, ban.ID), appendNew(banned, node.Name)
			for _, pin := range fixed {
				if pin.Nodes[0].Node == node && pin.Nodes[0].Score >= model.Infinity {
					found = append(found, finding.LocationConflict.Warningf("%s is both pinned to and banned from %s", top.ID, node.Name).
						ForResource(top.ID).WithEvidence("%s overrides %s", ban.ID, pin.ID).About(ban.ID).WithRemedy(removeMove(top.ID, ban.ID, pin.ID)))
				}
			}
		}
		if len(bans) > 0 && len(banned) == len(c.Nodes) && !top.IsFenceDevice {
			found = append(found, finding.LocationConflict.Errorf("%s is banned from every node", top.ID).ForResource(top.ID).
				WithEvidence("the bans are %s", joinNames(bans)).WithRemedy(removeMove(top.ID, bans...)))
		}
	}
	return found
}

// chooseConstraint is the advice for constraints that contradict each other.
var chooseConstraint = remedy.Advise("decide which of these constraints is wrong, and delete it with 'pcs constraint delete'")

// deleteIfWrong returns the remedy that deletes the most likely mistake among constraints that contradict each other.
func deleteIfWrong(id string) remedy.Remedy {
	return remedy.After("if "+id+" is the wrong one, run", remedy.DeleteConstraint{ID: id}).Or(chooseConstraint)
}

// removeMove returns the remedy that deletes one of the constraints, if a move or a ban has left it behind. The
// administrator wrote the others, and only the administrator knows which is wrong.
func removeMove(resource string, constraints ...string) (r remedy.Remedy) {
	for _, id := range slices.Backward(constraints) {
		if strings.HasPrefix(id, "cli-") {
			r = r.Or(decisions.RemoveConstraint(resource, id))
		}
	}
	return r.Or(chooseConstraint)
}
