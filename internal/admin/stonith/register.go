package stonith

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Devices and levels that stonith_admin registers exist only in memory in Pacemaker's fencer. gpcs stores them in the CIB
// and marks them as registered, so that stonith_admin can never replace or delete what an administrator has configured.
const (
	registeredDescription = "Registered with stonith_admin"
	registeredLevelPrefix = "stonith_admin-"
)

func isRegistered(e *cib.Element) bool {
	return cib.IsFenceDevice(e) && cib.Value(e, "description") == registeredDescription
}

func isRegisteredLevel(e *cib.Element) bool {
	return strings.HasPrefix(cib.ID(e), registeredLevelPrefix)
}

// RegisterDevice adds a fence device, or replaces one that was registered earlier. The device is unmanaged, so the
// cluster fences with it but neither starts nor monitors it.
func RegisterDevice(doc *cib.Document, id, agent string, params edit.Pairs) report.List {
	if old := cib.FindResource(doc, id); old != nil {
		if !isRegistered(old) {
			return report.Fatalf("'%s' is a configured resource. Use 'pcs stonith update' to change a fence device", id)
		}
		old.Parent().RemoveChild(old)
	}
	ids := edit.NewIDs(doc)
	if out := ids.CheckNewID(id, "stonith name"); out.Failed() {
		return out
	}
	e := cib.NewElement("primitive", "id", id, "class", "stonith", "type", agent, "description", registeredDescription)
	doc.Section("resources").AddChild(e)
	ids.UpdateNvset(e, "instance_attributes", params)
	ids.UpdateNvset(e, "meta_attributes", edit.Pairs{{Name: "is-managed", Value: "false"}})
	return nil
}

// DeregisterDevice deletes a device that RegisterDevice has added. It does nothing if there is no such device.
// Fencing levels that name the device are kept and will fail. If the device were removed from a level, the level could
// report success for an incomplete fencing.
func DeregisterDevice(doc *cib.Document, id string) report.List {
	e := cib.FindResource(doc, id)
	switch {
	case e == nil:
		return nil
	case !isRegistered(e):
		return report.Fatalf("'%s' is a configured resource. Use 'pcs stonith disable' or 'pcs stonith delete'", id)
	case e.Parent().Tag != "resources" || isReferenced(doc, id):
		return report.Fatalf("the configuration refers to '%s'. Use 'pcs stonith delete'", id)
	}
	e.Parent().RemoveChild(e)
	return nil
}

// isReferenced reports whether a constraint, tag or ACL names a resource.
func isReferenced(doc *cib.Document, id string) bool {
	refers := func(e *cib.Element) bool {
		return slices.ContainsFunc([]string{"id", "rsc", "with-rsc", "first", "then", "reference"},
			func(name string) bool { return cib.Value(e, name) == id })
	}
	return slices.ContainsFunc([]string{"constraints", "tags", "acls"}, func(name string) bool {
		section := doc.Find(name)
		return section != nil && slices.ContainsFunc(section.FindElements(".//*"), refers)
	})
}

// ParseRegisteredTarget parses a level's target in the syntax of stonith_admin: NODE, @PATTERN or ATTRIBUTE=VALUE.
func ParseRegisteredTarget(text string) LevelTarget {
	if strings.Contains(text, "=") {
		return LevelTarget{"attrib", text}
	}
	if pattern, ok := strings.CutPrefix(text, "@"); ok {
		return LevelTarget{"regexp", pattern}
	}
	return LevelTarget{"node", text}
}

// RegisterLevel adds devices to a fencing level, and creates the level if necessary.
func RegisterLevel(doc *cib.Document, target LevelTarget, index int, devices []string) report.List {
	l := Level{Index: strconv.Itoa(index), Target: &target, Devices: devices}
	if len(findLevels(doc, l)) > 0 {
		return nil
	}
	l.ID = edit.NewIDs(doc).Unique(edit.SanitizeID(fmt.Sprintf("%s%s-%d", registeredLevelPrefix, target.Value, index)))
	if out := AddLevel(doc, l, LevelOverrides{UnknownNode: true, UnknownDevice: true}); out.Failed() {
		return out
	}
	return nil
}

// DeregisterLevel deletes a level that RegisterLevel has created. It does nothing if there is no such level.
func DeregisterLevel(doc *cib.Document, target LevelTarget, index int) report.List {
	l := Level{Index: strconv.Itoa(index), Target: &target}
	found := findLevels(doc, l)
	if slices.ContainsFunc(found, func(e *cib.Element) bool { return !isRegisteredLevel(e) }) {
		return report.Fatalf("%s is part of the cluster configuration and was not registered by stonith_admin. Use 'pcs stonith level delete'", l.text())
	}
	for _, e := range found {
		e.Parent().RemoveChild(e)
	}
	return nil
}
