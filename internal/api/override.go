package api

// Override is a temporary setting with an expiry time, such as a node standby or a resource ban.
type Override struct {
	// Kind is "standby", "maintenance" (of a node), "cluster-maintenance", "disable", "unmanage" or "ban".
	Kind        string `json:"kind"`
	Target      string `json:"target"`         // node name or resource ID; empty for "cluster-maintenance"
	Node        string `json:"node,omitempty"` // for a ban, the node that the resource is banned from
	User        string `json:"user"`
	Reason      string `json:"reason"`
	ExpiresMS   int64  `json:"expires"`      // Unix time
	SecondsLeft int64  `json:"seconds_left"` // 0 if the override is overdue
}
