package resource

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/redact"
)

// attrCheck validates the instance attributes of one primitive.
type attrCheck struct {
	values *valueIndex
	agent  metadata.Agent
	id     string // primitive ID, or "" for a new primitive
	force  bool
}

// kind returns the option type to use in messages.
func (c attrCheck) kind() string {
	if c.agent.Name.IsStonith() {
		return "stonith"
	}
	return "resource"
}

// created validates the instance attributes of a new resource.
func (c attrCheck) created(attrs edit.Pairs) report.List {
	if c.agent.Void {
		return nil
	}
	out := c.empty(attrs)
	out = append(out, c.names(attrs)...)
	out = append(out, c.deprecated(attrs)...)
	out = append(out, c.required(attrs, attrs)...)
	return append(out, c.uniqueness(attrs, attrs)...)
}

// updated checks a change of attributes; an empty value removes one.
func (c attrCheck) updated(current, change edit.Pairs) report.List {
	if c.agent.Void {
		return nil
	}
	final := current
	var removed, added, set edit.Pairs
	for _, p := range change {
		if p.Value == "" {
			final = final.Without(p.Name)
			removed = append(removed, p)
			continue
		}
		final = final.With(p.Name, p.Value)
		set = append(set, p)
		if _, had := current.Get(p.Name); !had {
			added = append(added, p)
		}
	}
	out := c.names(added)
	out = append(out, c.deprecated(set)...)
	if len(removed) > 0 {
		out = append(out, c.required(final, removed)...)
	}
	return append(out, c.uniqueness(final, change)...)
}

func (c attrCheck) empty(attrs edit.Pairs) report.List {
	var out report.List
	for _, p := range attrs {
		if p.Value == "" {
			out = append(out, report.NewError("INVALID_OPTION_VALUE", p.Name+" cannot be empty"))
		}
	}
	return out
}

func (c attrCheck) names(attrs edit.Pairs) report.List {
	var allowed []string
	for _, p := range c.agent.Parameters {
		allowed = append(allowed, p.Name)
	}
	return edit.CheckNames(c.kind(), attrs, allowed, report.Force, c.force)
}

func (c attrCheck) deprecated(attrs edit.Pairs) report.List {
	var out report.List
	for _, param := range c.agent.Parameters {
		if _, given := attrs.Get(param.Name); !given || !param.Deprecated {
			continue
		}
		text := fmt.Sprintf("%s option '%s' is deprecated and might be removed in a future release, therefore it should not be used",
			c.kind(), param.Name)
		if len(param.DeprecatedBy) > 0 {
			text += ", use " + edit.QuoteSorted(param.DeprecatedBy) + " instead"
		}
		// Pacemaker chooses the action of a fence device. A configured action could make the device do the wrong thing.
		if c.agent.Name.IsStonith() && param.Name == "action" {
			out = append(out, report.NewOverridable("DEPRECATED_OPTION", text, report.Force, c.force))
			continue
		}
		out = append(out, report.NewWarning("DEPRECATED_OPTION", text))
	}
	return out
}

// required returns errors for required parameters that have no value in final. A deprecated name of a parameter also
// satisfies the requirement. In an update, only the parameters in touched are checked.
func (c attrCheck) required(final, touched edit.Pairs) report.List {
	var missing []string
	var out report.List
	update := len(touched) > 0 && c.id != ""
	for _, p := range c.agent.Parameters {
		if !p.Required || p.Deprecated && len(p.DeprecatedBy) > 0 {
			continue
		}
		names := append([]string{p.Name}, c.obsoletedBy(p.Name)...)
		given, concerned := false, !update
		for _, n := range names {
			_, have := final.Get(n)
			_, hit := touched.Get(n)
			given, concerned = given || have, concerned || hit
		}
		switch {
		case given || !concerned:
		case len(names) == 1:
			missing = append(missing, p.Name)
		default:
			out = append(out, report.NewOverridable("REQUIRED_OPTION_OF_ALTERNATIVES_IS_MISSING",
				fmt.Sprintf("%s option %s has to be specified", c.kind(), orDeprecated(names)), report.Force, c.force))
		}
	}
	if missing != nil {
		out = append(report.List{edit.MissingOptions(c.kind(), missing, report.Force, c.force)}, out...)
	}
	return out
}

// obsoletedBy returns the deprecated parameters that the named parameter replaces.
func (c attrCheck) obsoletedBy(name string) []string {
	var old []string
	for _, p := range c.agent.Parameters {
		for _, by := range p.DeprecatedBy {
			if by == name {
				old = append(old, p.Name)
			}
		}
	}
	return old
}

// orDeprecated formats a parameter name and its deprecated names as a list of alternatives.
func orDeprecated(names []string) string {
	quoted := make([]string, len(names))
	for i, n := range names {
		quoted[i] = "'" + n + "'"
		if i > 0 {
			quoted[i] += " (deprecated)"
		}
	}
	last := len(quoted) - 1
	return strings.Join(quoted[:last], ", ") + " or " + quoted[last]
}

// uniqueness returns an error for each unique-group (OCF 1.1) whose values are also used by another resource with the
// same agent. Only groups with a parameter in touched are checked.
func (c attrCheck) uniqueness(final, touched edit.Pairs) report.List {
	groups := map[string][]string{}
	var order []string
	for _, p := range c.agent.Parameters {
		if p.UniqueGroup == "" {
			continue
		}
		if groups[p.UniqueGroup] == nil {
			order = append(order, p.UniqueGroup)
		}
		groups[p.UniqueGroup] = append(groups[p.UniqueGroup], p.Name)
	}
	var out report.List
	for _, group := range order {
		out = append(out, c.uniqueGroup(group, groups[group], final, touched)...)
	}
	return out
}

func (c attrCheck) uniqueGroup(group string, names []string, final, touched edit.Pairs) report.List {
	sort.Strings(names)
	concerned, any := false, false
	values := make([]string, len(names))
	for i, n := range names {
		v, have := final.Get(n)
		_, hit := touched.Get(n)
		values[i], concerned, any = v, concerned || hit, any || have
	}
	if !concerned || !any {
		return nil
	}
	same := slices.DeleteFunc(c.values.find(c.agent.Name, names, values), func(id string) bool { return id == c.id })
	if len(same) == 0 {
		return nil
	}
	return report.List{c.notUnique(group, names, values, same)}
}

func (c attrCheck) notUnique(group string, names, values, same []string) report.Report {
	what := fmt.Sprintf("Value %s of option %s is", report.Quote(values), report.Quote(names))
	attribute := "attribute"
	if len(names) > 1 {
		quoted := make([]string, len(values))
		for i, v := range values {
			quoted[i] = "'" + v + "'"
		}
		what = fmt.Sprintf("Values %s of options %s", strings.Join(quoted, ", "), report.Quote(names))
		if !strings.HasPrefix(group, metadata.ImplicitGroupPrefix) {
			what += fmt.Sprintf(" (group '%s')", group)
		}
		what += " are"
		attribute += "s"
	}
	value := "value"
	if len(values) > 1 {
		value = "values"
	}
	text := fmt.Sprintf("%s not unique across '%s' resources. Following resources are configured with the same %s of the instance %s: %s",
		what, c.agent.Name, value, attribute, edit.QuoteSorted(same))
	return report.NewOverridable("RESOURCE_INSTANCE_ATTR_VALUE_NOT_UNIQUE", text, report.Force, c.force)
}

// AgentName returns the agent name of a primitive, or the zero value for any other element.
func AgentName(r *cib.Element) metadata.Name {
	if r.Tag != "primitive" {
		return metadata.Name{}
	}
	return metadata.Name{
		Standard: r.SelectAttrValue("class", ""), Provider: r.SelectAttrValue("provider", ""), Type: r.SelectAttrValue("type", ""),
	}
}

// IsPlainResource reports whether id names a resource of any kind other than a fence device.
func IsPlainResource(doc *cib.Document, id string) bool {
	r := cib.FindResource(doc, id, cib.ResourceTags...)
	return r != nil && !cib.IsFenceDevice(r)
}

// AgentOf returns the agent name of a primitive. It returns false if the CIB has no primitive with that ID.
func AgentOf(doc *cib.Document, id string) (metadata.Name, bool) {
	r := cib.FindResource(doc, id, "primitive")
	if r == nil {
		return metadata.Name{}, false
	}
	return AgentName(r), true
}

// SecretValue is the placeholder in the CIB for a value that is stored in a file on each node.
const SecretValue = redact.StashedValue
