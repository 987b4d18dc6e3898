package warning

import (
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/verify"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/status/remedy"
)

// splitBrainWarnings warns if fencing is disabled and nothing else keeps two partitions from running all resources.
//
// With two_node, each node keeps quorum on its own, so no-quorum-policy is not a remedy. A CIB file is warned about only
// if it ignores quorum on two nodes, because the cluster that will use the file is unknown.
func splitBrainWarnings(doc *cib.Document, target ChangeTarget) []configWarning {
	const code = "NO_QUORUM_NO_FENCING"
	members := len(cib.ClusterNodeNames(doc))
	twoNode := members == 2 // the default of "pcs cluster setup"
	if target.Corosync != nil {
		twoNode = target.Corosync.Quorum().TwoNode && target.Corosync.Device() == nil
	}
	policy := option.Read(doc, 0).Choice("no-quorum-policy")
	ignoresQuorum := policy == "ignore"
	switch {
	case members < 2:
	case twoNode && ignoresQuorum && (!resource.FencingEnabled(doc) || verify.FencingMissing(doc)):
		return []configWarning{{code: code, remedy: remedy.Advise("Set up fencing. A quorum device helps only if quorum is not ignored"),
			problem: "With no-quorum-policy=ignore and no fencing, both nodes will run all resources if they lose contact with " +
				"each other, which can corrupt shared data"}}
	case !target.Live || resource.FencingEnabled(doc):
	case twoNode:
		return []configWarning{{code: code, remedy: remedy.Advise("Set up fencing, or add a quorum device"),
			problem: "Without fencing, both nodes will run all resources if they lose contact with each other, which can corrupt shared data"}}
	case ignoresQuorum || policy == "freeze":
		fix := remedy.Advise("Set up fencing")
		if cib.HasQuorum(doc) { // otherwise the command would stop all resources
			fix = remedy.After("Set up fencing, or run", remedy.SetProperty{Name: "no-quorum-policy", Value: "stop"}).Or(fix)
		}
		problem := "With no-quorum-policy=ignore and no fencing, each partition will run all resources if the nodes lose contact, which can corrupt shared data"
		if !ignoresQuorum {
			problem = "With no-quorum-policy=freeze and no fencing, a node that loses contact keeps its resources and virtual IPs " +
				"while the other nodes start them too, which can corrupt shared data"
		}
		return []configWarning{{code: code, remedy: fix, problem: problem}}
	}
	return nil
}

// missingDeviceWarnings warns if fencing is enabled in a cluster that has no way to fence a node.
func missingDeviceWarnings(doc *cib.Document, target ChangeTarget) []configWarning {
	if !target.Live || !verify.FencingMissing(doc) {
		return nil
	}
	return []configWarning{{code: codeNoFenceDevice, remedy: remedy.Advise("Create a fence device for each node"),
		problem: "Fencing is enabled, but there is no fence device, so the cluster will not start or recover resources"}}
}
