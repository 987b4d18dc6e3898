package cib

import "slices"

// Constraint holds the attributes of a location, order, colocation or ticket constraint as they are written. It does
// not apply defaults or expand tags and templates; package model does that. A missing attribute is empty. ResourceSets
// and Rules return the child elements of the XML field.
type Constraint struct {
	XML   *Element // the source element, whose tag is the kind of constraint
	ID    string
	Score string

	// Resource is the resource, tag or template that a location or ticket constraint applies to, or the dependent
	// resource of a colocation.
	Resource string

	// Fields of location constraints. The other kinds of constraint store their role in ResourceRole.
	Pattern   string // regular expression that selects resources by ID
	Node      string
	Role      string
	Discovery Optional // resource-discovery

	// Order constraints.
	First, Then             string
	FirstAction, ThenAction Optional
	Kind                    Optional // "Mandatory", "Optional" or "Serialize"
	Symmetrical, RequireAll string

	// Colocation constraints. With is the primary resource.
	With                   string
	ResourceRole, WithRole string
	NodeAttribute          Optional
	Influence              string

	// Ticket constraints.
	Ticket string
}

// Constraints returns the constraints of all kinds in document order.
func Constraints(doc *Document) []*Element {
	if section := doc.Find("constraints"); section != nil {
		return section.ChildElements()
	}
	return nil
}

// ReadConstraint returns the attributes of a constraint element. It does not allocate.
func ReadConstraint(e *Element) Constraint {
	c := Constraint{XML: e}
	for _, a := range slices.Backward(e.Attr) { // the first attribute with a name wins, as in Value
		c.read(a.Key, a.Value)
	}
	return c
}

func (c *Constraint) read(name, text string) {
	switch name {
	case "id":
		c.ID = text
	case "score":
		c.Score = text
	case "rsc":
		c.Resource = text
	case "rsc-pattern":
		c.Pattern = text
	case "node":
		c.Node = text
	case "role":
		c.Role = text
	case "resource-discovery":
		c.Discovery = Optional{text, true}
	case "first":
		c.First = text
	case "then":
		c.Then = text
	case "first-action":
		c.FirstAction = Optional{text, true}
	case "then-action":
		c.ThenAction = Optional{text, true}
	case "kind":
		c.Kind = Optional{text, true}
	case "symmetrical":
		c.Symmetrical = text
	case "require-all":
		c.RequireAll = text
	case "with-rsc":
		c.With = text
	case "rsc-role":
		c.ResourceRole = text
	case "with-rsc-role":
		c.WithRole = text
	case "node-attribute":
		c.NodeAttribute = Optional{text, true}
	case "influence":
		c.Influence = text
	case "ticket":
		c.Ticket = text
	}
}

// NamedIDs returns the IDs that the constraint names outside its resource sets: for a colocation, the dependent
// resource followed by the primary; for an order constraint, c.First followed by c.Then.
func (c Constraint) NamedIDs() []string {
	var ids []string
	for _, id := range [...]string{c.Resource, c.With, c.First, c.Then} {
		if id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// SetIDs returns the IDs in all resource sets of the constraint, in document order. It does not follow id-ref.
func (c Constraint) SetIDs() []string {
	var ids []string
	for _, set := range ResourceSets(c.XML) {
		ids = append(ids, SetMembers(set)...)
	}
	return ids
}

// LocationRule is a top-level rule of a location constraint. Score and Role are empty if the rule is an id-ref.
type LocationRule struct {
	XML         *Element // the source element
	Score, Role string
}

// Rules returns the rules of a location constraint.
func (c Constraint) Rules() []LocationRule {
	var rules []LocationRule
	for e := range c.XML.SelectElementsSeq("rule") {
		rules = append(rules, LocationRule{XML: e, Score: Value(e, "score"), Role: Value(e, "role")})
	}
	return rules
}

// DependsOnDate reports whether the constraint contains a date expression. It does not follow id-ref.
func (c Constraint) DependsOnDate() bool { return c.XML.FindElement(".//date_expression") != nil }

// MarkedUnordered reports whether a resource set has sequential="false", as pcs writes it. Package model also
// understands the other spellings of false.
func MarkedUnordered(set *Element) bool { return Value(set, "sequential") == "false" }

// TestedAttributes returns the names of the node attributes that a rule tests, each once. The names in nested rules
// follow those in the enclosing rule. It does not follow id-ref.
func TestedAttributes(rule *Element) []string {
	var names []string
	for _, e := range rule.FindElements(".//expression") {
		if name := Value(e, "attribute"); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
