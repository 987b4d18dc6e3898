package pcsd

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/node"
	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/server/core"
	"gpcs/internal/server/pcswebui/viewmodel"
	"gpcs/internal/status"
	"gpcs/internal/status/nodestate"
)

func (s *Server) services(ctx context.Context) map[string]api.Service {
	state := s.Cluster.State()
	service := func(version string, enabled, running bool) api.Service {
		return api.Service{Installed: true, Enabled: enabled, Running: running, Version: &version}
	}
	return map[string]api.Service{
		"pacemaker":        service(version.Pacemaker, state.Enabled, state.Running),
		"corosync":         service(version.Corosync, state.Enabled, state.IsMember()),
		"pcsd":             service(version.PCS, systemd.APIEnabled(s.Root), systemd.APIStarted(s.Root)),
		"pacemaker_remote": s.remoteService(ctx), "sbd": s.sbdService(), "qdevice": s.qdeviceService(state), "booth": {},
	}
}

func (s *Server) checkHost(c Call) Response {
	_, err := os.Stat(s.Root.CorosyncConf())
	return Response{JSON: api.Host{Services: s.services(c.Context()), InCluster: err == nil, GPCS: true}}
}

// nodeServices serves /remote/status. It returns only the part of pcsd's response that pcs reads, which is the state of
// this node's services.
func (s *Server) nodeServices(c Call) Response {
	state := s.Cluster.State()
	var known []string
	if conf, err := s.CorosyncConf(); err == nil {
		known = conf.NodeNames()
	}
	return Response{JSON: map[string]any{"cluster_name": state.ClusterName, "known_nodes": known, "node": struct {
		Name string `json:"name"`
		viewmodel.Host
	}{state.Node, s.HostStatus(c.Context())}}}
}

// clusterStop stops the component that the request names (pacemaker or corosync), or both if it names none.
func (s *Server) clusterStop(c Call) Response {
	force := c.Form.Get("force_disarm") == "1" // only gpcs sends it; pcs always sends force=1
	switch component := c.Form.Get("component"); component {
	case "pacemaker", "corosync":
		return s.runClusterCommand(c, api.ClusterCommand{Do: "stop", Component: component, Force: force},
			"Stopping Cluster ("+component+")...\n")
	case "":
		return s.runClusterCommand(c, api.ClusterCommand{Do: "stop", Force: force},
			"Stopping Cluster (pacemaker)...\nStopping Cluster (corosync)...\n")
	}
	return Failure("unknown component")
}

func (s *Server) clusterAction(do, done string) func(Call) Response {
	return func(c Call) Response { return s.runClusterCommand(c, api.ClusterCommand{Do: do}, done) }
}

// runClusterCommand runs a command on this node's cluster services. If the command succeeds, done is the response body.
func (s *Server) runClusterCommand(c Call, command api.ClusterCommand, done string) Response {
	s.Log.Info("cluster command", "do", command.Do, "component", command.Component, "user", c.User.Name, "from", c.RemoteAddr)
	if err := s.ClusterDo(c.Context(), c.User, command); err != nil {
		return Failure("Error: " + err.Error() + "\n")
	}
	return Success(done)
}

func (s *Server) quorumInfo(Call) Response {
	state := s.Cluster.State()
	if !state.Running {
		return Success("Cannot initialize CMAP service\n") // pcs looks for this text
	}
	return Success(status.QuorumText(nodestate.Votes(state, s.Now())))
}

func (s *Server) reloadCorosyncConf(c Call) Response {
	code, message := "reloaded", ""
	if !s.Cluster.State().Running {
		code = "not_running"
	} else if err := s.ClusterDo(c.Context(), c.User, api.ClusterCommand{Do: "reload"}); err != nil {
		code, message = "failed", err.Error()
	}
	return Response{JSON: map[string]string{"code": code, "message": message}}
}

// removeNodesFromCIB deletes removed nodes from the CIB and revokes their tokens.
func (s *Server) removeNodesFromCIB(c Call, request struct {
	Nodes []string `json:"node_list"`
	// Unreachable lists the nodes that could not be told to stop. Only gpcs sends it.
	Unreachable []string `json:"unreachable_nodes"`
}) Response {
	code, message := "success", ""
	kept, err := s.keepUntilFenced(c, request.Unreachable)
	forget := slices.DeleteFunc(slices.Clone(request.Nodes), func(name string) bool { return slices.Contains(kept, name) })
	if err == nil && (len(forget) > 0 || len(kept) == 0) {
		err = s.ClusterDo(c.Context(), c.User, api.ClusterCommand{Do: "forget", Nodes: forget})
	}
	if err != nil {
		code, message = "failed", err.Error()
	}
	// Rotating the node token requires the full permission, like removing a node from corosync.conf.
	if s.Allowed(c.User, auth.Full) {
		if err := s.Syncer.NodesRemoved(c.Context(), request.Nodes); err != nil {
			code, message = "failed", strings.TrimPrefix(message+"; cannot revoke the tokens of the removed nodes: "+err.Error(), "; ")
		}
	}
	s.Log.Info("nodes removed from the CIB", "nodes", request.Nodes, "result", code, "user", c.User.Name, "from", c.RemoteAddr)
	response := map[string]any{"code": code, "message": message}
	if len(kept) > 0 {
		response["unclean_nodes"] = kept
	}
	return Response{JSON: response}
}

// keepUntilFenced returns the removed nodes that must stay in the CIB, because resources may be running on them. It
// makes sure that the cluster fences them.
func (s *Server) keepUntilFenced(c Call, unreachable []string) (kept []string, err error) {
	if len(unreachable) == 0 || !s.Cluster.State().Running {
		return nil, nil
	}
	doc, err := s.Cluster.Document(c.Context(), false)
	if err != nil {
		return nil, err
	}
	var ops []cib.Op
	for _, n := range node.NeedFencing(doc, unreachable, time.Now()) {
		if kept = append(kept, n.Name); n.Online {
			ops = append(ops, node.MarkLost(n))
		}
	}
	if len(ops) > 0 {
		_, err = s.Submit(c.Context(), c.User, txn.Request{Client: "pcsd", Ops: ops})
	}
	return kept, err
}

// nodeState is the response of pacemaker_node_status.
type nodeState struct {
	ID            string `json:"id"`
	Name          string `json:"name"`
	Type          string `json:"type"`
	Online        bool   `json:"online"`
	Standby       bool   `json:"standby"`
	StandbyOnFail bool   `json:"standby_onfail"`
	Maintenance   bool   `json:"maintenance"`
	Pending       bool   `json:"pending"`
	Unclean       bool   `json:"unclean"`
	Shutdown      bool   `json:"shutdown"`
	ExpectedUp    bool   `json:"expected_up"`
	IsDC          bool   `json:"is_dc"`
	Resources     int    `json:"resources_running"`
}

// nodeStatus returns this node's state in the cluster. pcs polls it until the node is online. If ACLs hide that state
// from the user, the response has only the node's membership, which quorumInfo shows regardless of ACLs.
func (s *Server) nodeStatus(c Call) Response {
	state := s.Cluster.State()
	doc, err := s.Cluster.Document(c.Context(), true)
	if !state.Running || err != nil {
		return Response{JSON: map[string]bool{"pacemaker_not_running": true}}
	}
	n := nodeState{ID: strconv.Itoa(int(state.NodeID)), Name: state.Node, Type: "member"}
	visible, err := cibacl.Readable(doc, option.Restricted(doc, core.ACLSubject(c.User)))
	if err != nil || cib.NodeStateByName(visible, n.Name) == nil && cib.NodeStateByName(doc, n.Name) != nil {
		n.Online = slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.ID == state.NodeID && m.Online })
		return Response{JSON: n}
	}
	n.IsDC = state.View.DC != 0 && state.View.DC == state.NodeID
	n.fill(visible)
	return Response{JSON: n}
}

// fill sets the membership fields from the node's node_state element.
func (n *nodeState) fill(doc *cib.Document) {
	for _, e := range cib.NodeStates(doc) {
		if cib.NodeName(e) != n.Name {
			continue
		}
		joined := cib.HasJoined(e)
		n.Online = cib.RecordedOnline(e)
		n.Pending = n.Online && !joined
		n.ExpectedUp = cib.ExpectedUp(e)
		n.Unclean = !n.Online && n.ExpectedUp
	}
}

// errNotInCluster is returned if this node has no corosync.conf.
var errNotInCluster = errors.New("this node is not in a cluster")

// CorosyncConf reads the corosync.conf of this node.
func (s *Server) CorosyncConf() (*conf.Corosync, error) {
	data, err := os.ReadFile(s.Root.CorosyncConf())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errNotInCluster
	}
	if err != nil {
		return nil, err
	}
	return conf.ParseCorosync(data)
}

// RemoteNode controls the pacemaker_remote service of this host.
type RemoteNode interface {
	Service(ctx context.Context) (api.Service, error)
	// Do runs one of remoteNodeCommands.
	Do(ctx context.Context, command string) error
}

// remoteNodeCommands lists the commands for the remote node service. The value is true if the
// command is also allowed on a cluster node.
var remoteNodeCommands = map[string]bool{"disable": true, "enable": false, "start": false, "stop": true}

var errMember = errors.New("this host is a member of a cluster, so it cannot be a remote node. Nothing was changed. " +
	"To remove it from its cluster, run 'pcs cluster node remove' on another node of that cluster")

func (s *Server) remoteService(ctx context.Context) api.Service {
	service, err := s.remoteNode.Service(ctx)
	if err != nil {
		s.Log.Warn("failed to get the state of pacemaker_remote", "err", err)
	}
	return service
}

// manageServices enables, disables, starts or stops pacemaker_remote. It runs no action unless all actions are valid.
func (s *Server) manageServices(c Call, actions map[string]struct{ Type, Service, Command string }) Response {
	keys := slices.Sorted(maps.Keys(actions))
	for _, key := range keys {
		a := actions[key]
		prefix := "Invalid input data format: action (key: " + key + "): unsupported '"
		if a.Type != "service_command" {
			return Failure(prefix + "type' ('" + a.Type + `') supported are ["service_command"]`)
		}
		if a.Service != "pacemaker_remote" {
			return Failure(prefix + "service' ('" + a.Service + `') supported are ["pacemaker_remote"]`)
		}
		if _, known := remoteNodeCommands[a.Command]; !known {
			return Failure(prefix + "command' ('" + a.Command + `') supported are ["disable", "enable", "start", "stop"]`)
		}
	}
	results := map[string]api.FileResult{}
	for _, key := range keys {
		command := actions[key].Command
		results[key] = api.FileResult{Code: "success"}
		if err := s.manageRemoteNode(c.Context(), command); err != nil {
			results[key] = api.FileResult{Code: "fail", Message: err.Error()}
		}
		s.Log.Info("service command", "service", "pacemaker_remote", "do", command, "result", results[key].Code, "user", c.User.Name, "from", c.RemoteAddr)
	}
	return Response{JSON: map[string]any{"actions": results}}
}

func (s *Server) manageRemoteNode(ctx context.Context, command string) error {
	_, err := os.Stat(s.Root.CorosyncConf())
	if member := !errors.Is(err, fs.ErrNotExist) || s.Cluster.State().Running; member && !remoteNodeCommands[command] {
		return errMember
	}
	return s.remoteNode.Do(ctx, command)
}

// HostStatus returns this node's uptime, the state of its services and its SBD configuration.
func (s *Server) HostStatus(ctx context.Context) viewmodel.Host {
	state := s.Cluster.State()
	h := viewmodel.Host{ID: strconv.Itoa(int(state.NodeID)), Uptime: viewmodel.Uptime(uptime()), Corosync: state.IsMember(), CorosyncEnabled: state.Enabled,
		Pacemaker: state.Running, PacemakerEnabled: state.Enabled, PcsdEnabled: true, Services: s.services(ctx)}
	if data, err := os.ReadFile(watchdog.File(s.Root)); err == nil {
		h.SBD = map[string]string{}
		for _, a := range conf.ParseEnvironment(data) {
			h.SBD[a.Name] = a.Value
		}
	}
	return h
}

func uptime() time.Duration {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return 0
	}
	return time.Duration(info.Uptime) * time.Second
}
