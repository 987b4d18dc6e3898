package node

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Removal holds the options for removing a remote or guest node.
type Removal struct {
	Force   bool // allow the identifier to match several nodes
	Offline bool // the CIB is a file, not the CIB of a live cluster
}

// guestOptions lists the meta attributes of a guest node other than remote-node.
var guestOptions = []string{"remote-addr", "remote-connect-timeout", "remote-port"}

// SkipReason explains why the host of a remote node was not set up or cleaned up.
type SkipReason string

// Reasons for skipping a host.
const (
	NotLive     SkipReason = "the command does not run on a live cluster (e.g. -f was used)"
	Unreachable SkipReason = "pcs is unable to connect to the node(s)"
)

// HostsNotSetUp returns reports that list the manual steps for hosts that were not set up as remote nodes.
func HostsNotSetUp(nodes []string, why SkipReason) report.List {
	return report.List{KeyNotSent(nodes, why), servicesSkipped("'pacemaker_remote enable', 'pacemaker_remote start'", nodes, why)}
}

// KeyNotSent returns the report that the Pacemaker Remote authkey was not sent to the nodes.
func KeyNotSent(nodes []string, why SkipReason) report.Report {
	return report.NewInfo("FILES_DISTRIBUTION_SKIPPED", fmt.Sprintf("Distribution of 'pacemaker authkey' to %s was skipped because %s. "+
		"Please, distribute the file(s) manually.", report.Quote(nodes), why))
}

func servicesSkipped(actions string, nodes []string, why SkipReason) report.Report {
	return report.NewInfo("SERVICE_COMMANDS_ON_NODES_SKIPPED", fmt.Sprintf("Running action(s) %s on %s was skipped because %s. "+
		"Please, run the action(s) manually.", actions, report.Quote(nodes), why))
}

// HostsNotTakenDown returns reports that list the manual cleanup steps for the hosts of removed remote nodes.
func HostsNotTakenDown(nodes []string, why SkipReason) report.List {
	return report.List{
		servicesSkipped("'pacemaker_remote disable', 'pacemaker_remote stop'", nodes, why),
		report.NewInfo("FILES_REMOVE_FROM_NODES_SKIPPED", fmt.Sprintf("Removing 'pacemaker authkey' from %s was skipped because %s. "+
			"Please, remove the file(s) manually.", report.Quote(nodes), why)),
	}
}

// nodeRemovalSkipped warns that the nodes were not removed from the running cluster's node list.
func nodeRemovalSkipped(nodes []string) report.List {
	var out report.List
	for _, n := range nodes {
		out = append(out, report.NewWarning("NODE_REMOVE_IN_PACEMAKER_SKIPPED", fmt.Sprintf(
			"Skipping removal of node '%s' from pacemaker because the command does not run on a live cluster", n)))
	}
	return out
}

// AddRemote creates a remote node by adding its connection resource. nodes holds the names and addresses of the
// existing cluster nodes.
func AddRemote(doc *cib.Document, r resource.New, addr string, nodes []edit.RemoteNode, offline bool) report.List {
	checked := r
	checked.NodeCommand = true
	checked.Agent.Parameters = slices.DeleteFunc(slices.Clone(r.Agent.Parameters), func(p metadata.Parameter) bool { return p.Name == "server" })
	var out report.List
	if _, given := r.Attributes.Get("server"); given {
		var names []string
		for _, p := range checked.Agent.Parameters {
			names = append(names, p.Name)
		}
		slices.Sort(names)
		out = append(out, report.NewError("INVALID_OPTIONS",
			"invalid resource option 'server', allowed options are: "+report.Quote(names)))
		checked.Attributes = r.Attributes.Without("server")
	}
	nodes = append(slices.Clone(nodes), edit.RemoteNodes(doc)...)
	exists := func(name string) {
		out = append(out, edit.AlreadyExists(name))
	}
	used := slices.ContainsFunc(nodes, func(n edit.RemoteNode) bool { return n.Addr == addr })
	if used {
		exists(addr)
	}
	if (!used || addr != r.ID) && slices.ContainsFunc(nodes, func(n edit.RemoteNode) bool { return n.Name == r.ID }) {
		exists(r.ID)
	}
	if out.Failed() {
		return out
	}
	_, more := resource.MakePrimitive(edit.NewIDs(doc), doc, checked, r.Disabled)
	for i := range more {
		more[i].Fatal = false
	}
	if out = append(out, more...); out.Failed() {
		return out
	}
	ids := edit.NewIDs(doc)
	ids.Reserve(r.ID)
	ops, _ := resource.NewOperations(r.Operations, r.Agent, r.MonitorsOnly, r.Allow.InvalidOperation) // checked above
	r.Attributes = r.Attributes.With("server", addr)
	e, more := resource.BuildPrimitive(ids, doc, r, ops, r.Disabled)
	if out = append(out, more...); out.Failed() {
		return out
	}
	doc.Section("resources").AddChild(e)
	if offline {
		out = append(out, HostsNotSetUp([]string{r.ID}, NotLive)...)
	}
	return out
}

// AddGuest turns a resource, such as a virtual machine or container, into a guest node.
func AddGuest(doc *cib.Document, node, resourceID string, options edit.Pairs, nodes []edit.RemoteNode, offline bool) report.List {
	var out report.List
	var unknown []string
	for _, n := range options.Names() {
		if !slices.Contains(guestOptions, n) {
			unknown = append(unknown, n)
		}
	}
	if len(unknown) > 0 {
		out = append(out, report.NewError("INVALID_OPTIONS", fmt.Sprintf("invalid guest %s %s, allowed options are: %s",
			map[bool]string{true: "option", false: "options:"}[len(unknown) == 1], report.Quote(unknown), report.Quote(guestOptions))))
	}
	out = append(out, edit.CheckValues(options, report.Never, false,
		edit.TimeRule("remote-connect-timeout"), edit.PortRule("remote-port"))...)
	for _, r := range resource.GuestChange(doc, resourceID, options.With("remote-node", node), true) {
		if r.Severity == report.Error { // skip the warning that recommends add-guest, which is this command
			out = append(out, r)
		}
	}
	addr, _ := options.Get("remote-addr")
	for _, n := range nodes {
		switch {
		case n.Name == node:
			out = append(out, report.NewError("GUEST_NODE_NAME_ALREADY_EXISTS", fmt.Sprintf(
				"Cannot set name of the guest node to '%s' because that ID already exists in the cluster configuration.", node)))
		case n.Addr == addr:
			out = append(out, report.NewError("NODE_ADDRESSES_ALREADY_EXIST", fmt.Sprintf(
				"Node address '%s' is already used by existing nodes; please, use other address", addr)))
		}
	}
	e := cib.FindResource(doc, resourceID, "primitive")
	switch {
	case e == nil:
		_, more := edit.LookUp(doc, resourceID, "primitive")
		for i := range more {
			more[i].Fatal = false
		}
		out = append(out, more...)
	default:
		if _, guest := edit.NvsetValue(e, "meta_attributes", "remote-node"); guest {
			out = append(out, report.NewError("RESOURCE_IS_GUEST_NODE_ALREADY", fmt.Sprintf("the resource '%s' is already a guest node", resourceID)))
		}
	}
	if out.Failed() {
		return out
	}
	edit.NewIDs(doc).MarkNvset(e, "meta_attributes", options.With("remote-node", node).Sorted())
	if offline {
		out = append(out, HostsNotSetUp([]string{node}, NotLive)...)
	}
	return out
}

// checkSingleMatch returns an error unless identifier matched exactly one node. If force is true, several matches are
// only a warning. kind is "remote" or "guest".
func checkSingleMatch(found []Leaving, identifier, kind string, force bool) report.List {
	switch len(found) {
	case 0:
		return report.List{report.NewError("NODE_NOT_FOUND",
			fmt.Sprintf("%s node '%s' does not appear to exist in configuration", kind, identifier))}
	case 1:
		return nil
	}
	var ids []string
	for _, l := range found {
		ids = append(ids, l.Resource)
	}
	slices.Sort(ids)
	return report.List{report.NewOverridable("MULTIPLE_RESULTS_FOUND", fmt.Sprintf("more than one resource for '%s' found: %s",
		identifier, report.Quote(ids)), report.Force, force)}
}

// Leaving describes a remote or guest node that is about to be removed.
type Leaving struct {
	Node, Resource string     // node name and ID of the resource that defines the node
	Options        edit.Pairs // meta attributes that define the guest node
	element        *cib.Element
}

// FindRemoteNodes returns the remote nodes whose name or address is identifier.
func FindRemoteNodes(doc *cib.Document, identifier string, force bool) ([]Leaving, report.List) {
	var found []Leaving
	for _, e := range cib.Resources(doc) {
		if edit.IsRemote(e) && (cib.ID(e) == identifier || resource.NodeAddress(e) == identifier) {
			found = append(found, Leaving{Node: cib.ID(e), Resource: cib.ID(e), element: e})
		}
	}
	return found, checkSingleMatch(found, identifier, "remote", force)
}

// FindGuestNodes returns the guest nodes whose name, address or resource ID is identifier.
func FindGuestNodes(doc *cib.Document, identifier string, force bool) ([]Leaving, report.List) {
	var found []Leaving
	for _, e := range cib.Resources(doc) {
		name, guest := edit.NvsetValue(e, "meta_attributes", "remote-node")
		if !guest || edit.IsRemote(e) || name != identifier && cib.ID(e) != identifier && resource.NodeAddress(e) != identifier {
			continue
		}
		l := Leaving{Node: name, Resource: cib.ID(e), element: e}
		for _, option := range append([]string{"remote-node"}, guestOptions...) {
			if v, given := edit.NvsetValue(e, "meta_attributes", option); given {
				l.Options = l.Options.With(option, v)
			}
		}
		found = append(found, l)
	}
	return found, checkSingleMatch(found, identifier, "guest", force)
}

// Names returns the sorted, unique names of the nodes.
func Names(leaving []Leaving) []string {
	var names []string
	for _, l := range leaving {
		names = append(names, l.Node)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// RemoveRemote deletes the connection resource of the remote node whose name or address is identifier, together with
// the elements that depend on it.
func RemoveRemote(doc *cib.Document, identifier string, how Removal) report.List {
	found, findReports := FindRemoteNodes(doc, identifier, how.Force)
	var elements []*cib.Element
	for _, l := range found {
		elements = append(elements, l.element)
	}
	r := edit.NewRemoval(doc, elements)
	var out report.List
	if how.Offline {
		out = append(out, resource.NotStoppedWarning(r)[:1]...)
	}
	if out = append(out, findReports...); out.Failed() {
		return out
	}
	names := Names(found)
	if how.Offline {
		out = append(append(out, resource.NotStoppedWarning(r)[1:]...), HostsNotTakenDown(names, NotLive)...)
	}
	out = append(out, report.NewInfo("REMOVING", fmt.Sprintf("Removing %s: %s", report.Plural(len(names), "resource"), report.Quote(names))))
	out = append(out, r.Dependents()...)
	r.Apply()
	if how.Offline {
		out = append(out, nodeRemovalSkipped(names)...)
	}
	return out
}

// RemoveGuest turns a guest node back into an ordinary resource. identifier is the node's name, address or resource ID.
// The meta_attributes set is kept even if it becomes empty, because an ACL may allow writing values but not sets.
func RemoveGuest(doc *cib.Document, identifier string, how Removal) report.List {
	found, out := FindGuestNodes(doc, identifier, how.Force)
	if out.Failed() {
		return out
	}
	names := Names(found)
	if how.Offline {
		out = append(out, HostsNotTakenDown(names, NotLive)...)
	}
	for _, l := range found {
		for _, set := range l.element.SelectElements("meta_attributes") {
			for _, option := range append([]string{"remote-node"}, guestOptions...) {
				if pair := edit.FindNvpair(set, option); pair != nil {
					set.RemoveChild(pair)
				}
			}
		}
	}
	if how.Offline {
		out = append(out, nodeRemovalSkipped(names)...)
	}
	return out
}

// RestoreGuests undoes RemoveGuest for the given nodes. It skips resources that no longer exist.
func RestoreGuests(doc *cib.Document, guests []Leaving) report.List {
	for _, l := range guests {
		if e := cib.FindResource(doc, l.Resource, "primitive"); e != nil {
			edit.NewIDs(doc).MarkNvset(e, "meta_attributes", l.Options.Sorted())
		}
	}
	return nil
}

// Rename replaces a node's name in location constraints, their rules and fencing levels.
func Rename(doc *cib.Document, old, name string) report.List {
	var out report.List
	reportRename := func(what string) {
		out = append(out, report.NewInfo("CIB_NODE_RENAME", fmt.Sprintf("%s: node updated from '%s' to '%s'", what, old, name)))
	}
	if section := doc.Find("constraints"); section != nil {
		for _, e := range section.SelectElements("rsc_location") {
			if e.SelectAttrValue("node", "") == old {
				e.CreateAttr("node", name)
				reportRename("Location constraint '" + cib.ID(e) + "'")
			}
			for _, x := range e.FindElements(".//expression") {
				if x.SelectAttrValue("attribute", "") == "#uname" && x.SelectAttrValue("value", "") == old {
					x.CreateAttr("value", name)
					reportRename("Location constraint '" + cib.ID(e) + "', rule expression '" + cib.ID(x) + "'")
				}
			}
		}
	}
	if section := doc.Find("fencing-topology"); section != nil {
		for _, e := range section.SelectElements("fencing-level") {
			if e.SelectAttrValue("target", "") == old {
				e.CreateAttr("target", name)
				reportRename("Fencing level '" + cib.ID(e) + "'")
			}
		}
	}
	if len(out) == 0 {
		out = append(out, report.NewInfo("CIB_NODE_RENAME_NO_CHANGE", "No CIB configuration changes needed for node rename"))
	}
	return out
}
