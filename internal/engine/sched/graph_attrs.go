package sched

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// exportAttrs returns the attributes of a graph action, sorted by name: the agent's parameters, and the meta-attributes
// with the prefix CRM_meta_.
func (gb *graphBuilder) exportAttrs(a *action, kind graph.Kind) []value.Attr {
	v := make(option.Values, 0, 24)
	params, meta := gb.actionAttributes(a)
	v.SetDefaults(params)
	r := a.rsc
	if r != nil && (r.Kind == model.Primitive || a.node != nil) {
		v.SetDefaults(gb.Params(r.Resource, a.node.modelNode()))
	}
	for _, at := range meta {
		addMeta(&v, at.Name, at.Value)
	}
	if a.node != nil && (kind != graph.Pseudo || a.task == graph.Fence) {
		addMeta(&v, "on_node", a.node.Name)
		addMeta(&v, "on_node_uuid", a.node.ID)
	}
	if r != nil && r.IsRemoteConnection && r.InBundle() {
		model.SetHostAddress(v, r.containerHost())
	}
	for o := r; o != nil; o = o.Parent {
		addResourceMeta(&v, o)
	}
	hostAttrs(&v, a)
	slices.SortStableFunc(v, func(a, b value.Attr) int { return strings.Compare(a.Name, b.Name) })
	return v
}

func addMeta(v *option.Values, name, value string) {
	if strings.ContainsAny(name, "#:") {
		return
	}
	v.SetDefault("CRM_meta_"+strings.ReplaceAll(name, "-", "_"), value)
}

// addResourceMeta adds the meta-attributes that describe r itself, such as its instance number or its clone options.
func addResourceMeta(v *option.Values, r *resource) {
	if r.ContainedBy != nil {
		addMeta(v, "container", r.ContainedBy.ID)
	}
	switch r.Kind {
	case model.Primitive:
		if r.Number >= 0 {
			addMeta(v, "clone", strconv.Itoa(r.Number))
		}
		if r.GuestName != "" {
			addMeta(v, "remote-node", r.GuestName)
		}
		if !r.Meta.Flag(option.KillLeftovers) {
			addMeta(v, option.KillLeftovers, "false")
		}
		if ip := r.Meta.Get("external-ip"); ip != "" {
			v.SetDefault("pcmk_external_ip", ip)
		}
	case model.Clone:
		addMeta(v, "globally-unique", strconv.FormatBool(r.Unique))
		addMeta(v, "notify", strconv.FormatBool(r.Notify))
		addMeta(v, "clone-max", strconv.Itoa(r.CloneMax))
		addMeta(v, "clone-node-max", strconv.Itoa(r.CloneNodeMax))
		if r.Promotable {
			addMeta(v, "promoted-max", strconv.Itoa(r.PromotedMax))
			addMeta(v, "promoted-node-max", strconv.Itoa(r.PromotedNodeMax))
			addMeta(v, "master-max", strconv.Itoa(r.PromotedMax))
			addMeta(v, "master-node-max", strconv.Itoa(r.PromotedNodeMax))
		}
	}
}

// hostAttrs adds the name of the physical host to the attributes of an action on a guest node.
func hostAttrs(v *option.Values, a *action) {
	if a.node == nil || a.rsc == nil || a.node.launcher() == nil {
		return
	}
	launcher, task := a.node.launcher(), a.task
	if task == ophistory.Notify || task == taskNotified {
		task = a.meta.Get("notify_operation")
	}
	var host *node
	switch task {
	case ophistory.Stop, taskStopped, ophistory.Demote, taskDemoted:
		host = launcher.current()
	case ophistory.Start, taskRunning, ophistory.Monitor, ophistory.Promote, taskPromoted:
		host = launcher.assignedTo
	}
	if host == nil {
		return
	}
	if t := a.rsc.Meta.Get("container-attribute-target"); t != "" {
		addMeta(v, "container-attribute-target", t)
	}
	addMeta(v, "physical-host", host.Name)
}

// routerOf returns the name of the cluster node that relays an action to a remote or guest node, or "" for an action on
// a cluster node. If the connection moves, actions that run before the move use its old node, and all others use its
// new node.
func (gb *graphBuilder) routerOf(a *action) string {
	n := a.node
	if n.Kind == model.Member || n.Connection == nil {
		return ""
	}
	conn := n.Connection
	began, ended := gb.connectionHolder(conn), conn.assignedTo
	if began == nil {
		return nameOf(ended)
	}
	if ended == nil || began == ended {
		return nameOf(began)
	}
	if conn.PartialTarget != nil {
		return nameOf(ended) // the connection is already migrating
	}
	if a.task == ophistory.Monitor && a.interval == 0 && gb.probesUseOpenConnection(n) {
		return nameOf(began)
	}
	task := a.task
	if task == ophistory.Notify {
		task = originalTask(a)
	}
	switch task {
	case ophistory.Cancel, ophistory.Stop, ophistory.Demote, ophistory.MigrateTo, ophistory.MigrateFrom:
		return nameOf(began)
	}
	return nameOf(ended)
}

func nameOf(n *node) string {
	if n == nil {
		return ""
	}
	return n.Name
}
