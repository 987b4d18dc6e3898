package connection

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/lrm"
)

// A remote node is probed after each reconnection, as in Pacemaker. The first probe of each resource also asks "gpcsd remote"
// for the parameters with which the resource runs, so that a pending change is still applied.
//
// A restart of gpcsd on the router is a pause instead: the node has never counted as lost, so it keeps its history. If the CIB
// lacks some of its operations, as after a restart on all members, the node is probed too, and also reports its failures.

// withRestoreRequest returns op with lrm.RestoreAttr, if it needs that.
func (c *Core) withRestoreRequest(l *link, op ophistory.Op) ophistory.Op {
	if !l.lostHistory || l.resources[op.Rsc.ID] != nil && l.resources[op.Rsc.ID].rsc.ID != "" || !op.Probe() {
		return op
	}
	var items []string
	if l.endsPause {
		items = append(items, lrm.RestoreFailure, lrm.RestoreMonitor)
	}
	if primitive, _, _ := strings.Cut(op.Rsc.ID, ":"); c.doc != nil && !option.NewReader(c.doc).HasActionParameters(primitive) {
		items = append(items, lrm.RestoreParameters)
	}
	op.Attrs = append(slices.Clone(op.Attrs), value.Attr{Name: lrm.RestoreAttr, Value: strings.Join(items, ",")})
	return op
}

// keepsEffect reports whether the recovered failure in the result of a probe for rsc keeps its on-fail response. Except for standby,
// it does not if the resource runs on any node. An earlier release may have forgotten on-fail=stop, and started it.
func (c *Core) keepsEffect(now time.Time, l *link, rsc string, probe ophistory.Result) bool {
	if probe.Recovered == nil || !l.endsPause || probe.Status != cib.ExecDone || probe.RC != ophistory.RCNotRunning || len(probe.Unrecovered) > 0 {
		return false
	}
	primitive, _, _ := strings.Cut(rsc, ":")
	onFail := option.NewReader(c.doc).Operation(primitive, probe.Recovered.Op.Operation, now.Unix()).Get("on-fail")
	return strings.EqualFold(onFail, "standby") || !lrm.IsActiveElsewhere(c.doc, l.node, rsc)
}

// reportUnrecovered reports the failed action that a remote node has returned with the result of a probe, and cancels that
// probe, whose entry would replace the failure. It returns false if there is no such action.
func (c *Core) reportUnrecovered(now time.Time, l *link, probe ophistory.Op, received ophistory.Result) bool {
	if len(received.Unrecovered) == 0 {
		return false
	}
	for _, earlier := range received.Unrecovered {
		earlier.Op.Node = probe.Node
		isFoundByProbe := earlier.CallID == received.CallID
		earlier.IsRepeated = !isFoundByProbe && (l.erased == nil || !earlier.Failed() ||
			slices.ContainsFunc(cib.Histories(l.erased), func(history *cib.Element) bool { return lrm.HasFailure(history, &earlier) }))
		c.emit(Report{earlier})
	}
	c.report(now, probe, ophistory.Result{CallID: received.CallID, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}})
	return true
}

// Inherit names the nodes to which the previous daemon was connected until just now. The probe of such a connection makes one
// attempt to open it, so that the cluster finds it as it was. It would not start the connection again in maintenance, in
// standby or during a shutdown.
func (c *Core) Inherit(nodes []string) { c.inherited = nodes }

// isInherited reports whether op is the first action of a connection that the previous daemon had; see Inherit. It must be called
// for each action.
func (c *Core) isInherited(op ophistory.Op) bool {
	count := len(c.inherited)
	c.inherited = slices.DeleteFunc(c.inherited, func(node string) bool { return node == op.Rsc.ID })
	return len(c.inherited) < count
}

// reopens reports whether the first action of an inherited connection is a probe that has to open it.
func (c *Core) reopens(op ophistory.Op) bool {
	return op.Probe() && c.doc != nil && cib.HasQuorum(c.doc) &&
		!remotenode.HasOtherRouter(c.doc, op.Rsc.ID, op.Attr("CRM_meta_on_node_uuid")) // a second connection would displace the first
}
