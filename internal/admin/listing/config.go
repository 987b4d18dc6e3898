package listing

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/nvset"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/tag"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule"
)

// ConfigLines formats the configuration in the CIB as "pcs config" prints it after the node lists. Empty sections are
// omitted. If secrets is true, attributes whose values are stored outside the CIB are printed like any other, not
// listed under "Secret Attributes".
func ConfigLines(doc *cib.Document, secrets bool, now time.Time) []string {
	all, _ := ReadResources(doc, now)
	view := View{All: all, Secrets: secrets}
	var stonith []string
	for _, p := range all.Primitives {
		if p.IsStonith() {
			stonith = append(stonith, view.primitiveLines(p)...)
		}
	}
	tags, _ := tag.Read(doc, nil)
	var lines []string
	section := func(title string, body []string) {
		if len(body) == 0 {
			return
		}
		lines = append(lines, "")
		if title != "" {
			lines = append(lines, title+":")
			body = edit.Indent(body)
		}
		lines = append(lines, body...)
	}
	section("Resources", view.Text())
	section("Stonith Devices", stonith)
	section("Fencing Levels", fencingLevelLines(doc))
	section("", constraint.ReadConstraints(doc, now).WithoutExpired().Lines(true))
	section("Alerts", alert.Read(doc, now).Lines())
	section("Resources Defaults", view.defaultLines(doc, "rsc_defaults", now))
	section("Operations Defaults", view.defaultLines(doc, "op_defaults", now))
	section("", property.Read(doc, now).Lines(false, nil))
	section("Tags", tags.Lines())
	return lines
}

func (v View) defaultLines(doc *cib.Document, section string, now time.Time) []string {
	e := doc.Find(section)
	if e == nil {
		return nil
	}
	sets := nvset.Read(e, "meta_attributes", now)
	return v.setLines(edit.Filter(sets, func(s *nvset.Set) bool { return s.Rule == nil || s.Rule.Effect != rule.Expired }), "Meta Attrs")
}

// fencingLevelLines formats the fencing levels grouped by target: node names first, then name patterns, then node
// attributes. Targets of the same kind are in CIB order.
func fencingLevelLines(doc *cib.Document) []string {
	section := doc.Find("fencing-topology")
	if section == nil {
		return nil
	}
	var order [3][]string
	levels := map[string][]string{}
	for _, l := range section.SelectElements("fencing-level") {
		kind, target := levelTarget(l)
		if levels[target] == nil {
			order[kind] = append(order[kind], target)
		}
		levels[target] = append(levels[target], fmt.Sprintf("Level %s: %s", l.SelectAttrValue("index", ""),
			strings.ReplaceAll(l.SelectAttrValue("devices", ""), ",", " ")))
	}
	var lines []string
	for _, targets := range order {
		for _, target := range targets {
			lines = append(append(lines, target), edit.Indent(levels[target])...)
		}
	}
	return lines
}

func levelTarget(l *cib.Element) (kind int, text string) {
	switch {
	case l.SelectAttr("target") != nil:
		return 0, "Target (node): " + l.SelectAttrValue("target", "")
	case l.SelectAttr("target-pattern") != nil:
		return 1, "Target (regexp): " + l.SelectAttrValue("target-pattern", "")
	}
	return 2, "Target (attribute): " + l.SelectAttrValue("target-attribute", "") + "=" + l.SelectAttrValue("target-value", "")
}

// ClusterNameIn returns the cluster-name property of the CIB, or "" if it is not set.
func ClusterNameIn(doc *cib.Document) string {
	section := doc.Find("crm_config")
	if section == nil {
		return ""
	}
	name, _ := edit.NvsetValue(section, cib.PropertySet, edit.ClusterNameProperty)
	return name
}
