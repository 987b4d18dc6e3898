package api

import (
	"encoding/json"

	"gpcs/internal/cib/drilljob"
)

// Paths of the endpoints that the web UI uses. Other clients may use them too. "{...}" marks a path parameter.
// internal/server/rest/openapi.json describes the query parameters.
const (
	// PathSession returns the caller's Session on GET. A POST with a Login opens a session, and DELETE closes it.
	PathSession = "/api/gpcs/v1/session"
	// PathStatus returns a StatusResponse, and PathConfig returns a Config. Both support If-None-Match.
	PathStatus = "/api/gpcs/v1/status"
	PathConfig = "/api/gpcs/v1/config"
	// PathWhy returns the Why of a resource, now or at the time in the query parameter "at".
	PathWhy = "/api/gpcs/v1/why/{id}"
	// PathPlan takes a CommandRequest, and PathWhatIf takes a WhatIf. Both return a Plan and change nothing.
	PathPlan   = "/api/gpcs/v1/plan"
	PathWhatIf = "/api/gpcs/v1/whatif"
	// PathDo runs a CommandRequest and returns a CommandResult. The status is 409 if the request's Version is outdated.
	PathDo = "/api/gpcs/v1/do"
	// PathCommandLines takes a CommandLinesRequest and returns CommandLines.
	PathCommandLines = "/api/gpcs/v1/command-lines"
	// PathHistory returns a HistoryResponse, and PathEventDetail returns the EventDetail of one event.
	PathHistory     = "/api/gpcs/v1/history"
	PathEventDetail = "/api/gpcs/v1/history/{id}"
	// PathBlame returns a list of history.BlameEntry.
	PathBlame = "/api/gpcs/v1/blame"
	// PathAgents lists the names of the agents. PathAgent returns the Agent with a name such as "stonith:fence_ipmilan".
	PathAgents = "/api/gpcs/v1/agents"
	PathAgent  = "/api/gpcs/v1/agents/{agent}"
)

// Login is the request that opens a web UI session.
type Login struct {
	User     string `json:"user"`
	Password string `json:"password"`
}

// Session describes the logged-in user and the node that serves the session. User is empty if there is no session.
type Session struct {
	User        string   `json:"user"`
	Permissions []string `json:"permissions"` // permissions: read, write, grant, full
	Node        string   `json:"node"`
	Cluster     string   `json:"cluster"`
}

// StatusResponse is a snapshot of the cluster status, limited to what the user may see.
type StatusResponse struct {
	Version string          `json:"version"` // the CIB version
	AtMS    int64           `json:"at"`
	Status  json.RawMessage `json:"status"` // as in pcs status --output-format=json; null if cluster services are stopped
	State   State           `json:"state"`
	// Grid holds the state of each top-level resource and each group member on each node, by resource ID and node name.
	// There is no cell if the resource can never run on the node, such as a fence device on a remote node.
	Grid map[string]map[string]Cell `json:"grid"`
	// Services holds the verdict on each service, the most urgent first. It is omitted for a user who is restricted by ACLs.
	Services []ServiceVerdict `json:"services,omitempty"`
	Witness  *Witness         `json:"witness,omitempty"`
	// Problems lists the conditions that need an administrator's attention, the most severe first.
	Problems []Problem `json:"problems"`
	// Dashboard is omitted if cluster services are stopped.
	Dashboard *Dashboard `json:"dashboard,omitempty"`
	// RollingReboot is the latest rolling reboot. It is omitted if there is none.
	RollingReboot *RollingReboot `json:"rolling_reboot,omitempty"`
	// Drill is the report of the latest drill. It is omitted if there is none.
	Drill *drilljob.Report `json:"drill,omitempty"`
}

// Cell is the state of one resource on one node.
type Cell struct {
	// State is one of "started", "promoted", "starting", "stopping", "failed" (failed on the node, or banned from it by
	// a failure), "lost" (was active when the node was lost), "allowed" (can run on the node) and "not-allowed".
	State string `json:"state"`
	Why   string `json:"why,omitempty"` // why the resource is not allowed, has failed or is incomplete
	// Detail refines "started" and "promoted". It is "partial" for a group with stopped members, and "unpromoted".
	// "follows" refines "not-allowed": the resource would follow its partners, which can run on the node.
	Detail string `json:"detail,omitempty"`
	// LacksPrimary is true for an unpromoted instance of a resource that should be promoted somewhere, and is not.
	LacksPrimary bool `json:"lacks_primary,omitempty"`
}

// Problem describes a problem in a whole sentence and suggests how to fix it.
type Problem struct {
	Code     string   `json:"code,omitempty"` // listed in docs/reference/doctor-findings.md
	Resource string   `json:"resource,omitempty"`
	Node     string   `json:"node,omitempty"`
	Text     string   `json:"text"`
	Fix      []string `json:"fix,omitempty"`      // commands or instructions that fix the problem
	Summary  string   `json:"summary,omitempty"`  // one short line without the cause
	Severity string   `json:"severity,omitempty"` // critical, warning or info
	// Fault is an opaque ID of the root cause. Problems with the same root cause have the same value.
	Fault string `json:"fault,omitempty"`
	// Incident is the ID in State.Incidents, if this problem is an unacknowledged incident.
	Incident string `json:"incident,omitempty"`
	// Action is the fix as a request, if the fix is one command.
	Action *Action `json:"action,omitempty"`
}

// Config is the part of the configuration that the user may read, without secrets.
type Config struct {
	Version     string              `json:"version"`
	Resources   []ConfigResource    `json:"resources"`
	Constraints []ConfigConstraint  `json:"constraints"`
	Properties  []ConfigValue       `json:"properties"`
	Nodes       []ConfigNode        `json:"nodes"`
	Levels      []ConfigFenceLevel  `json:"levels"`
	Tags        map[string][]string `json:"tags,omitempty"`
	Alerts      []ConfigAlert       `json:"alerts,omitempty"`
	ACLs        ConfigACLs          `json:"acls"`
}

// ConfigValue is a name-value pair. For a secret, Secret is true and Value is omitted.
type ConfigValue struct {
	Name   string `json:"name"`
	Value  string `json:"value,omitempty"`
	Secret bool   `json:"secret,omitempty"`
}

// ConfigResource is a primitive, group, clone or bundle.
type ConfigResource struct {
	ID          string            `json:"id"`
	Kind        string            `json:"kind"` // primitive, group, clone, bundle
	Parent      string            `json:"parent,omitempty"`
	Agent       string            `json:"agent,omitempty"` // "ocf:heartbeat:IPaddr2"
	Fences      bool              `json:"fences,omitempty"`
	Promotable  bool              `json:"promotable,omitempty"` // the resource is a promotable clone
	Description string            `json:"description,omitempty"`
	Parameters  []ConfigValue     `json:"parameters,omitempty"`
	Meta        []ConfigValue     `json:"meta,omitempty"`
	Utilization []ConfigValue     `json:"utilization,omitempty"`
	Operations  []ConfigOperation `json:"operations,omitempty"`
	Targets     []string          `json:"targets,omitempty"` // the nodes that a fence device is configured to fence
}

// ConfigOperation is an operation of a resource.
type ConfigOperation struct {
	ID      string        `json:"id"`
	Name    string        `json:"name"`
	Options []ConfigValue `json:"options"`
}

// ConfigConstraint describes a constraint with the details needed to show it in a diagram or a list.
type ConfigConstraint struct {
	ID   string `json:"id"`
	Kind string `json:"kind"` // location, colocation, order, ticket
	Text string `json:"text"` // as "pcs constraint" prints it
	// Resources lists the resources of the constraint. An order constraint starts with the resource that acts first,
	// and a colocation constraint starts with the dependent resource. A constraint with sets lists the resources of all
	// sets.
	Resources []string `json:"resources"`
	Node      string   `json:"node,omitempty"`
	Score     string   `json:"score,omitempty"`
	Rule      string   `json:"rule,omitempty"`
	Ticket    string   `json:"ticket,omitempty"`
	Sets      bool     `json:"sets,omitempty"`
	// Pairs expands the sets into pairs of resources. Each pair is ordered like Resources.
	Pairs [][2]string `json:"pairs,omitempty"`
	// Mandatory is true if Score is INFINITY or -INFINITY. FromMove is true if a move or a ban created the constraint.
	Mandatory bool `json:"mandatory,omitempty"`
	FromMove  bool `json:"from_move,omitempty"`
	// Request would create the constraint again. It is omitted if no command can express all of the constraint.
	Request *ConstraintRequest `json:"request,omitempty"`
}

// ConstraintRequest is an API command that creates a constraint.
type ConstraintRequest struct {
	Command string         `json:"command"`
	Params  map[string]any `json:"params"`
}

// ConfigNode holds the attributes and utilization that are configured for a node.
type ConfigNode struct {
	Name        string        `json:"name"`
	Attributes  []ConfigValue `json:"attributes,omitempty"`
	Utilization []ConfigValue `json:"utilization,omitempty"`
}

// ConfigFenceLevel is one level of the fencing topology.
type ConfigFenceLevel struct {
	Target  string   `json:"target"` // a node, "regexp%PATTERN" or "attrib%NAME=VALUE"
	Level   string   `json:"level"`
	Devices []string `json:"devices"`
}

// CommandRequest is a command, identified by its API v2 name, with its parameters.
type CommandRequest struct {
	Command string                     `json:"command"`
	Params  map[string]json.RawMessage `json:"params"`
	Reason  string                     `json:"reason,omitempty"`
	// Force lists the options that override errors: "--force" and "--skip-offline".
	Force []string `json:"force,omitempty"`
	// Version is the Version of the Plan that the user has reviewed. If it is empty, the command runs without a plan.
	Version string `json:"version,omitempty"`
	// ConfirmWithinS, if not zero, makes the cluster roll the change back unless it is confirmed within this many seconds.
	ConfirmWithinS int64 `json:"confirm_within,omitempty"`
}

// WhatIf is a request to simulate the loss of a node.
type WhatIf struct {
	Lost string `json:"lost"`
}

// Plan describes the predicted effects of a command.
type Plan struct {
	Line           string      `json:"line"`    // the equivalent command line, without secrets
	Version        string      `json:"version"` // admin_epoch.epoch of the CIB used; empty if no CIB is involved
	Diff           []string    `json:"diff"`    // lines that begin with "- " or "+ "
	AlreadyPending []string    `json:"already_pending,omitempty"`
	Stages         []PlanStage `json:"stages"`         // in chronological order
	Work           []string    `json:"work,omitempty"` // the steps on each node, for multi-node commands
	// Stopped lists the resources that would remain stopped. Downtimes holds the expected downtime of other resources,
	// estimated from the history.
	Stopped   []string `json:"stopped,omitempty"`
	Downtimes []string `json:"downtimes,omitempty"`
	// Errors lists the reasons why the command would fail. If there are any, the plan cannot be executed, unless each
	// error has a Force option and that option is given.
	Errors   []Refusal `json:"errors,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
	// Batchable is true if the command can be a step of a batch. CanRollBack is true if it accepts confirm_within.
	Batchable   bool `json:"batchable,omitempty"`
	CanRollBack bool `json:"can_roll_back,omitempty"`
	// Commands lists the steps of a batch. Created lists the resources that the batch would create, without their settings.
	Commands []PlanCommand    `json:"commands,omitempty"`
	Created  []ConfigResource `json:"created,omitempty"`
}

// PlanCommand is one step of a batch.
type PlanCommand struct {
	Line      string `json:"line"`                 // the equivalent command line, without secrets
	HasSecret bool   `json:"has_secret,omitempty"` // the step's parameters contain a secret
}

// PlanStage is one stage of a plan. It describes the actions that run until the cluster is idle again.
type PlanStage struct {
	Changes      []string `json:"changes"`
	Steps        []string `json:"steps"`
	NeverSettles bool     `json:"never_settles,omitempty"`
	// Disruptive holds those of Changes that stop, restart or demote a resource, or fence a node.
	Disruptive []string `json:"disruptive,omitempty"`
}

// CommandResult is the result of a CommandRequest.
type CommandResult struct {
	OK    bool     `json:"ok"`
	Lines []string `json:"lines"` // the output of the command
	// Errors describes the errors among Lines.
	Errors []Refusal `json:"errors,omitempty"`
	// Result is the value that a query returns, as in API v2.
	Result any `json:"result,omitempty"`
}

// Chain is the chain of causes that explains a resource's state and location.
type Chain struct {
	Resource string   `json:"resource"`
	On       []string `json:"nodes,omitempty"` // nodes on which the resource is active
	State    string   `json:"state"`           // for example "is stopped" or "runs on node1"
	Plans    []string `json:"plans,omitempty"` // actions that the cluster has scheduled for the resource
	Causes   []Cause  `json:"causes,omitempty"`
}

// Cause is one link in a Chain.
type Cause struct {
	Where string   `json:"node,omitempty"` // empty if the cause applies to all nodes
	Text  string   `json:"text"`
	Undo  string   `json:"undo,omitempty"` // the command that removes the cause, if there is one
	From  []*Chain `json:"from,omitempty"` // the chains of other resources that led to this cause
	// Kind classifies the cause. Subject is the constraint, resource, node or ticket that is responsible for it.
	Kind    string `json:"kind,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Action is Undo as a request, if Undo is one command.
	Action *Action `json:"action,omitempty"`
}

// Why is the result of "pcs why".
type Why struct {
	Lines []string `json:"lines"`
	Chain *Chain   `json:"chain"`
	Since []string `json:"since,omitempty"`
}

// HistoryResponse holds the cluster's events grouped by root cause, oldest first.
type HistoryResponse struct {
	Groups []EventGroup `json:"groups"`
	Gaps   []Gap        `json:"gaps,omitempty"`
	Oldest int64        `json:"oldest,omitempty"` // start of the history in Unix ms
}

// EventGroup is a root cause together with the events that resulted from it.
type EventGroup struct {
	ID    string   `json:"id"`
	AtMS  int64    `json:"at"`
	Kind  string   `json:"kind"`
	Title string   `json:"title"`
	Lines []string `json:"lines,omitempty"` // the outcome, one sentence per line
	// Summary is one short line about what happened. It is empty if a command had no recorded effect.
	Summary string `json:"summary,omitempty"`
	Failed  bool   `json:"failed,omitempty"` // a node was lost, or an action, a command or a fencing attempt failed
	// DowntimeMS is the longest outage of a resource. If DowntimeAtMost is true, it is an upper bound.
	DowntimeMS     int64 `json:"downtime_ms,omitempty"`
	DowntimeAtMost bool  `json:"downtime_at_most,omitempty"`
	// Resources and Nodes list the affected resources and nodes. If a user caused the event, User, Command and Reason
	// hold the user's name, command line and reason.
	Resources []string `json:"resources,omitempty"`
	Nodes     []string `json:"nodes,omitempty"`
	User      string   `json:"user,omitempty"`
	Command   string   `json:"command,omitempty"`
	Reason    string   `json:"reason,omitempty"`
	Undoable  bool     `json:"undoable,omitempty"`
	Events    []Event  `json:"events,omitempty"` // all events in depth-first order
}

// Event is one history record, formatted as text.
type Event struct {
	ID    string `json:"id"`
	AtMS  int64  `json:"at"`
	Depth int    `json:"depth"`
	Text  string `json:"text"`
}

// Gap is a period for which history records are missing.
type Gap struct {
	FromMS int64  `json:"from"`
	ToMS   int64  `json:"to"`
	Text   string `json:"text"`
}

// EventDetail describes one event and the configuration changes that it made.
type EventDetail struct {
	Group EventGroup `json:"group"`
	Diff  []string   `json:"diff,omitempty"`
	// Config is the configuration at the time of the event, as "pcs config" prints it. It is set only on request.
	Config []string `json:"config,omitempty"`
}

// Agent is the metadata of a resource agent or fence agent.
type Agent struct {
	Name       string           `json:"name"`
	Short      string           `json:"shortdesc"`
	Long       string           `json:"longdesc"`
	Parameters []AgentParameter `json:"parameters"`
	// Monitors lists the monitor operations that a new resource gets by default. They have no IDs.
	Monitors []ConfigOperation `json:"monitors"`
}

// AgentParameter describes an agent parameter, so that the web UI can show a form field for it.
type AgentParameter struct {
	Name     string   `json:"name"`
	Type     string   `json:"type"`
	Short    string   `json:"shortdesc"`
	Long     string   `json:"longdesc"`
	Default  string   `json:"default,omitempty"`
	Required bool     `json:"required,omitempty"`
	Advanced bool     `json:"advanced,omitempty"`
	Secret   bool     `json:"secret,omitempty"`
	Values   []string `json:"values,omitempty"`
	// ReplacedBy is set if Name is an older name of another option.
	ReplacedBy string `json:"replaced_by,omitempty"`
}
