package proxy

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/controller"
	"gpcs/internal/remote/wire"
)

// controller handles a request for pacemaker-controld from crm_node, crmadmin or crm_resource. The controller's replies
// are events. A client that waits for a response also gets an acknowledgement.
func (p *Proxy) controller(now time.Time, f Facts, r request, msg *cib.Element) {
	switch task := wire.Attr(msg, "crm_task"); task {
	case wire.NodeInfo:
		p.reply(r, msg, "crmd", f.Node, nodeInfo(f, r.node, msg))
	case wire.ListNodes:
		p.reply(r, msg, "crmd", f.Node, listNodes(f))
	case "ping":
		p.ping(f, r, msg)
	case "lrm_delete", "probe_again":
		p.forget(now, f, r, msg)
	case "lrm_fail": // only root on a member may inject a failure
		p.reply(r, msg, "lrmd", f.Node, nil)
	}
	p.respond(r, cib.NewElement("ack"))
}

// reply sends a reply event on behalf of the given daemon and node.
func (p *Proxy) reply(r request, msg *cib.Element, daemon, node string, data *cib.Element) {
	p.event(r.session, controllerReply(r, msg, daemon, node, data))
}

func controllerReply(r request, msg *cib.Element, daemon, node string, data *cib.Element) *cib.Element {
	kind, task := "response", wire.Attr(msg, "crm_task")
	if daemon == "lrmd" {
		kind, task = "request", "lrm_invoke"
	}
	m := cib.NewElement("message", "t", "crmd", "subt", kind, "reference", wire.Attr(msg, "reference"), "crm_task", task,
		"crm_sys_to", r.id, "crm_sys_from", daemon, "src", node)
	if data != nil {
		xml := cib.NewElement("crm_xml")
		xml.AddChild(data)
		m.AddChild(xml)
	}
	return m
}

// nodeInfo returns the description of the node that the request names, or of the requesting node by default.
func nodeInfo(f Facts, requester string, msg *cib.Element) *cib.Element {
	id, uname := wire.Attr(msg, "id"), wire.Attr(msg, "uname")
	if id == "" && uname == "" {
		uname = requester
	}
	e := cib.NewElement("node", "crm_subsystem", "crmd", "have-quorum", formatBool(f.Quorate))
	add := func(id, name string, online, remote bool) {
		for _, a := range [][2]string{{"id", id}, {"uname", name}, {"crmd", membership(online)}, {"remote_node", formatBool(remote)}} {
			e.CreateAttr(a[0], a[1])
		}
	}
	for _, m := range f.Members {
		if m.ID == id || m.Name == uname {
			add(m.ID, m.Name, m.Online, false)
			return e
		}
	}
	for _, state := range cib.NodeStates(f.Doc) {
		if name := wire.Attr(state, "uname"); wire.Attr(state, "remote_node") == "true" && (name == uname || name == id) {
			add(cib.ID(state), name, wire.Attr(state, "in_ccm") == "true", true)
			return e
		}
	}
	if uname == requester {
		add(requester, requester, true, true)
	}
	return e
}

func listNodes(f Facts) *cib.Element {
	nodes := cib.NewElement("nodes")
	for _, m := range f.Members {
		nodes.AddChild(cib.NewElement("node", "id", m.ID, "uname", m.Name, "in_ccm", membership(m.Online)))
	}
	return nodes
}

func formatBool(b bool) string { return map[bool]string{true: "true", false: "false"}[b] }

func membership(b bool) string { return map[bool]string{true: "member", false: "lost"}[b] }

// ping replies with the state of a node's controller. There is no reply if that node is offline.
func (p *Proxy) ping(f Facts, r request, msg *cib.Element) {
	node, daemon := wire.Attr(msg, "crm_host_to"), "crmd"
	switch {
	case wire.Attr(msg, "crm_sys_to") == "dc":
		node, daemon = f.DC, "dc"
	case node == "":
		node = f.Node
	}
	if !slices.ContainsFunc(f.Members, func(m Member) bool { return m.Name == node && m.Online }) {
		return
	}
	state := "S_NOT_DC"
	if node == f.DC {
		state = "S_IDLE"
	}
	p.reply(r, msg, daemon, node, cib.NewElement("ping_response", "crm_subsystem", daemon, "crmd_state", state, "result", "ok"))
}

// forget deletes the history of one or all resources on a node, so that the cluster probes them again.
func (p *Proxy) forget(now time.Time, f Facts, r request, msg *cib.Element) {
	refresh := controller.Refresh{}
	if data := msg.FindElement("crm_xml/*"); data != nil {
		refresh.Node = wire.Attr(data, "on_node")
		refresh.Resource, _, _ = strings.Cut(wire.Attr(data.SelectElement("primitive"), "id"), ":")
	}
	p.submit(f, r.node, func(f Facts) (txn.Request, error) {
		_, ops, err := controller.Forget(f.Doc, now.Unix(), refresh)
		if errors.Is(err, cib.ErrNotFound) {
			return txn.Request{}, nil
		}
		if err != nil {
			return txn.Request{}, errors.Join(cib.ErrInvalid, err)
		}
		return r.change(f, ops), nil
	}, func(f Facts, err error) {
		if p.isOpen(r.session) {
			p.event(r.session, wire.WithResult(controllerReply(r, msg, "lrmd", f.Node, nil), err))
		}
	})
}

// change returns a CIB request on behalf of the remote node. The request is subject to that node's ACLs.
func (s *session) change(f Facts, ops []cib.Op) txn.Request {
	return txn.Request{Origin: f.Node, Client: s.client, User: s.node, As: &cibacl.Caller{User: s.node}, Ops: ops}
}

// handleShutdown handles a remote node's shutdown request by setting its shutdown attribute, which makes the cluster
// move its resources away. It sends a negative acknowledgement if the node is unknown, in maintenance or unmanaged, or
// if the change fails.
func (p *Proxy) handleShutdown(now time.Time, f Facts, node string) {
	respond := func(op string) { p.send(sessionKey{node: node}, op, "", nil) }
	cluster, err := model.Unpack(f.Doc, now.Unix())
	if err != nil {
		respond(wire.ShutdownNack)
		return
	}
	if n := cluster.Node(node); n == nil || n.Maintenance || n.Connection != nil && !n.Connection.Managed {
		respond(wire.ShutdownNack)
		return
	}
	p.submit(f, node, func(f Facts) (txn.Request, error) {
		ops := []cib.Op{attr.Set(node, "shutdown", strconv.FormatInt(now.Unix(), 10))}
		return txn.Request{Origin: f.Node, Client: "crmd", User: "hacluster", Ops: ops}, nil
	}, func(_ Facts, err error) {
		if err != nil {
			respond(wire.ShutdownNack)
			return
		}
		respond(wire.ShutdownAck)
	})
}
