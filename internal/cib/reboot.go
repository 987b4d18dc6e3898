package cib

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/value"
)

// RebootTag is the tag of the status element that stores a RebootJob.
const RebootTag = "rolling_reboot"

// RebootStandby is the value that a rolling reboot writes to the standby attribute. 'pcs node standby' writes "on", so
// the job can detect that an administrator has also put the node in standby in the meantime.
const RebootStandby = "yes"

// RebootState is the state of a rolling reboot.
type RebootState string

// The states of a rolling reboot. A job advances automatically only while it is running.
const (
	RebootRunning RebootState = "running"
	RebootHalted  RebootState = "halted" // waits for an administrator to resume or abort it
	RebootDone    RebootState = "done"
	RebootAborted RebootState = "aborted"
)

// RebootPhase is the progress of one node in a rolling reboot.
type RebootPhase string

// The phases of a node, in order.
const (
	PhasePending    RebootPhase = "pending"
	PhaseDraining   RebootPhase = "draining"   // the node is in standby, and its resources are moving away
	PhaseRebooting  RebootPhase = "rebooting"  // the node may leave the cluster and reboot
	PhaseRecovering RebootPhase = "recovering" // the node has rejoined with a new boot ID
	PhaseDone       RebootPhase = "done"
)

// RebootJob is the record of a rolling reboot. Only Request.Reboot changes it. Package admin/reboot implements the
// state transitions.
type RebootJob struct {
	// ID is random, and changes when the job is resumed. A node reboots only if it holds a permit for this ID.
	ID      string
	State   RebootState
	User    string // user who started or last resumed the job
	Error   string // why the job is halted
	Started time.Time
	Updated time.Time     // time of the last step, by the clock of the node that performed the step
	Timeout time.Duration // maximum time between two steps
	Nodes   []RebootNode  // in the order in which they are rebooted

	Members  []string // the nodes that were online when the job was started or resumed
	Failures []string // the resource failures that existed when the job was started or resumed
	Outages  []string // the services that the user allows to be unavailable while a node is drained
	// Expected lists the services that must be running again before the current node is done, as "service=instances".
	Expected []string
}

// RebootNode is one node of a RebootJob.
type RebootNode struct {
	Name   string
	Phase  RebootPhase
	BootID string // the kernel's boot ID before the reboot
	// OwnStandby is true while the node is in standby because the job put it there.
	OwnStandby bool
}

// Unfinished reports whether the job is running or halted. j may be nil.
func (j *RebootJob) Unfinished() bool {
	return j != nil && (j.State == RebootRunning || j.State == RebootHalted)
}

// Current returns the first node that is not done, or nil if there is none.
func (j *RebootJob) Current() *RebootNode {
	if i := slices.IndexFunc(j.Nodes, func(n RebootNode) bool { return n.Phase != PhaseDone }); i >= 0 {
		return &j.Nodes[i]
	}
	return nil
}

// RebootJob returns a copy of the record of the latest rolling reboot, or nil if there is none. d may be nil.
func (d *Document) RebootJob() *RebootJob {
	e := d.rebootElement()
	if e == nil {
		return nil
	}
	text := func(name string) string { return e.SelectAttrValue(name, "") }
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(text(name), 10, 64)
		return n
	}
	j := &RebootJob{ID: text("job"), State: RebootState(text("state")), User: text("user"), Error: text("error"),
		Started: time.Unix(number("started"), 0), Updated: time.Unix(number("updated"), 0), Timeout: value.Seconds(number("timeout")),
		Members: strings.Fields(text("members")), Failures: strings.Fields(text("failures")),
		Outages: strings.Fields(text("outages")), Expected: strings.Fields(text("expected"))}
	for _, n := range e.ChildElements() {
		j.Nodes = append(j.Nodes, RebootNode{Name: n.SelectAttrValue("node", ""), Phase: RebootPhase(n.SelectAttrValue("phase", "")),
			BootID: n.SelectAttrValue("boot-id", ""), OwnStandby: n.SelectAttrValue("own-standby", "") == "true"})
	}
	return j
}

func (d *Document) rebootElement() *Element {
	if d == nil {
		return nil
	}
	if status := d.Find("status"); status != nil {
		return status.SelectElement(RebootTag)
	}
	return nil
}

// SetRebootJob replaces the record of the rolling reboot. A nil j removes it.
func (d *Document) SetRebootJob(j *RebootJob) {
	if j == nil {
		d.setRebootElement(nil)
		return
	}
	seconds := func(n int64) string { return strconv.FormatInt(n, 10) }
	e := NewElement(RebootTag, "id", RebootTag, "job", j.ID, "state", string(j.State), "user", j.User, "error", j.Error,
		"started", seconds(j.Started.Unix()), "updated", seconds(j.Updated.Unix()), "timeout", seconds(int64(j.Timeout/time.Second)),
		"members", strings.Join(j.Members, " "), "failures", strings.Join(j.Failures, " "),
		"outages", strings.Join(j.Outages, " "), "expected", strings.Join(j.Expected, " "))
	for i, n := range j.Nodes {
		e.AddChild(NewElement("reboot_step", "id", RebootTag+"-"+strconv.Itoa(i+1), "node", n.Name, "phase", string(n.Phase),
			"boot-id", n.BootID, "own-standby", strconv.FormatBool(n.OwnStandby)))
	}
	d.setRebootElement(e)
}

func (d *Document) setRebootElement(e *Element) {
	status := d.Section("status")
	for _, old := range status.SelectElements(RebootTag) {
		status.RemoveChild(old)
	}
	if e != nil {
		status.AddChild(e)
	}
}

// guardRebootJob stores r.Reboot in d. Without r.Reboot, it discards all changes that the request's operations have made
// to the record in old. The record makes hosts reboot, so write access to the CIB must not be enough to change it.
func (d *Document) guardRebootJob(old *Document, r Request) {
	previous := old.rebootElement()
	switch {
	case r.Reboot != nil:
		d.SetRebootJob(r.Reboot)
		// A new epoch saves the record to disk, and makes a concurrent step fail its check of Request.Base.
		v := old.Version()
		d.SetVersion(Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch + 1})
	case sameTree(d.rebootElement(), previous):
	case previous == nil:
		d.setRebootElement(nil)
	default:
		d.setRebootElement(previous.Copy())
	}
}
