package replication

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
)

// Role is the role of an instance.
type Role string

// The roles.
const (
	RolePrimary Role = "primary"
	RoleStandby Role = "standby"
	RoleNone    Role = "none" // the instance is not running
)

// The states of an instance that its agent cannot report.
const (
	Stopped postgresql.State = "stopped"
	Failed  postgresql.State = "failed"
	Offline postgresql.State = "offline"
	Unclean postgresql.State = "unclean" // the node is lost, and not yet fenced
	Unknown postgresql.State = "unknown" // the instance is active, but has not published a status
)

// States lists all values of Instance.State.
var States = []postgresql.State{postgresql.Primary, postgresql.Promoting, postgresql.Streaming, postgresql.Connecting,
	postgresql.Waiting, postgresql.Rewinding, postgresql.Copying, postgresql.Restarting, postgresql.Stuck,
	Stopped, Failed, Offline, Unclean, Unknown}

// Instance is the database on one node.
type Instance struct {
	Node  string           `json:"node"`
	Role  Role             `json:"role"`
	State postgresql.State `json:"state"`
	// Synchronous is true if the node is in the recorded synchronous set, even if it is down.
	Synchronous bool `json:"synchronous"`
	// Reporting is true if reporting_nodes names the node.
	Reporting bool `json:"reporting,omitempty"`
	// LagBytes is the WAL that a streaming standby has yet to replay, rounded down as in postgresql.RoundLag.
	LagBytes *int64 `json:"lag_bytes,omitempty"`
	Lagging  bool   `json:"lagging"` // the lag is at least max_lag
	// Progress is the completed percentage of a copy. It is nil in other states.
	Progress     *int64 `json:"progress_percent,omitempty"`
	NeedsRestart bool   `json:"needs_restart"`
	CanTakeOver  bool   `json:"can_take_over"`
	Note         string `json:"note,omitempty"`
	// Summary describes the instance without its node and its note, as in "standby, streaming, synchronous, lag <1MB".
	Summary string `json:"summary"`
}

func (r *reader) readInstance(n postgresql.Node) Instance {
	node := r.model.Node(n.Name)
	i := Instance{Node: n.Name, Role: RoleNone, Synchronous: slices.Contains(r.cluster.Record.Standbys, n.Name), Reporting: n.IsReporting}
	at := slices.IndexFunc(node.Active, func(k *model.Resource) bool { return k.ConfiguredID() == r.db.ID })
	switch {
	case n.Unclean:
		i.State = Unclean
	case !n.Online:
		i.State = Offline
	case at < 0:
		i.State = Stopped
	case node.Active[at].Failed && !node.Active[at].FailureIgnored:
		i.State = Failed
	case !slices.Contains(States, n.Status.State):
		i.Role, i.State = RoleStandby, Unknown
		if node.Active[at].Role == model.RolePromoted {
			i.Role = RolePrimary
		}
	default:
		_, maxLag := postgresql.ReplicationSettings(r.model, r.resource, node)
		i.applyStatus(r.correctedStatus(n), maxLag)
	}
	isJoining := i.Synchronous && !i.Reporting && i.State == postgresql.Streaming && n.Score <= 0 && n.Status.IsSound() && r.cluster.HasRunningPrimary()
	i.Summary = i.describe(r.cluster.Record.HasPrimary(), isJoining)
	if i.Role == RoleStandby && n.Status.DelaysReplay {
		i.Summary += ", delayed"
	}
	return i
}

// correctedStatus returns the status of a node, unless the primary contradicts its claim to stream.
func (r *reader) correctedStatus(n postgresql.Node) postgresql.Status {
	s, primary := n.Status, r.cluster.Node(r.cluster.Record.Primary).Status
	if s.State == postgresql.Streaming && slices.Contains(strings.Fields(primary.Disconnected), n.Name) {
		s.State = postgresql.Connecting
		s.Note = "its process walreceiver claims to stream, but the primary has no connection from it. The cause is unknown. " +
			"Check the network, the disk, and whether that process is stopped"
	}
	return s
}

func (i *Instance) applyStatus(s postgresql.Status, maxLag postgresql.Size) {
	i.Role, i.State, i.NeedsRestart, i.Note = RoleStandby, s.State, s.NeedsRestart, s.Note
	switch s.State {
	case postgresql.Primary:
		i.Role = RolePrimary
	case postgresql.Streaming:
		i.LagBytes, i.Lagging = new(s.Lag.Bytes()), !s.IsCurrent(maxLag)
	case postgresql.Copying:
		i.Progress = new(s.Progress)
	}
}

// describe returns the summary. hasRecord is false if the synchronous set is unknown. isJoining is true from the time
// that the primary has recorded the standby until the standby's next monitor sets its score. A switchover needs that score.
func (i Instance) describe(hasRecord, isJoining bool) string {
	var parts []string
	add := func(applies bool, text string) {
		if applies {
			parts = append(parts, text)
		}
	}
	add(i.Role != RoleNone, string(i.Role))
	if i.Progress != nil {
		parts = append(parts, fmt.Sprintf("copying %d%%", *i.Progress))
	} else {
		add(i.State != postgresql.Primary, string(i.State))
	}
	add(isJoining, "joining the synchronous set")
	add(i.Synchronous && i.Role != RoleNone && !isJoining, "synchronous")
	add(i.Synchronous && i.Role == RoleNone, "still in the synchronous set")
	add(i.Reporting && i.Role == RoleStandby, "reporting")
	add(!i.Synchronous && !i.Reporting && i.State == postgresql.Streaming && hasRecord, "asynchronous")
	add(i.LagBytes != nil, "lag "+i.lagText())
	add(i.Lagging && !i.Reporting, "lagging")
	add(i.NeedsRestart, "needs a restart")
	return strings.Join(parts, ", ")
}

// lagText returns the bound that the rounded lag gives.
func (i Instance) lagText() string {
	if i.LagBytes == nil || *i.LagBytes == 0 {
		return "<1MB"
	}
	return ">=" + sizeText(*i.LagBytes)
}

func sizeText(bytes int64) string { return postgresql.Size(bytes >> 20).String() }

// Description returns the summary, followed by the note.
func (i Instance) Description() string {
	if i.Note == "" {
		return i.Summary
	}
	return i.Summary + ": " + i.Note
}
