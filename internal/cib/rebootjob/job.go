// Package rebootjob stores the record of a rolling reboot in the status section of the CIB.
package rebootjob

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
	"gpcs/internal/cib/value"
)

// Tag is the tag of the status element that stores a Job.
const Tag = "rolling_reboot"

// Standby is the value that a rolling reboot writes to the standby attribute. 'pcs node standby' writes "on", so
// the job can detect that an administrator has also put the node in standby in the meantime.
const Standby = "yes"

// State is the state of a rolling reboot.
type State string

// The states of a rolling reboot. A job advances automatically only while it is running.
const (
	Running State = "running"
	Halted  State = "halted" // waits for an administrator to resume or abort it
	Done    State = "done"
	Aborted State = "aborted"
)

// Phase is the progress of one node in a rolling reboot.
type Phase string

// The phases of a node, in order.
const (
	PhasePending    Phase = "pending"
	PhaseDraining   Phase = "draining"   // the node is in standby, and its resources are moving away
	PhaseUpdating   Phase = "updating"   // the node may run the update; only in a job that has one
	PhaseRebooting  Phase = "rebooting"  // the node may leave the cluster and reboot
	PhaseRecovering Phase = "recovering" // the node has rejoined with a new boot ID
	PhaseDone       Phase = "done"
)

// UpdateState is the state of the update on one node. It is empty until the update is due.
type UpdateState string

// The states of an update. The DC sets UpdateRunning before the node starts the command, and only the node replaces it
// with a result. The command therefore runs only in that state.
const (
	UpdateRunning   UpdateState = "running"
	UpdateFailed    UpdateState = "failed"
	UpdateSucceeded UpdateState = "succeeded"
)

// Job is the record of a rolling reboot. Only Request.Reboot changes it. Package admin/reboot implements the
// state transitions.
type Job struct {
	// ID is random, and changes when the job is resumed. A node reboots only if it holds a permit for this ID.
	ID      string
	State   State
	User    string // user who started or last resumed the job
	Error   string // why the job is halted
	Started time.Time
	Updated time.Time     // time of the last step, by the clock of the node that performed the step
	Timeout time.Duration // maximum time between two steps
	Nodes   []Node        // in the order in which they are rebooted
	// HasUpdate is true if each node runs a command before it reboots. The command is not in the CIB.
	HasUpdate bool `json:",omitzero"`

	Members  []string // the nodes that were online when the job was started or resumed
	Failures []string // the resource failures that existed when the job was started or resumed
	Outages  []string // the services that the user allows to be unavailable while a node is drained
	// Expected lists the services that must be running again before the current node is done, as "service=instances".
	Expected []string
}

// Node is one node of a Job.
type Node struct {
	Name   string
	Phase  Phase
	BootID string // the kernel's boot ID before the reboot
	// OwnStandby is true while the node is in standby because the job put it there.
	OwnStandby bool
	Update     UpdateState `json:",omitzero"`
}

// Unfinished reports whether the job is running or halted. j may be nil.
func (j *Job) Unfinished() bool {
	return j != nil && (j.State == Running || j.State == Halted)
}

// Current returns the first node that is not done, or nil if there is none.
func (j *Job) Current() *Node {
	if i := slices.IndexFunc(j.Nodes, func(n Node) bool { return n.Phase != PhaseDone }); i >= 0 {
		return &j.Nodes[i]
	}
	return nil
}

// NeedsUpdate reports whether the update must still succeed on a node before the job reboots it.
func (j *Job) NeedsUpdate(n Node) bool {
	isBeforeReboot := n.Phase == PhasePending || n.Phase == PhaseDraining || n.Phase == PhaseUpdating
	return j.HasUpdate && isBeforeReboot && n.Update != UpdateSucceeded
}

// IncompleteUpdate returns the node whose update is running or has failed, or nil. j may be nil.
func (j *Job) IncompleteUpdate() *Node {
	if j == nil {
		return nil
	}
	if n := j.Current(); n != nil && n.Phase == PhaseUpdating && n.Update != UpdateSucceeded {
		return n
	}
	return nil
}

// Updating returns the node whose update has no result yet, or nil. An update outlasts an abort. j may be nil.
func (j *Job) Updating() *Node {
	if n := j.IncompleteUpdate(); n != nil && n.Update == UpdateRunning {
		return n
	}
	return nil
}

// Read returns a copy of the record of the latest rolling reboot, or nil if there is none. d may be nil.
func Read(d *cib.Document) *Job {
	e := jobrecord.Find(d, Tag)
	if e == nil {
		return nil
	}
	text := func(name string) string { return e.SelectAttrValue(name, "") }
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(text(name), 10, 64)
		return n
	}
	j := &Job{ID: text("job"), State: State(text("state")), User: text("user"), Error: text("error"),
		Started: time.Unix(number("started"), 0), Updated: time.Unix(number("updated"), 0), Timeout: value.Seconds(number("timeout")),
		Members: strings.Fields(text("members")), Failures: strings.Fields(text("failures")),
		Outages: strings.Fields(text("outages")), Expected: strings.Fields(text("expected")),
		HasUpdate: text("update") == "true"}
	for _, n := range e.ChildElements() {
		j.Nodes = append(j.Nodes, Node{Name: n.SelectAttrValue("node", ""), Phase: Phase(n.SelectAttrValue("phase", "")),
			BootID: n.SelectAttrValue("boot-id", ""), OwnStandby: n.SelectAttrValue("own-standby", "") == "true",
			Update: UpdateState(n.SelectAttrValue("update", ""))})
	}
	return j
}

// Write replaces the record of the rolling reboot. A nil j removes it.
func Write(d *cib.Document, j *Job) { jobrecord.Replace(d, Tag, j.element()) }

// element returns the XML form of j, or nil if j is nil.
func (j *Job) element() *cib.Element {
	if j == nil {
		return nil
	}
	seconds := func(n int64) string { return strconv.FormatInt(n, 10) }
	e := cib.NewElement(Tag, "id", Tag, "job", j.ID, "state", string(j.State), "user", j.User, "error", j.Error,
		"started", seconds(j.Started.Unix()), "updated", seconds(j.Updated.Unix()), "timeout", seconds(int64(j.Timeout/time.Second)),
		"members", strings.Join(j.Members, " "), "failures", strings.Join(j.Failures, " "),
		"outages", strings.Join(j.Outages, " "), "expected", strings.Join(j.Expected, " "))
	// Without an update, the record is the same as in release 0.5.
	if j.HasUpdate {
		e.CreateAttr("update", "true")
	}
	for i, n := range j.Nodes {
		step := cib.NewElement("reboot_step", "id", Tag+"-"+strconv.Itoa(i+1), "node", n.Name, "phase", string(n.Phase),
			"boot-id", n.BootID, "own-standby", strconv.FormatBool(n.OwnStandby))
		if n.Update != "" {
			step.CreateAttr("update", string(n.Update))
		}
		e.AddChild(step)
	}
	return e
}

// Guard stores j in d, as described at jobrecord.Guard. j may be nil.
func Guard(d, old *cib.Document, j *Job) { jobrecord.Guard(d, old, Tag, j.element()) }
