package ophistory

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
)

// The results of PossibleRole.
const (
	PossiblyStarted  = "Started"
	PossiblyPromoted = "Promoted"
)

// PossibleRole returns the highest role that a resource may have according to its history on a remote or guest node,
// or "" if the resource is not active there. It considers expired failures, and the mark of package remotenode.
func PossibleRole(history *cib.Element) string {
	role, hasLast := "", false
	for _, e := range cib.Operations(history) {
		op := cib.ReadRawEntry(e)
		if !op.IsLast() && (op.Task != Monitor || op.Probe()) {
			continue
		}
		hasLast = hasLast || op.IsLast()
		if op.IsLast() && mayLeavePromoted(&op) || op.AsExpected() && op.ExitStatus == strconv.Itoa(RCPromoted) {
			role = PossiblyPromoted
		} else if role == "" {
			role = PossiblyStarted
		}
	}
	if marked := remotenode.MarkedRole(history); marked != "" && !hasLast && role != PossiblyPromoted {
		return marked
	}
	if !cib.MayBeActive(history) {
		return ""
	}
	return role
}

func mayLeavePromoted(op *cib.RawEntry) bool {
	rc, _ := strconv.Atoi(op.ExitStatus)
	return op.Task == Promote || op.Task == Demote && op.Pending() || rc == RCPromoted || rc == RCFailedPromoted || rc == RCDegradedProm
}

// Erase returns the operations that delete the history of a resource from a node_state, so that the resource is probed
// again.
func Erase(doc *cib.Document, state, history *cib.Element) []cib.Op {
	erase := cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(cib.ID(state), cib.ID(history))}
	if cib.IsRemoteState(state) && cib.Stopped(history) { // a start may be recorded before the operation is applied
		last := OpKey(cib.ID(history), "last", 0)
		key := cib.ReadRawEntry(cib.FindEntry(doc, cib.ID(state), cib.ID(history), last)).TransitionKey
		erase.Path += fmt.Sprintf("[not(lrm_rsc_op[@id='%s' and @transition-key!='%s'])]", last, key)
	}
	return append([]cib.Op{erase}, MarkIfActive(doc, state, history)...)
}

// MarkIfActive returns the operations that must follow the deletion of entries from history, a resource's history in
// state. On a remote or guest node, they mark a resource that may be active; see remotenode.Mark.
//
// A removed resource gets no mark, because no result would replace it.
func MarkIfActive(doc *cib.Document, state, history *cib.Element) []cib.Op {
	if !cib.IsRemoteState(state) {
		return nil
	}
	role := PossibleRole(history)
	if role == "" || configuredAs(doc, history) == nil {
		return nil
	}
	return []cib.Op{remotenode.Mark(cib.ID(state), history, role)}
}

// markReported returns the operations that mark the resources that a connecting remote daemon has reported as active. The
// cluster has no other record of them if the daemons of all members have restarted. If isPause is true, that includes the
// resources that have been removed during the restart, which the cluster must still stop.
func markReported(doc *cib.Document, node, reported string, isPause bool) (ops []cib.Op) {
	for item := range strings.FieldsSeq(reported) {
		fields := strings.Split(item, ",")
		if len(fields) != 4 || doc == nil {
			continue
		}
		history := cib.NewElement("lrm_resource", "id", fields[0], "class", fields[1], "type", fields[3])
		if fields[2] != "" {
			history.CreateAttr("provider", fields[2])
		}
		if configuredAs(doc, history) != nil || isPause && isOrdinaryResource(history) {
			ops = append(ops, remotenode.Mark(node, history, PossiblyStarted))
		}
	}
	return ops
}

// isOrdinaryResource reports whether a history has a valid ID, and an agent that a remote node can run.
func isOrdinaryResource(history *cib.Element) bool {
	rsc := graph.Resource{Class: cib.Value(history, "class"), Provider: cib.Value(history, "provider"), Type: cib.Value(history, "type")}
	return historyID.MatchString(cib.ID(history)) && rsc.Class != "stonith" && !rsc.RemoteConnection()
}

var historyID = regexp.MustCompile(`^[A-Za-z_][\w.-]*(:\d+)?$`)

// FormatRemoteActive returns the value of Outcome.RemoteActive for a list of resources.
func FormatRemoteActive(resources []graph.Resource) string {
	items := make([]string, len(resources))
	for i, r := range resources {
		items[i] = strings.Join([]string{r.ID, r.Class, r.Provider, r.Type}, ",")
	}
	return strings.Join(items, " ")
}

// configuredAs returns the IDs of the resource of a history and of its parents, or nil if the resource has been removed.
// For a resource that a bundle implies, it returns the ID of that bundle.
func configuredAs(doc *cib.Document, history *cib.Element) []string {
	id, _, _ := strings.Cut(cib.ID(history), ":")
	if ids := cib.Lineage(doc, id); ids != nil {
		return ids
	}
	for _, e := range cib.TopResources(doc) {
		if e.Tag == "bundle" && strings.HasPrefix(id, cib.ID(e)+"-") {
			return []string{cib.ID(e)}
		}
	}
	return nil
}

// MayNeverBeProbed reports whether the configuration may turn off the probes of a resource on a node where it is allowed
// to run. history is the resource's history in state. The result is false for a removed resource.
func MayNeverBeProbed(doc *cib.Document, now int64, state, history *cib.Element) bool {
	ids := configuredAs(doc, history)
	if ids == nil {
		return false
	}
	if !option.Read(doc, now).Flag("enable-startup-probes") || cib.IsRemoteState(state) && disablesDiscovery(doc, state) {
		return true
	}
	return slices.ContainsFunc(cib.Locations(doc), func(location *cib.Element) bool {
		return mayDisableDiscovery(doc, cib.ReadConstraint(location), cib.NodeName(state), ids)
	})
}

// disablesDiscovery reports whether a node has the permanent or transient attribute resource-discovery-enabled=false.
func disablesDiscovery(doc *cib.Document, state *cib.Element) bool {
	pairs := cib.Transient(state)
	for _, node := range cib.Nodes(doc) {
		if cib.ID(node) == cib.ID(state) {
			pairs = append(pairs, node.FindElements("instance_attributes/nvpair")...)
		}
	}
	return slices.ContainsFunc(pairs, func(pair *cib.Element) bool {
		return cib.Name(pair) == "resource-discovery-enabled" && cib.Value(pair, "value") == "false"
	})
}

// mayDisableDiscovery reports whether a location constraint may turn off the probes of a resource on a node where the
// resource is allowed to run. ids lists the resource and its parents.
func mayDisableDiscovery(doc *cib.Document, location cib.Constraint, node string, ids []string) bool {
	if location.Discovery.Text != "never" {
		return false
	}
	// A pattern, a set, a tag or a template may select any resource.
	if !slices.Contains(ids, location.Resource) && cib.Lineage(doc, location.Resource) != nil {
		return false
	}
	if location.Node != "" {
		return strings.EqualFold(location.Node, node)
	}
	return slices.ContainsFunc(location.Rules(), func(rule cib.LocationRule) bool { return rule.Score != "-INFINITY" })
}
