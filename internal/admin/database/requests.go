package database

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// checkNode returns an error unless the cluster can deliver a request to a node.
func (d *Database) checkNode(node string) error {
	n, state := d.model.Node(node), d.Node(node)
	switch {
	case n == nil || n.Kind != model.Member:
		return fmt.Errorf("'%s' is not a cluster node", node)
	case !d.Quorate:
		return errors.New("the cluster has no quorum")
	case !state.Online:
		return fmt.Errorf("%s is offline", node)
	case n.Maintenance || slices.ContainsFunc(d.model.All, func(r *model.Resource) bool { return r.ConfiguredID() == d.Primitive && !r.Managed }):
		return errors.New("it is unmanaged or in maintenance mode")
	case state.Status.Busy || state.Request == postgresql.Restart || state.Request == postgresql.Rebuild:
		return fmt.Errorf("the instance on %s has not finished an earlier request. See 'pcs postgresql status'", node)
	}
	return nil
}

// checkRunning is like checkNode, but also requires an instance whose monitor would take the request.
func (d *Database) checkRunning(node string) error {
	if err := d.checkNode(node); err != nil {
		return err
	}
	if n := d.Node(node); !n.Started || n.Status.State == "" {
		return fmt.Errorf("no instance is running on %s. See 'pcs why %s'", node, d.Top)
	}
	for _, r := range d.model.Node(node).Active {
		isMonitor := func(op model.ConfiguredOp) bool {
			return op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0 && (op.Role() == model.RolePromoted) == (r.Role == model.RolePromoted)
		}
		if r.ConfiguredID() == d.Primitive && !slices.ContainsFunc(d.model.Ops(r), isMonitor) {
			return fmt.Errorf("the instance on %s has no monitor operation, which the agent needs", node)
		}
	}
	return nil
}

// CheckRestart returns an error unless the server on a node can restart in place.
func (d *Database) CheckRestart(node string) error {
	if err := d.checkRunning(node); err != nil {
		return err
	}
	if state := d.Node(node).Status.State; state != postgresql.Primary && state != postgresql.Streaming && state != postgresql.Connecting {
		return fmt.Errorf("the instance on %s is %s", node, d.Describe(node))
	}
	return nil
}

// CheckRollingRestart returns an error unless there is a primary, and all standbys can take over or wait for a restart.
func (d *Database) CheckRollingRestart() error {
	switch {
	case d.Primary() == "":
		return errors.New("there is no primary. See 'pcs postgresql status'")
	case len(d.Standbys()) == 0:
		return fmt.Errorf("no standby is running. To restart the primary in place, run 'pcs postgresql restart %s %s'", d.Primitive, d.Primary())
	}
	for _, node := range d.Standbys() {
		if err := d.CheckRestart(node); err != nil {
			return err
		}
		if !d.CanTakeOver(node) && !d.Node(node).IsReporting && !d.MayNeedRestart(node) {
			return fmt.Errorf("the instance on %s is %s", node, d.Describe(node))
		}
	}
	return nil
}

// MayNeedRestart reports whether a restart of the servers may be all that keeps a streaming standby from taking over.
func (d *Database) MayNeedRestart(node string) bool {
	s := d.Node(node).Status
	return s.State == postgresql.Streaming && s.IsUnready && !s.HasConfigError && (s.NeedsRestart || d.AwaitsPrimaryRestart(node))
}

// AwaitsPrimaryRestart reports whether a streaming standby has another port than the primary, whose restart is pending.
func (d *Database) AwaitsPrimaryRestart(node string) bool {
	return d.HasOtherPort(node) && d.Node(d.Primary()).Status.NeedsRestart
}

// HasOtherPort reports whether a streaming standby cannot take over, because its port is not the primary's.
func (d *Database) HasOtherPort(node string) bool {
	s := d.Node(node).Status
	return s.State == postgresql.Streaming && !s.Busy && s.NoteKind == postgresql.OtherPort
}

// HasStatusGap reports whether the CIB lacks the quorum, or the state of an instance, that an earlier one had. That is so for a
// moment after gpcsd has restarted. An instance whose history shows a stop does not count.
func (d *Database) HasStatusGap(earlier *Database) bool {
	return earlier.Quorate && !d.Quorate || slices.ContainsFunc(earlier.Nodes, func(old postgresql.Node) bool {
		switch n := d.Node(old.Name); {
		case !old.Started:
			return false
		case n.Started:
			return n.Status.State == "" && old.Status.State != ""
		default:
			return !n.Online || !d.resource().Top().Known[d.model.Node(n.Name).Index]
		}
	})
}

// JobError returns the reason why the restart or rebuild that a node has just finished has failed, or nil. An
// instance that the cluster has restarted meanwhile has lost the result, so its note is all that is known.
func (d *Database) JobError(node string) error {
	switch s := d.Node(node).Status; {
	case s.Result.IsDone:
	case s.Result.Error != "":
		return errors.New(s.Result.Error)
	case s.Result.Serial != 0:
		return fmt.Errorf("the job was interrupted. The instance is %s", d.Describe(node))
	case s.Note != "" && s.State != postgresql.Connecting && !s.IsAdvice:
		return fmt.Errorf("the instance is %s", d.Describe(node))
	}
	return nil
}

// CheckRebuild returns an error unless the data on a node can be replaced by a copy of the primary's. needsCleanup is true
// if the instance has failed to start, as it does with the data of another database.
func (d *Database) CheckRebuild(node string) (needsCleanup bool, err error) {
	switch err := d.checkNode(node); {
	case err != nil:
		return false, err
	case d.Primary() == node:
		return false, fmt.Errorf("%s is the primary. Run 'pcs resource switchover %s' first", node, d.Top)
	case d.Primary() == "":
		return false, fmt.Errorf("there is no primary to copy from, and %s may have the latest commits. See 'pcs postgresql status'", node)
	case d.Node(node).Status.State == postgresql.Copying:
		return false, fmt.Errorf("the instance on %s is already %s", node, d.Describe(node))
	case !d.Node(node).Started && !d.model.Node(node).Standby && d.HasFailed(node):
		return true, nil
	}
	return false, d.checkRunning(node)
}

// HasFailed reports whether the instance on a node has a failed operation.
func (d *Database) HasFailed(node string) bool {
	return slices.ContainsFunc(d.model.FailedOps, func(f model.FailedOp) bool {
		return f.Node.Name == node && f.Resource.ConfiguredID() == d.Primitive
	})
}

// Risk returns the reason why the agent refuses to promote a node, or to let the primary continue alone. It returns an
// error if a forced promotion is unnecessary or impossible.
func (d *Database) Risk(node string) (string, error) {
	own := d.Node(node).Status
	if own.State == postgresql.Primary && d.IsHeldUpByWitness(own.Witness) {
		return d.DescribeWitness(node, own.Witness), nil
	}
	needsWitness := own.State == postgresql.Primary && own.Witness != "" && d.Record.Nonce != ""
	if peers := d.Peers(node); needsWitness && len(peers) == 1 && d.Node(peers[0]).Unclean {
		return "", fmt.Errorf("%s has not been fenced yet. Try again afterwards", peers[0])
	}
	for _, n := range d.Nodes {
		switch {
		case n.Status.State == postgresql.Primary || n.Status.State == postgresql.Promoting:
			return "", fmt.Errorf("%s is the primary. To move that role without a loss, run 'pcs resource switchover %s'", n.Name, d.Top)
		case n.Request == postgresql.ForcePromotion(d.Record) && n.Name != node:
			return "", fmt.Errorf("the promotion of %s has already been requested", n.Name)
		case n.Score > 0 && n.Status.State == postgresql.Waiting:
			return "", fmt.Errorf("%s can be promoted without a loss. If the cluster does not do so, see 'pcs why %s'", n.Name, d.Top)
		}
	}
	if err := d.checkRunning(node); err != nil {
		return "", err
	}
	s := d.Node(node).Status
	switch {
	case !d.Fencing:
		return "", errors.New("the cluster has no fencing, which the agent requires")
	case d.IsPrimaryUnaccounted() || d.IsPrimaryLeftRunning():
		return "", fmt.Errorf("the primary %s has not been fenced, and may still accept writes. "+
			"If it is powered off, run 'pcs stonith confirm %[1]s'", d.Record.Primary)
	case s.State != postgresql.Waiting:
		return "", fmt.Errorf("the instance on %s is %s", node, d.Describe(node))
	case !s.Data.IsDatabase() || d.Record.HasPrimary() && s.Data.System != d.Record.System:
		return "", fmt.Errorf("%s has no complete copy of the database", node)
	case s.Note == "":
		return "", errors.New("the instances are still comparing their data. Try again in a few seconds")
	}
	return s.Note + d.laterNodes(node), nil
}

// laterNodes returns a sentence that names the running instances that have more data than a node, or "".
func (d *Database) laterNodes(node string) string {
	var later []string
	own := d.Node(node).Status.Data
	for _, n := range d.Nodes {
		if other := n.Status.Data; other.System == own.System && cmp.Or(cmp.Compare(other.Timeline.ID, own.Timeline.ID), cmp.Compare(other.End, own.End)) > 0 {
			later = append(later, n.Name)
		}
	}
	if len(later) == 0 {
		return ""
	}
	return fmt.Sprintf(". The data on %s is later than the data on %s, and would be replaced too", strings.Join(later, " and "), node)
}
