package property

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/value"
)

// Options controls how Set validates cluster properties.
type Options struct {
	Force bool
	// Quiet suppresses the warnings about deprecated names and about disabling fencing.
	Quiet bool
	// WatchdogS is this node's SBD watchdog timeout in seconds, or 0 if SBD is disabled.
	WatchdogS int64
	// SharedDisks is true if SBD fences through shared disks, in which case the cluster does not wait for the watchdog
	// timeout.
	SharedDisks bool
}

// Set sets cluster properties; an empty value removes one. A property that the CIB has under its other name changes
// there too, unless values has both names.
func Set(doc *cib.Document, values edit.Pairs, o Options) report.List {
	for _, p := range values {
		if dbrecord.IsName(p.Name) {
			return report.Fatalf("'%s' is the record of a PostgreSQL database, which only its agent may change", p.Name)
		}
	}
	set := FirstSet(doc)
	values, out := convertObsoleteProperties(doc, set, convertAutomatic(set, values), o)
	if out.Failed() || len(values) == 0 {
		return out
	}
	var wanted edit.Pairs
	var gone []string
	for _, p := range values {
		if p.Value == "" {
			gone = append(gone, p.Name)
		} else {
			wanted = append(wanted, p)
		}
	}
	for _, p := range option.Properties() {
		if values.Has(p.Name) {
			out = append(out, deprecatedProperty(p, o)...)
		}
	}
	synonyms := func(name string) []*cib.Element {
		if values.Has(option.Synonym(name)) {
			return nil
		}
		return option.SynonymPairs(doc, name)
	}
	gone = slices.DeleteFunc(gone, func(name string) bool { return len(synonyms(name)) > 0 })
	out = append(out, checkRemoval(set, gone, o.Force)...)
	out = append(out, checkProperties(wanted, o)...)
	if out.Failed() {
		return out
	}
	b := edit.NewIDs(doc)
	if set == nil {
		set = cib.NewElement(cib.PropertySet, "id", b.Unique(cib.PropertySetID))
		doc.Section("crm_config").AddChild(set)
	}
	for _, p := range values {
		for _, pair := range synonyms(p.Name) {
			b.SetNvpair(pair.Parent(), edit.Pair{Name: cib.Name(pair), Value: p.Value})
		}
		// 'pcs property config' shows the first set, but another set can take precedence.
		if effective := edit.UnconditionalSetWith(set.Parent(), cib.PropertySet, p.Name); effective != nil && p.Value != "" {
			b.SetNvpair(effective, p)
		}
		if p.Value != "" && edit.FindNvpair(set, p.Name) == nil {
			set.AddChild(cib.NewElement("nvpair", "id", b.ChildID(set, p.Name[:min(len(p.Name), propertyIDLength)]), "name", p.Name))
		}
		b.SetNvpair(set, p)
	}
	return out
}

// propertyIDLength is the maximum number of characters of a property name that are used in its nvpair ID.
const propertyIDLength = 20

// FirstSet returns the first set of cluster properties, or nil.
func FirstSet(doc *cib.Document) *cib.Element {
	if section := doc.Find("crm_config"); section != nil {
		return section.SelectElement(cib.PropertySet)
	}
	return nil
}

// checkRemoval returns errors for properties that cannot be removed, because they are not set or are managed by the
// cluster.
func checkRemoval(set *cib.Element, names []string, force bool) report.List {
	var missing []string
	id := cib.PropertySetID
	if set != nil {
		id = cib.ID(set)
	}
	for _, n := range names {
		if set == nil || edit.FindNvpair(set, n) == nil {
			missing = append(missing, n)
		}
	}
	forbidden := forbiddenRemovals(names)
	if missing == nil {
		return forbidden
	}
	noun, pronoun := "property", "it is"
	if len(missing) > 1 {
		noun, pronoun = "properties", "they are"
	}
	text := fmt.Sprintf("Cannot remove %s %s, %s not present in property set '%s'", noun, edit.QuoteSorted(missing), pronoun, id)
	return append(report.List{report.NewOverridable("CANNOT_REMOVE_ITEMS_NOT_IN_THE_CONTAINER", text, report.Force, force)}, forbidden...)
}

// forbiddenRemovals refuses to remove properties that the cluster sets itself.
func forbiddenRemovals(names []string) report.List {
	var forbidden, allowed []string
	for _, p := range option.Properties() {
		switch {
		case !p.Generated && p.Name != edit.ClusterNameProperty:
			allowed = append(allowed, p.Name)
		case p.Generated && slices.Contains(names, p.Name):
			forbidden = append(forbidden, p.Name)
		}
	}
	if forbidden == nil {
		return nil
	}
	return report.List{edit.InvalidOptions(edit.OptionProperty, forbidden, allowed, report.Never, false)}
}

func checkProperties(wanted edit.Pairs, o Options) report.List {
	known := map[string]option.Property{}
	var allowed []string
	for _, p := range option.Properties() {
		known[p.Name] = p
		if !p.Generated && p.Name != edit.ClusterNameProperty {
			allowed = append(allowed, p.Name)
		}
	}
	var out report.List
	var unknown, forbidden []string
	for _, w := range wanted {
		p, ok := known[w.Name]
		switch {
		case !ok:
			unknown = append(unknown, w.Name)
		case p.Generated || p.Name == edit.ClusterNameProperty:
			forbidden = append(forbidden, w.Name)
		}
	}
	if unknown != nil {
		out = append(out, edit.InvalidOptions(edit.OptionProperty, unknown, allowed, report.Force, o.Force))
	}
	if forbidden != nil {
		out = append(out, edit.InvalidOptions(edit.OptionProperty, forbidden, allowed, report.Never, false))
	}
	for _, w := range wanted {
		out = append(out, checkProperty(known[w.Name], w.Value, o)...)
	}
	if wanted.Has(edit.ClusterNameProperty) {
		out = append(out, report.NewError("CLUSTER_RENAME_NEEDED",
			"This command cannot be used for renaming a cluster, use 'pcs cluster rename'"))
	}
	if o.Quiet {
		return out
	}
	return append(out, fencingNotes(wanted)...)
}

// fencingNotes returns a warning if the requested property values disable fencing.
func fencingNotes(wanted edit.Pairs) report.List {
	var out report.List
	for _, name := range []string{"stonith-enabled", "fencing-enabled"} {
		if v, given := wanted.Get(name); given && value.IsBool(v) && !value.True(v) {
			out = append(out, report.NewWarning("NO_STONITH_MEANS_WOULD_BE_LEFT_DUE_TO_PROPERTIES", fmt.Sprintf(
				"Setting property %s to %s leaves the cluster with no enabled means to fence nodes, resulting in the cluster "+
					"not being able to recover from certain failure conditions", name, v)))
		}
	}
	return out
}

// deprecatedProperty returns a warning if the property is deprecated.
func deprecatedProperty(p option.Property, o Options) report.List {
	if o.Quiet || p.ReplacedBy == "" && !p.Deprecated {
		return nil
	}
	text := fmt.Sprintf("cluster property option '%s' is deprecated and might be removed in a future release, "+
		"therefore it should not be used", p.Name)
	if p.ReplacedBy != "" {
		text += fmt.Sprintf(", use '%s' instead", p.ReplacedBy)
	}
	return report.List{report.NewWarning("DEPRECATED_OPTION", text)}
}

func checkProperty(p option.Property, value string, o Options) report.List {
	var out report.List
	check, ok := propertyCheck(p)
	if !ok || check.Ok(value) {
		if isFenceDelay(p.Name) {
			out = append(out, checkFenceDelay(p.Name, value, o)...)
		}
		return out
	}
	by := report.Force
	if isFenceDelay(p.Name) {
		by = report.Never
	}
	return append(out, edit.InvalidValue(p.Name, value, check.Hint, by, o.Force && by != report.Never))
}

// checkFenceDelay validates the watchdog fencing timeout, which is how long the cluster waits for a lost node to reset
// itself, against the SBD configuration.
func checkFenceDelay(name, value string, o Options) report.List {
	n, _ := edit.Seconds(value)
	switch {
	case o.WatchdogS == 0 && n > 0:
		return report.List{report.NewError("STONITH_WATCHDOG_TIMEOUT_CANNOT_BE_SET", name+" can only be unset or set to 0 while SBD is disabled")}
	case o.SharedDisks && n > 0:
		return report.List{report.NewOverridable("STONITH_WATCHDOG_TIMEOUT_CANNOT_BE_SET",
			name+" can only be unset or set to 0 while SBD is enabled with devices", report.Force, o.Force)}
	case o.WatchdogS > 0 && n == 0 && !o.SharedDisks:
		return report.List{report.NewOverridable("STONITH_WATCHDOG_TIMEOUT_CANNOT_BE_UNSET",
			name+" cannot be unset or set to 0 while SBD is enabled without devices", report.Force, o.Force)}
	case o.WatchdogS > 0 && n > 0 && n <= o.WatchdogS:
		return report.List{report.NewOverridable("STONITH_WATCHDOG_TIMEOUT_TOO_SMALL", fmt.Sprintf(
			"The %s must be greater than SBD watchdog timeout '%d', entered '%s'", name, o.WatchdogS, value), report.Force, o.Force)}
	}
	return nil
}

func isFenceDelay(name string) bool {
	return name == edit.WatchdogTimeoutProperty || name == edit.LegacyWatchdogTimeoutProperty
}

var (
	percentForm = lazyregexp.Of(`^\d+%$`)
	integerForm = lazyregexp.Of(`^\d+$`)
)

const (
	hintPropertyBool = "a pacemaker boolean value: '0', '1', 'false', 'n', 'no', 'off', 'on', 'true', 'y', 'yes'"
	hintPcmkInteger  = "an integer or INFINITY or -INFINITY"
	hintDuration     = "time interval (e.g. 1, 2s, 3m, 4h, PT1H2M3S, ...)"
	hintPercentage   = "a non-negative integer followed by '%' (e.g. 0%, 50%, 200%, ...)"
)

// isTimeOrDuration reports whether text is a number with an optional time unit, or an ISO 8601 duration.
func isTimeOrDuration(text string) bool {
	if _, ok := edit.Seconds(text); ok {
		return true
	}
	_, ok := value.ReadDuration(text)
	return ok
}

// propertyCheck returns the validation rule for the property's type. ok is false if the type accepts any value.
func propertyCheck(p option.Property) (check edit.ValueRule, ok bool) {
	if p.Own != nil {
		return edit.ValueRule{Name: p.Name, Ok: func(v string) bool { return p.Expected(v) == "" }, Hint: p.Own.Expected()}, true
	}
	switch p.Type {
	case "boolean":
		return edit.ValueRule{Name: p.Name, Ok: value.IsBool, Hint: hintPropertyBool}, true
	case "duration", "timeout":
		if isFenceDelay(p.Name) {
			return edit.TimeRule(p.Name), true
		}
		return edit.ValueRule{Name: p.Name, Ok: isTimeOrDuration, Hint: hintDuration}, true
	case "integer", "score":
		return edit.ValueRule{Name: p.Name, Ok: edit.IsScore, Hint: hintPcmkInteger}, true
	case "nonnegative_integer":
		return edit.ValueRule{Name: p.Name, Ok: integerForm().MatchString, Hint: edit.HintNonNegative}, true
	case "percentage":
		return edit.ValueRule{Name: p.Name, Ok: percentForm().MatchString, Hint: hintPercentage}, true
	case "select":
		return edit.OneOf(p.Name, p.Values...), true
	}
	return edit.ValueRule{}, false
}

// Sets holds the cluster property sets of a CIB.
type Sets struct {
	Sets []nvset.Set `json:"nvsets"`
}

// Read returns the configured cluster properties, sorted by name. Like pcs, it reads only the first set.
func Read(doc *cib.Document, now time.Time) Sets {
	section := doc.Find("crm_config")
	if section == nil {
		return Sets{Sets: []nvset.Set{}}
	}
	sets := nvset.Read(section, cib.PropertySet, now)
	return Sets{Sets: sets[:min(len(sets), 1)]}
}

// Lines formats the properties as text. If all is true, it includes unset properties with their defaults. If names is
// not empty, it prints only those properties, whether or not they are set.
func (s Sets) Lines(all bool, names []string) []string {
	sets := s.Sets
	if len(sets) == 0 && (all || len(names) > 0) {
		sets = []nvset.Set{{}}
	}
	var lines []string
	for _, set := range sets {
		values := map[string]string{}
		if all || len(names) > 0 {
			for _, p := range option.Properties() {
				if p.Default = shownDefault(p); p.Default != "" {
					values[p.Name] = p.Default + " (default)"
				}
			}
		}
		for _, p := range set.Pairs {
			if other := option.Synonym(p.Name); slices.Contains(names, other) {
				values[other] = edit.QuoteFor(p.Value, "= ") + " (set as " + p.Name + ")"
			}
		}
		for _, p := range set.Pairs {
			values[p.Name] = edit.QuoteFor(p.Value, "= ")
		}
		lines = append(lines, propertyLines(set, filterProperties(values, names))...)
	}
	return lines
}

func filterProperties(values map[string]string, names []string) []string {
	var kept []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if len(names) == 0 || slices.Contains(names, name) {
			kept = append(kept, name+"="+values[name])
		}
	}
	return kept
}

func propertyLines(s nvset.Set, values []string) []string {
	head := "Cluster Properties:"
	if s.ID != "" {
		head += " " + s.ID
	}
	if len(s.Options) > 0 {
		head += " " + edit.NameValues(s.Options.Sorted())
	}
	lines := append([]string{head}, edit.Indent(values)...)
	if s.Rule != nil {
		lines = append(lines, edit.Indent(syntax.Lines(*s.Rule, false))...)
	}
	return lines
}

// Command returns the pcs command that sets the properties, or "" if there are none. It omits the cluster name and the
// properties that the cluster sets itself, because the command cannot set them.
func (s Sets) Command() string {
	fixed := map[string]bool{edit.ClusterNameProperty: true}
	for _, p := range option.Properties() {
		if p.Generated {
			fixed[p.Name] = true
		}
	}
	parts := []string{"pcs property set --force --"}
	if len(s.Sets) > 0 {
		for _, p := range s.Sets[0].Pairs {
			if !fixed[p.Name] {
				parts = append(parts, edit.ShellQuote(p.Name+"="+p.Value))
			}
		}
	}
	if len(parts) == 1 {
		return ""
	}
	return strings.Join(parts, " \\\n  ")
}

// CheckChanges validates the cluster properties that differ between two CIBs, with the same checks as "property
// set", and returns those properties. It checks only the main property set, because agents store their own data in the
// other sets.
func CheckChanges(before, after *cib.Document, skip func(name string) bool, o Options) (edit.Pairs, report.List) {
	values := func(doc *cib.Document) edit.Pairs {
		if set := cib.ByID(doc, cib.PropertySetID); set != nil {
			return edit.NvsetPairs(set)
		}
		return nil
	}
	changes := slices.DeleteFunc(nvset.Changes(values(before), values(after)), func(p edit.Pair) bool { return skip(p.Name) })
	if len(changes) == 0 {
		return nil, nil
	}
	return changes, Set(before.Copy(), changes, o)
}
