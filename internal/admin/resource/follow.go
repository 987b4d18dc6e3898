package resource

import (
	"fmt"
	"time"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// CheckName is the name of the agent that runs checks.
var CheckName = metadata.Name{Standard: "ocf", Provider: option.CheckProvider, Type: option.CheckType}

// FollowCheck makes the primitive or group id follow the check checkID. If params is not empty, it first creates the
// check as a clone. Otherwise the check must exist. agent is the metadata of CheckName.
func FollowCheck(doc *cib.Document, id, checkID string, params edit.Pairs, agent metadata.Agent,
	now time.Time) report.List {
	follower := cib.FindResource(doc, id)
	if out := checkFollower(follower, id); out.Failed() {
		return out
	}
	var out report.List
	switch check := cib.FindResource(doc, checkID); {
	case check == nil && len(params) == 0:
		return refuse("ID_NOT_FOUND", "Check '%s' does not exist. To create it, add url=, tcp= or command=", checkID)
	case check == nil:
		if out = createCheck(doc, checkID, params, agent, now); out.Failed() {
			return out
		}
		follower = cib.FindResource(doc, id) // a schema upgrade may have replaced the element
	case cib.AgentName(check) != option.CheckAgent:
		return refuse("ID_BELONGS_TO_UNEXPECTED_TYPE", "'%s' is not a resource with the agent %s. "+
			"Choose another ID for the check", checkID, option.CheckAgent)
	case len(params) > 0:
		return refuse("ID_ALREADY_EXISTS", "Check '%[1]s' already exists. To follow it, omit its options. "+
			"To change it, run 'pcs resource update %[1]s'", checkID)
	}
	if old, _ := edit.NvsetValue(follower, cib.MetaAttributes, option.FollowCheck); old != "" && old != checkID {
		out = append(out, report.NewWarning("CHECK_REPLACED", fmt.Sprintf(
			"'%s' no longer follows check '%s', which keeps running until you delete it", id, old)))
	}
	edit.NewIDs(doc).UpdateNvset(follower, cib.MetaAttributes, edit.Pairs{{Name: option.FollowCheck, Value: checkID}})
	return out
}

func refuse(code, format string, args ...any) report.List {
	return report.List{report.Stop(code, fmt.Sprintf(format, args...))}
}

// checkFollower returns an error unless the resource e, which was looked up by id, can follow a check.
func checkFollower(e *cib.Element, id string) report.List {
	if e == nil {
		return report.List{edit.NotFound(id)}
	}
	for k := e; cib.IsResource(k); k = k.Parent() {
		if !cib.IsTag(k, "primitive", "group") || cib.IsFenceDevice(k) {
			return refuse("COMMAND_ARGUMENT_TYPE_MISMATCH", "'%s' cannot follow a check. "+
				"Only a primitive or a group can, unless it is a fence device or is in a clone or bundle", id)
		}
	}
	return nil
}

// createCheck creates a check in a clone, with a constraint that runs it on all cluster nodes and on no remote node.
func createCheck(doc *cib.Document, id string, params edit.Pairs, agent metadata.Agent, now time.Time) report.List {
	out := Create(doc, New{ID: id, Agent: agent, Attributes: params, Clone: &Clone{}})
	for i := range out {
		out[i].Override = report.Never // the command has no --force
	}
	if out.Failed() {
		return out
	}
	return append(out, KeepOnClusterNodes(doc, cib.ID(cib.FindResource(doc, id).Parent()), now)...)
}

// KeepOnClusterNodes adds a constraint that allows a resource on all cluster nodes, and keeps it and its probes off remote nodes.
func KeepOnClusterNodes(doc *cib.Document, id string, now time.Time) report.List {
	options := edit.Pairs{{Name: "score", Value: "0"}, {Name: "resource-discovery", Value: "exclusive"}}
	return constraint.AddLocationRule(doc, constraint.Target{Name: id}, options, "#kind eq cluster", false, now)
}
