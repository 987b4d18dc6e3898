package simulator

import "slices"

// guarantee is an argument of the step "check". It applies its own faults to a settled cluster, and expects more than the
// oracle does, such as a time limit or a certain winner.
type guarantee struct {
	name  string
	needs func(w *world) bool
	check func(w *world)
	// isLast is true if the check leaves the cluster unsettled. No check runs after it.
	isLast bool
}

func isCore(w *world) bool        { return w.plan == nil }
func isFencingKind(w *world) bool { return w.opt.Fencing && !w.opt.Pair }
func isQnetdKind(w *world) bool   { return w.qnetd != nil && !w.opt.Pair }

var guarantees = []guarantee{
	{"disk-loss", isCore, (*world).checkDiskLoss, true},
	{"qnetd-loss", hasQnetd, (*world).checkQnetdLossIsHarmless, false},
	{"partition-winner", isQnetdKind, (*world).checkPartitionWinner, false},
	{"survivors", isQnetdKind, (*world).checkSurvivorsKeepQuorum, false},
	{"takeover-time", isPair, (*world).checkTakeoverTime, false},
	{"router-failover", hasRemotes, (*world).checkRouterFailover, false},
	{"live-migration", hasWorkloads, (*world).checkLiveMigration, false},
	{"maintenance-mode", hasWorkloads, (*world).checkMaintenanceMode, false},
	{"replaced-primary", hasWorkloads, (*world).checkReplacedPrimary, false},
	{"no-quorum-policy", hasWorkloads, (*world).checkNoQuorumPolicy, false},
	{"level-order", isFencingKind, (*world).checkLevelOrder, true},
	{"power-button", isFencingKind, (*world).checkPoweredOffNodeFencedAtOnce, true},
	{"mutual-fencing", isFencingKind, (*world).checkMutualFencingLeavesSurvivor, true},
	{"departed-node", isFencingKind, (*world).checkRestartSparesDepartedNode, true},
}

func (w *world) checkStep(s *step) {
	i := slices.IndexFunc(guarantees, func(g guarantee) bool { return g.name == s.argument() && g.needs(w) })
	if i < 0 {
		s.reject("this layout has no such check")
		return
	}
	if w.finish(); w.violation == nil && !w.isUnsettled {
		w.period.hasStep = true
		guarantees[i].check(w)
		w.isUnsettled = guarantees[i].isLast
	}
}
