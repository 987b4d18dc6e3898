package server

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/client"
	"gpcs/internal/report"
	"gpcs/internal/rollout"
)

// This file has the commands below /manage, with which pcs-web-ui authenticates hosts and creates a cluster.

func (s *Server) removeCluster(call) answer {
	return failed("The page of a node always shows the node's own cluster, and no other")
}

// checkNodes tells which daemons are there and take this node's token.
func (s *Server) checkNodes(c call) answer {
	nodes := c.Form["node_list[]"]
	found := map[string]string{}
	if len(nodes) == 0 {
		return answer{json: found}
	}
	out, err := s.Program(c.Context(), Invocation{User: c.user, Args: append([]string{"--", "pcsd", "status"}, nodes...)})
	if err != nil {
		s.Log.Error("the command line cannot be run", "err", err)
	}
	for _, name := range nodes {
		found[name] = "Offline"
	}
	for _, line := range strings.Split(out.Stdout, "\n") {
		if name, state, ok := strings.Cut(strings.TrimSpace(line), ": "); ok && found[name] != "" {
			found[name] = state
		}
	}
	return answer{json: found}
}

// nodeLogin is how the page lets this node in at another one.
type nodeLogin struct {
	Password string `json:"password"`
	Dests    []struct {
		Addr string `json:"addr"`
		Port any    `json:"port"` // a text or a number, "" = that of pcsd
	} `json:"dest_list"`
}

// words name the node with its address as "pcs host auth" takes it.
func (l nodeLogin) words(name string) []string {
	if len(l.Dests) == 0 {
		return []string{name}
	}
	address, port := l.Dests[0].Addr, fmt.Sprint(l.Dests[0].Port)
	switch {
	case l.Dests[0].Port == nil || port == "":
		if address == "" {
			return []string{name}
		}
	case address == "":
		address = net.JoinHostPort(name, port)
	default:
		address = net.JoinHostPort(address, port)
	}
	return []string{name, "addr=" + address}
}

// authNodes gets tokens from nodes, each of which may have a password of its own.
func (s *Server) authNodes(c call, request struct {
	Nodes map[string]nodeLogin `json:"nodes"`
}) answer {
	refused, said := map[string]int{}, []string{}
	for _, name := range slices.Sorted(maps.Keys(request.Nodes)) {
		login := request.Nodes[name]
		out, err := s.Program(c.Context(), Invocation{User: c.user, Password: &login.Password,
			Args: slices.Concat([]string{"-u", auth.Superuser, "--", "host", "auth"}, login.words(name))})
		refused[name] = 0
		if err != nil || out.Code != 0 {
			refused[name] = 1
			said = append(said, strings.TrimSpace(out.Stderr))
		}
	}
	return answer{json: map[string]any{"plaintext_error": strings.Join(said, "\n"), "node_auth_error": refused}}
}

// canAdd says nothing, or why a cluster or nodes cannot be added.
func (s *Server) canAdd(c call) answer {
	state, nodes := s.Cluster.State(), c.Form["node_names[]"]
	if c.Form.Get("cluster") != "" {
		switch {
		case state.ClusterName != "":
			return failed(fmt.Sprintf("This node is in cluster '%s', and its page shows no other. Use the page of a node that is in none", state.ClusterName))
		case !slices.Contains(nodes, state.Node):
			return failed(fmt.Sprintf("This node, %s, is not among them, and its page shows its own cluster only. Use the page of one of: %s",
				state.Node, strings.Join(nodes, ", ")))
		}
	}
	var taken []string
	peers := s.peersFor(c)
	defer peers.Close()
	client.Each(c.Context(), s.knownAmong(peers, nodes), func(ctx context.Context, t *client.Target) (host api.Host, err error) {
		return host, t.RemoteJSON(ctx, "check_host", nil, &host)
	}, func(t *client.Target, host api.Host, err error) {
		if err == nil && host.InCluster { // who gives no answer is named when the work is planned
			taken = append(taken, t.Name)
		}
	})
	if len(taken) > 0 {
		slices.Sort(taken)
		return failed("In a cluster already: " + report.Quote(taken))
	}
	return said("")
}

func (s *Server) peersFor(c call) *client.Client {
	return client.New(client.Options{Root: s.Root, Timeout: pageTime, As: &c.user})
}

// knownAmong are those of some nodes that this one has a token for.
func (s *Server) knownAmong(peers *client.Client, nodes []string) (targets []*client.Target) {
	hosts := s.hosts(nodes)
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		targets = append(targets, peers.Host(name, hosts[name]))
	}
	return targets
}

// hosts is what this node knows of some others.
func (s *Server) hosts(nodes []string) map[string]auth.Host {
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		s.Log.Error("known-hosts cannot be read", "err", err)
	}
	found := map[string]auth.Host{}
	for _, name := range nodes {
		if host, ok := known.Hosts[name]; ok && host.Token != "" {
			found[name] = host
		}
	}
	return found
}

// sendHostsTo gives a node the tokens of others, so that it can set a cluster up with them.
func (s *Server) sendHostsTo(c call) answer {
	name := c.Form.Get("target_node")
	if name == s.Cluster.State().Node {
		return said("success")
	}
	peers := s.peersFor(c)
	defer peers.Close()
	data, err := json.Marshal(map[string]any{"known_hosts_add": s.hosts(c.Form["node_names[]"]), "known_hosts_remove": []string{}})
	if err != nil {
		return failed(err.Error())
	}
	targets := s.knownAmong(peers, []string{name})
	if len(targets) == 0 {
		return failed(fmt.Sprintf("This node has no token for '%s': run 'pcs host auth %s'", name, name))
	}
	if _, err := targets[0].Remote(c.Context(), "known_hosts_change", url.Values{"data_json": {string(data)}}); err != nil {
		return failed(err.Error())
	}
	return said("success")
}

// shareHosts gives all nodes of this cluster what this node knows of some, or of them all.
func (s *Server) shareHosts(c call) answer {
	conf, err := s.corosyncConf()
	if err != nil {
		return failed("Error: " + err.Error())
	}
	nodes := c.Form["node_names[]"]
	if len(nodes) == 0 {
		nodes = conf.NodeNames()
	}
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		return failed("Error: " + err.Error())
	}
	peers := s.peersFor(c)
	defer peers.Close()
	work := rollout.Env{Root: s.Root, Peers: peers, Known: known}
	if err := work.ChangeHosts(c.Context(), conf, s.hosts(nodes), nil); err != nil {
		return failed("Error: " + err.Error())
	}
	s.Log.Info("known-hosts shared", "user", c.user.Name, "from", c.RemoteAddr)
	return said("success")
}

// setupByPage sets a cluster up.
func (s *Server) setupByPage(c call) answer {
	var params map[string]json.RawMessage
	if json.Unmarshal([]byte(c.Form.Get("setup_data")), &params) != nil {
		return answer{json: faultV1("input_error", badJSON)}
	}
	command, _ := findCommand("cluster-setup/v1", true)
	a, _ := s.runV1(c.Context(), c.user, command, params) // who may not is not here
	return answer{json: a}
}

// rememberCluster is asked after a setup: this node's own cluster is there by itself.
func (s *Server) rememberCluster(c call) answer {
	state := s.Cluster.State()
	conf, err := s.corosyncConf()
	if state.ClusterName != "" && c.Form.Get("cluster_name") == state.ClusterName ||
		err == nil && slices.Contains(conf.NodeNames(), c.Form.Get("node-name")) {
		return said("")
	}
	return failed("The page of a node shows the node's own cluster, and no other: use the page of one of its nodes")
}
