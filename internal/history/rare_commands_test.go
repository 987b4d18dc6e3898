package history

import (
	"time"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/bundle"
	"gpcs/internal/admin/cibpush"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// fullConfiguration is an initial configuration with every type of element.
const fullConfiguration = `<configuration><crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o" name="own" value="1"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"><instance_attributes id="nodes-1"><nvpair id="nodes-1-rack" name="rack" value="1"/></instance_attributes></node><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
<resources><clone id="a-clone"><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="a-meta_attributes"><nvpair id="a-p" name="priority" value="1"/></meta_attributes></primitive></clone>
<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="b-meta_attributes"><nvpair id="b-n" name="remote-node" value="v1"/></meta_attributes><operations><op id="b-m" interval="10s" name="monitor"/><op id="b-s" interval="0" name="start"/></operations></primitive>
<bundle id="k"><podman image="x" replicas="2"/><network control-port="9999"><port-mapping id="k-port" port="80"/></network><primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/></bundle></resources>
<constraints><rsc_location id="l" rsc="a-clone"><rule id="l-r" score="5"><expression id="l-e" attribute="rack" operation="eq" value="1"/></rule></rsc_location>
<rsc_colocation id="cab" rsc="b" with-rsc="a-clone" score="5"/><rsc_order id="oab" first="a-clone" then="b"/><rsc_ticket id="tb" rsc="b" ticket="T" loss-policy="stop"/>
<rsc_colocation id="colocation_set_a" score="INFINITY"><resource_set id="s"><resource_ref id="b"/><resource_ref id="k"/></resource_set></rsc_colocation></constraints>
<rsc_defaults><meta_attributes id="x"><nvpair id="x-p" name="priority" value="1"/></meta_attributes></rsc_defaults>
<fencing-topology><fencing-level id="fl-node1-1" index="1" target="node1" devices="b"/></fencing-topology>
<tags><tag id="t"><obj_ref id="b"/></tag></tags>
<acls><acl_role id="r"><acl_permission id="r-read" kind="read" xpath="/cib"/></acl_role><acl_target id="joe"><role id="r"/></acl_target></acls>
<alerts><alert id="alert" path="/bin/x"><recipient id="alert-recipient" value="joe"/></alert></alerts></configuration>`

// rareCommands returns less common commands with random arguments, by name. Some of them create the elements that
// others need.
func (e *editor) rareCommands() map[string]func(*cib.Document) report.List {
	return map[string]func(*cib.Document) report.List{
		"bundle create": func(d *cib.Document) report.List {
			return bundle.Create(d, e.one("k", "l"),
				bundle.Parts{Type: "podman", Container: edit.Pairs{{Name: "image", Value: "x"}, {Name: "replicas", Value: e.one("1", "2")}},
					Ports: []edit.Pairs{{{Name: "port", Value: e.one("80", "81")}}}, Meta: e.pairs("priority"), Force: true})
		},
		"bundle update": func(d *cib.Document) report.List {
			return bundle.Update(d, e.one("k", "l"), bundle.Parts{Container: e.pairs("replicas"),
				Storage: []edit.Pairs{{{Name: "source-dir", Value: "/" + e.one("x", "y")}, {Name: "target-dir", Value: "/z"}}}, Force: true})
		},
		"bundle reset": func(d *cib.Document) report.List {
			return bundle.Reset(d, e.one("k", "l"), bundle.Parts{Container: edit.Pairs{{Name: "image", Value: "z"}}, Force: true})
		},
		"bundled": func(d *cib.Document) report.List {
			return resource.Create(d, resource.New{ID: e.resource(), Agent: dummy(agentName), Allow: resource.ForceCreate(true), Bundle: new(e.one("k", "l"))})
		},
		"delete bundle": func(d *cib.Document) report.List {
			return resource.Delete(d, e.some("k", "l"), resource.Deletion{Offline: true, Force: true})
		},
		"op delete": func(d *cib.Document) report.List {
			return resource.DeleteOperation(d, []string{e.resource(), e.one("monitor", "start", "stop")}, false)
		},
		"op defaults": func(d *cib.Document) report.List {
			return defaults.Update(d, defaults.Operations, e.pairs("timeout", "record-pending"))
		},
		"defaults set": func(d *cib.Document) report.List {
			return defaults.Create(d, defaults.Resources, edit.Pairs{{Name: "id", Value: e.one("x", "y")}}, e.pairs("priority"), e.one("", "resource ::Dummy"), true)
		},
		"no defaults": func(d *cib.Document) report.List {
			return defaults.Delete(d, defaults.Resources, e.some("x", "y", "rsc_defaults-meta_attributes"))
		},
		"node utilization": func(d *cib.Document) report.List {
			return node.SetUtilization(d, e.node(), edit.Pairs{{Name: "cpu", Value: e.one("", "4", "8")}})
		},
		"rename": func(d *cib.Document) report.List { return node.Rename(d, e.node(), "node9") },
		"guest": func(d *cib.Document) report.List {
			return node.AddGuest(d, e.one("v1", "v2"), e.resource(), nil, edit.RemoteNodes(d), true)
		},
		"no guest": func(d *cib.Document) report.List {
			return node.RemoveGuest(d, e.one("v1", "v2"), node.Removal{Force: true, Offline: true})
		},
		"update alert": func(d *cib.Document) report.List {
			return alert.Update(d, e.one("alert", "alert-1"), alert.Args{Options: e.pairs("to"), Meta: e.pairs("timeout")})
		},
		"recipient": func(d *cib.Document) report.List {
			return alert.AddRecipient(d, e.one("alert", "alert-1"), alert.Args{Plain: edit.Pairs{{Name: "value", Value: e.one("joe", "ann")}}}, true)
		},
		"no recipient": func(d *cib.Document) report.List {
			return alert.DeleteRecipients(d, e.some("alert-recipient", "alert-recipient-1"))
		},
		"permission": func(d *cib.Document) report.List {
			return acl.AddPermissions(d, e.one("r", "s"), []acl.Permission{{Kind: e.one("read", "write", "deny"), Scope: "id", Value: e.resource()}})
		},
		"assign": func(d *cib.Document) report.List {
			return acl.AssignRole(d, e.one("r", "s"), "acl_target", e.one("joe", "ann"))
		},
		"unassign": func(d *cib.Document) report.List {
			return acl.UnassignRole(d, e.one("r", "s"), "acl_target", e.one("joe", "ann"), e.one("", "x") == "")
		},
		"no user": func(d *cib.Document) report.List { return acl.DeleteTarget(d, "acl_target", e.one("joe", "ann")) },
		"no level": func(d *cib.Document) report.List {
			return stonith.DeleteLevels(d, stonith.Level{Index: e.one("1", "2")})
		},
		"ticket": func(d *cib.Document) report.List {
			return constraint.AddTicket(d, e.one("T", "U"), e.any(), "", edit.Pairs{{Name: "loss-policy", Value: e.one("stop", "fence")}}, constraint.Overrides{InClone: true, Duplicate: true})
		},
		"no ticket": func(d *cib.Document) report.List { return constraint.DeleteTicket(d, e.one("T", "U"), e.any()) },
		"rule": func(d *cib.Document) report.List {
			return constraint.AddLocationRule(d, constraint.Target{Name: e.any()}, edit.Pairs{{Name: "score", Value: e.one("7", "-INFINITY")}},
				e.one("rack eq 1", "#uname eq node1 or site eq 2", "date gt 2026-01-01"), true, time.UnixMilli(startMS))
		},
		"add rule": func(d *cib.Document) report.List {
			return constraint.AddRule(d, e.one("location-a", "l"), nil, "rack eq 2", true)
		},
		"colocation set": func(d *cib.Document) report.List {
			return constraint.AddColocationSet(d, []constraint.SetArg{{Resources: e.some("a", "b", "c")}, {Resources: e.some("d")}}, nil, constraint.Overrides{InClone: true, Duplicate: true})
		},
		"no colocation": func(d *cib.Document) report.List { return constraint.DeleteColocations(d, e.any(), e.any()) },
		"no constraint": func(d *cib.Document) report.List {
			return constraint.DeleteConstraints(d, e.some("l", "location-a-node1-10", "colocation_set_a", "order_set_a"))
		},
		"clear": func(d *cib.Document) report.List {
			return resource.ClearMoveConstraints(d, resource.MoveConstraint{Resource: e.any()}, false, time.UnixMilli(startMS))
		},
		"push": func(d *cib.Document) report.List {
			return cibpush.Section(d, e.earlier().Root(), e.one("resources", "constraints", "configuration"))
		},
	}
}

// earlier returns the CIB from before a randomly chosen change.
func (e *editor) earlier() *cib.Document {
	if len(e.cluster.list) == 0 {
		return e.cluster.doc
	}
	ids := make([]string, 0, len(e.cluster.list))
	for _, r := range e.cluster.list {
		ids = append(ids, r.ID)
	}
	return e.docs[e.one(ids...)][0]
}
