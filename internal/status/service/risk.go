package service

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/replication"
)

// maxSimulationWork limits the simulation of losses, whose cost grows with the number of resources and the square of the number of
// nodes. The web UI and the DC repeat it after each change.
const maxSimulationWork = 2000

// riskAnalysis finds out what the loss of each node would do to the services that work.
type riskAnalysis struct {
	*judge
	losses     []*loss
	isTooLarge bool
}

// loss is the failure of one node.
type loss struct {
	node        *model.Node
	survivors   []string // the members that stay online
	losesQuorum bool
	unfenceable fence.TargetReadiness // set only if the fencing would fail
	outcome     func() *outcome       // runs the simulation on its first call; returns nil if that fails
}

func newRiskAnalysis(j *judge) *riskAnalysis {
	a := &riskAnalysis{judge: j, isTooLarge: len(j.c.Nodes)*len(j.c.Nodes)*len(j.c.All) > maxSimulationWork}
	present := j.present()
	var online, targets []string
	for _, n := range j.c.Nodes {
		if n.Kind == model.Member && n.Online {
			online = append(online, n.Name)
		}
		if n.Online && (n.Kind == model.Member || n.Kind == model.RemoteNode) {
			targets = append(targets, n.Name)
		}
	}
	facts := decisions.FencingFacts{Tests: withoutOutdatedPasses(j.CIB, j.FenceTests), Tested: j.CIB}
	for _, readiness := range facts.Readiness(j.CIB, j.Now.Unix(), targets...) {
		l := &loss{node: j.c.Node(readiness.Target)}
		l.survivors = slices.DeleteFunc(slices.Clone(online), func(name string) bool { return name == l.node.Name })
		l.losesQuorum = !present.KeepsQuorumWithout(l.node.Name)
		if j.c.Config.Fencing && decisions.FencingObstacle(readiness) != "" {
			l.unfenceable = readiness
		}
		l.outcome = lazy(func() *outcome { return j.outcomeOf(present.SwitchOff(l.node.Name)) })
		a.losses = append(a.losses, l)
	}
	return a
}

// of returns the verdict on a service whose required parts all work. A risk that needs a repair takes precedence.
func (a *riskAnalysis) of(parts []part) verdict {
	var risks []verdict
	for _, l := range a.losses {
		if v, isRisk := a.effect(l, parts); isRisk && v.isFault {
			return v
		} else if isRisk {
			risks = append(risks, v)
		}
	}
	if v, isRisk := a.archiveRisk(parts); isRisk {
		return v
	}
	for _, p := range parts {
		if o, isMissing := p.instances[0].MissingOption(); isMissing {
			return newVerdict(api.ServiceAtRisk, true, "%s does not replicate, because %s", p.instances[0].ConfiguredID(), o).
				withRemedy("run 'pcs resource meta " + o.Owner + " " + o.Name + "=" + o.Value + "'")
		}
	}
	switch {
	case len(risks) > 0:
		return risks[0]
	case a.isTooLarge:
		return newVerdict(api.ServiceUp, false, "only 'pcs doctor' checks where it could fail over to, because the cluster is large")
	}
	return verdict{state: api.ServiceUp}
}

// effect returns the risk that a loss poses to a service, and whether there is one.
func (a *riskAnalysis) effect(l *loss, parts []part) (verdict, bool) {
	name, policy := l.node.Name, a.c.Config.NoQuorumPolicy
	if len(l.survivors) == 0 {
		return newVerdict(api.ServiceAtRisk, a.hasLostMember(), "%s is the only node that is online", name).withRemedy(a.membershipRemedy()), true
	}
	needsNode := func(p part) bool { return slices.Equal(p.servingNodes(), []string{name}) }
	mustMove := slices.ContainsFunc(parts, needsNode)
	if l.losesQuorum && policy != model.QuorumIgnore && (mustMove || policy != model.QuorumFreeze) {
		return a.quorumRisk(l), true
	}
	needsFencing := func(p part) bool {
		return p.instances[0].Requires >= model.RequiresFencing && (needsNode(p) || !a.isTooLarge && (l.moves(p) || a.mayRebalance(parts, l)))
	}
	if l.unfenceable.Target != "" && slices.ContainsFunc(parts, needsFencing) {
		return newVerdict(api.ServiceAtRisk, l.unfenceable.Readiness == fence.Failing, "if %s is lost, it cannot be fenced: %s",
			name, decisions.FencingObstacle(l.unfenceable)).withRemedy("check the fence devices with 'pcs stonith status --full' and 'pcs doctor'"), true
	}
	for _, p := range parts {
		if db := replication.Find(a.databases, p.id); db != nil && db.Primary == name {
			if v, isRisk := a.databaseRisk(db); isRisk {
				return v, true
			}
		}
	}
	if a.isTooLarge || len(l.node.Active) == 0 {
		return verdict{}, false
	}
	after := l.outcome()
	if after == nil {
		return newVerdict(api.ServiceAtRisk, false, "the loss of %s cannot be simulated", name).withRemedy("run 'pcs doctor'"), true
	}
	v, isRisk := after.risk(parts, name, a.obstacles())
	v.reason, v.isFault = "if "+name+" is lost, "+v.reason, v.isFault && !v.mayBeOutdated
	return v, isRisk
}

func (a *riskAnalysis) quorumRisk(l *loss) verdict {
	if a.Witness != "" && a.Tally != nil && a.Tally.DeviceVotesFor(l.survivors) == 0 {
		return newVerdict(api.ServiceAtRisk, true, "if %s is lost, the cluster loses quorum, because the witness %s is not available", l.node.Name, a.Witness).
			withRemedy("check " + a.Witness + ", and run 'pcs quorum device status' on " + joinNames(l.survivors) +
				". Until the witness is back, do not stop or reboot any node, even one in standby")
	}
	return newVerdict(api.ServiceAtRisk, a.hasLostMember(), "if %s is lost, the cluster loses quorum", l.node.Name).withRemedy(a.membershipRemedy())
}

// hasLostMember reports whether a member is offline, although no administrator has stopped or fenced it.
func (j *judge) hasLostMember() bool {
	return slices.ContainsFunc(j.c.Nodes, func(n *model.Node) bool { return n.Kind == model.Member && j.isLost(n) })
}

func (j *judge) isLost(n *model.Node) bool {
	if n.Online || decisions.StoppedCleanly(n) {
		return false
	}
	last, _ := fence.LastSuccess(j.CIB, n.Name)
	return n.Unclean || n.State == nil || cib.ExpectedUp(n.State) || !last.Cause.Is(cause.Requested)
}

func (a *riskAnalysis) membershipRemedy() string {
	var absent []string
	for _, n := range a.c.Nodes {
		if n.Kind == model.Member && !n.Online {
			absent = append(absent, n.Name)
		}
	}
	if absent == nil {
		return "add a node or a witness"
	}
	return "bring " + joinNames(absent) + " back into the cluster"
}

// databaseRisk returns the risk that the loss of its primary poses to a database, and whether there is one.
func (a *riskAnalysis) databaseRisk(db *replication.Database) (verdict, bool) {
	if db.CanFailOver && !db.NeedsEveryServer {
		problem, exists := db.Problem(replication.ReplicaDiffers)
		if exists {
			return newVerdict(api.ServiceAtRisk, true, "if %s is lost, %s", db.Primary, problem.Text()).withRemedy(problem.Advice()), true
		}
		problem, exists = db.Problem(replication.Unexamined)
		return newVerdict(api.ServiceAtRisk, false, "%s", problem.Text()).withRemedy(problem.Advice()), exists
	}
	isBroken := func(i replication.Instance) bool {
		return i.State == replication.Failed || i.State == postgresql.Stuck || a.isLost(a.c.Node(i.Node))
	}
	isDamage := func(p replication.Problem) bool {
		return slices.Contains([]replication.ProblemKind{replication.DamagedRecord, replication.ReplicaStuck, replication.ReplicaUnready,
			replication.WitnessUnusable}, p.Kind)
	}
	v := newVerdict(api.ServiceAtRisk, slices.ContainsFunc(db.Instances, isBroken) || slices.ContainsFunc(db.Problems, isDamage), "%s", db.Summary)
	v.isRecovering = hasRejoiningStandby(db)
	return v.withRemedy("run 'pcs postgresql status " + db.ID + "'"), true
}

// archiveRisk returns the risk that a failing WAL archive poses to a service, and whether there is one.
func (a *riskAnalysis) archiveRisk(parts []part) (verdict, bool) {
	for _, p := range parts {
		db := replication.Find(a.databases, p.id)
		if db != nil && slices.ContainsFunc(db.Problems, func(p replication.Problem) bool { return p.Kind == replication.ArchiveFailing }) {
			return newVerdict(api.ServiceAtRisk, true, "the WAL archive of %s is failing on %s", db.ID, db.Primary).
				withRemedy("run 'pcs postgresql status " + db.ID + "'"), true
		}
	}
	return verdict{}, false
}
