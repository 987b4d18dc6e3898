package model

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// onFail is the response to a failure. The values are in ascending order of severity, and the most severe one in a
// history takes precedence.
type onFail int

const (
	onFailIgnore onFail = iota
	onFailDemote
	onFailRestart
	onFailResetRemote
	onFailRestartContainer
	onFailBan // restart on another node
	onFailBlock
	onFailStop
	onFailStandby
	onFailFence
)

type failAction struct {
	response onFail
	role     Role // intended role after the failure
}

// onFailOf returns the response to the failed operation h: the configured on-fail value, or the default (Pacemaker
// Explained, "Operation Properties").
func (u *unpacker) onFailOf(r *Resource, h *cib.HistoryEntry) failAction {
	op := u.FindOp(r, h.Task, h.IntervalMS, true)
	meta := u.OpMeta(r, nil, h.Task, h.IntervalMS, op)
	return u.onFailResponse(r, h.Task, h.IntervalMS, op, meta)
}

var onFailNames = map[string]onFail{
	"ignore": onFailIgnore, "nothing": onFailIgnore, "block": onFailBlock, "stop": onFailStop, "restart": onFailRestart,
	"fence": onFailFence, "standby": onFailStandby, "migrate": onFailBan, "ban": onFailBan, "demote": onFailDemote,
	"restart-container": onFailRestartContainer,
}

func (u *unpacker) onFailResponse(r *Resource, task string, interval int64, op *cib.Element, meta option.Values) failAction {
	value := strings.ToLower(meta.Get("on-fail"))
	response, ok := onFailNames[value]
	if ok && !onFailAllowed(response, task, interval, meta) {
		ok = false
	}
	if ok && response == onFailRestartContainer && r.ContainedBy == nil {
		ok = false
	}
	if !ok && task == ophistory.Demote && value == "" {
		response, ok = u.demoteOnFail(r)
	}
	if !ok || !r.Managed && u.resetsRemoteNode(r, task, interval) {
		response = u.onFailDefault(r, task, interval)
	}
	if response == onFailFence && !u.Config.Fencing {
		response = onFailStop
	}
	return failAction{response: response, role: roleAfterFailure(r, task, response, op, meta)}
}

func onFailAllowed(response onFail, task string, interval int64, meta option.Values) bool {
	switch {
	case task == ophistory.Stop && (response == onFailStandby || response == onFailDemote || response == onFailStop):
		return false
	case response == onFailDemote:
		promotedMonitor := task == ophistory.Monitor && interval > 0 && ParseRole(meta.Get("role")) == RolePromoted
		return task == ophistory.Promote || promotedMonitor
	}
	return true
}

// demoteOnFail returns the response to a failed demote that has no on-fail of its own. It uses the explicit on-fail of
// the first recurring monitor for the Promoted role.
func (u *unpacker) demoteOnFail(r *Resource) (onFail, bool) {
	for _, op := range u.Ops(r) {
		policy := strings.ToLower(cib.Value(op.Element, "on-fail"))
		if op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0 && policy != "" && policy != "demote" &&
			ParseRole(cib.Value(op.Element, "role")) == RolePromoted {
			response, ok := onFailNames[policy]
			return response, ok
		}
	}
	return 0, false
}

func (u *unpacker) onFailDefault(r *Resource, task string, interval int64) onFail {
	switch {
	case u.resetsRemoteNode(r, task, interval) && r.Managed:
		return onFailResetRemote
	case u.resetsRemoteNode(r, task, interval):
		return onFailStop
	case r.ContainedBy != nil:
		return onFailRestartContainer
	case task == ophistory.Stop && u.Config.Fencing:
		return onFailFence
	case task == ophistory.Stop:
		return onFailBlock
	}
	return onFailRestart
}

// resetsRemoteNode reports whether the failure of an operation of r means that an open connection to a remote node,
// as opposed to a guest node, is lost.
func (u *unpacker) resetsRemoteNode(r *Resource, task string, interval int64) bool {
	n := u.nodeByID[r.ID]
	return r.IsRemoteConnection && n != nil && n.Kind == RemoteNode && task != ophistory.Start && (task != ophistory.Monitor || interval > 0)
}

func roleAfterFailure(r *Resource, task string, response onFail, op *cib.Element, meta option.Values) Role {
	// With a reconnect interval, the connection stays stopped until the failure expires.
	if response == onFailStop || response == onFailResetRemote && r.ReconnectMS != 0 {
		return RoleStopped
	}
	if op != nil {
		if role := ParseRole(meta.Get("role_after_failure")); role != RoleUnknown {
			return role
		}
	}
	if task == ophistory.Promote {
		return RoleUnpromoted
	}
	return RoleStarted
}

// applyOnFail applies the response to the most severe failure of r on n.
func (u *unpacker) applyOnFail(r *Resource, n *Node, effect onFail, active bool) {
	switch effect {
	case onFailDemote:
		r.Failed = true
		u.EarlyActions = append(u.EarlyActions, EarlyAction{Resource: r, Node: n, Task: ophistory.Demote})
	case onFailFence:
		u.fenceNode(n, r.Failure, r.ID+" failed there", false)
	case onFailStandby:
		n.Standby, n.StandbyOnFail = true, true
	case onFailBlock:
		r.Managed, r.Blocked = false, true
	case onFailBan:
		u.banFrom(r, n)
	case onFailStop:
		r.NextRole = RoleStopped
	case onFailRestart:
		if active {
			r.Failed, r.StopIfFailed = true, true
			u.earlyStop(r, n)
		}
	case onFailRestartContainer:
		u.restartContainer(r, n, active)
	case onFailResetRemote:
		u.resetRemote(r, n)
	}
}

func (u *unpacker) restartContainer(r *Resource, n *Node, active bool) {
	r.Failed, r.StopIfFailed = true, true
	switch {
	case r.ContainedBy != nil && r.InBundle():
		u.stopLater = append(u.stopLater, r)
	case r.ContainedBy != nil:
		u.earlyStop(r.ContainedBy, n)
	case active:
		u.earlyStop(r, n)
	}
}

func (u *unpacker) resetRemote(r *Resource, n *Node) {
	r.Failed, r.StopIfFailed = true, true
	if u.Config.Fencing {
		if rn := u.nodeByID[r.ID]; rn != nil && rn.Kind == RemoteNode && !rn.Fenced {
			u.fenceNode(rn, rn.LossCause(), "remote connection is unrecoverable", false)
			rn.RequiresReset = true
		}
	}
	if r.Role > RoleStopped {
		u.earlyStop(r, n)
	}
	if r.ReconnectMS != 0 {
		r.NextRole = RoleStopped
	}
}

// OnFailAllowed reports whether the on-fail value in meta is permitted for the operation. It returns true for an
// unrecognized value.
func OnFailAllowed(task string, interval int64, meta option.Values) bool {
	response, ok := onFailNames[strings.ToLower(meta.Get("on-fail"))]
	return !ok || onFailAllowed(response, task, interval, meta)
}
