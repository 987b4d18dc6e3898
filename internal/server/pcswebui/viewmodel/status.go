package viewmodel

import (
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/fence"
	"gpcs/internal/status"
)

// Facts are the inputs from which New builds a Status.
type Facts struct {
	State api.State
	Doc   *cib.Document // the part of the CIB that the user may read; nil while cluster services are stopped
	Now   time.Time     // times in messages are shown in the time zone of Now
	User  string
	// Secrets are masked in the status. If it is nil, they are taken from Doc, without agent metadata.
	Secrets *redact.Secrets
	// Nodes are the node names in corosync.conf. Hosts has the status of each node whose daemon responded.
	Nodes []string
	Hosts map[string]Host
	// UnauthorizedNodes are the nodes for which this node has no valid token.
	UnauthorizedNodes []string
	// Capabilities are the pcsd capabilities of this node.
	Capabilities []string
}

// The status values of the cluster, its nodes and its resources.
const (
	statusOK         = "ok"
	statusWarning    = "warning"
	statusError      = "error"
	unknown          = "unknown"
	online           = "online"
	standby          = "standby"
	offline          = "offline"
	running          = "running"
	partiallyRunning = "partially running"
	disabled         = "disabled"
	failed           = "failed"
	blocked          = "blocked"
)

// Status is the response of cluster_status.
type Status struct {
	ClusterName  string     `json:"cluster_name"`
	Status       string     `json:"status"`
	Quorate      *bool      `json:"quorate"` // null while cluster services are stopped on this node
	Errors       []Issue    `json:"error_list"`
	Warnings     []Issue    `json:"warning_list"`
	Nodes        []Node     `json:"node_list"`
	Resources    []Resource `json:"resource_list"`
	Capabilities []string   `json:"pcsd_capabilities"`

	Settings         map[string]string      `json:"cluster_settings"`
	Constraints      map[string][]any       `json:"constraints"`
	Groups           []string               `json:"groups"`
	KnownNodes       []string               `json:"known_nodes"`
	CorosyncOnline   []string               `json:"corosync_online"`
	CorosyncOffline  []string               `json:"corosync_offline"`
	PacemakerOnline  []string               `json:"pacemaker_online"`
	PacemakerOffline []string               `json:"pacemaker_offline"`
	PacemakerStandby []string               `json:"pacemaker_standby"`
	NodeAttributes   map[string][]NV        `json:"node_attr"`
	NodeUtilization  map[string][]NV        `json:"nodes_utilization"`
	FenceLevels      map[string][]FenceStep `json:"fence_levels"`
	Alerts           []Alert                `json:"alerts"`
	ACLs             ACLs                   `json:"acls"`
	User             string                 `json:"username"`
	Version          string                 `json:"status_version"`
}

// Issue is an error or warning that pcs-web-ui shows to the administrator.
type Issue struct {
	Message string   `json:"message"`
	Type    string   `json:"type,omitempty"`
	Nodes   []string `json:"node_list,omitempty"`
}

// NV is a name-value pair (nvpair) from the CIB.
type NV struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Value string `json:"value"`
}

// New builds the status of a cluster. It returns an error if the CIB cannot be interpreted.
func New(f Facts) (Status, error) {
	s := Status{ClusterName: f.State.ClusterName, Errors: []Issue{}, Warnings: []Issue{}, Resources: []Resource{}, Capabilities: orEmpty(f.Capabilities),
		Settings: map[string]string{}, Constraints: map[string][]any{}, Groups: []string{}, KnownNodes: orEmpty(f.Nodes),
		NodeAttributes: map[string][]NV{}, NodeUtilization: map[string][]NV{}, FenceLevels: map[string][]FenceStep{}, Alerts: []Alert{}, ACLs: readACLs(nil),
		User: f.User, Version: "2"}
	if f.State.Running {
		s.Quorate = &f.State.View.Quorate
	}
	if f.Secrets == nil {
		f.Secrets = redact.FromCIB(f.Doc, nil)
	}
	var view *status.View
	if f.Doc != nil {
		var err error
		if view, err = status.New(f.Doc, f.Now); err != nil {
			return s, err
		}
		view.Redact(f.Secrets)
		s.addConfiguration(f.Secrets.Document(f.Doc), view)
	}
	s.addNodes(f, view)
	s.addIssues(f, view)
	s.Errors, s.Warnings = redact.Sentences(f.Secrets, s.Errors), redact.Sentences(f.Secrets, s.Warnings)
	s.Status = s.overallStatus()
	return s, nil
}

// addConfiguration fills in the fields that come from the CIB.
func (s *Status) addConfiguration(doc *cib.Document, view *status.View) {
	r := newReader(doc, view)
	s.Settings = r.settings(doc)
	s.Resources = r.resources(doc)
	s.Groups = r.groups
	s.Constraints = r.constraints(doc)
	s.NodeAttributes, s.NodeUtilization = r.nodeValues(doc, "instance_attributes"), r.nodeValues(doc, "utilization")
	s.FenceLevels = fenceLevels(doc)
	s.Alerts = r.alerts(doc)
	s.ACLs = readACLs(doc)
}

// addIssues adds the cluster-wide errors and warnings. Nodes and resources have their own lists.
func (s *Status) addIssues(f Facts, view *status.View) {
	for _, text := range f.State.Warnings {
		s.Errors = append(s.Errors, Issue{Message: text})
	}
	if view != nil {
		for _, w := range view.FencingWarnings() {
			s.Errors = append(s.Errors, Issue{Message: w.Warning()})
		}
		for _, w := range status.Warnings(f.Doc, view.Summary.Options.Stonith, fence.ByWatchdogs(f.Doc, f.Now.Unix())) {
			s.Warnings = append(s.Warnings, Issue{Message: w.Warning()})
		}
	}
	if len(f.UnauthorizedNodes) > 0 {
		s.Warnings = append(s.Warnings, Issue{Message: "This node has no token for: " + strings.Join(f.UnauthorizedNodes, ", "),
			Type: "nodes_not_authorized", Nodes: f.UnauthorizedNodes})
	}
}

// overallStatus returns "error" if quorum is lost, a node is offline or unknown, a resource is failed or blocked, or
// any error is listed. Otherwise it returns "warning" if there is a warning or a resource runs only partially. In all
// other cases it returns "ok".
func (s *Status) overallStatus() string {
	hasError := s.Quorate == nil || !*s.Quorate || len(s.Errors) > 0
	hasWarning := len(s.Warnings) > 0
	for _, n := range s.Nodes {
		hasError = hasError || n.Status == unknown || n.Status == offline || len(n.Errors) > 0
		hasWarning = hasWarning || len(n.Warnings) > 0
	}
	for _, r := range s.Resources {
		hasError = hasError || r.Status == failed || r.Status == blocked || len(r.Errors) > 0
		hasWarning = hasWarning || r.Status == partiallyRunning || len(r.Warnings) > 0
	}
	switch {
	case hasError:
		return statusError
	case hasWarning:
		return statusWarning
	}
	return statusOK
}
