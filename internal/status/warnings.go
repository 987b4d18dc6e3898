package status

import (
	"slices"
	"sort"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// Warnings returns the warnings about the configuration that "pcs status" prints. stonith is the effective value of
// stonith-enabled. watchdog is true if the nodes use SBD watchdog self-fencing.
func Warnings(doc *cib.Document, stonith, watchdog bool) []finding.Finding {
	var found []finding.Finding
	devices := fenceDevices(doc)
	if stonith && !watchdog && len(devices) == 0 {
		found = append(found, finding.NodeUnfenceable.Warningf("Fencing is enabled, but there is no fence device").
			WithText("No stonith devices and stonith-enabled is not false").CausedBy(finding.CauseNoFenceDevice))
	}
	if locks := option.LockManagers(doc); !stonith && len(locks) > 0 {
		found = append(found, finding.FencingDisabled.Warningf("Fencing is disabled, but the lock manager '%s' requires it", cib.ID(locks[0])).
			Continued(": if a node is lost, everything that uses its locks will hang.").
			WithFix("Create fence devices if there are none, then run '%s'", remedy.CommandLine(enableFencing)))
	}
	withAction := devicesWith(devices, func(p option.Values) bool { return p.Get("action") != "" })
	if len(withAction) > 0 {
		found = append(found, finding.FenceUnreliable.Warningf("Fence devices have the 'action' option set").
			WithText("Following stonith devices have the 'action' option set, it is recommended "+
				"to set 'pcmk_off_action', 'pcmk_reboot_action' instead: %s", quoted(withAction)))
	}
	cycling := devicesWith(devices, func(p option.Values) bool { return p.Get("method") == "cycle" })
	if len(cycling) > 0 {
		found = append(found, finding.FenceUnreliable.Warningf("Fence devices have the 'method' option set to 'cycle'").
			WithText("Following stonith devices have the 'method' option set to 'cycle' which is "+
				"potentially dangerous, please consider using 'onoff': %s", quoted(cycling)))
	}
	if moved := movedResources(doc); len(moved) > 0 {
		found = append(found, finding.BanForgotten.Warningf("Move constraints are still in place").
			WithText("Following resources have been moved and their move constraints are still in place: %s", quoted(moved)).
			WithFix("Run 'pcs constraint location' or 'pcs resource clear <resource id>' to view or remove the constraints, respectively"))
	}
	for _, r := range leftrunning.Absent(doc) {
		found = append(found, LeftRunning(r))
	}
	return append(found, unfencingWarnings(doc)...)
}

// unfencingWarnings returns a warning for each node whose unfencing waits for its resources.
func unfencingWarnings(doc *cib.Document) (found []finding.Finding) {
	for _, state := range cib.NodeStates(doc) {
		for _, pair := range cib.Transient(state) {
			if cib.Name(pair) != ophistory.UnfencingDueAttribute {
				continue
			}
			f := finding.UnfencingDue.Warningf("Node '%s' has missed a change of a fence device", cib.NodeName(state)).
				Continued(", and may lack access to its storage.").
				WithFix("It is unfenced once the resources that require unfencing have stopped there. Check whether one is unmanaged or blocked")
			if cib.PairValue(pair) == ophistory.DueWhenIdle {
				f = finding.UnfencingDue.Warningf("The monitor of a SCSI fence agent has failed on node '%s'", cib.NodeName(state)).
					Continued(", which may be unable to fence other nodes.").
					WithFix("The node is unfenced again once the resources that require unfencing have moved away")
			}
			found = append(found, f)
		}
	}
	return found
}

// LeftRunning describes the resources that an absent node has left running, and how to return them to the cluster.
func LeftRunning(r leftrunning.Record) finding.Finding {
	return finding.LeftRunning.Warningf("Node '%s' is offline, but %s may still be running there", r.Node, quoted(r.IDs())).Continued(".").
		WithFix("Run 'pcs cluster start %s'. If that is not possible, power the node off by hand and only then run 'pcs stonith confirm %[1]s'",
			edit.ShellQuote(r.Node))
}

// enableFencing is the step that enables fencing. It uses the former name of the property, as most guides do.
var enableFencing = remedy.SetProperty{Name: "stonith-enabled", Value: "true"}

// DeviceWarnings returns a warning for each fence device that is unusable. It uses the results of the members' device
// tests, or the operation history for a device that has not been tested yet.
func (v *View) DeviceWarnings(doc *cib.Document, tests []fence.DeviceTests) []finding.Finding {
	if !v.Summary.Options.Stonith {
		return nil
	}
	var found []finding.Finding
	for _, d := range tests {
		id := d.Device
		if d.WorksNowhere() || !d.Tested() && fence.Unreachable(doc, id) {
			found = append(found, finding.FenceDeviceFailing.Warningf("Fence device '%s' does not work on any node", id).ForResource(id).
				Continued(", so it cannot fence its targets.").
				WithFix("Check 'pcs stonith status --full' and the failed actions, fix the device, then run 'pcs stonith cleanup %s'", id))
		}
		for _, node := range d.ReportsOff() {
			found = append(found, finding.FenceWrongMachine.Warningf("Fence device '%s' reports that node '%s' is off", id, node).ForResource(id).
				Continued(", although the node is running. Fencing with it would succeed without stopping the node.").
				WithFix("Check its address and plug with 'pcs stonith config %s'", id))
		}
		for _, node := range d.OnlyTargets() {
			found = append(found, finding.FenceDeviceFailing.Warningf("Fence device '%s' works only on node '%s'", id, node).ForResource(id).
				Continued(", which is its target: the other nodes cannot use it to fence '%s'.", node).WithFix("See 'pcs stonith status --full'"))
		}
	}
	return append(found, v.wrongMachineWarnings(doc)...)
}

// wrongMachineWarnings returns a warning for each node whose BMCs all go unused, because they may control another machine.
func (v *View) wrongMachineWarnings(doc *cib.Document) (found []finding.Finding) {
	devices := fence.DevicesOf(doc, v.Now.Unix())
	for _, n := range v.Nodes {
		isUsable := func(d fence.Device) bool {
			return d.HasBMCAgent() && d.CanFence(n.Name) != fence.No && fence.MayUse(doc, d.ID, n.Name)
		}
		if reason := devices.WrongMachine(doc, n.Name); reason != "" && n.Kind != Guest && !slices.ContainsFunc(devices.On(""), isUsable) {
			found = append(found, finding.FenceWrongMachine.Warningf("No BMC can fence node '%s'", n.Name).OnNodes(n.Name).
				Continued(": %s.", reason).
				WithFix("Give each node its own fence device, with the address of its BMC and only that node in pcmk_host_list"))
		}
	}
	return found
}

// FencingWarnings returns a warning, with the cause and a remedy, for each unclean node whose last fencing attempt
// failed. The resources of such a node are not recovered until it has been fenced.
func (v *View) FencingWarnings() []finding.Finding {
	var found []finding.Finding
	for _, n := range v.Nodes {
		var last fence.Record
		for _, r := range v.Fencing {
			if strings.EqualFold(r.Target, n.Name) {
				last = r
			}
		}
		if !n.Unclean || last.State != fence.Failed {
			continue
		}
		found = append(found, finding.FencingFailed.Errorf("Node '%s' could not be fenced", n.Name).OnNodes(n.Name).CausedBy("unfenced "+n.Name).
			Continued(" (%s): its resources are not recovered until it has been fenced.", last.FailureText()).
			WithFix("Fix the fence device, or make sure that the node is powered off and run 'pcs stonith confirm %s'", n.Name))
	}
	return found
}

// device is a fence device with its parameters, including those that apply only while a rule matches.
type device struct {
	id, agent string
	params    option.Values
}

// fenceDevices returns the fence devices in a CIB.
func fenceDevices(doc *cib.Document) []device {
	read := option.NewReader(doc)
	var devices []device
	for _, p := range cib.AllPrimitives(doc) {
		if p, _ = read.Primitive(p); cib.AgentClass(p) == "stonith" {
			devices = append(devices, device{cib.ID(p), cib.AgentType(p),
				read.Values(p, cib.InstanceAttributes, func(*cib.Element) bool { return true })})
		}
	}
	return devices
}

// devicesWith returns the sorted IDs of the devices whose parameters satisfy match. It skips fence_sbd devices, for
// which "method" and "action" are legitimate.
func devicesWith(devices []device, match func(params option.Values) bool) []string {
	var ids []string
	for _, d := range devices {
		if d.agent != "fence_sbd" && match(d.params) {
			ids = append(ids, d.id)
		}
	}
	sort.Strings(ids)
	return ids
}

// movedResources returns the resources that still have a constraint from a move or ban command.
func movedResources(doc *cib.Document) []string {
	var moved []string
	for _, l := range cib.Locations(doc) {
		id := cib.ID(l)
		if rsc := cib.ReadConstraint(l).Resource; rsc != "" &&
			(strings.HasPrefix(id, "cli-prefer-") || strings.HasPrefix(id, "cli-ban-")) {
			moved = appendUnique(moved, rsc)
		}
	}
	sort.Strings(moved)
	return moved
}

func quoted(list []string) string { return "'" + strings.Join(list, "', '") + "'" }
