package api

// Dashboard holds the conclusions that the web UI draws from the status, so that no client has to derive them.
type Dashboard struct {
	Maintenance bool                 `json:"maintenance"` // the whole cluster is in maintenance mode
	Resources   ResourceCounts       `json:"resources"`
	Nodes       map[string]NodeState `json:"nodes"` // by name
	Fencing     FencingReadiness     `json:"fencing"`
}

// ResourceCounts counts resources. A clone or bundle counts once, and a group counts as its members.
type ResourceCounts struct {
	Total    int `json:"total"`
	Started  int `json:"started"`
	Disabled int `json:"disabled"`
	// WithoutPrimary counts those of Started that are promotable, but have no promoted instance.
	WithoutPrimary int `json:"without_primary,omitempty"`
}

// NodeState summarizes the status of a node.
type NodeState struct {
	State     string `json:"state"`     // online, standby, maintenance, pending or offline
	Available bool   `json:"available"` // resources can be moved to the node
}

// FencingReadiness says whether the cluster could fence its nodes.
type FencingReadiness struct {
	// State is "ready", "untested", "incomplete" (some nodes cannot be fenced), "unavailable" (no node can be fenced),
	// "disabled" or "unknown" (ACLs hide the relevant configuration).
	State string          `json:"state"`
	Nodes []NodeReadiness `json:"nodes"`
}

// NodeReadiness says whether one node could be fenced.
type NodeReadiness struct {
	Name    string            `json:"name"`
	State   string            `json:"state"`            // ready, watchdog, untested, failing or unfenceable
	Reason  string            `json:"reason,omitempty"` // why the node is unfenceable, as a clause
	Devices []DeviceReadiness `json:"devices"`          // in the order in which they would be tried
}

// DeviceReadiness says whether one device could fence one node.
type DeviceReadiness struct {
	ID    string     `json:"id"`
	State string     `json:"state"`          // ready, untested, failing or unfenceable
	Test  *FenceTest `json:"test,omitempty"` // the test that decides ready or failing
}
