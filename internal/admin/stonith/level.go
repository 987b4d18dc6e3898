package stonith

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/shell"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// LevelTarget selects the nodes to which a fencing level applies: by name, by name pattern or by node attribute.
type LevelTarget struct {
	Kind  string // "node", "regexp", "attrib"
	Value string // a name, a pattern, or name=value
}

// attribute splits the value of an "attrib" target into the attribute name and value.
func (t LevelTarget) attribute() (name, value string) {
	name, value, _ = strings.Cut(t.Value, "=")
	return name, value
}

// set writes the target into a fencing level.
func (t LevelTarget) set(e *cib.Element) {
	switch t.Kind {
	case "regexp":
		e.CreateAttr("target-pattern", t.Value)
	case "attrib":
		name, value := t.attribute()
		e.CreateAttr("target-attribute", name)
		e.CreateAttr("target-value", value)
	default:
		e.CreateAttr("target", t.Value)
	}
}

// LevelTargetOf returns the target of a fencing-level element.
func LevelTargetOf(e *cib.Element) LevelTarget {
	switch {
	case e.SelectAttr("target-pattern") != nil:
		return LevelTarget{"regexp", e.SelectAttrValue("target-pattern", "")}
	case e.SelectAttr("target-attribute") != nil:
		return LevelTarget{"attrib", e.SelectAttrValue("target-attribute", "") + "=" + e.SelectAttrValue("target-value", "")}
	}
	return LevelTarget{"node", e.SelectAttrValue("target", "")}
}

// Level describes a fencing level. It also serves as a filter, in which empty fields match any level.
type Level struct {
	ID      string
	Index   string
	Target  *LevelTarget
	Devices []string
}

// text describes a level in messages.
func (l Level) text() string {
	text := "Fencing level"
	if l.Target != nil {
		text += " for '" + l.Target.Value + "'"
	}
	if l.Index != "" {
		text += " at level '" + l.Index + "'"
	}
	if len(l.Devices) > 0 {
		text += " with device(s) " + report.Quote(slices.Sorted(slices.Values(l.Devices)))
	}
	return text
}

var levelForm = lazyregexp.Of(`^0*[1-9]$`)

// LevelOverrides selects which validation errors of a new fencing level become warnings.
type LevelOverrides struct{ UnknownNode, UnknownDevice bool }

// AddLevel creates a fencing level.
func AddLevel(doc *cib.Document, l Level, allow LevelOverrides) report.List {
	var out report.List
	ids := edit.NewIDs(doc)
	if l.ID != "" {
		out = append(out, ids.CheckNewID(l.ID, "fencing level id")...)
	}
	if !levelForm().MatchString(l.Index) {
		out = append(out, edit.InvalidValue("level", l.Index, "1..9", report.Never, false))
	}
	if l.Target.Kind == "node" && !resource.NodeExists(doc, l.Target.Value) {
		out = append(out, edit.NodeNotFound(l.Target.Value, report.Force, allow.UnknownNode))
	}
	var missing []string
	for _, d := range l.Devices {
		e := cib.FindResource(doc, d)
		switch bad := edit.CheckID(d, "device id"); {
		case e != nil && !cib.IsFenceDevice(e):
			return report.Fatalf("This command does not accept resources.")
		case bad != nil:
			out = append(out, bad...)
		case e == nil:
			missing = append(missing, d)
		}
	}
	if missing != nil {
		out = append(out, report.NewOverridable("STONITH_RESOURCES_DO_NOT_EXIST",
			fmt.Sprintf("Stonith resource(s) %s do not exist", report.Quote(slices.Sorted(slices.Values(missing)))), report.Force, allow.UnknownDevice).
			With(report.Payload{"stonith_ids": missing}))
	}
	if !out.Failed() && len(findLevels(doc, l)) > 0 {
		out = append(out, report.NewError("CIB_FENCING_LEVEL_ALREADY_EXISTS", l.text()+" already exists"))
	}
	if out.Failed() {
		return out
	}
	if l.ID == "" {
		name := l.Target.Value
		if l.Target.Kind == "attrib" {
			name, _ = l.Target.attribute()
		}
		l.ID = ids.Unique(edit.SanitizeID("fl-" + name + "-" + l.Index))
	}
	e := cib.NewElement("fencing-level", "index", l.Index, "devices", strings.Join(l.Devices, ","), "id", l.ID)
	l.Target.set(e)
	doc.Section("fencing-topology").AddChild(e)
	return out
}

// levels returns the fencing-level elements of the CIB.
func levels(doc *cib.Document) []*cib.Element {
	section := doc.Find("fencing-topology")
	if section == nil {
		return nil
	}
	return section.SelectElements("fencing-level")
}

// findLevels returns the fencing levels that match the filter l.
func findLevels(doc *cib.Document, l Level) []*cib.Element {
	var found []*cib.Element
	for _, e := range levels(doc) {
		if l.Index != "" && !sameIndex(e.SelectAttrValue("index", ""), l.Index) ||
			l.Target != nil && LevelTargetOf(e) != *l.Target ||
			len(l.Devices) > 0 && e.SelectAttrValue("devices", "") != strings.Join(l.Devices, ",") {
			continue
		}
		found = append(found, e)
	}
	return found
}

// sameIndex reports whether two level indexes are equal apart from leading zeros.
func sameIndex(a, b string) bool { return strings.TrimLeft(a, "0") == strings.TrimLeft(b, "0") }

// DeleteLevels removes the fencing levels that match the filter l.
func DeleteLevels(doc *cib.Document, l Level) report.List {
	var out report.List
	for _, d := range l.Devices {
		out = append(out, edit.CheckID(d, "stonith id")...)
	}
	if out.Failed() {
		return out
	}
	found := findLevels(doc, l)
	if len(found) == 0 && (l.Index != "" || l.Target != nil || len(l.Devices) > 0) {
		return report.List{report.NewError("CIB_FENCING_LEVEL_DOES_NOT_EXIST", l.text()+" does not exist")}
	}
	for _, e := range found {
		e.Parent().RemoveChild(e)
	}
	return nil
}

// ClearLevels removes fencing levels as pcs 0.9 did, where one argument could be a target or a device list. It
// removes the levels for target and the levels with exactly the comma-separated devices.
func ClearLevels(doc *cib.Document, target LevelTarget, devices string) report.List {
	found := findLevels(doc, Level{Target: &target})
	for _, e := range findLevels(doc, Level{Devices: strings.Split(devices, ",")}) {
		if !slices.Contains(found, e) {
			found = append(found, e)
		}
	}
	if len(found) == 0 {
		return report.List{report.NewWarning("CIB_FENCING_LEVEL_DOES_NOT_EXIST",
			fmt.Sprintf("There is no fencing level with the target '%[1]s' or the device(s) '%[1]s', so nothing was changed", devices))}
	}
	for _, e := range found {
		e.Parent().RemoveChild(e)
	}
	return nil
}

// VerifyLevels returns errors for the devices and nodes that fencing levels refer to but that do not exist.
func VerifyLevels(doc *cib.Document) report.List {
	var devices, nodes []string
	for _, e := range levels(doc) {
		for _, d := range strings.Split(e.SelectAttrValue("devices", ""), ",") {
			if !cib.IsFenceDevice(cib.FindResource(doc, d)) {
				devices = append(devices, d)
			}
		}
		if t := LevelTargetOf(e); t.Kind == "node" && !resource.NodeExists(doc, t.Value) && !slices.Contains(nodes, t.Value) {
			nodes = append(nodes, t.Value)
		}
	}
	var out report.List
	if devices != nil {
		out = append(out, report.NewError("STONITH_RESOURCES_DO_NOT_EXIST", fmt.Sprintf("Stonith resource(s) %s do not exist", edit.QuoteSorted(devices))))
	}
	for _, n := range nodes {
		out = append(out, edit.NodeNotFound(n, report.Never, false))
	}
	return out
}

// Levels holds the fencing levels in the export format of pcs, grouped by target type.
type Levels struct {
	Node      []nodeLevel      `json:"target_node"`
	Regex     []regexLevel     `json:"target_regex"`
	Attribute []attributeLevel `json:"target_attribute"`
}

type nodeLevel struct {
	ID      string   `json:"id"`
	Target  string   `json:"target"`
	Index   int      `json:"index"`
	Devices []string `json:"devices"`
}

type regexLevel struct {
	ID      string   `json:"id"`
	Target  string   `json:"target_pattern"`
	Index   int      `json:"index"`
	Devices []string `json:"devices"`
}

type attributeLevel struct {
	ID      string   `json:"id"`
	Name    string   `json:"target_attribute"`
	Value   string   `json:"target_value"`
	Index   int      `json:"index"`
	Devices []string `json:"devices"`
}

// ReadLevels returns the fencing levels in the CIB.
func ReadLevels(doc *cib.Document) Levels {
	l := Levels{[]nodeLevel{}, []regexLevel{}, []attributeLevel{}}
	for _, e := range levels(doc) {
		index, _ := strconv.Atoi(e.SelectAttrValue("index", ""))
		devices := strings.Split(e.SelectAttrValue("devices", ""), ",")
		switch t := LevelTargetOf(e); t.Kind {
		case "regexp":
			l.Regex = append(l.Regex, regexLevel{cib.ID(e), t.Value, index, devices})
		case "attrib":
			name, value := t.attribute()
			l.Attribute = append(l.Attribute, attributeLevel{cib.ID(e), name, value, index, devices})
		default:
			l.Node = append(l.Node, nodeLevel{cib.ID(e), t.Value, index, devices})
		}
	}
	return l
}

// Commands returns the pcs commands that recreate the levels.
func (l Levels) Commands() []string {
	var commands []string
	add := func(id, target string, index int, devices []string) {
		commands = append(commands, fmt.Sprintf("pcs stonith level add --force -- %d %s %s id=%s",
			index, shellQuoteTarget(target), strings.Join(shell.QuoteAll(devices), " "), edit.ShellQuote(id)))
	}
	for _, n := range l.Node {
		add(n.ID, n.Target, n.Index, n.Devices)
	}
	for _, r := range l.Regex {
		add(r.ID, "regexp%"+r.Target, r.Index, r.Devices)
	}
	for _, a := range l.Attribute {
		add(a.ID, "attrib%"+a.Name+"="+a.Value, a.Index, a.Devices)
	}
	return commands
}

// shellQuoteTarget quotes a target for use as a shell argument.
func shellQuoteTarget(target string) string {
	kind, value, found := strings.Cut(target, "%")
	if !found {
		return edit.ShellQuote(target)
	}
	if kind == "regexp" && regexp.MustCompile(`^[\w.*+-]+$`).MatchString(value) {
		return target
	}
	return edit.ShellQuote(target)
}
