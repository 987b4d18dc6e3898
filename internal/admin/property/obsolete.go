package property

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/defaults"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cib/value"
)

// convertObsoleteProperties handles the obsolete cluster properties in values in the same way as a CIB upgrade. Some
// have become resource or operation defaults and are set there, some have been renamed, and some have been removed. It
// returns the properties that remain to be set. A request to remove an obsolete property that is present in set is
// passed through.
func convertObsoleteProperties(doc *cib.Document, set *cib.Element, values edit.Pairs, o Options) (rest edit.Pairs, out report.List) {
	for _, p := range values {
		newName := upgrade.RenamedProperties[p.Name]
		if newName == "" {
			newName = upgrade.Properties4[p.Name]
		}
		if newValue := upgrade.Values4[[2]string{p.Name, p.Value}]; newValue != "" {
			out = append(out, report.NewDeprecation("DEPRECATED_OPTION",
				fmt.Sprintf("value '%s' of cluster property '%s' has been replaced by '%s'", p.Value, p.Name, newValue)))
			p.Value = newValue
		}
		moved, moves := upgrade.MovedProperties[p.Name]
		switch {
		case set != nil && p.Value == "" && edit.FindNvpair(set, p.Name) != nil:
			rest = append(rest, p)
		case moves:
			out = append(out, setReplacementDefault(doc, p, defaults.Section(moved.Section), moved.Name)...)
		case newName != "":
			out = append(out, report.NewDeprecation("DEPRECATED_OPTION", fmt.Sprintf("cluster property '%s' has been renamed to '%s'", p.Name, newName)))
			rest = rest.With(newName, p.Value)
		case p.Value != "" && !o.Force && (slices.Contains(upgrade.RemovedProperties, p.Name) || slices.Contains(upgrade.Removed4, p.Name)):
			out = append(out, report.NewWarning("DEPRECATED_OPTION", fmt.Sprintf(
				"cluster property '%s' is obsolete and has no effect, so it was not set", p.Name)))
		default:
			rest = append(rest, p)
		}
	}
	return rest, out
}

// ObsoleteWarning returns a message that explains what replaced an obsolete cluster property. It returns "" if
// the property is not obsolete, or if the CIB's schema is older than 3.0 and still supports it.
func ObsoleteWarning(doc *cib.Document, name string) string {
	moved, moves := upgrade.MovedProperties[name]
	newName := upgrade.RenamedProperties[name]
	switch {
	case !upgrade.SchemaAtLeast(doc, 3, 0):
	case moves:
		return fmt.Sprintf("'%s' is no longer a cluster property and has no effect. Set '%s' in %s instead", name, moved.Name, moved.Section)
	case newName != "":
		return fmt.Sprintf("'%s' has no effect because the cluster property has been renamed to '%s'", name, newName)
	case slices.Contains(upgrade.RemovedProperties, name):
		return fmt.Sprintf("cluster property '%s' is obsolete and has no effect", name)
	}
	return ""
}

// setReplacementDefault sets the resource or operation default that replaced the obsolete cluster property p.
func setReplacementDefault(doc *cib.Document, p edit.Pair, of defaults.Section, name string) report.List {
	rules := map[string]edit.ValueRule{
		"resource-stickiness": {Name: p.Name, Ok: edit.IsScore, Hint: hintPcmkInteger},
		"is-managed":          {Name: p.Name, Ok: value.IsBool, Hint: hintPropertyBool},
		"timeout":             edit.TimeRule(p.Name),
	}
	if rule := rules[name]; p.Value != "" && !rule.Ok(p.Value) {
		return report.List{edit.InvalidValue(p.Name, p.Value, rule.Hint, report.Never, false)}
	}
	commandGroup := "resource defaults"
	if of == defaults.Operations {
		commandGroup = "resource op defaults"
	}
	edit.NewIDs(doc).SetNvpair(upgrade.DefaultsFor(doc, string(of)), edit.Pair{Name: name, Value: p.Value})
	return report.List{report.NewDeprecation("DEPRECATED_OPTION", fmt.Sprintf(
		"'%s' is no longer a cluster property and was set as a default instead. In future, use: pcs %s update %s=%s", p.Name, commandGroup, name, p.Value))}
}
