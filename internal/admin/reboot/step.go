package reboot

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/database"
	"gpcs/internal/admin/node"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/txn"
	"gpcs/internal/status/forecast"
)

// Step is one update of a job's record in the CIB.
type Step struct {
	Kind string // "rolling reboot" or "drill"
	Text string // describes the step for the history
	// Request stores the step. It fails with cib.ErrConflict if the job or the configuration has changed meanwhile.
	Request txn.Request
}

// Job returns the job after the step, or nil if s is nil.
func (s *Step) Job() *rebootjob.Job {
	if s == nil {
		return nil
	}
	return s.Request.Reboot
}

// step returns the step that stores job. edited, if not nil, is a copy of the CIB in which a standby attribute has been
// changed.
func (c Cluster) step(job *rebootjob.Job, edited *cib.Document, format string, args ...any) *Step {
	job.Updated = c.Now
	step := c.NewStep("rolling reboot", fmt.Sprintf(format, args...), edited)
	step.Request.User, step.Request.Invocation, step.Request.Reboot = job.User, job.ID, job
	return step
}

// NewStep returns a step of a job of the given kind, to which the caller must add the job's record. edited, if not nil,
// is a changed copy of the CIB.
func (c Cluster) NewStep(kind, text string, edited *cib.Document) *Step {
	r := txn.Request{Client: "pcs", Command: kind + ": " + text, Base: c.Doc.Base()}
	if edited != nil {
		if diff := cib.Diff(c.Doc, edited); !cib.DiffEmpty(diff) {
			r.Ops = []cib.Op{{Kind: cib.Patch, XML: string(cib.PrintPatch(diff))}}
		}
	}
	return &Step{Kind: kind, Text: text, Request: r}
}

// Halt returns the step that halts the job, or nil if no job is running. Next decides about its standby.
func Halt(c Cluster, reason error) *Step {
	job := rebootjob.Read(c.Doc)
	if job == nil || job.State != rebootjob.Running {
		return nil
	}
	return halt(c, job, reason.Error())
}

func halt(c Cluster, job *rebootjob.Job, reason string) *Step {
	job.State, job.Error = rebootjob.Halted, reason
	return c.step(job, nil, "halted: %s", job.Error)
}

// Rejoin returns the step that marks node as rebooted, or nil if no such step is due.
func Rejoin(c Cluster, node, bootID string) *Step {
	job := rebootjob.Read(c.Doc)
	n := rebootingNode(job, node)
	if n == nil || n.BootID == bootID || !c.State.View.Quorate || c.hasExpired(job) {
		return nil
	}
	n.Phase = rebootjob.PhaseRecovering
	return c.step(job, nil, "%s has rebooted", node)
}

// Next returns the DC's next step, or nil if it must wait. Without quorum it always waits, because another partition may
// continue the job.
func Next(c Cluster) *Step {
	job := rebootjob.Read(c.Doc)
	if HoldsStandby(job) && c.State.View.Quorate {
		return releaseStandby(c, job)
	}
	if job == nil || job.State != rebootjob.Running || !c.State.View.Quorate {
		return nil
	}
	s, err := c.Unpack()
	if err == nil {
		err = s.checkCluster(job)
	}
	if err != nil {
		return Halt(c, err)
	}
	expired := c.hasExpired(job)
	step, awaited, err := s.advance(job)
	switch {
	case err != nil:
		return Halt(c, err)
	case expired && step == nil:
		return Halt(c, fmt.Errorf("timed out after %s while waiting for %s", job.Timeout, awaited))
	case expired:
		return Halt(c, staleError(job))
	}
	return step
}

const awaitedIdle = "the cluster to become idle"

// advance returns one of: the next step, a description of what the job is waiting for, or an error that halts the job.
// It modifies job.
func (s *Snapshot) advance(job *rebootjob.Job) (step *Step, awaited string, err error) {
	n := job.Current()
	switch {
	case n == nil:
		job.State = rebootjob.Done
		return s.step(job, nil, "finished"), "", nil
	case n.Phase == rebootjob.PhasePending:
		return s.beginDrain(job, n)
	case n.Phase == rebootjob.PhaseDraining:
		return s.finishDrain(job, n)
	case n.Phase == rebootjob.PhaseUpdating:
		return s.awaitUpdate(job, n)
	case n.Phase == rebootjob.PhaseRebooting && s.IsMember(n.Name):
		return nil, n.Name + " to reboot", nil
	case n.Phase == rebootjob.PhaseRebooting:
		return nil, n.Name + " to come back", nil
	case n.Phase == rebootjob.PhaseRecovering:
		step, awaited = s.recover(job, n)
		return step, awaited, nil
	}
	return nil, "", fmt.Errorf("node %s is in the unknown phase %q", n.Name, n.Phase)
}

func (s *Snapshot) beginDrain(job *rebootjob.Job, n *rebootjob.Node) (*Step, string, error) {
	if err := s.checkNode(n.Name, nil); err != nil || !s.Idle {
		return nil, awaitedIdle, err
	}
	if awaited := database.Awaited(s.Model, func(node string) bool { return node != n.Name }); awaited != "" {
		return nil, awaited, nil
	}
	edited := s.Doc.Copy()
	n.OwnStandby = SetStandby(edited, n.Name) || n.OwnStandby
	drained, err := forecast.New(s.Doc, s.Model, forecast.Facts{Now: s.Now}).With(edited.Copy())
	if err != nil {
		return nil, "", fmt.Errorf("simulate the drain of %s: %w", n.Name, err)
	}
	before, after := runningServices(s.Model, ""), runningServices(drained.Cluster, "")
	// A replica on the previous node may not be ready for promotion yet, so an unplanned outage only delays the job.
	unplanned := slices.DeleteFunc(before.lostIn(after), func(name string) bool { return slices.Contains(job.Outages, name) })
	if len(unplanned) > 0 {
		return nil, fmt.Sprintf("a node other than %s that can run %s", n.Name, forecast.DescribeServices(unplanned)), nil
	}
	local := runningServices(s.Model, n.Name)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		known := slices.ContainsFunc(job.Expected, func(entry string) bool { return strings.HasPrefix(entry, name+"=") })
		if !known && (local[name] > 0 || after[name] < before[name]) {
			job.Expected = append(job.Expected, fmt.Sprintf("%s=%d", name, before[name]))
		}
	}
	n.Phase = rebootjob.PhaseDraining
	return s.step(job, edited, "drain %s", n.Name), "", nil
}

func (s *Snapshot) finishDrain(job *rebootjob.Job, n *rebootjob.Node) (*Step, string, error) {
	if err := s.checkNode(n.Name, nil); err != nil {
		return nil, "", err
	}
	if !node.InStandby(s.Doc, n.Name) {
		return nil, "", fmt.Errorf("node %s was taken out of standby", n.Name)
	}
	if active := s.activeOn(n.Name); len(active) > 0 {
		return nil, fmt.Sprintf("%s to stop on %s", forecast.DescribeServices(active), n.Name), nil
	}
	if missing := s.missing(job, true); len(missing) > 0 {
		return nil, forecast.DescribeServices(missing) + " to run on another node", nil
	}
	if !s.Idle {
		return nil, awaitedIdle, nil
	}
	if job.NeedsUpdate(*n) {
		n.Phase, n.Update = rebootjob.PhaseUpdating, rebootjob.UpdateRunning
		return s.step(job, nil, "update %s", n.Name), "", nil
	}
	n.Phase = rebootjob.PhaseRebooting
	return s.step(job, nil, "reboot %s", n.Name), "", nil
}

func (s *Snapshot) recover(job *rebootjob.Job, n *rebootjob.Node) (*Step, string) {
	if !s.isOnline(n.Name) {
		return nil, n.Name + " to come online"
	}
	if !s.Idle {
		return nil, awaitedIdle
	}
	if n.OwnStandby {
		edited := s.Doc.Copy()
		UnsetStandby(edited, n.Name)
		n.OwnStandby = false
		return s.step(job, edited, "return %s to service", n.Name), ""
	}
	// A node that the administrator keeps in standby cannot take its resources back.
	if missing := s.missing(job, node.InStandby(s.Doc, n.Name)); len(missing) > 0 {
		return nil, forecast.DescribeServices(missing) + " to run again"
	}
	if awaited := database.Awaited(s.Model, func(node string) bool { return node == n.Name }); awaited != "" {
		return nil, awaited
	}
	n.Phase, job.Expected = rebootjob.PhaseDone, nil
	return s.step(job, nil, "%s is done", n.Name), ""
}

// isOnline reports whether a node has joined the cluster, and is not leaving it.
func (s *Snapshot) isOnline(name string) bool {
	n := s.Model.Node(name)
	return n != nil && n.Online && !n.Pending && !n.ShuttingDown
}

// SetStandby puts a node in standby. It returns false if the node is in standby already.
func SetStandby(doc *cib.Document, name string) bool {
	return !node.InStandby(doc, name) && !node.SetAttributes(doc, name, edit.Pairs{{Name: "standby", Value: rebootjob.Standby}}, false).Failed()
}

// UnsetStandby reverts SetStandby, unless the attribute has been changed since.
func UnsetStandby(doc *cib.Document, name string) {
	if node.StandbyValue(doc, name) == rebootjob.Standby {
		node.SetMode(doc, "standby", false, []string{name}, false)
	}
}

// Warning returns the status warning about an unfinished job, or "". job may be nil.
func Warning(job *rebootjob.Job) string {
	if !job.Unfinished() {
		return ""
	}
	if job.State == rebootjob.Halted {
		return fmt.Sprintf("The rolling reboot by %s is halted: %s", job.User, HaltReason(job))
	}
	progress := ""
	if n := job.Current(); n != nil {
		progress = fmt.Sprintf(" (%s is %s)", n.Name, n.Phase)
	}
	return fmt.Sprintf("A rolling reboot by %s is in progress%s. See 'pcs cluster reboot --status'", job.User, progress)
}
