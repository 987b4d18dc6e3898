package stonith

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/fence"
)

// ScsiDevices holds the arguments of update-scsi-devices. Either Set replaces the fence device's list of disks, or Add
// and Remove modify it.
type ScsiDevices struct{ Set, Add, Remove []string }

// UpdateScsiDevices changes the disks of a fence device.
func UpdateScsiDevices(doc *cib.Document, id string, c ScsiDevices) report.List {
	e, out := edit.LookUp(doc, id, "primitive")
	if e == nil {
		return out
	}
	if agent := e.SelectAttrValue("type", ""); !cib.IsFenceDevice(e) || !slices.Contains(fence.SCSIAgents, agent) {
		return report.List{report.NewError("STONITH_RESTARTLESS_UPDATE_UNSUPPORTED_AGENT", fmt.Sprintf(
			"Resource '%s' is not a stonith resource or its type '%s' is not supported for devices update, supported types: %s",
			id, agent, report.Quote(fence.SCSIAgents)))}
	}
	_, given := edit.NvsetValue(e, "instance_attributes", "devices")
	if !given {
		return report.List{report.NewError("STONITH_RESTARTLESS_UPDATE_UNABLE_TO_PERFORM", fmt.Sprintf(
			"Unable to perform restartless update of scsi devices: no devices option configured for stonith device '%s'", id))}
	}
	current := ScsiDisks(doc, id)
	if c.Set == nil {
		if out = c.check(id, current); out.Failed() {
			return out
		}
		current = slices.DeleteFunc(current, func(d string) bool { return slices.Contains(c.Remove, d) })
		c.Set = append(current, c.Add...)
	}
	devices := slices.Compact(slices.Sorted(slices.Values(c.Set)))
	edit.NewIDs(doc).UpdateNvset(e, "instance_attributes", edit.Pairs{{Name: "devices", Value: strings.Join(devices, ",")}})
	return nil
}

// ScsiDisks returns the disks of a SCSI fence device, which must exist.
func ScsiDisks(doc *cib.Document, id string) []string {
	list, _ := edit.NvsetValue(cib.FindResource(doc, id), "instance_attributes", fence.DisksParameter)
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// check returns errors for the disks that cannot be added to or removed from the current list.
func (c ScsiDevices) check(id string, current []string) report.List {
	var out report.List
	addError := func(code, text string, devices []string) {
		if len(devices) > 0 {
			out = append(out, report.NewError(code, fmt.Sprintf(text, report.Plural(len(devices), "device"), edit.QuoteSorted(devices))))
		}
	}
	in := func(list []string) func(string) bool {
		return func(d string) bool { return slices.Contains(list, d) }
	}
	notIn := func(list []string) func(string) bool {
		return func(d string) bool { return !slices.Contains(list, d) }
	}
	addError("ADD_REMOVE_CANNOT_ADD_ITEMS_ALREADY_IN_THE_CONTAINER", "Cannot add %s %s, already present in stonith resource '"+id+"'",
		slices.DeleteFunc(slices.Clone(c.Add), notIn(current)))
	addError("ADD_REMOVE_CANNOT_REMOVE_ITEMS_NOT_IN_THE_CONTAINER", "Cannot remove %s %s, not present in stonith resource '"+id+"'",
		slices.DeleteFunc(slices.Clone(c.Remove), in(current)))
	addError("ADD_REMOVE_CANNOT_ADD_AND_REMOVE_ITEMS_AT_THE_SAME_TIME", "%s cannot be added and removed at the same time: %s",
		slices.DeleteFunc(slices.Clone(c.Add), notIn(c.Remove)))
	left := slices.DeleteFunc(slices.Clone(current), in(c.Remove))
	if len(left)+len(c.Add) == 0 {
		out = append(out, report.NewError("ADD_REMOVE_CANNOT_REMOVE_ALL_ITEMS_FROM_THE_CONTAINER", fmt.Sprintf(
			"Cannot remove all devices from stonith resource '%s'", id)))
	}
	return out
}
