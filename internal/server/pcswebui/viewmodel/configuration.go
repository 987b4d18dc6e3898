package viewmodel

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/rule/syntax"
)

// FenceStep is a fencing level with its comma-separated devices.
type FenceStep struct {
	Level   string `json:"level"`
	Devices string `json:"devices"`
}

// ACLs holds the ACL roles, and the IDs of the roles that are assigned to each user and group.
type ACLs struct {
	Roles   map[string]Role     `json:"role"`
	Groups  map[string][]string `json:"group"`
	Users   map[string][]string `json:"user"`
	Targets map[string][]string `json:"target"` // the same as Users, under the newer name
}

// Role is an ACL role. Each permission is formatted as text.
type Role struct {
	Description string   `json:"description"`
	Permissions []string `json:"permissions"`
}

// Alert is an alert agent with its recipients.
type Alert struct {
	ID          string      `json:"id"`
	Path        string      `json:"path"`
	Description string      `json:"description"`
	Instance    []NV        `json:"instance_attributes"`
	Meta        []NV        `json:"meta_attributes"`
	Recipients  []Recipient `json:"recipient_list"`
}

// Recipient is a recipient of an alert.
type Recipient struct {
	ID          string `json:"id"`
	Value       string `json:"value"`
	Description string `json:"description"`
	Instance    []NV   `json:"instance_attributes"`
	Meta        []NV   `json:"meta_attributes"`
}

// settings returns the cluster properties that are set in the CIB, without defaults.
func (r *reader) settings(doc *cib.Document) map[string]string {
	found := map[string]string{}
	for _, set := range cib.PropertySets(doc) {
		for _, pair := range r.pairsOf(set) {
			if !dbrecord.IsName(pair.Name) {
				found[pair.Name] = pair.Value
			}
		}
	}
	return found
}

// nodeValues returns the name-value pairs of each node, by node name. kind is the XML tag of the sets to read.
func (r *reader) nodeValues(doc *cib.Document, kind string) map[string][]NV {
	found := map[string][]NV{}
	for _, node := range cib.Nodes(doc) {
		if pairs := r.pairsIn(node, kind); len(pairs) > 0 {
			found[cib.NodeName(node)] = pairs
		}
	}
	return found
}

// fenceLevels returns the fencing levels by node name. It omits levels that target a pattern or an attribute, which
// pcs-web-ui does not support.
func fenceLevels(doc *cib.Document) map[string][]FenceStep {
	found := map[string][]FenceStep{}
	for _, e := range cib.FencingLevels(doc) {
		if target := e.Target; target != "" {
			found[target] = append(found[target], FenceStep{Level: e.Index, Devices: strings.Join(e.Devices, ",")})
		}
	}
	return found
}

// constraints returns the attributes of all constraints, grouped by XML tag.
func (r *reader) constraints(doc *cib.Document) map[string][]any {
	found := map[string][]any{}
	for _, e := range cib.Constraints(doc) {
		if entries := r.constraint(e); len(entries) > 0 {
			found[e.Tag] = append(found[e.Tag], entries...)
		}
	}
	return found
}

// constraint returns the entries for a constraint element. A constraint with rules has one entry per rule, with the
// rule's ID and score, because pcs-web-ui deletes individual rules. Location constraints with resource sets are
// omitted, because pcs-web-ui does not support them.
func (r *reader) constraint(e *cib.Element) []any {
	var found []any
	sets := cib.ResourceSets(e)
	if e.Tag == "rsc_location" && len(sets) > 0 {
		return nil
	}
	for _, rule := range cib.Rules(e) {
		if rule = r.options.Deref(rule); rule == nil {
			continue
		}
		entry := attributes(rule)
		delete(entry, "boolean-op")
		own := attributes(e)
		for _, name := range []string{"rsc", "rsc-pattern"} {
			if text, ok := own[name]; ok {
				entry[name] = text
			}
		}
		entry["rule_string"] = syntax.ConditionText(rule)
		found = append(found, entry)
	}
	if len(found) > 0 {
		return found
	}
	entry := attributes(e)
	if len(sets) > 0 {
		var list []any
		for _, set := range sets {
			one := attributes(set)
			one["resources"] = cib.SetMembers(set)
			list = append(list, one)
		}
		entry["sets"] = list
	}
	return []any{entry}
}

func attributes(e *cib.Element) map[string]any {
	found := map[string]any{}
	for _, a := range e.Attr {
		found[a.Key] = a.Value
	}
	return found
}

// readACLs returns the ACLs of a CIB. If doc is nil, all maps are empty.
func readACLs(doc *cib.Document) ACLs {
	acls := ACLs{Roles: map[string]Role{}, Groups: map[string][]string{}, Users: map[string][]string{}}
	acls.Targets = acls.Users
	if doc == nil {
		return acls
	}
	for _, r := range cibacl.Roles(doc) {
		role := Role{Description: r.Description, Permissions: []string{}}
		for _, p := range r.Permissions {
			role.Permissions = append(role.Permissions, formatPermission(p))
		}
		acls.Roles[r.ID] = role
	}
	for _, t := range cibacl.Targets(doc) {
		if t.IsGroup {
			acls.Groups[t.ID] = t.Roles
		} else {
			acls.Users[t.ID] = t.Roles
		}
	}
	return acls
}

// formatPermission formats an ACL permission, for example as "read xpath /cib (id)".
func formatPermission(p cibacl.Permission) string {
	scope := ""
	switch {
	case p.XPath.Present:
		scope = " xpath " + p.XPath.Text
	case p.Reference.Present:
		scope = " id " + p.Reference.Text
	case p.ObjectType.Present:
		scope = " object-type " + p.ObjectType.Text
	}
	return p.Kind + scope + " (" + p.ID + ")"
}

func (r *reader) alerts(doc *cib.Document) []Alert {
	found := []Alert{}
	for _, a := range cib.ReadAlerts(doc) {
		one := Alert{ID: a.ID, Path: a.Path, Description: a.Description, Instance: r.pairsIn(a.XML, cib.InstanceAttributes),
			Meta: r.pairsIn(a.XML, cib.MetaAttributes), Recipients: []Recipient{}}
		for _, to := range a.Recipients {
			one.Recipients = append(one.Recipients, Recipient{ID: to.ID, Value: to.Value, Description: to.Description,
				Instance: r.pairsIn(to.XML, cib.InstanceAttributes), Meta: r.pairsIn(to.XML, cib.MetaAttributes)})
		}
		found = append(found, one)
	}
	return found
}
