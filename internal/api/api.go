// Package api defines the wire types and paths of the gpcs REST API, which is served over TLS on port 2224 and over the
// local socket. It contains no logic.
//
// The pcsd endpoints (/remote, /api/v1, /api/v2) keep pcsd's formats. Their types are defined here if both the client
// and the server need them, and otherwise in internal/server or internal/api/client.
package api

import (
	"gpcs/internal/base/version"
	"gpcs/internal/cib/cibacl"
)

// Paths of the native gpcs endpoints. Bodies are JSON unless noted otherwise.
const (
	PathCIB         = "/api/gpcs/v1/cib"         // GET: the DC's CIB as XML; ?local=1 selects this node's copy
	PathCheck       = "/api/gpcs/v1/cib/check"   // POST txn.Request; fails if the ACLs deny it, and changes nothing
	PathChange      = "/api/gpcs/v1/cib/change"  // POST txn.Request -> ChangeResult
	PathState       = "/api/gpcs/v1/state"       // GET: State
	PathCluster     = "/api/gpcs/v1/cluster"     // POST ClusterCommand, this node only
	PathRefresh     = "/api/gpcs/v1/lrm/refresh" // POST RefreshRequest: clear the operation history and probe again
	PathFence       = "/api/gpcs/v1/fence"       // POST FenceRequest
	PathRecord      = "/api/gpcs/v1/record"      // POST CommandRecord: add a command to the history
	PathAcknowledge = "/api/gpcs/v1/acknowledge" // POST: AcknowledgeRequest; the response lists the IDs
	PathAlertTest   = "/api/gpcs/v1/alert-test"  // POST: AlertTestRequest; the response is a list of AlertTestResult
	PathFlush       = "/api/gpcs/v1/flush"       // POST: wait until the history contains all events that the node has seen
	PathIdle        = "/api/gpcs/v1/idle"        // GET ?timeout=seconds: returns Idle once no action is pending or running
	// GET ?since=&kind=&resource=&node=: a live stream of events, as text/event-stream
	PathEvents  = "/api/gpcs/v1/events"
	PathReport  = "/api/gpcs/v1/report" // GET ?from=&to= (epoch s): this node's part of a report, a tar archive
	PathMetrics = "/metrics"            // GET: the Prometheus text format
)

// ChangeResult is the response to a CIB change.
type ChangeResult struct {
	Version string `json:"version"` // admin_epoch.epoch.num_updates after the change
}

// Error is the body of every response with an HTTP status of 400 or higher. A backend returns an Error to choose the
// code that the caller receives.
type Error struct {
	Code    string `json:"code"`    // stable; one of the Code constants
	Message string `json:"message"` // human-readable text
	// WaitMS is how long the client must wait before the next login attempt.
	WaitMS int64 `json:"wait,omitempty"`
	// MayBeApplied is true if the DC refused a change that a previous DC may have applied.
	MayBeApplied bool `json:"may_be_applied,omitempty"`
	// Cause classifies a fencing failure; Code is always CodeInvalid in that case. It is a fence.Cause, or empty.
	Cause string `json:"cause,omitempty"`
	// Refusal describes the error if the parameters of a plan are invalid.
	Refusal *Refusal `json:"refusal,omitempty"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// The values of Error.Code.
const (
	CodeConflict   = "CONFLICT"    // the CIB has changed since Base; read it again
	CodeNoQuorum   = "NO_QUORUM"   // changes are rejected because this partition has no quorum
	CodeNotRunning = "NOT_RUNNING" // cluster services are not started on this node
	CodeInvalid    = "INVALID"     // the request is invalid
	CodeDenied     = "DENIED"      // the user lacks the permission
	CodeTimeout    = "TIMEOUT"     // the request timed out
	CodeNotFound   = "NOT_FOUND"   // the element does not exist in the CIB
	CodeExists     = "EXISTS"      // the element already exists in the CIB
	CodeOlder      = "OLDER"       // the update is older than the current CIB
	CodeBusy       = "BUSY"        // too many concurrent requests of this kind; retry later
	CodeInternal   = "INTERNAL"    // see the daemon's log
)

// State is a node's current state and its view of the cluster.
type State struct {
	Node        string `json:"node"`         // this node's name
	NodeID      uint32 `json:"node_id"`      // corosync node ID; 0 if the node is not in a cluster
	ClusterName string `json:"cluster_name"` // "" if corosync.conf does not exist
	Running     bool   `json:"running"`      // whether cluster services are running on this node
	Enabled     bool   `json:"enabled"`      // whether cluster services start at boot
	Daemon      string `json:"daemon"`       // the pcsd version that the daemon reports
	// Starting is true while a start of cluster services is delayed, for example by SBD_DELAY_START.
	Starting bool `json:"starting,omitempty"`
	// Build identifies the gpcs build of the daemon.
	Build  version.Build `json:"build,omitzero"`
	View   View          `json:"view"`
	Quorum Quorum        `json:"quorum"`
	// Device is the state of the node's quorum device client, or nil if there is no quorum device.
	Device *QuorumDevice `json:"device,omitempty"`
	Links  []Link        `json:"links"`
	// Timing holds the timeouts in effect. It is zero while cluster services are stopped.
	Timing Timing `json:"timing,omitzero"`
	// Jitter describes the measured heartbeat delays. It is nil while cluster services are stopped.
	Jitter *Jitter `json:"jitter,omitempty"`
	// LinkMode is the effective totem.link_mode, "active" or "passive". Addresses holds this node's addresses, indexed
	// by link number. The entry of an unconfigured link is empty.
	LinkMode  string   `json:"link_mode,omitempty"`
	Addresses []string `json:"addresses,omitempty"`
	// Warnings describes, in whole sentences, the conditions that need an administrator's attention. Examples are a
	// damaged cib.xml that was replaced, a full disk, and the saved changes of a partition whose CIB was discarded.
	Warnings []string `json:"warnings,omitempty"`
	// Findings holds the same warnings with their codes and subjects. Use State.Warn to add to both.
	Findings []Finding `json:"findings,omitempty"`
	Watchdog string    `json:"watchdog,omitempty"` // the watchdog device used for self-fencing, if any
	// Fencing holds the results of the fence device tests of all online members.
	Fencing []FenceTest `json:"fencing,omitempty"`
	// ToleratedFailures covers this node and the remote nodes that it is or was connected to.
	ToleratedFailures []ToleratedFailures `json:"tolerated_failures,omitempty"`
	// Notices describes normal conditions that explain the status for a while, such as a drain.
	Notices []string `json:"notices,omitempty"`
	// ClientTests holds the results of the client tests of all online members.
	ClientTests []ClientTest `json:"client_tests,omitempty"`
	// StartObstacles holds the obstacles that all online members know of.
	StartObstacles []StartObstacle `json:"start_obstacles,omitempty"`
	// FileDifferences holds the differences between the files of the online members.
	FileDifferences []FileDifference `json:"file_differences,omitempty"`
	// Outages holds the services that an open incident lists as down, or whose client test it has not seen pass again.
	Outages []IncidentService `json:"outages,omitempty"`
	// ResourceErrors holds the errors of "pcs doctor" that the members have found in the background, and the checks that could not run.
	ResourceErrors []Finding `json:"resource_errors,omitempty"`
	// IsRestricted is true if ACLs apply to the caller, so that ClientTests, StartObstacles, ResourceErrors, FileDifferences, Outages and Incidents
	// are omitted.
	IsRestricted bool `json:"restricted,omitempty"`
	// IsPartial is true if they also hide a resource, a constraint or the state of a node.
	IsPartial bool `json:"partial,omitempty"`
	// Incidents holds the newest incidents that await an acknowledgement, and the newest of all, in chronological order.
	Incidents []Incident `json:"incidents,omitempty"`
	// UnacknowledgedIncidents also counts those that Incidents omits.
	UnacknowledgedIncidents int `json:"unacknowledged_incidents,omitempty"`
	// InvariantViolations counts the internal checks that have failed since gpcsd started. Each one is a bug.
	InvariantViolations int64 `json:"invariant_violations,omitempty"`
	// Private holds the node attributes that are never written to the CIB, by node ID and attribute name.
	Private map[string]map[string]string `json:"private,omitempty"`
}

// IsMember reports whether the node takes part in the cluster membership. Unlike Running, it stays true after
// "pcs cluster stop --pacemaker".
func (s State) IsMember() bool { return s.Running || s.View.Counter > 0 }

// ToleratedFailures counts the monitor failures of a resource on a node that were below their failure-threshold, since
// cluster services started.
type ToleratedFailures struct {
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Count    int    `json:"count"`
}

// FenceTest holds the results of testing one fence device from one node.
type FenceTest struct {
	Device  string `json:"device"`
	Node    string `json:"node"`            // the node that ran the test
	GoodMS  int64  `json:"last_good"`       // time of the last success in Unix ms; 0 if never
	TriedMS int64  `json:"last_tried"`      // time of the last test in Unix ms
	Error   string `json:"error,omitempty"` // error of the last test, with secrets masked; empty on success
	// ReportsOff lists the running members that the device reports as off.
	ReportsOff []string `json:"reports_off,omitempty"`
}

// View is the agreed membership that is installed on the node.
type View struct {
	Counter uint64   `json:"counter"` // the counter of the view's ballot
	Leader  uint32   `json:"leader"`  // the node that proposed the view's ballot
	DC      uint32   `json:"dc"`      // node ID of the DC; 0 if there is no DC yet
	Quorate bool     `json:"quorate"`
	Level   int      `json:"level,omitempty"` // the feature level that all members use
	Members []Member `json:"members"`         // sorted by node ID
}

// Member is one configured node.
type Member struct {
	ID      uint32 `json:"id"`
	Name    string `json:"name"`
	Online  bool   `json:"online"` // whether the node is in the view
	Votes   int    `json:"votes"`
	Address string `json:"address"` // the address on link 0
	Seen    bool   `json:"seen"`    // whether any daemon can reach the node, even if it is not in the view
	// ReachedBy and UnreachedBy name the members that can and cannot reach a node that is not in the view. If neither is
	// empty, the node is running and the network is at fault.
	ReachedBy   []string `json:"reached_by,omitempty"`
	UnreachedBy []string `json:"unreached_by,omitempty"`
	// SilentMS is the time since this daemon sent the last heartbeat that the member acknowledged. It is 0 for older
	// releases, which omit the field.
	SilentMS int64 `json:"silent_ms,omitempty"`
	// Corosync is true if this node receives the packets of Corosync from the node.
	Corosync bool `json:"runs_corosync,omitempty"`
	// LacksDeviceVote is true if there is a quorum device, and this member does not receive its vote.
	LacksDeviceVote bool `json:"lacks_device_vote,omitempty"`
}

// Quorum holds the vote counts and flags that votequorum would report.
type Quorum struct {
	Expected        int      `json:"expected"`
	HighestExpected int      `json:"highest_expected"`
	Total           int      `json:"total"`                     // total votes of the current members
	Needed          int      `json:"needed"`                    // votes required for quorum
	Flags           []string `json:"flags"`                     // "2Node", "Quorate", "WaitForAll", "LastManStanding", "AutoTieBreaker", "Qdevice"
	WaitsForAll     bool     `json:"waiting_for_all,omitempty"` // wait_for_all: not all nodes have been seen yet
	Device          bool     `json:"device,omitempty"`          // whether Total includes the quorum device's votes
	// TieWinner is the ID of the member whose partition stays quorate after an even split (auto_tie_breaker), or 0.
	TieWinner uint32 `json:"tie_winner,omitempty"`
	// AwaitsDevice is true while the quorum device has not yet voted on a new membership.
	AwaitsDevice bool `json:"awaits_device,omitempty"`
	// CanCede is true if the members are a pair in which either node keeps quorum if the other one stops cleanly, also
	// without the quorum device. The node that stops then cedes its vote.
	CanCede bool `json:"can_cede,omitempty"`
	// AwaitsPeer is true if this node has no quorum without its peer, because it has ceded its vote.
	AwaitsPeer bool `json:"awaits_peer,omitempty"`
}

// Timing holds the timeouts that decide when a silent node is lost.
type Timing struct {
	// TokenMS and ConsensusMS are what this node's corosync.conf gives, with the defaults that Reason selects.
	TokenMS     int64 `json:"token_ms"`
	ConsensusMS int64 `json:"consensus_ms"`
	// ToleranceMS is how long a silent member stays a member: the smallest sum of both timeouts among the members.
	ToleranceMS int64 `json:"tolerance_ms"`
	// Reason is one of the Timing constants. With TimingData, Resource is one of the resources that may have data.
	Reason   string `json:"reason,omitempty"`
	Resource string `json:"resource,omitempty"`
	TokenSet bool   `json:"token_set,omitempty"` // corosync.conf sets totem.token, so only the default of consensus applies
}

// The values of Timing.Reason. The first three select Corosync's default timeouts, and the others the short ones.
const (
	TimingFencing       = "fencing"
	TimingData          = "data"
	TimingPropertyTrue  = "property-true" // corosync-timeouts
	TimingPropertyFalse = "property-false"
	TimingNoData        = "no-data"
)

// Jitter summarizes the heartbeat delays that the nodes have measured.
type Jitter struct {
	LateMS  int64 `json:"late_ms"`  // the worst delay of a heartbeat
	OverS   int64 `json:"over_s"`   // the length of the measurement period
	TokenMS int64 `json:"token_ms"` // the shortest token timeout that is safe with this delay
}

// Link is the health of one link to one peer.
type Link struct {
	Number  int    `json:"number"`
	Peer    uint32 `json:"peer"`
	Up      bool   `json:"up"`
	Used    bool   `json:"used"` // whether the link carries traffic; in active mode, all working links do
	Address string `json:"address"`
	RTTus   int64  `json:"rtt_us"` // round-trip time in microseconds; 0 if not measured yet
	// Reason says why the link does not carry the cluster's traffic; see link.Reason. Detail is the human-readable
	// explanation.
	Reason string `json:"reason,omitempty"`
	Detail string `json:"detail,omitempty"`
	QUIC   bool   `json:"quic,omitempty"` // the stream with the peer uses QUIC on this link instead of TCP
	// LossPercent is the share of the peer's recent datagrams that were lost, apart from outages.
	LossPercent int `json:"loss_percent,omitempty"`
	// PacketsReceived and PacketsLost count the peer's datagrams; see link.PacketCounts. Only the metrics report them.
	PacketsReceived uint64 `json:"-"`
	PacketsLost     uint64 `json:"-"`
}

// ClusterCommand is a request to change the state of this node's cluster services.
type ClusterCommand struct {
	// Do is "start", "stop", "enable", "disable", "kill", "destroy", "reload" (corosync.conf), "forget" (nodes),
	// "expected-votes", "unblock" or KillNode.
	Do string `json:"do"`
	// Component limits a stop to one component. "pacemaker" stops the resources while the node stays a member.
	// Both "corosync" and "" also leave the cluster. pcs stops "pacemaker" on all nodes before it stops "corosync",
	// so that the cluster keeps quorum while resources stop. Qdevice selects only this node's quorum device client, and
	// is also valid for a start.
	Component string `json:"component,omitempty"`
	// Force lets a stop disarm the watchdog under unmanaged resources, even if a node that could take over does not learn
	// of them. It also lets a node leave although it could not cede its vote.
	Force bool `json:"force,omitempty"`
	// Unit is true if the systemd unit of Component sent the command. That unit waits for the response, so the daemon
	// must not wait for the unit.
	Unit  bool `json:"unit,omitempty"`
	Votes int  `json:"votes,omitempty"` // the new value for "expected-votes"
	// Nodes lists, for "forget", the permanently removed nodes whose entries are deleted from the CIB. For "unblock",
	// it lists the nodes that are confirmed to be powered off.
	Nodes []string `json:"nodes,omitempty"`
	// Node is the target of KillNode. Reason is the text that the target logs.
	Node   uint32 `json:"node,omitempty"`
	Reason string `json:"reason,omitempty"`
	// As is set by the server. It is the user whose ACLs apply to changes of the CIB, or nil for a superuser.
	As *cibacl.Caller `json:"-"`
}

// StopDisarmsWatchdog begins the error of a stop that needs ClusterCommand.Force.
const StopDisarmsWatchdog = "the stop would disarm the watchdog of"

// VoteNotCeded is part of the error of a stop that would cost the peer its quorum. ClusterCommand.Force overrides it.
const VoteNotCeded = "the other node would lose quorum, because the quorum device is down and this node could not cede its vote"

// KillNode makes a member terminate its cluster services as if it had crashed, so that it is fenced.
const KillNode = "kill-node"

// Qdevice is the component name of the quorum device client.
const Qdevice = "corosync-qdevice"

// RefreshRequest clears the operation history of resources, so that they are probed again.
type RefreshRequest struct {
	Resource  string `json:"resource,omitempty"`  // empty for all resources
	Node      string `json:"node,omitempty"`      // empty for all nodes
	Operation string `json:"operation,omitempty"` // empty for all operations
	Interval  string `json:"interval,omitempty"`
	Failed    bool   `json:"failed"` // true for a cleanup (failures only), false for a refresh
	// Command is the user's command line and Reason is the user's reason. Both are recorded in the history. User is set
	// by the server.
	Command string `json:"command,omitempty"`
	Reason  string `json:"reason,omitempty"`
	User    string `json:"user,omitempty"`
	// As is set by the server. It is the user whose ACLs apply to changes of the CIB, or nil for a superuser.
	As *cibacl.Caller `json:"-"`
}

// The actions of a FenceRequest.
const (
	FenceReboot  = "reboot"
	FenceOff     = "off"
	FenceOn      = "on"      // unfence
	FenceConfirm = "confirm" // an administrator confirms that the node is powered off
	FenceForget  = "forget"  // clear the fencing history of one node or of all nodes
)

// FenceRequest is a request for manual fencing. The response is sent when the fencing has finished.
type FenceRequest struct {
	Do   string `json:"do"`
	Node string `json:"node"`
	User string `json:"user,omitempty"` // the server replaces it with the caller unless the caller is a superuser
	// Client is the name of the requesting program. The default is stonith_admin.
	Client string `json:"client,omitempty"`
	// As is set by the server. It is the user whose ACLs apply to changes of the CIB, or nil for a superuser.
	As *cibacl.Caller `json:"-"`
	// Timeout is the timeout for each device in seconds. 0 means stonith-timeout.
	Timeout int32 `json:"timeout,omitempty"`
	// Delay is an additional wait in seconds before fencing. -1 disables pcmk_delay_base and pcmk_delay_max.
	Delay int32 `json:"delay,omitempty"`
	// Tolerance makes the request succeed without any action if the same action succeeded within this many seconds.
	Tolerance int32 `json:"tolerance,omitempty"`
	// Command is the user's command line, and Reason is the value of --reason. Both are for the history.
	Command string `json:"command,omitempty"`
	Reason  string `json:"reason,omitempty"`
}

// Action returns the fence action that corresponds to the request.
func (r FenceRequest) Action() string {
	if r.Do == FenceReboot || r.Do == FenceOn {
		return r.Do
	}
	return FenceOff
}

// Idle is the response from PathIdle. It reports whether the cluster has no pending or running actions.
type Idle struct {
	Idle bool `json:"idle"`
}
