package replication

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
)

// explainMissingPrimary sets the summary of a database that has no primary. It reports a problem unless the database is
// stopped, or an instance can be promoted.
func (r *reader) explainMissingPrimary() {
	db, c := &r.db, r.cluster
	promoting := r.nodesWhere(func(i Instance) bool { return i.State == postgresql.Promoting })
	eligible := r.nodesWhere(func(i Instance) bool { return i.Role == RoleStandby && i.Note == "" && c.Node(i.Node).Score > 0 })
	p := Problem{Kind: NoPrimary, Summary: db.ID + " has no primary"}
	switch {
	case c.IsPrimaryLeftRunning():
		db.Summary = "the primary may still be running on " + db.LastPrimary + ", outside the cluster's control"
		r.report(Problem{Kind: PrimaryWarning, Node: db.LastPrimary, Summary: db.ID + " cannot fail over",
			Detail: db.LastPrimary + " has stopped cluster services and left the primary running. Commits wait if its standbys disconnect",
			Steps:  []string{"run 'pcs cluster start " + db.LastPrimary + "'"}})
		return
	case promoting != nil:
		db.Summary = "the instance on " + promoting[0] + " is being promoted"
		return
	case r.adoptionSteps() != nil && eligible == nil && !r.isDisabled():
		p.Detail, p.Steps = cmp.Or(r.refusals(), "a node holds another database than the recorded one"), r.adoptionSteps()
	case r.nodesWhere(func(i Instance) bool { return i.Role != RoleNone }) == nil:
		db.Summary = "no instance is running"
		return
	case r.isDisabled():
		db.Summary = "there is no primary, because the configuration allows none"
		return
	case !c.Fencing:
		p.Detail, p.Steps = "the cluster has no fencing, which this agent requires", []string{"create fence devices, and enable fencing"}
	case !c.Quorate:
		p.Detail = "the cluster has no quorum"
		p.Steps = r.startSteps(r.offlineNodes())
	case c.AwaitsFencingOfPrimary(), c.IsPrimaryUnaccounted() && eligible == nil && r.refusals() == "":
		p.Detail = "the last primary " + db.LastPrimary + " is lost, and has not been fenced yet"
		p.Steps = []string{"wait for the fencing; 'pcs stonith history show " + db.LastPrimary + "' shows the attempts"}
	case eligible != nil:
		db.Summary = "there is no primary yet; " + strings.Join(eligible, " or ") + " may be promoted"
		return
	case r.refusals() == "":
		p.Detail, p.Steps = "no instance has reported yet that it can be promoted", []string{"wait for the instances to compare their data"}
	default:
		p.Detail, p.Steps = r.refusals(), r.recoverySteps()
	}
	db.Summary = "there is no primary"
	r.report(p)
}

// isDisabled reports whether the administrator has asked for a database without a primary.
func (r *reader) isDisabled() bool {
	forbids := func(k *model.Resource) bool {
		return k.TargetRole == model.RoleStopped || k.TargetRole == model.RoleUnpromoted
	}
	return forbids(r.resource) || forbids(r.resource.Top()) || r.model.Config.StopAll
}

func (r *reader) offlineNodes() (nodes []string) {
	for _, n := range r.cluster.Nodes {
		if !n.Online {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// refusals returns the distinct reasons that the instances give for not being promoted.
func (r *reader) refusals() string {
	var reasons []string
	for _, i := range r.db.Instances {
		if i.State == postgresql.Waiting && i.Note != "" && !slices.Contains(reasons, i.Note) {
			reasons = append(reasons, i.Note)
		}
	}
	return strings.Join(reasons, "; ")
}

// adoptionSteps returns the steps for a database with a node whose data was restored, upgraded or promoted outside the
// cluster, or nil if there is no such node.
func (r *reader) adoptionSteps() []string {
	c := r.cluster
	nodes := r.nodesWhere(func(i Instance) bool {
		return c.Record.MayBeAdopted(c.Node(i.Node).Status.Data) || slices.ContainsFunc(r.model.FailedOps, func(f model.FailedOp) bool {
			return f.Node.Name == i.Node && f.Resource.ConfiguredID() == r.db.ID && strings.Contains(f.Entry.ExitReason, postgresql.ForeignData)
		})
	})
	if nodes == nil || !c.Quorate || !c.Fencing || c.IsPrimaryUnaccounted() {
		return nil
	}
	node := nodes[0]
	if len(nodes) > 1 {
		node = "NODE"
	}
	return []string{
		fmt.Sprintf("if the data on %s is to replace the database, as after a restore or an upgrade, %s",
			strings.Join(nodes, " or "), postgresql.AdoptionAdvice(r.db.ID, node)),
		fmt.Sprintf("to go on with the earlier data, undo any change of pgdata, run 'pcs node standby %s', and start any missing node",
			strings.Join(nodes, " "))}
}

// recoverySteps returns the steps that let the instances choose a primary. The override comes last.
func (r *reader) recoverySteps() []string {
	// The last primary has all commits. Without it, all synchronous standbys are needed.
	absent := r.nodesWhere(func(i Instance) bool { return i.Role == RoleNone && (i.Synchronous || i.Node == r.db.LastPrimary) })
	if absent == nil {
		absent = r.nodesWhere(func(i Instance) bool { return i.Role == RoleNone })
	}
	steps, condition := r.startSteps(absent), "only if the data on "+list(absent)+" is lost for good"
	if absent == nil {
		steps, condition = []string{"correct the cause, and the cluster promotes a node by itself"}, "only if that is impossible"
	}
	if node := r.forcedCandidate(); node != "" {
		steps = append(steps, fmt.Sprintf("%s, give up all acknowledged commits that %s lacks: pcs postgresql promote %s %[2]s --accept-data-loss",
			condition, node, r.db.ID))
	}
	return steps
}

// forcedCandidate returns the node with the latest data among those whose promotion an administrator could force, or "".
func (r *reader) forcedCandidate() (best string) {
	var latest postgresql.Data
	for at, n := range r.cluster.Nodes {
		election := postgresql.Election{Cluster: r.cluster, Candidate: n.Name, Quorum: postgresql.Any}
		election.Nodes = slices.Clone(election.Nodes)
		election.Nodes[at].Request = postgresql.ForcePromotion(election.Record)
		data := n.Status.Data
		if !n.Started || data.Kind == postgresql.Unused || election.Decide().Outcome != postgresql.Forced {
			continue
		}
		if best != "" && data.System != latest.System {
			return "" // only the administrator knows which database is the right one
		}
		if best == "" || cmp.Or(cmp.Compare(data.Overrides, latest.Overrides), cmp.Compare(data.Timeline.ID, latest.Timeline.ID),
			cmp.Compare(data.End, latest.End)) > 0 {
			best, latest = n.Name, data
		}
	}
	return best
}
