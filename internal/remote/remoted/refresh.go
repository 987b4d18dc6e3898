package remoted

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/controller"
	"gpcs/internal/remote/wire"
)

// Refresh makes the cluster clear the failures or the whole history of resources, and probe them again.
func (c *Cluster) Refresh(ctx context.Context, r api.RefreshRequest) error {
	doc, err := c.Document(ctx, true)
	if err != nil {
		return err
	}
	forgotten, _, err := controller.Forget(doc, time.Now().Unix(),
		controller.Refresh{Resource: r.Resource, Node: r.Node, Operation: r.Operation, Interval: r.Interval, Failed: r.Failed})
	if err != nil {
		return &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	cluster, err := model.Unpack(doc, 0)
	if err != nil {
		return err
	}
	for _, g := range forgotten {
		reply, err := c.attrd(ctx, "root", wire.ClearFailures(g.Node, g.Resource, r.Operation, r.Interval))
		if err == nil {
			_, err = wire.ParseCIBReply(reply)
		}
		if err != nil {
			return err
		}
		if err := c.forget(ctx, deleteHistoryRequest(cluster, g)); err != nil {
			return err
		}
	}
	return nil
}

// deleteHistoryRequest returns the request that deletes a resource's history on a node. It is addressed to the node's
// controller or, for a remote node, to the controller of its router node.
func deleteHistoryRequest(cluster *model.Cluster, g controller.Forgotten) *cib.Element {
	order, router := cib.NewElement("rsc_op", "transition-key", cib.TransitionKey{UUID: cib.NoTransition}.String(), "on_node", g.Node), g.Node
	n := cluster.Node(g.Node)
	if n != nil && n.Connection != nil && len(n.Connection.RunningOn) > 0 {
		router = n.Connection.RunningOn[0].Name
		order.CreateAttr("router_node", router)
	}
	rsc := cib.NewElement("primitive", "id", g.Resource)
	if n != nil {
		histories := cib.Histories(n.State)
		if i := slices.IndexFunc(histories, func(h *cib.Element) bool { return cib.ID(h) == g.Resource }); i >= 0 {
			for _, name := range []string{"class", "provider", "type"} {
				if a := histories[i].SelectAttr(name); a != nil {
					rsc.CreateAttr(name, a.Value)
				}
			}
		}
	}
	order.AddChild(rsc)
	order.AddChild(cib.NewElement("attributes", "crm_feature_set", version.Features, "CRM_meta_timeout", "60000"))
	m := wire.ControllerRequest(wire.Forget, "crm_host_to", router)
	m.AddChild(cib.NewElement("crm_xml"))
	m.ChildElements()[0].AddChild(order)
	return m
}

// forget sends a request from deleteHistoryRequest and waits for the controller's confirmation.
func (c *Cluster) forget(ctx context.Context, order *cib.Element) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := c.openSession("crmd")
	if err != nil {
		return err
	}
	defer s.close()
	var reply *cib.Element
	done := func(m *cib.Element) bool {
		if reply == nil && wire.Attr(m, "crm_task") == "lrm_invoke" {
			reply = m
		}
		return reply != nil
	}
	_, err = s.request(ctx, "root", order, func(m *cib.Element) { done(m) })
	if err == nil && reply == nil {
		err = s.await(ctx, done)
	}
	if err == nil {
		_, err = wire.ParseCIBReply(reply)
	}
	return err
}
