package defaults

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/shell"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/upgrade"
)

// Section is the name of a CIB section that holds default values.
type Section string

// The CIB sections for resource defaults and operation defaults.
const (
	Resources  Section = "rsc_defaults"
	Operations Section = "op_defaults"
)

// Defaults holds the attribute sets of a defaults section.
type Defaults struct {
	Instance []nvset.Set `json:"instance_attributes"`
	Meta     []nvset.Set `json:"meta_attributes"`
}

// Read returns the attribute sets of a defaults section. Sets with an expired rule are included only if expired
// is true.
func Read(doc *cib.Document, of Section, expired bool, now time.Time) Defaults {
	d := Defaults{[]nvset.Set{}, []nvset.Set{}}
	section := doc.Find(string(of))
	if section == nil {
		return d
	}
	keep := func(sets []nvset.Set) []nvset.Set {
		kept := []nvset.Set{}
		for _, s := range sets {
			if expired || s.Rule == nil || s.Rule.Effect != rule.Expired {
				kept = append(kept, s)
			}
		}
		return kept
	}
	d.Instance = keep(nvset.Read(section, "instance_attributes", now))
	d.Meta = keep(nvset.Read(section, "meta_attributes", now))
	return d
}

// WithoutEffects marks the rules of all sets as not evaluated. It modifies the rules in place and returns d.
func (d Defaults) WithoutEffects() Defaults {
	for _, sets := range [][]nvset.Set{d.Instance, d.Meta} {
		for i := range sets {
			if sets[i].Rule != nil {
				sets[i].Rule.Effect = rule.Unknown
			}
		}
	}
	return d
}

// Lines formats the sets as text.
func (d Defaults) Lines(withIDs bool) []string {
	var lines []string
	for _, kind := range []struct {
		title string
		sets  []nvset.Set
	}{{"Meta Attrs", d.Meta}, {"Attributes", d.Instance}} {
		for _, set := range kind.sets {
			lines = append(lines, setLines(set, kind.title, withIDs)...)
		}
	}
	return lines
}

// Commands returns the commands that recreate the sets, and a warning for each set that no command can create.
func (d Defaults) Commands(of Section) (commands []string, warnings report.List) {
	commandGroup := "resource defaults"
	if of == Operations {
		commandGroup = "resource op defaults"
	}
	for _, s := range d.Meta {
		if s.Rule != nil && !s.Rule.Expressible() {
			warnings = append(warnings, report.NewWarning("RULE_NOT_EXPRESSIBLE", fmt.Sprintf(
				"The rule of set '%s' has a value that the rule syntax cannot express. The set is omitted.", s.ID)))
			continue
		}
		options := append(edit.Pairs{{Name: "id", Value: s.ID}}, s.Options...)
		parts := []string{"pcs -- " + commandGroup + " set create " + strings.Join(edit.ShellPairs(options), " ")}
		if pairs := nvset.FirstPairs([]nvset.Set{s}); len(pairs) > 0 {
			parts = append(parts, "  meta "+strings.Join(edit.ShellPairs(pairs), " "))
		}
		if s.Rule != nil {
			parts = append(parts, "  rule "+edit.ShellQuote(s.Rule.Text))
		}
		commands = append(commands, shell.JoinContinued(parts...))
	}
	return commands, warnings
}

// overridden returns the warning that a resource's own values take precedence over defaults.
func overridden() report.Report {
	return report.NewWarning("DEFAULTS_CAN_BE_OVERRIDDEN", "Defaults do not apply to resources which override them with their own defined values")
}

// checkDefaults warns about meta attributes in resource defaults that have no effect. It can only check them if
// forResources is true, which means that the set's rule selects resources by agent. Otherwise it warns that the
// attributes were not validated. In operation defaults, it rejects an invalid failure-threshold.
func checkDefaults(doc *cib.Document, of Section, meta edit.Pairs, forResources bool) report.List {
	if of != Resources {
		return resource.CheckFailureThreshold(meta)
	}
	switch out := resource.CheckMetaValues(doc, meta); {
	case len(meta) == 0 || out.Failed():
		return out
	case forResources:
		return append(out, resource.UnknownMeta("Resource / stonith", resource.MetaWithEffect(true), meta)...)
	default:
		return append(out, resource.MetaNotChecked(cib.ResourceTags...))
	}
}

// Create creates a set of default values. If rule is not empty, the set applies only if the rule matches.
func Create(doc *cib.Document, of Section, options, meta edit.Pairs, rule string, force bool) report.List {
	var out report.List
	if rule != "" {
		out = append(out, upgrade.EnsureSchemaNew(doc, 3, 9)...)
	}
	ids := edit.NewIDs(doc)
	out = append(out, edit.CheckNames("", options, []string{"id", "score"}, report.Force, force)...)
	id, hasID := options.Get("id")
	if hasID {
		out = append(out, ids.CheckNewID(id, "id")...)
	}
	if score, given := options.Get("score"); given && !edit.IsScore(score) {
		out = append(out, report.NewError("INVALID_SCORE", fmt.Sprintf("invalid score '%s', use integer or INFINITY or -INFINITY", score)).
			With(report.Payload{"score": score}))
	}
	var node *syntax.Node
	used := map[string]bool{}
	if rule != "" {
		var bad report.List
		if node, bad = syntax.Parse(rule); bad == nil {
			bad = syntax.CheckParsed(node, syntax.Allowed{Attributes: of == Operations, Resource: true, Op: of == Operations})
			syntax.UsedKinds(node, used)
		}
		out = append(out, bad...)
	}
	out = append(out, checkDefaults(doc, of, meta, used[syntax.NodeResource])...)
	if out.Failed() {
		return out
	}
	section := doc.Section(string(of))
	if !hasID {
		id = ids.Unique(string(of) + "-meta_attributes")
	}
	set := cib.NewElement("meta_attributes", "id", id)
	for _, p := range options.Without("id") {
		set.CreateAttr(p.Name, p.Value)
	}
	section.AddChild(set)
	if node != nil {
		syntax.Write(ids, set, ids.ChildID(set, "rule"), node, nil)
	}
	for _, p := range meta {
		if p.Value != "" {
			ids.AddNvpair(set, p)
		}
	}
	return append(out, overridden())
}

// Delete removes the sets with the given IDs from a defaults section.
func Delete(doc *cib.Document, of Section, ids []string) report.List {
	var out report.List
	var found []*cib.Element
	for _, id := range ids {
		if set := defaultsSet(doc, of, id); set != nil {
			found = append(found, set)
		} else {
			out = append(out, noSuchSet(doc, of, id))
		}
	}
	if !out.Failed() {
		for _, set := range found {
			if parent := set.Parent(); parent != nil { // nil if the ID was given twice
				parent.RemoveChild(set)
			}
		}
	}
	return out
}

// noSuchSet returns the error for an ID that does not name a set in the defaults section. The message distinguishes an
// unknown ID from the ID of another element.
func noSuchSet(doc *cib.Document, of Section, id string) report.Report {
	switch e := cib.ByID(doc, id); {
	case e == nil:
		return report.NewError("ID_NOT_FOUND", fmt.Sprintf("options set '%s' does not exist", id)).With(report.Payload{"id": id})
	case cib.IsTag(e, "meta_attributes", "instance_attributes"):
		return report.NewError("OBJECT_WITH_ID_IN_UNEXPECTED_CONTEXT", fmt.Sprintf("%s '%s' exists but does not belong to '%s'", e.Tag, id, of))
	}
	return report.NewError("ID_BELONGS_TO_UNEXPECTED_TYPE", fmt.Sprintf("'%s' is not an options set", id))
}

func defaultsSet(doc *cib.Document, of Section, id string) *cib.Element {
	if section := doc.Find(string(of)); section != nil {
		for _, set := range section.ChildElements() {
			if cib.ID(set) == id {
				return set
			}
		}
	}
	return nil
}

// UpdateSet changes values of a set; an empty value removes one.
func UpdateSet(doc *cib.Document, of Section, id string, meta edit.Pairs) report.List {
	set := defaultsSet(doc, of, id)
	if set == nil {
		return report.List{noSuchSet(doc, of, id)}
	}
	out := checkDefaults(doc, of, meta, isForResources(set))
	ids := edit.NewIDs(doc)
	for _, p := range meta {
		ids.SetNvpair(set, p)
	}
	return append(out, overridden())
}

// Update changes values in the section's only set, which it creates if necessary. It returns an error if the
// section has several sets.
func Update(doc *cib.Document, of Section, meta edit.Pairs) report.List {
	if len(meta) == 0 {
		return nil
	}
	section := doc.Find(string(of))
	if section == nil || section.SelectElement("meta_attributes") == nil {
		if !edit.AnyValue(meta) {
			return report.List{overridden()}
		}
		section = doc.Section(string(of))
		section.AddChild(cib.NewElement("meta_attributes", "id", edit.NewIDs(doc).Unique(string(of)+"-meta_attributes")))
	}
	sets := section.SelectElements("meta_attributes")
	if len(sets) > 1 {
		command := "resource defaults"
		if of == Operations {
			command = "resource op defaults"
		}
		return report.List{report.NewError("CIB_NVSET_AMBIGUOUS_PROVIDE_NVSET_ID", fmt.Sprintf(
			"Several options sets exist, please use the 'pcs %s set update' command and specify an option set ID", command))}
	}
	ids := edit.NewIDs(doc)
	for _, p := range meta {
		ids.SetNvpair(sets[0], p)
	}
	return append(report.List{overridden()}, checkDefaults(doc, of, meta, isForResources(sets[0]))...)
}

// isForResources reports whether the set has a rule that selects resources by agent.
func isForResources(set *cib.Element) bool {
	rule := set.SelectElement("rule")
	return rule != nil && len(rule.FindElements(".//rsc_expression")) > 0
}

func setLines(s nvset.Set, title string, withIDs bool) []string {
	head := title
	if s.Rule != nil {
		head += syntax.EffectLabels[s.Rule.Effect]
	}
	head += ": " + s.ID
	if len(s.Options) > 0 {
		head += " " + edit.NameValues(s.Options.Sorted())
	}
	var body []string
	for _, nv := range s.Pairs {
		body = append(body, edit.NameValues(edit.Pairs{{Name: nv.Name, Value: nv.Value}})+edit.IDSuffix(nv.ID, withIDs))
	}
	if s.Rule != nil {
		body = append(body, syntax.Lines(*s.Rule, withIDs)...)
	}
	return append([]string{head}, edit.Indent(body)...)
}
