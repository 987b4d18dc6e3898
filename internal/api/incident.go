package api

// Incident is a fault together with the cluster's response. It lasts until everything that failed has worked again for a
// while. The history stores this type, so fields may be added but never renamed.
type Incident struct {
	ID      string `json:"id"`
	BeganMS int64  `json:"began"`           // Unix ms
	EndedMS int64  `json:"ended,omitempty"` // 0 while the incident lasts
	// Cause describes the first fault. Event is the ID of its record in the history. It is empty if only the verdict on a service
	// has shown the fault, as for a failing client test.
	Cause string `json:"cause"`
	Event string `json:"event"`
	// Summary is a short form of Cause, without what an agent has reported. It is empty if Event is, and in the records of release 0.4.
	Summary string `json:"summary,omitempty"`
	// Services lists the affected services, the most urgent first. OmittedServices counts those that do not fit.
	Services        []IncidentService `json:"services,omitempty"`
	OmittedServices int               `json:"omitted_services,omitempty"`
	// Resources and Nodes list the failed resources and nodes. Resources that only had to move are omitted.
	Resources []string `json:"resources,omitempty"`
	Nodes     []string `json:"nodes,omitempty"`
	// Failures is the number of failed operations.
	Failures int `json:"failures,omitempty"`
	// Command describes the change that led to the fault or shortly preceded it. Undo is the ID that "pcs undo" takes for it.
	Command string `json:"command,omitempty"`
	Undo    string `json:"undo,omitempty"`
	// Actions describes what the cluster did, one sentence each. Output holds what the failed agent or its service logged.
	Actions []string `json:"actions,omitempty"`
	Output  []string `json:"output,omitempty"`
	// OutageMS is the longest outage of a resource that has ended. OutageAtMost is true if that is an upper bound.
	OutageMS     int64 `json:"outage_ms,omitempty"`
	OutageAtMost bool  `json:"outage_at_most,omitempty"`
	// WasHeard is true if the heartbeats of a lost node still arrived, so that its network must have failed.
	WasHeard bool `json:"was_heard,omitempty"`
	// UnfencingFailed is true if the incident began with a failed unfencing, and not with the loss of its nodes.
	UnfencingFailed bool `json:"unfencing_failed,omitempty"`
	// IsDrill is true if the incident began during a drill. It then needs no acknowledgement.
	IsDrill bool `json:"drill,omitempty"`
	// AcknowledgedBy is the user who has acknowledged the incident, or "".
	AcknowledgedBy string `json:"acknowledged_by,omitempty"`
}

// IncidentService is a service that an incident has affected, in its last state during the incident.
type IncidentService struct {
	ServiceVerdict
	SinceMS int64 `json:"since"`             // when it entered that state, in Unix ms
	Changes int   `json:"changes,omitempty"` // the number of recorded changes of its state
	// DownReason is the last reason for which it was down for more than a few seconds, or "".
	DownReason string `json:"down_reason,omitempty"`
	// Outages has the last periods in which it was down. The present one begins at SinceMS, and is not listed.
	Outages []Period `json:"outages,omitempty"`
	// FailedTest is the client test that has failed while the service was running on the nodes FailedOn. It is nil once the service works.
	FailedTest *ClientTest `json:"failed_test,omitempty"`
	FailedOn   []string    `json:"failed_on,omitempty"`
}

// Period is a time span in Unix ms. The history stores this type.
type Period struct {
	FromMS int64 `json:"from"`
	ToMS   int64 `json:"to"`
}

// NeedsAttention reports whether the incident awaits an acknowledgement.
func (i *Incident) NeedsAttention() bool { return i.AcknowledgedBy == "" && !i.IsDrill }

// AcknowledgeRequest acknowledges the incidents with the given IDs, or all of them.
type AcknowledgeRequest struct {
	IDs []string `json:"ids,omitempty"`
	All bool     `json:"all,omitempty"`
	// User is the user who ran the command. The server replaces it with the caller unless the caller is a superuser.
	User string `json:"user,omitempty"`
}

// AlertTestRequest sends a test message to each recipient of a built-in alert.
type AlertTestRequest struct {
	Alert string `json:"alert"`
}

// AlertTestResult is the result of the test for one recipient. Error is "" if the message was accepted.
type AlertTestResult struct {
	Recipient string `json:"recipient"` // the ID of the recipient
	Error     string `json:"error,omitempty"`
}
