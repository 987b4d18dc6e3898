package replication

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
)

// assessFailover sets the summary of a database that has a primary, and decides what the loss of that node would lead to.
func (r *reader) assessFailover() {
	db, record := &r.db, r.cluster.Record
	db.Summary = "the primary is on " + db.Primary
	if !record.HasPrimary() { // the record is damaged, or an ACL hides it
		return
	}
	isStreaming := func(i Instance) bool { return i.State == postgresql.Streaming }
	candidates := r.nodesWhere(func(i Instance) bool { return isStreaming(i) && (i.Synchronous || record.Asynchronous && !i.Reporting) })
	status := func(node string) postgresql.Status { return r.cluster.Node(node).Status }
	ready := r.nodesWhere(func(i Instance) bool {
		return slices.Contains(candidates, i.Node) && status(i.Node).IsSound() && !i.Reporting
	})
	// An election compares all synchronous standbys, because any one of them may have confirmed the last commit.
	missing := r.nodesWhere(func(i Instance) bool {
		return i.Synchronous && (i.Role == RoleNone || i.State == postgresql.Copying || i.State == postgresql.Rewinding ||
			!status(i.Node).SurvivesFailover())
	})
	db.CommitsBlocked = len(record.Standbys) > 0 && len(candidates) == 0 &&
		r.nodesWhere(func(i Instance) bool { return i.Synchronous && i.State == Unknown }) == nil
	if !db.CommitsBlocked && len(record.Standbys) > 0 && status(db.Primary).StalledSinceMS != 0 {
		r.report(Problem{Kind: CommitsStalled, Summary: "Commits of " + db.ID + " are blocked",
			Detail: "the primary on " + db.Primary + " gets no confirmation from " + list(record.Standbys),
			Steps:  []string{"check the network, the firewall and the disk of " + list(record.Standbys)}})
	}
	var obstacle string
	switch {
	case db.CommitsBlocked:
		obstacle = "no synchronous standby is streaming"
		r.reportBlockedCommits()
	case len(record.Standbys) == 0 && !record.Asynchronous:
		obstacle = "no standby is synchronous"
		r.report(Problem{Kind: NoStandby, Summary: db.ID + " has no synchronous standby",
			Detail: "only " + db.Primary + " has the latest commits, so no other node can take over", Steps: r.standbySteps()})
	case len(candidates) == 0:
		obstacle = "no standby is streaming"
		if record.Asynchronous {
			r.report(Problem{Kind: NoStandby, Summary: db.ID + " has no streaming standby",
				Detail: "a failover would lose all commits since a standby last received WAL", Steps: r.standbySteps()})
		}
	case len(ready) == 0:
		db.Summary += "; no standby is ready for a failover"
		return
	case slices.ContainsFunc(ready, func(node string) bool { return status(node).LacksVote }):
		obstacle = "the quorum device does not vote"
	case r.witnessObstacle() != "":
		obstacle = r.witnessObstacle()
	case len(missing) > 0:
		obstacle = "the latest commits may be on " + list(missing) + ", which cannot be compared"
	default:
		obstacle = r.clusterObstacle()
	}
	if obstacle != "" {
		db.Summary += "; no other node could take over, because " + obstacle
		return
	}
	db.CanFailOver = true
	for at, i := range db.Instances {
		db.Instances[at].CanTakeOver = slices.Contains(ready, i.Node)
	}
	db.Summary += "; " + r.promise(strings.Join(ready, " or "))
}

// promise says what clients can expect after the next failure, given the standbys that are ready.
func (r *reader) promise(ready string) string {
	followers := r.nodesWhere(func(i Instance) bool {
		return i.State == postgresql.Streaming && !i.Reporting && r.cluster.Node(i.Node).Status.SurvivesFailover()
	})
	switch {
	case r.cluster.Record.Asynchronous:
		return ready + " could take over, but may lack the latest commits"
	case len(followers) < 2 && r.db.Mode == postgresql.Always:
		r.db.NeedsEveryServer = true
		return ready + " could take over, but commits would wait for a second server"
	case len(r.cluster.Record.Standbys) < 2 && r.cluster.Node(r.db.Primary).Status.HasConfigError:
		r.db.NeedsEveryServer = true
		return "commits would wait without " + ready + ", because the primary ignores its configuration"
	}
	return ready + " could take over"
}

// clusterObstacle returns what would prevent a failover although the standbys are ready, or "".
func (r *reader) clusterObstacle() string {
	survivors := -1
	for _, n := range r.cluster.Nodes {
		if n.Online {
			survivors++
		}
	}
	switch {
	case !r.isManaged():
		return "the cluster does not manage " + r.db.ID
	case !r.cluster.Fencing:
		return "the cluster has no fencing"
	case !r.cluster.Quorate:
		return "the cluster has no quorum"
	case 2*survivors < len(r.cluster.Nodes): // half of the nodes can have quorum with a quorum device or two_node
		return fmt.Sprintf("only %d of %d nodes would be left for quorum", survivors, len(r.cluster.Nodes))
	}
	return ""
}

func (r *reader) reportBlockedCommits() {
	p := Problem{Kind: CommitsBlocked, Summary: "Commits of " + r.db.ID + " are blocked", Steps: r.standbySteps(),
		Detail: "the primary waits for " + strings.Join(r.cluster.Record.Standbys, " or ") + ", and no synchronous standby is streaming"}
	if r.db.Mode == postgresql.Always {
		p.Steps = append(p.Steps, fmt.Sprintf("to accept commits that only %s stores, run: pcs resource update %s synchronous=%s",
			r.db.Primary, r.db.ID, postgresql.IfPossible))
	}
	r.report(p)
}

// standbySteps returns the steps that give the primary a streaming standby.
func (r *reader) standbySteps() []string {
	if r.cluster.Node(r.db.Primary).IsInMaintenance {
		return []string{"end the maintenance, so that a standby can join the synchronous set"}
	}
	steps := r.startSteps(r.nodesWhere(func(i Instance) bool { return i.Role == RoleNone && !i.Reporting }))
	if stuck := r.nodesWhere(func(i Instance) bool { return i.State == postgresql.Stuck }); stuck != nil {
		steps = append(steps, "correct what keeps "+list(stuck)+" from rejoining")
	}
	if busy := r.nodesWhere(func(i Instance) bool { return i.Role == RoleStandby && i.State != postgresql.Stuck && !i.Reporting }); busy != nil {
		steps = slices.Insert(steps, 0, "wait for "+list(busy)+" to catch up")
	}
	if reporting := r.nodesWhere(func(i Instance) bool { return i.Reporting && i.Role == RoleStandby }); reporting != nil {
		steps = append(steps, "remove "+strings.Join(reporting, " or ")+" from reporting_nodes of "+r.db.ID)
	}
	if len(steps) == 0 {
		return []string{"add a node, or raise clone-max of " + r.db.Clone}
	}
	return steps
}

// startSteps returns the steps that start the instances on some nodes.
func (r *reader) startSteps(nodes []string) (steps []string) {
	var offline, idle []string
	for _, name := range nodes {
		if r.cluster.Node(name).Online {
			idle = append(idle, name)
		} else {
			offline = append(offline, name)
		}
	}
	if offline != nil {
		steps = append(steps, fmt.Sprintf("bring %s back: power on, then run 'pcs cluster start %s'", list(offline), strings.Join(offline, " ")))
	}
	if idle != nil {
		steps = append(steps, fmt.Sprintf("let %s start on %s; 'pcs why %[1]s' shows what prevents that", r.db.ID, list(idle)))
	}
	return steps
}

func list(names []string) string { return strings.Join(names, " and ") }
