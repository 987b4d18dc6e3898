package api

// PathTimeline is the endpoint for a Timeline: GET ?since=&until=&resource=.
const PathTimeline = "/api/gpcs/v1/timeline"

// Timeline shows where each primitive ran during a period. All times are in Unix ms.
type Timeline struct {
	// FromMS is later than requested if the history starts later, or if the period has too many spans.
	FromMS int64  `json:"from"`
	ToMS   int64  `json:"to"`
	Spans  []Span `json:"spans"` // ordered by resource, then by start time
	Gaps   []Gap  `json:"gaps,omitempty"`
	// Outages comes from the incidents, so it includes those during which the resources kept running. It is empty for a user whom ACLs restrict.
	Outages []ServiceOutage `json:"outages,omitempty"`
}

// ServiceOutage is a period in which clients could not use a service.
type ServiceOutage struct {
	Period
	Service   string   `json:"service"`
	Resources []string `json:"resources"`
}

// Span is a period in which a primitive had one state on one node.
type Span struct {
	Resource string `json:"resource"`
	Node     string `json:"node"`
	State    string `json:"state"` // Started, Promoted or Failed
	FromMS   int64  `json:"from"`
	ToMS     int64  `json:"to"`
}
