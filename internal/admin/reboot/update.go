package reboot

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"gpcs/internal/admin/node"
	"gpcs/internal/api"
	"gpcs/internal/cib/rebootjob"
)

const (
	// UpdateLevel is the feature level that a job with an update needs. An older DC would reboot without the update.
	UpdateLevel = 9
	// MaxUpdateBytes is the maximum length of an update command.
	MaxUpdateBytes = 4096
)

// CheckUpdateCommand returns an error if command cannot be the update of a job. The error does not quote the command.
func CheckUpdateCommand(command string) error {
	switch {
	case strings.TrimSpace(command) == "":
		return errors.New("the update command is empty")
	case len(command) > MaxUpdateBytes:
		return fmt.Errorf("the update command is longer than %d bytes. Put it in a script on each node", MaxUpdateBytes)
	case !utf8.ValidString(command) || strings.ContainsRune(command, 0):
		return errors.New("the update command must be UTF-8 text without NUL characters")
	}
	return nil
}

// awaitUpdate is the DC's part of the "updating" phase. The update may restart gpcsd or cluster services, so the node
// may be absent for a while. After the update, the checks of the drain are repeated.
func (s *Snapshot) awaitUpdate(job *rebootjob.Job, n *rebootjob.Node) (*Step, string, error) {
	switch {
	case !node.InStandby(s.Doc, n.Name):
		return nil, "", fmt.Errorf("node %s was taken out of standby", n.Name)
	case !s.IsMember(n.Name) || !s.isOnline(n.Name):
		return nil, n.Name + " to come online after its update", nil
	case n.Update != rebootjob.UpdateSucceeded:
		return nil, "the update on " + n.Name + " to end", nil
	}
	return s.finishDrain(job, n)
}

// FinishUpdate returns the step that records the result of the update on a node, or nil if no such step is due. failure
// is nil if the update has succeeded. Its text is stored in the CIB, so it must contain neither the command nor its
// output. A job that was halted or aborted meanwhile stays so.
func FinishUpdate(c Cluster, name string, failure error) *Step {
	job := rebootjob.Read(c.Doc)
	n := job.Updating()
	if n == nil || n.Name != name || !c.State.View.Quorate {
		return nil
	}
	if job.State == rebootjob.Running && c.hasExpired(job) {
		return nil // the step would restart the timeout; the DC halts the job first
	}
	result := "update on " + name + " succeeded"
	if n.Update = rebootjob.UpdateSucceeded; failure != nil {
		n.Update, result = rebootjob.UpdateFailed, fmt.Sprintf("update on %s failed: %v", name, failure)
	}
	switch {
	case job.State == rebootjob.Halted:
		job.Error += ". The " + result
	case job.State == rebootjob.Running && failure != nil:
		return halt(c, job, "the "+result)
	}
	return c.step(job, nil, "the %s", result)
}

// CheckUpdate returns nil if a node may begin the update of the job with the given ID now. Like CheckDeparture, it is
// the node's own last check.
func CheckUpdate(c Cluster, hosts []api.RebootHost, jobID, name string) error {
	host, err := findHost(hosts, name)
	if err != nil {
		return err
	}
	job := rebootjob.Read(c.Doc)
	n := job.Updating()
	if n == nil || n.Name != name || n.BootID != host.BootID || job.ID != jobID || job.State != rebootjob.Running {
		return errStopped
	}
	return checkDrained(c, hosts, job, name)
}

// checkResumedUpdate returns an error if the update prevents a job from being resumed. A node keeps the command only
// until it reboots.
func checkResumedUpdate(hosts []api.RebootHost, r api.RebootRequest, job *rebootjob.Job) error {
	if n := job.Updating(); n != nil {
		return fmt.Errorf("the update on %s is still running. "+
			"Wait until 'pcs cluster reboot --status' shows its result", n.Name)
	}
	for _, n := range job.Nodes {
		host, err := findHost(hosts, n.Name) // activate reports the error
		if err == nil && r.Update == "" && job.NeedsUpdate(n) && host.BootID != n.BootID {
			return fmt.Errorf("node %s has restarted, and no longer has the update command. Repeat it with --update", n.Name)
		}
	}
	return nil
}

// HaltReason returns why a job is halted and what to do next, without a final period.
func HaltReason(job *rebootjob.Job) string {
	if n := job.Updating(); n != nil {
		return fmt.Sprintf("%s. The update on %s may still be running. "+
			"Wait for its result, or run 'pcs cluster reboot --abort'", job.Error, n.Name)
	}
	return job.Error + ". Run 'pcs cluster reboot --resume' or 'pcs cluster reboot --abort'"
}
