package reboot

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/rebootjob"
)

// Default, minimum and maximum timeout of a rolling reboot.
const (
	DefaultTimeout = 15 * time.Minute
	MinTimeout     = 10 * time.Second
	MaxTimeout     = 24 * time.Hour
)

// Control returns the step that starts, resumes or aborts a job, or the reason to refuse the request. id is the new ID of
// the job. An abort needs neither id nor hosts.
func Control(c Cluster, hosts []api.RebootHost, r api.RebootRequest, id string) (*Step, error) {
	job, timeout := rebootjob.Read(c.Doc), time.Duration(r.TimeoutS)*time.Second
	switch {
	case r.Do != api.RebootStart && r.Do != api.RebootResume && r.Do != api.RebootAbort:
		return nil, fmt.Errorf("unknown action %q: expected start, resume or abort", r.Do)
	case r.Do != api.RebootStart && len(r.Nodes) > 0:
		return nil, errors.New("nodes can be specified only when starting a rolling reboot")
	case r.Do == api.RebootAbort && r.Update != "":
		return nil, errors.New("an update can be specified only when starting or resuming a rolling reboot")
	case r.Update != "" && CheckUpdateCommand(r.Update) != nil:
		return nil, CheckUpdateCommand(r.Update)
	case r.TimeoutS != 0 && (timeout < MinTimeout || timeout > MaxTimeout):
		return nil, errors.New("the timeout must be from 10 seconds to 24 hours")
	case r.Do == api.RebootStart && job.Unfinished():
		return nil, fmt.Errorf("a rolling reboot by %s is already %s. See 'pcs cluster reboot --status'", job.User, job.State)
	case r.Do == api.RebootStart && drilljob.IsRunningIn(c.Doc):
		return nil, errors.New("a drill is in progress. See 'pcs cluster drill --status'")
	case r.Do == api.RebootStart:
		return start(c, hosts, r, &rebootjob.Job{ID: id, Started: c.Now, Timeout: cmp.Or(timeout, DefaultTimeout)})
	case !job.Unfinished():
		return nil, errors.New("no rolling reboot is running or halted")
	case r.Do == api.RebootAbort && !c.State.View.Quorate:
		// The abort would be overwritten when this node rejoins, and the job would continue.
		return nil, errors.New("this node has no quorum, so it cannot abort the rolling reboot. Try a node that has quorum. " +
			"No node is rebooted without quorum")
	case r.Do == api.RebootAbort:
		return abort(c, job, r.User), nil
	case job.State == rebootjob.Running:
		return nil, errors.New("the rolling reboot is not halted. See 'pcs cluster reboot --status'")
	}
	job.ID, job.Timeout = id, cmp.Or(timeout, job.Timeout)
	return resume(c, hosts, r, job)
}

func start(c Cluster, hosts []api.RebootHost, r api.RebootRequest, job *rebootjob.Job) (*Step, error) {
	var configured, names []string
	for _, m := range c.State.View.Members {
		configured = append(configured, m.Name)
	}
	if len(r.Nodes) == 0 {
		r.Nodes = configured
	}
	for _, name := range r.Nodes {
		if !slices.Contains(configured, name) {
			return nil, fmt.Errorf("%q is not a cluster node. Specify nodes that are listed in corosync.conf", name)
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
			job.Nodes = append(job.Nodes, rebootjob.Node{Name: name, Phase: rebootjob.PhasePending})
		}
	}
	if err := activate(c, hosts, r, job); err != nil {
		return nil, err
	}
	return c.step(job, nil, "start for %s", strings.Join(names, ", ")), nil
}

func resume(c Cluster, hosts []api.RebootHost, r api.RebootRequest, job *rebootjob.Job) (*Step, error) {
	if n := job.Current(); n != nil {
		if !c.IsMember(n.Name) {
			return nil, fmt.Errorf("node %s is offline. Start it, or run 'pcs cluster reboot --abort'", n.Name)
		}
		if err := checkResumedUpdate(hosts, r, job); err != nil {
			return nil, err
		}
		host, err := findHost(hosts, n.Name)
		switch {
		case n.Phase == rebootjob.PhaseRecovering && !n.OwnStandby:
			job.Expected = nil // resuming accepts the current resource state as the new baseline
		case n.Phase == rebootjob.PhaseRecovering:
		case n.Phase == rebootjob.PhaseRebooting && host.BootID != "" && host.BootID != n.BootID:
			n.Phase = rebootjob.PhaseRecovering
		case err != nil:
			return nil, err
		default:
			n.Phase = rebootjob.PhasePending // the node has not rebooted, so all checks are repeated
		}
	}
	r.Outages = slices.Concat(job.Outages, r.Outages)
	if err := activate(c, hosts, r, job); err != nil {
		return nil, err
	}
	return c.step(job, nil, "resume"), nil
}

// activate sets a job to running, with the current state of the cluster as its baseline. It fails unless all pending
// nodes can be rebooted.
func activate(c Cluster, hosts []api.RebootHost, r api.RebootRequest, job *rebootjob.Job) error {
	s, err := c.Unpack()
	if err != nil {
		return err
	}
	job.State, job.Error, job.User = rebootjob.Running, "", r.User
	job.HasUpdate = job.HasUpdate || r.Update != ""
	job.Members, job.Failures, job.Outages = c.Members(), s.Failures(), slices.Compact(slices.Sorted(slices.Values(r.Outages)))
	if err := s.checkCluster(job); err != nil {
		return err
	}
	var problems []error
	for i := range job.Nodes {
		n := &job.Nodes[i]
		if n.Phase != rebootjob.PhasePending {
			continue
		}
		host, err := findHost(hosts, n.Name)
		n.BootID = host.BootID
		problems = append(problems, cmp.Or(s.checkNode(n.Name, hosts), err))
	}
	return errors.Join(problems...)
}

// abort returns the step that ends a job and its standby. A node whose update may be running stays in standby.
func abort(c Cluster, job *rebootjob.Job, user string) *Step {
	edited := c.Doc.Copy()
	for i, n := range job.Nodes {
		if n.OwnStandby && n.Update != rebootjob.UpdateRunning {
			UnsetStandby(edited, n.Name)
		}
		job.Nodes[i].OwnStandby = false
	}
	job.State, job.Error = rebootjob.Aborted, ""
	step := c.step(job, edited, "abort")
	step.Request.User = user
	return step
}
