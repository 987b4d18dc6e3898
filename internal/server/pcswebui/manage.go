package pcswebui

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/server/library"
	"gpcs/internal/server/pcsd"
)

// This file has the commands below /manage, with which pcs-web-ui authenticates hosts and creates a cluster.

func (s *Server) removeCluster(pcsd.Call) pcsd.Response {
	return pcsd.Failure("The cluster cannot be removed from the list, because the web UI always shows its own node's cluster")
}

// checkNodes reports for each requested node whether its daemon is reachable and accepts this node's token.
func (s *Server) checkNodes(c pcsd.Call) pcsd.Response {
	nodes := c.Form["node_list[]"]
	found := map[string]string{}
	if len(nodes) == 0 {
		return pcsd.Response{JSON: found}
	}
	for _, name := range nodes {
		found[name] = "Offline"
	}
	result, err := s.Library.Execute(c.Context(), s.LibraryCaller(c.User), command.Job{Request: statuscmd.CheckDaemons{Nodes: nodes}})
	if err != nil {
		return pcsd.Failure("Error: " + err.Error())
	}
	_ = json.Unmarshal(result.Data, &found) // without a result, all nodes are offline
	return pcsd.Response{JSON: found}
}

// nodeLogin holds the password and address with which this node authenticates to another node.
type nodeLogin struct {
	Password string `json:"password"`
	Dests    []struct {
		Addr string `json:"addr"`
		Port any    `json:"port"` // a string or a number; "" means pcsd's default port
	} `json:"dest_list"`
}

// address returns the address of a node as "pcs host auth" accepts it, or "" for the default.
func (l nodeLogin) address(name string) string {
	if len(l.Dests) == 0 {
		return ""
	}
	dest := l.Dests[0]
	if dest.Port == nil || dest.Port == "" {
		return dest.Addr
	}
	return net.JoinHostPort(cmp.Or(dest.Addr, name), fmt.Sprint(dest.Port))
}

// authNodes obtains a token from each requested node. The nodes may have different passwords.
func (s *Server) authNodes(c pcsd.Call, request struct {
	Nodes map[string]nodeLogin `json:"nodes"`
}) pcsd.Response {
	refused, messages := map[string]int{}, []string{}
	for _, name := range slices.Sorted(maps.Keys(request.Nodes)) {
		login := request.Nodes[name]
		hosts := []clustercmd.Host{clustercmd.NewHost(name, login.address(name))}
		job := command.Job{
			Request: clustercmd.AuthenticateHosts{Hosts: hosts, User: auth.Superuser, Password: login.Password},
		}
		result, err := s.Library.Execute(c.Context(), s.LibraryCaller(c.User), job)
		if err != nil {
			result.Reports = report.List{report.NewError("", err.Error())}
		}
		refused[name] = 0
		if result.Reports.Failed() {
			refused[name] = 1
			messages = append(messages, strings.TrimSpace(pcsd.ReportText(result.Reports)))
		}
	}
	return pcsd.Response{JSON: map[string]any{"plaintext_error": strings.Join(messages, "\n"), "node_auth_error": refused}}
}

// checkCanAdd responds with an empty body if the cluster or the nodes can be added, and with the reason otherwise.
func (s *Server) checkCanAdd(c pcsd.Call) pcsd.Response {
	state, nodes := s.Cluster.State(), c.Form["node_names[]"]
	if c.Form.Get("cluster") != "" {
		switch {
		case state.ClusterName != "":
			return pcsd.Failure(fmt.Sprintf("This node is already in cluster '%s', and the web UI manages only that cluster. "+
				"Use the web UI on a node that is not in a cluster", state.ClusterName))
		case !slices.Contains(nodes, state.Node):
			return pcsd.Failure(fmt.Sprintf("The new cluster does not include this node, %s, and the web UI manages only its own "+
				"node's cluster. Use the web UI on one of: %s", state.Node, strings.Join(nodes, ", ")))
		}
	}
	var inCluster []string
	peers := s.peersFor(c)
	defer peers.Close()
	client.Each(c.Context(), s.knownTargets(peers, nodes), func(ctx context.Context, t *client.Target) (host api.Host, err error) {
		err = t.RemoteJSON(ctx, "check_host", nil, &host)
		return host, err
	}, func(t *client.Target, host api.Host, err error) {
		if err == nil && host.InCluster { // unreachable nodes are reported later, by the command itself
			inCluster = append(inCluster, t.Name)
		}
	})
	if len(inCluster) > 0 {
		slices.Sort(inCluster)
		return pcsd.Failure("These nodes are already in a cluster: " + report.Quote(inCluster))
	}
	return pcsd.Success("")
}

func (s *Server) peersFor(c pcsd.Call) *client.Client {
	return client.New(client.Options{Root: s.Root, Machine: s.Machine, Timeout: peerTimeout, As: &c.User})
}

// knownTargets returns a target for each of nodes for which this node has a token, sorted by name.
func (s *Server) knownTargets(peers *client.Client, nodes []string) (targets []*client.Target) {
	hosts := s.knownHosts(nodes)
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		targets = append(targets, peers.Host(name, hosts[name]))
	}
	return targets
}

// knownHosts returns the known-hosts entry of each of nodes for which this node has a token.
func (s *Server) knownHosts(nodes []string) map[string]auth.Host {
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		s.Log.Error("failed to read known-hosts", "err", err)
	}
	found := map[string]auth.Host{}
	for _, name := range nodes {
		if host, ok := known.Hosts[name]; ok && host.Token != "" {
			found[name] = host
		}
	}
	return found
}

// sendKnownHosts sends the tokens of the requested nodes to the target node, so that it can set up a cluster with them.
func (s *Server) sendKnownHosts(c pcsd.Call) pcsd.Response {
	name := c.Form.Get("target_node")
	if name == s.Cluster.State().Node {
		return pcsd.Success("success")
	}
	peers := s.peersFor(c)
	defer peers.Close()
	data, err := json.Marshal(map[string]any{"known_hosts_add": s.knownHosts(c.Form["node_names[]"]), "known_hosts_remove": []string{}})
	if err != nil {
		return pcsd.Failure(err.Error())
	}
	targets := s.knownTargets(peers, []string{name})
	if len(targets) == 0 {
		return pcsd.Failure(fmt.Sprintf("This node has no token for '%s'. Run 'pcs host auth %s'", name, name))
	}
	if _, err := targets[0].Remote(c.Context(), "known_hosts_change", url.Values{"data_json": {string(data)}}); err != nil {
		return pcsd.Failure(err.Error())
	}
	return pcsd.Success("success")
}

// shareHosts sends the known-hosts entries of the requested nodes to every node of this cluster. If the request names
// no nodes, it sends the entries of all cluster nodes.
func (s *Server) shareHosts(c pcsd.Call) pcsd.Response {
	conf, err := s.pcsd.CorosyncConf()
	if err != nil {
		return pcsd.Failure("Error: " + err.Error())
	}
	nodes := c.Form["node_names[]"]
	if len(nodes) == 0 {
		nodes = conf.NodeNames()
	}
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		return pcsd.Failure("Error: " + err.Error())
	}
	peers := s.peersFor(c)
	defer peers.Close()
	env := rollout.Env{Root: s.Root, Peers: peers, Known: known}
	if err := env.ChangeHosts(c.Context(), conf, s.knownHosts(nodes), nil); err != nil {
		return pcsd.Failure("Error: " + err.Error())
	}
	s.Log.Info("known-hosts shared", "user", c.User.Name, "from", c.RemoteAddr)
	return pcsd.Success("success")
}

// setupCluster runs cluster.setup with the parameters in setup_data.
func (s *Server) setupCluster(c pcsd.Call) pcsd.Response {
	var params map[string]json.RawMessage
	if json.Unmarshal([]byte(c.Form.Get("setup_data")), &params) != nil {
		return pcsd.Response{JSON: pcsd.ErrorV1("input_error", pcsd.BadJSON)}
	}
	setup, _ := library.Find("cluster.setup")
	a, _ := s.pcsd.RunV1(c.Context(), c.User, setup, params) // the route has already checked the permission
	return pcsd.Response{JSON: a}
}

// rememberCluster handles the requests with which pcs-web-ui adds a cluster to its list, for example after a setup. It
// accepts only this node's own cluster, which is always listed.
func (s *Server) rememberCluster(c pcsd.Call) pcsd.Response {
	state := s.Cluster.State()
	conf, err := s.pcsd.CorosyncConf()
	if state.ClusterName != "" && c.Form.Get("cluster_name") == state.ClusterName ||
		err == nil && slices.Contains(conf.NodeNames(), c.Form.Get("node-name")) {
		return pcsd.Success("")
	}
	return pcsd.Failure("The web UI manages only its own node's cluster. Use the web UI on a node of the other cluster")
}
