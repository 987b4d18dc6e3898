package reboot

import (
	"errors"
	"fmt"
	"slices"

	"gpcs/internal/admin/node"
	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/status/forecast"
)

// CheckSettings returns an error if the cluster lacks quorum, or is in a mode in which no job may move resources.
func (s *Snapshot) CheckSettings() error {
	switch {
	case !s.State.View.Quorate:
		return errors.New("the cluster has no quorum. See 'pcs quorum status'")
	case s.Model.Config.Maintenance:
		return errors.New("the cluster is in maintenance mode, so resources cannot move. Run 'pcs property set maintenance-mode=false'")
	case unconfirmed.Read(s.Doc) != nil:
		return fmt.Errorf("%s is not confirmed yet. Run 'pcs apply --confirm' first", unconfirmed.Read(s.Doc))
	}
	return nil
}

// checkCluster returns an error if the state of the cluster prevents the job from continuing.
func (s *Snapshot) checkCluster(job *rebootjob.Job) error {
	if err := s.CheckSettings(); err != nil {
		return err
	}
	for _, n := range s.Model.Nodes {
		if n.Kind == model.Member && n.Unclean && !s.IsMember(n.Name) {
			return fmt.Errorf("node %s did not leave the cluster cleanly. See 'pcs why %s'", n.Name, n.Name)
		}
	}
	if name := s.absentMember(job); name != "" {
		return fmt.Errorf("node %s has left the cluster. See 'pcs why %s'", name, name)
	}
	current := job.Current()
	if job.HasUpdate && s.State.View.Level < UpdateLevel {
		return errors.New("an update needs gpcs 0.6.0 or later on all nodes. See 'pcs version'")
	}
	for _, name := range job.Members {
		isCurrent := current != nil && current.Name == name
		switch n := s.Model.Node(name); {
		case mayBeAbsent(job, name):
		case isCurrent && current.Phase == rebootjob.PhaseRecovering: // the node's shutdown request may still be in the CIB
		case n != nil && n.ShuttingDown:
			return fmt.Errorf("node %s is leaving the cluster. Wait until it has left", name)
		}
	}
	for _, token := range s.Failures() {
		if !slices.Contains(job.Failures, token) {
			return errors.New(describeFailure(token))
		}
	}
	return nil
}

// LacksMember reports whether a running job needs a node that is absent.
func (c Cluster) LacksMember() bool {
	job := rebootjob.Read(c.Doc)
	return job != nil && job.State == rebootjob.Running && c.absentMember(job) != ""
}

// absentMember returns a node that has left the cluster unexpectedly during the job, or "".
func (c Cluster) absentMember(job *rebootjob.Job) string {
	for _, name := range job.Members {
		if !c.IsMember(name) && !mayBeAbsent(job, name) {
			return name
		}
	}
	return ""
}

// mayBeAbsent reports whether a running job expects that a node leaves the cluster. An update may restart gpcsd.
func mayBeAbsent(job *rebootjob.Job, node string) bool {
	n := job.Current()
	return n != nil && n.Name == node && (n.Phase == rebootjob.PhaseRebooting || n.Phase == rebootjob.PhaseUpdating)
}

// QuorumLoss records that the cluster lost quorum during a job because a node was lost. The job cannot be halted
// without quorum, and the node may have rejoined by the time quorum returns. The zero value is ready for use.
type QuorumLoss struct {
	// job is the ID of the job during which this node last had quorum. A node that has just booted can receive the
	// record before it has quorum, which is not a loss.
	job  string
	node string // the node that was missing while the cluster had no quorum, or ""
}

// Observe returns the step that halts the job if quorum was lost and has now returned. Otherwise it returns nil.
func (l *QuorumLoss) Observe(c Cluster) *Step {
	switch job := rebootjob.Read(c.Doc); {
	case job == nil || job.State != rebootjob.Running:
	case !c.State.View.Quorate:
		if l.job == job.ID && l.node == "" {
			l.node = c.absentMember(job)
		}
	case l.job != job.ID:
		*l = QuorumLoss{job: job.ID}
	case l.node != "":
		return Halt(c, fmt.Errorf("node %s lost contact with node %s and had no quorum. See 'pcs history'", c.State.Node, l.node))
	}
	return nil
}

// checkNode returns the reason why a node cannot be drained and taken out of the cluster, or nil. hosts may be nil.
func (s *Snapshot) checkNode(name string, hosts []api.RebootHost) error {
	n := s.Model.Node(name)
	switch {
	case n == nil || !s.IsMember(name):
		return offlineError(name)
	case !n.Maintenance && !s.KeepsQuorum(name, hosts):
		return fmt.Errorf("the cluster would lose quorum while %s reboots. See 'pcs quorum status'", name)
	}
	return CheckManaged(n)
}

// CheckManaged returns an error if the cluster could not stop all resources on a node.
func CheckManaged(n *model.Node) error {
	name := n.Name
	if n.Maintenance {
		return fmt.Errorf("node %s is in maintenance mode, so its resources cannot move. "+
			"Run 'pcs node unmaintenance %[1]s'", name)
	}
	for _, r := range n.Active {
		if !r.Managed || r.Blocked {
			return fmt.Errorf("resource %s is active on %s, but it is unmanaged or blocked, so the cluster cannot stop it. See 'pcs why %s'",
				r.ConfiguredID(), name, r.ConfiguredID())
		}
	}
	return nil
}

func offlineError(node string) error {
	return fmt.Errorf("node %s is offline. Start it, or run a new rolling reboot that excludes it", node)
}

// findHost returns the entry for node in hosts, or an error if the node cannot be rebooted.
func findHost(hosts []api.RebootHost, node string) (api.RebootHost, error) {
	i := slices.IndexFunc(hosts, func(h api.RebootHost) bool { return h.Node == node })
	switch {
	case i < 0:
		return api.RebootHost{}, fmt.Errorf("node %s did not respond. Check that it runs the same release of gpcs, and try again", node)
	case hosts[i].Problem != "":
		return hosts[i], fmt.Errorf("node %s cannot be rebooted: %s", node, hosts[i].Problem)
	}
	return hosts[i], nil
}

// IsDue reports whether node must reboot now for job. bootID is the node's current boot ID. job may be nil.
func IsDue(job *rebootjob.Job, node, bootID string) bool {
	n := rebootingNode(job, node)
	return n != nil && n.BootID == bootID
}

// rebootingNode returns the job's entry for node if the job is running and is rebooting that node, or else nil.
func rebootingNode(job *rebootjob.Job, node string) *rebootjob.Node {
	if job == nil || job.State != rebootjob.Running {
		return nil
	}
	if n := job.Current(); n != nil && n.Name == node && n.Phase == rebootjob.PhaseRebooting {
		return n
	}
	return nil
}

// CheckDeparture returns nil if a node may leave the cluster now and reboot for the job with the given ID. It is the
// node's own last check, because the cluster may have changed since the DC's step.
func CheckDeparture(c Cluster, hosts []api.RebootHost, jobID, name string) error {
	host, err := findHost(hosts, name)
	if err != nil {
		return err
	}
	job := rebootjob.Read(c.Doc)
	if !IsDue(job, name, host.BootID) || job.ID != jobID {
		return errStopped
	}
	return checkDrained(c, hosts, job, name)
}

var errStopped = errors.New("the rolling reboot was stopped")

// checkDrained returns nil if a node is still drained, and the cluster can do without it.
func checkDrained(c Cluster, hosts []api.RebootHost, job *rebootjob.Job, name string) error {
	if c.hasExpired(job) {
		return staleError(job)
	}
	s, err := c.Unpack()
	if err != nil {
		return err
	}
	if active := s.activeOn(name); len(active) > 0 {
		return fmt.Errorf("%s became active on %s again", forecast.DescribeServices(active), name)
	}
	if !node.InStandby(c.Doc, name) {
		return fmt.Errorf("node %s was taken out of standby", name)
	}
	if err := s.checkCluster(job); err != nil {
		return err
	}
	return s.checkNode(name, hosts)
}

// hasExpired reports whether the time of the job's last step is more than job.Timeout in the past or in the future.
func (c Cluster) hasExpired(job *rebootjob.Job) bool {
	return c.Now.Sub(job.Updated).Abs() > job.Timeout
}

func staleError(job *rebootjob.Job) error {
	return fmt.Errorf("it made no progress for more than %s, or the clocks of the nodes differ", job.Timeout)
}
