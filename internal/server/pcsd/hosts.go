package pcsd

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"

	"gpcs/internal/admin/authsync"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// knownHostsEdit is the body of known_hosts_change. Remove is normally a list, but pcs sends an empty object if there
// is nothing to remove.
type knownHostsEdit struct {
	Add    map[string]auth.Host `json:"known_hosts_add"`
	Remove json.RawMessage      `json:"known_hosts_remove"`
}

func (e knownHostsEdit) removed() []string {
	var names []string
	if json.Unmarshal(e.Remove, &names) == nil {
		return names
	}
	var object map[string]json.RawMessage
	_ = json.Unmarshal(e.Remove, &object) // any other JSON value removes no host
	return slices.Collect(maps.Keys(object))
}

func (s *Server) knownHostsChange(c Call) Response {
	var edit knownHostsEdit
	if err := json.Unmarshal([]byte(c.Form.Get("data_json")), &edit); err != nil {
		return Failure("Incorrect format of request data: " + err.Error())
	}
	_, err := auth.UpdateKnownHosts(s.Root, func(known auth.KnownHosts) (auth.KnownHosts, error) {
		return known.Change(edit.Add, edit.removed()), nil
	})
	if err != nil {
		return Failure("Cannot save known-hosts: " + err.Error())
	}
	s.Log.Info("known-hosts changed", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("")
}

// clusterKnownHosts returns the known-hosts entries, including the tokens, of this cluster's nodes.
func (s *Server) clusterKnownHosts(Call) Response {
	hosts := map[string]auth.Host{}
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		return Failure(err.Error())
	}
	if c, err := s.CorosyncConf(); err == nil {
		for _, name := range c.NodeNames() {
			if h, ok := known.Hosts[name]; ok {
				hosts[name] = h
			}
		}
	}
	return Response{JSON: hosts}
}

// configFile is a file that pcsd synchronizes between nodes.
type configFile struct {
	Type string  `json:"type"`
	Text *string `json:"text"`
}

func statusResponse(s string) Response { return Response{JSON: map[string]string{"status": s}} }

// checkClusterName returns this node's corosync.conf if the node is in the named cluster. Otherwise it returns pcsd's
// error status.
func (s *Server) checkClusterName(name string) (*conf.Corosync, string) {
	c, err := s.CorosyncConf()
	switch {
	case errors.Is(err, errNotInCluster):
		return nil, "not_in_cluster"
	case err != nil:
		return nil, "error"
	case c.ClusterName() != name:
		return nil, "wrong_cluster_name"
	}
	return c, ""
}

func (s *Server) getConfigs(c Call) Response {
	name := c.Form.Get("cluster_name")
	cluster, problem := s.checkClusterName(name)
	if problem != "" {
		return statusResponse(problem)
	}
	if node := c.Form.Get(authsync.RequesterField); node != "" && !slices.Contains(cluster.NodeNames(), node) {
		return statusResponse("not_in_cluster")
	}
	read := func(file string) configFile {
		data, err := os.ReadFile(file)
		if err != nil {
			return configFile{Type: "file"}
		}
		text := string(data)
		return configFile{"file", &text}
	}
	return Response{JSON: map[string]any{"status": "ok", "cluster_name": name, "configs": map[string]configFile{
		"known-hosts": read(s.Root.KnownHosts()), "pcs_settings.conf": read(s.Root.PcsSettings())}}}
}

// setConfigs saves the known-hosts and permissions that another node has sent, if they are newer than the local files
// or the request is forced.
func (s *Server) setConfigs(c Call) Response {
	var request struct {
		ClusterName string                `json:"cluster_name"`
		Force       bool                  `json:"force"`
		Configs     map[string]configFile `json:"configs"`
	}
	if json.Unmarshal([]byte(c.Form.Get("configs")), &request) != nil {
		return statusResponse("bad_json")
	}
	if _, problem := s.checkClusterName(request.ClusterName); problem != "" {
		return statusResponse(problem)
	}
	result := map[string]string{}
	for name, file := range request.Configs {
		switch {
		case file.Text == nil:
			result[name] = "not_supported"
			continue
		case name == "known-hosts":
			result[name] = "error" // overwritten below if the lock is acquired
			_ = auth.WithConfigLock(s.Root, func() error {
				result[name] = s.importKnownHosts(*file.Text, request.Force)
				return nil
			})
		case name == "pcs_settings.conf":
			result[name] = s.importSettings(*file.Text, request.Force)
		default:
			result[name] = "not_supported"
			continue
		}
		s.Log.Info("file received", "file", name, "result", result[name], "user", c.User.Name, "from", c.RemoteAddr)
	}
	return Response{JSON: map[string]any{"status": "ok", "result": result}}
}

// importKnownHosts saves another node's known-hosts if it is newer, and returns pcsd's result code. The caller must
// hold the configuration lock.
func (s *Server) importKnownHosts(text string, force bool) string {
	theirs, err := auth.ParseKnownHosts([]byte(text))
	if err != nil {
		return "error"
	}
	ours, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		s.Log.Error("replacing unreadable known-hosts", "err", err)
		force = true
	}
	same := string(ours.Bytes()) == string(theirs.Bytes())
	if !force && !same && theirs.DataVersion <= ours.DataVersion {
		return "rejected"
	}
	for name, h := range theirs.Hosts { // pcs does not support certificate pins and drops them
		if old, ok := ours.Hosts[name]; ok && h.Pin == "" && h.Token == old.Token {
			h.Pin = old.Pin
			theirs.Hosts[name] = h
		}
	}
	if err := theirs.Save(s.Root.KnownHosts()); err != nil {
		s.Log.Error("failed to save known-hosts", "err", err)
		return "error"
	}
	return "accepted"
}
