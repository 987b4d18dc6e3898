package controller

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// mustKeepLastResult reports whether a refresh has to keep the last result in rsc, a resource's history on a node. The
// result is kept if it shows the resource as active and no probe would find it again. The scheduler would otherwise
// consider the resource stopped and start it on another node.
func mustKeepLastResult(doc *cib.Document, now int64, node string, rsc *cib.Element) bool {
	id, _, _ := strings.Cut(cib.ID(rsc), ":")
	ancestors := cib.Lineage(doc, id)
	if ancestors == nil || !slices.ContainsFunc(cib.Operations(rsc), showsActive) {
		return false
	}
	if !option.Read(doc, now).Flag("enable-startup-probes") {
		return true
	}
	return slices.ContainsFunc(cib.Locations(doc), func(location *cib.Element) bool {
		return mayDisableDiscovery(doc, cib.ReadConstraint(location), node, ancestors)
	})
}

// showsActive reports whether the history entry e is a last result that has left the resource active, or that is still
// pending.
func showsActive(e *cib.Element) bool {
	op := cib.ReadRawEntry(e)
	return op.IsLast() && (op.Pending() || op.Task != ophistory.Stop && op.Task != ophistory.MigrateTo && op.ExitedActive())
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

// forgetAllButLastResult returns the operations that reduce rsc, a resource's history on a node, to its last result. The
// scheduler then restarts the recurring monitors, which report the present state.
func forgetAllButLastResult(nodeID string, rsc *cib.Element) (ops []cib.Op) {
	for _, e := range cib.Operations(rsc) {
		if op := cib.ReadRawEntry(e); !op.IsLast() {
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.OperationPath(nodeID, cib.ID(rsc), op.ID)})
		}
	}
	if cib.RecoveredFailure(rsc) != nil {
		ops = append(ops, ophistory.ForgetRecovered(nodeID, cib.ID(rsc)))
	}
	return ops
}
