package model

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/value"
)

// Location holds the node scores that a location constraint, or one of its rules, assigns to one resource.
type Location struct {
	ID        string       // ID of the constraint or the rule
	Rule      *cib.Element // nil if the constraint has a node and score instead of a rule
	Resource  *Resource
	Role      Role // RolePromoted, or RoleUnknown for any
	Nodes     []NodeScore
	Discovery Discovery
}

// NodeScore is a score for a node.
type NodeScore struct {
	Node  *Node
	Score int
}

// Locations returns the location constraints in configuration order. The result is cached.
func (c *Cluster) Locations() []*Location {
	if c.locations == nil {
		c.locations = []*Location{}
		for _, e := range c.Section("constraints") {
			if e.Tag == "rsc_location" {
				c.locations = append(c.locations, c.readLocation(e)...)
			}
		}
	}
	return c.locations
}

type locationReader struct {
	*Cluster
	e     *cib.Element
	found []*Location
}

// readLocation parses an rsc_location element. A rule that matches no node yields a Location without nodes.
func (c *Cluster) readLocation(e *cib.Element) []*Location {
	l := &locationReader{Cluster: c, e: e}
	if sets := e.SelectElements("resource_set"); len(sets) > 0 {
		for _, set := range c.ResourceSets(sets) {
			if !l.readSet(set, set.Role, set.Score) {
				break
			}
		}
	} else if pattern := cib.Value(e, "rsc-pattern"); pattern != "" {
		l.readPattern(pattern)
	} else {
		set, _ := c.SetOf(cib.Value(e, "rsc"))
		l.readSet(set, "", "")
	}
	return l.found
}

// readSet applies the constraint to the members of a set. It reports whether all references in the set resolve.
func (l *locationReader) readSet(set ResourceSet, role, score string) (all bool) {
	list, all := set.UpToUnknown()
	for _, r := range list {
		l.readFor(r, role, score, nil)
	}
	return all
}

// readPattern applies the constraint to each top-level resource whose ID matches the pattern. A leading "!" inverts the
// match.
func (l *locationReader) readPattern(pattern string) {
	inverted := strings.HasPrefix(pattern, "!")
	pattern = strings.TrimPrefix(pattern, "!")
	for _, r := range l.Resources {
		match := patternMatch(pattern, r.ID)
		if inverted == (match == nil) {
			l.readFor(r, "", "", match)
		}
	}
}

func (l *locationReader) readFor(r *Resource, role, score string, match []string) {
	get := func(name string) string { return cib.Value(l.e, name) }
	role, score = cmp.Or(role, get("role")), cmp.Or(score, get("score"))
	mode := discoveries[strings.ToLower(get("resource-discovery"))]
	if name := get("node"); name != "" && score != "" {
		if i := slices.IndexFunc(l.Nodes, func(n *Node) bool { return strings.EqualFold(n.Name, name) }); i >= 0 {
			l.found = append(l.found, &Location{ID: get("id"), Resource: r, Role: locationRole(role), Discovery: mode,
				Nodes: []NodeScore{{l.Nodes[i], ParseScore(score)}}})
		}
		return
	}
	for _, rule := range l.e.SelectElements("rule") {
		l.readRule(l.Cluster.read.Deref(rule), r, mode, match)
	}
}

// readRule adds a Location for a rule. It uses the rule's own role, because the constraint's role applies only to
// constraints with a node and score.
func (l *locationReader) readRule(e *cib.Element, r *Resource, mode Discovery, match []string) {
	to := &Location{ID: cib.Value(e, "id"), Rule: e, Resource: r, Role: locationRole(cib.Value(e, "role")), Discovery: mode}
	l.found = append(l.found, to)
	attr := rule.Expand(cib.Value(e, "score-attribute"), match)
	for _, n := range l.Nodes {
		if !l.ruleMatches(e, &ruleEnv{node: n, rsc: r, match: match}) {
			continue
		}
		if attr == "" {
			to.Nodes = append(to.Nodes, NodeScore{n, ParseScore(cib.Value(e, "score"))})
		} else if score, ok := l.attributeScore(r, n, attr); ok {
			to.Nodes = append(to.Nodes, NodeScore{n, score})
		}
	}
}

// attributeScore returns the score that a node attribute gives r on n. ok is false if the attribute is missing or is not
// a score. As in Pacemaker 3.0, the rule then does not apply to n.
func (c *Cluster) attributeScore(r *Resource, n *Node, name string) (score int, ok bool) {
	if conn := n.Connection; r.UsesHostAttributes() && conn != nil && conn.ContainedBy != nil {
		if n = conn.ContainedBy.host(); n == nil {
			return 0, false
		}
	}
	text, _ := c.NodeAttribute(n, name)
	_, red, yellow, green := c.Config.health()
	switch strings.ToLower(text) {
	case "red":
		return red, true
	case "yellow":
		return yellow, true
	case "green":
		return green, true
	}
	return value.Score(text)
}

// HoldsUntil returns the Unix time at which the rule e stops being satisfied for r on n. It checks every full hour of
// the next week, and after that only the dates that the rule specifies. It returns 0 if it finds no such time.
func (c *Cluster) HoldsUntil(e *cib.Element, r *Resource, n *Node) int64 {
	for _, d := range rule.DateExpressions(e) {
		if spec := d.SelectElement("date_spec"); spec != nil && (spec.SelectAttr("seconds") != nil || spec.SelectAttr("minutes") != nil) {
			return 0 // the hourly checks below would miss changes within an hour
		}
	}
	const hour = 3600
	at := *c
	for at.RecheckBy = 0; at.ruleMatches(e, &ruleEnv{node: n, rsc: r}); at.RecheckBy = 0 {
		next := at.RecheckBy
		if at.Now < c.Now+7*24*hour {
			next = EarlierRecheck(next, at.Now/hour*hour+hour, at.Now)
		}
		if next == 0 {
			return 0
		}
		at.Now = next
	}
	return at.Now
}

var discoveries = map[string]Discovery{"never": DiscoverNever, "exclusive": DiscoverExclusive}

// locationRole parses the role of a location constraint. Only Promoted restricts the constraint, so all other values
// map to RoleUnknown.
func locationRole(s string) Role {
	if ParseRole(s) == RolePromoted {
		return RolePromoted
	}
	return RoleUnknown
}

// Spread calls apply for r and its descendants, except the children of a bundle. If the constraint has a role, it skips
// resources whose next role differs. The zero argument of apply is true for all but the first member of a colocated
// group. For those members, the constraint adds its nodes but not its scores.
func (l *Location) Spread(r *Resource, apply func(r *Resource, zero bool)) { l.spread(r, false, apply) }

func (l *Location) spread(r *Resource, zero bool, apply func(r *Resource, zero bool)) {
	if l.Role != RoleUnknown && l.Role != r.NextRole {
		return
	}
	apply(r, zero)
	if r.Kind == Bundle {
		return
	}
	for i, k := range r.Children {
		l.spread(k, zero || r.Kind == Group && i > 0 && r.Colocated(), apply)
	}
}

// Colocated reports whether the members of a group must run on the same node, which is the default.
func (r *Resource) Colocated() bool { return value.BoolOr(r.Meta.Get("collocated"), true) }
