package pcswebui

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"gpcs/internal/admin/property"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/server/pcsd"
	"gpcs/internal/server/pcswebui/viewmodel"
)

// Timeouts for the requests that this node sends to other nodes on behalf of pcs-web-ui. The shorter timeout applies to
// nodes that are not in the current membership.
const (
	peerTimeout        = 3 * time.Second
	offlinePeerTimeout = 500 * time.Millisecond
)

func (s *Server) propertyDefinitions(pcsd.Call) pcsd.Response {
	return pcsd.Response{JSON: json.RawMessage(property.Definitions())}
}

// clusterStatus serves cluster_status, from which pcs-web-ui renders the cluster. If cluster services are stopped on
// this node, it forwards the request to a node on which they run. The parameter "direct" prevents further forwarding.
func (s *Server) clusterStatus(c pcsd.Call) pcsd.Response {
	state, doc, err := s.ReadableState(c.Context(), c.User)
	if err != nil {
		return pcsd.Response{Status: 500, Text: "cannot read the status: " + err.Error()}
	}
	facts := viewmodel.Facts{State: state, Doc: doc, Now: s.Now(), User: c.User.Name, Capabilities: pcsd.Capabilities()}
	facts.Hosts = map[string]viewmodel.Host{facts.State.Node: s.pcsd.HostStatus(c.Context())}
	peers := s.peersFor(c)
	defer peers.Close()
	others := s.queryPeers(c.Context(), peers, &facts)
	if doc != nil {
		facts.Secrets = s.Secrets(c.Context(), doc)
	} else if !c.Form.Has("direct") {
		for _, t := range others {
			if text, err := t.Remote(c.Context(), "cluster_status", map[string][]string{"direct": {"1"}}); err == nil {
				return pcsd.Success(text)
			}
		}
	}
	status, err := viewmodel.New(facts)
	if err != nil {
		return pcsd.Response{Status: 500, Text: "cannot read the status: " + err.Error()}
	}
	return pcsd.Response{JSON: status}
}

// queryPeers adds the service status of the other nodes to facts, and returns the nodes on which cluster services run.
// It waits only briefly for a node that has left the membership, because that node may be powered off.
func (s *Server) queryPeers(ctx context.Context, peers *client.Client, facts *viewmodel.Facts) (running []*client.Target) {
	conf, err := s.pcsd.CorosyncConf()
	if err != nil {
		return nil // this node is not in a cluster
	}
	facts.Nodes = conf.NodeNames()
	known := s.knownHosts(facts.Nodes)
	var others []*client.Target
	for _, name := range facts.Nodes {
		host, ok := known[name]
		switch {
		case name == facts.State.Node:
		case !ok:
			facts.UnauthorizedNodes = append(facts.UnauthorizedNodes, name)
		default:
			others = append(others, peers.Host(name, host))
		}
	}
	type peerStatus struct {
		Node viewmodel.Host `json:"node"`
	}
	client.Each(ctx, others, func(ctx context.Context, t *client.Target) (peerStatus, error) {
		var a peerStatus
		if slices.ContainsFunc(facts.State.View.Members, func(m api.Member) bool { return m.Name == t.Name && !m.Online }) {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, offlinePeerTimeout)
			defer cancel()
		}
		err := t.RemoteJSON(ctx, "status", nil, &a)
		return a, err
	}, func(t *client.Target, a peerStatus, err error) {
		var failure *client.Failure
		switch {
		case err == nil:
			facts.Hosts[t.Name] = a.Node
			if a.Node.Pacemaker {
				running = append(running, t)
			}
		case errors.As(err, &failure) && failure.Layer == client.LayerToken:
			facts.UnauthorizedNodes = append(facts.UnauthorizedNodes, t.Name)
		default:
			s.Log.Debug("failed to get node status for pcs-web-ui", "node", t.Name, "err", err)
		}
	})
	return running
}
