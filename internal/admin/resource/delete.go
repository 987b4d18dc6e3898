package resource

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/fence"
)

// findForDelete returns the resources to delete. "pcs stonith" can delete only fence devices, and "pcs resource" only
// other resources.
func findForDelete(doc *cib.Document, ids []string, d Deletion) ([]*cib.Element, report.List) {
	var found []*cib.Element
	var missing, other []string
	for _, id := range ids {
		e := cib.FindResource(doc, id)
		switch {
		case e == nil:
			missing = append(missing, id)
		case cib.IsFenceDevice(e) != d.Stonith:
			other = append(other, id)
		default:
			found = append(found, e)
		}
	}
	noun, command := "resource", "stonith"
	if d.Stonith {
		noun, command = "stonith resource", "resource"
	}
	switch {
	case missing != nil:
		return nil, append(missingResourceHints(missing, d), report.Stop("NOT_FOUND",
			fmt.Sprintf("Unable to find %s: %s", report.Plural(len(missing), noun), report.Quote(missing))))
	case other != nil:
		kind := "stonith resource"
		if d.Stonith {
			kind = "resource"
		}
		return nil, report.List{report.Stop("COMMAND_ARGUMENT_TYPE_MISMATCH", fmt.Sprintf(
			"This command cannot remove %s: %s. Use 'pcs %s remove' instead.", report.Plural(len(other), kind), report.Quote(other), command))}
	}
	return found, nil
}

// missingResourceHints returns an info report for each missing resource if the cluster is live. pcs 0.12 prints only
// the error. pcs 0.11 printed "does not exist", and Ansible playbooks match that phrase to treat the deletion as done.
func missingResourceHints(missing []string, d Deletion) report.List {
	if d.Offline {
		return nil
	}
	commandGroup := "resource"
	if d.Stonith {
		commandGroup = "stonith"
	}
	var out report.List
	for _, id := range missing {
		out = append(out, report.NewInfo("NOT_FOUND", fmt.Sprintf("'%s' does not exist. Run 'pcs %s' to list the configured resources", id, commandGroup)))
	}
	return out
}

// Deletion holds the options for deleting resources.
type Deletion struct {
	Stonith bool // the request comes from "pcs stonith"
	Offline bool // the CIB is a file, so the state of the resources is unknown
	Force   bool
}

// Delete deletes resources and the elements that depend on them.
func Delete(doc *cib.Document, ids []string, d Deletion) report.List {
	found, out := findForDelete(doc, ids, d)
	if out.Failed() {
		return out
	}
	if d.Stonith {
		if out = checkFencingRemains(doc, ids, d.Force); out.Failed() {
			return out
		}
	}
	r := edit.NewRemoval(doc, found)
	if d.Offline && !d.Stonith {
		out = append(out, NotStoppedWarning(r)...)
	}
	out = append(out, r.Dependents()...)
	r.Apply()
	return out
}

// PrimitivesOf returns the IDs of the primitives that deleting the given resources would remove.
func PrimitivesOf(doc *cib.Document, ids []string) ([]string, report.List) {
	found, out := findForDelete(doc, ids, Deletion{})
	if out.Failed() {
		return nil, out
	}
	var going []string
	for _, e := range edit.NewRemoval(doc, found).Sorted(func(e *cib.Element) bool { return e.Tag == "primitive" }) {
		going = append(going, cib.ID(e))
	}
	return going, out
}

// checkFencingRemains returns a forceable error if the devices in without are the last enabled fence devices. It
// returns nil if fencing is disabled or watchdog fencing is in use.
func checkFencingRemains(doc *cib.Document, without []string, force bool) report.List {
	if !FencingEnabled(doc) || fence.ByWatchdogs(doc, 0) {
		return nil
	}
	enabled := func(e *cib.Element) bool {
		role, _ := edit.NvsetValue(e, "meta_attributes", "target-role")
		return cib.IsFenceDevice(e) && !strings.EqualFold(role, "Stopped")
	}
	had := false
	for _, e := range cib.Resources(doc) {
		if !enabled(e) {
			continue
		}
		if !slices.Contains(without, cib.ID(e)) {
			return nil
		}
		had = true
	}
	if !had {
		return nil
	}
	return report.List{report.NewOverridable("NO_STONITH_MEANS_WOULD_BE_LEFT", "Requested action leaves the cluster with no enabled means to "+
		"fence nodes, resulting in the cluster not being able to recover from certain failure conditions", report.Force, force)}
}

// NotStoppedWarning warns that resources are not stopped before deletion because the cluster is not live.
func NotStoppedWarning(r *edit.Removal) report.List {
	var ids []string
	for _, e := range r.Sorted(cib.IsResource) {
		ids = append(ids, cib.ID(e))
	}
	return report.List{
		report.NewWarning("STOPPING_RESOURCES_BEFORE_DELETING_SKIPPED",
			"Resources are not going to be stopped before deletion because the command does not run on a live cluster"),
		report.NewWarning("STOPPED_RESOURCES_BEFORE_DELETE_CHECK_SKIPPED", fmt.Sprintf(
			"Not checking if %s %s %s stopped before deletion because the command does not run on a live cluster. "+
				"Deleting unstopped resources may result in orphaned resources being present in the cluster.",
			report.Plural(len(ids), "resource"), edit.QuoteSorted(ids), edit.IsAre(len(ids)))),
	}
}
