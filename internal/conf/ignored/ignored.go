package ignored

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/conf"
)

// Finding is an option that is set in the configuration but has no effect in gpcs.
type Finding struct {
	Kind, Name string
	Why        string // reason, without a final period
	// Usual is true if tools commonly write this value by default. Setting such a value explicitly causes a warning,
	// but finding it in an existing configuration does not.
	Usual bool
}

// String describes the finding, without a final period.
func (f Finding) String() string {
	return fmt.Sprintf("%s '%s' has no effect: %s", f.Kind, f.Name, f.Why)
}

// Of returns the finding for an ignored option. It returns nil if the option has an effect or is unknown.
func Of(kind, name, value string) *Finding {
	for _, o := range ignoredOptions {
		stem, many := strings.CutSuffix(o.name, "*")
		if o.kind == kind && (o.name == name || many && strings.HasPrefix(name, stem)) {
			return &Finding{kind, name, o.why, slices.Contains(o.usual, "*") || slices.Contains(o.usual, value)}
		}
	}
	return nil
}

// All returns every option that has no effect. A name that ends in "*" stands for all names with that prefix.
func All() (out []Finding) {
	for _, o := range ignoredOptions {
		out = append(out, Finding{Kind: o.kind, Name: o.name, Why: o.why})
	}
	return out
}

// InCIB returns the cluster properties and other options in a CIB that have no effect.
func InCIB(doc *cib.Document) (out []Finding) {
	if section := doc.Find("crm_config"); section != nil {
		out = InElement(section)
	}
	for _, name := range option.Overridden(doc) {
		out = append(out, Finding{Kind: Property, Name: name,
			Why: fmt.Sprintf("its newer name '%s' is set to a different value, and takes precedence", option.Synonym(name))})
	}
	var walk func(e *cib.Element)
	walk = func(e *cib.Element) {
		switch {
		case e.Tag == "nvpair" && cib.IsTag(e.Parent(), cib.MetaAttributes) && cib.RemovedInSchema4(e):
			out = add(out, Meta, cib.Name(e), cib.PairValue(e))
		case e.Tag == "lifetime" && !cib.IsTag(e.Parent(), "rsc_location"):
			out = add(out, Constraint, "lifetime", "")
		case e.Tag == "date_spec" && e.SelectAttr("moon") != nil:
			out = add(out, Date, "moon", "")
		}
		for _, t := range e.Child {
			if child, ok := t.(*cib.Element); ok {
				walk(child)
			}
		}
	}
	if configuration := doc.FindConfiguration(); configuration != nil {
		walk(configuration)
	}
	return out
}

// InElement returns the ignored cluster properties in part of a CIB or in a patch. It skips instance attributes, meta
// attributes and utilization, which are not cluster properties.
func InElement(e *cib.Element) []Finding {
	var out []Finding
	if e.Tag == "nvpair" {
		out = add(out, Property, cib.Name(e), cib.PairValue(e))
	}
	for _, inner := range e.ChildElements() {
		if inner.Tag == "instance_attributes" || inner.Tag == "meta_attributes" || inner.Tag == "utilization" {
			continue
		}
		for _, f := range InElement(inner) {
			if !slices.ContainsFunc(out, func(o Finding) bool { return o.Name == f.Name }) {
				out = append(out, f)
			}
		}
	}
	return out
}

// InConf returns the options in corosync.conf that have no effect.
func InConf(c *conf.Corosync) []Finding {
	var out []Finding
	for _, o := range c.SectionOptions() {
		if kind := map[string]string{"totem": Totem, "interface": Link, "logging": Logging}[o.Section]; kind != "" {
			out = add(out, kind, o.Name, o.Value)
		}
	}
	return out
}

func add(out []Finding, kind, name, value string) []Finding {
	f := Of(kind, name, value)
	if f == nil || slices.ContainsFunc(out, func(o Finding) bool { return o.Kind == kind && o.Name == name }) {
		return out
	}
	return append(out, *f)
}

// Unusual returns the findings in list that are not marked Usual.
func Unusual(list []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(list), func(f Finding) bool { return f.Usual })
}

// Added returns the findings in after that are not in before.
func Added(before, after []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(after), func(f Finding) bool { return slices.Contains(before, f) })
}

// Summary returns a one-line status warning that names the findings, or "" if there are none.
func Summary(list []Finding) string {
	if len(list) == 0 {
		return ""
	}
	var names []string
	for _, f := range list {
		names = append(names, f.Name)
	}
	return fmt.Sprintf("Options that have no effect are set: '%s'. Run 'pcs cluster verify' for details", strings.Join(names, "', '"))
}

// Introduced returns the findings that a change of corosync.conf has introduced. before is the previous content, and is
// empty for a new file.
func Introduced(before []byte, after *conf.Corosync) []Finding {
	found := InConf(after)
	if old, err := conf.ParseCorosync(before); err == nil && len(before) > 0 {
		found = Added(InConf(old), found)
	}
	// pcs generates the logging section, so its default values do not come from the user.
	return slices.DeleteFunc(found, func(f Finding) bool { return f.Usual && f.Kind == Logging })
}

// Warnings converts findings to warning reports.
func Warnings(list []Finding) report.List {
	var out report.List
	for _, f := range list {
		out = append(out, report.NewWarning("OPTION_HAS_NO_EFFECT", f.String()))
	}
	return out
}
