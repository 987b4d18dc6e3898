package forecast

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cluster/lease"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
)

// Timing holds the facts about the running membership that decide how long a takeover waits.
type Timing struct {
	Tolerance time.Duration
	// CanVoteExclusively is true if the witness can prove that the lease of a lost node has ended.
	CanVoteExclusively bool
}

const (
	// powerCheckTime is the silence after which the fence devices are asked whether a node is off. That happens only if the tolerance is
	// longer than minToleranceForPowerCheck.
	powerCheckTime            = time.Second
	minToleranceForPowerCheck = 1500 * time.Millisecond
	// notificationTime is an allowance for the notifications around a promotion, whose durations the CIB does not record.
	notificationTime = time.Second
)

// Takeover predicts for how long instances would be down after the loss of the member that runs them. It assumes that another node can run
// them, and returns nil if the timing is unknown.
func (s *State) Takeover(n *model.Node, instances []*model.Resource) *api.Takeover {
	tolerance := s.facts.Timing.Tolerance
	if tolerance == 0 || n.Kind != model.Member || n.State == nil {
		return nil
	}
	nowS := s.facts.Now.Unix()
	leaseEnd := tolerance + lease.Guard(tolerance)
	needsWitness := s.needsWitnessWithout(n.Name)
	if isExclusive := s.facts.Timing.CanVoteExclusively && option.TakesOverAtLease(s.Doc); needsWitness && !isExclusive {
		leaseEnd += tolerance
	}
	fenced := &api.Takeover{Node: n.Name, WaitsFor: api.WaitsForLease, WaitMS: leaseEnd.Milliseconds()}
	switch devices, areFailing := s.fenceDevices(n.Name); {
	case !s.Cluster.Config.Fencing:
	case devices == nil || areFailing:
		fenced.WaitsFor, fenced.HasFailingDevice = api.WaitsForWatchdog, areFailing
		fenced.WaitMS += fence.WatchdogMS(s.Doc, n.Name, option.Read(s.Doc, nowS).Get("fencing-watchdog-timeout"))
	default:
		fenced.WaitsFor, fenced.WaitMS = api.WaitsForDevice, tolerance.Milliseconds()
		isTrusted := !slices.ContainsFunc(devices, func(d fence.Device) bool { return !d.OffMeansNoPower() })
		if isTrusted && !needsWitness && tolerance > minToleranceForPowerCheck && fence.ChecksPower(s.Doc, nowS) {
			fenced.WaitIfOffMS = powerCheckTime.Milliseconds()
		}
	}
	t, released := *fenced, stateless.ReleasedBy(s.Doc, n.State)
	needsFencing := func(r *model.Resource) bool {
		return r.Requires >= model.RequiresFencing && !released[r.ConfiguredID()]
	}
	if !slices.ContainsFunc(instances, needsFencing) {
		t.WaitsFor, t.WaitMS, t.HasFailingDevice = api.WaitsForLease, leaseEnd.Milliseconds(), false
	}
	t.IsStartUnknown = s.awaitsOthers(instances)
	for _, r := range instances {
		ms, isKnown := s.lastActivationMS(n, r)
		t.StartMS, t.IsStartUnknown = t.StartMS+ms, t.IsStartUnknown || !isKnown
	}
	t.MaxRecoveryMS = s.maxRecovery(instances).Milliseconds() + fenced.WaitMS
	t.Text = describeTakeover(t)
	return &t
}

// describeTakeover returns the value of Takeover.Text.
func describeTakeover(t api.Takeover) string {
	total := func(waitMS int64) string {
		return fmt.Sprintf("%.0f s", max(time.Second, time.Duration(waitMS+t.StartMS)*time.Millisecond).Seconds())
	}
	text := "if " + t.Node + " is lost, it is back after about " + total(t.WaitMS)
	switch t.WaitsFor {
	case api.WaitsForWatchdog:
		text += ", when that node has reset itself"
	case api.WaitsForDevice:
		text += ", plus the time to fence that node"
	}
	if t.HasFailingDevice {
		text += ", plus the time until its fence device has failed again"
	}
	if t.WaitIfOffMS != 0 {
		text += "; or after " + total(t.WaitIfOffMS) + " if its fence device reports a power loss"
	}
	if t.IsStartUnknown {
		text += "; the time to start it comes on top"
	}
	return text
}

// needsWitnessWithout reports whether the other members would have quorum only with the vote of the quorum device.
func (s *State) needsWitnessWithout(node string) bool {
	if s.facts.Votes == nil || s.facts.Votes.DeviceVotes == 0 {
		return false
	}
	alone, votes := *s, *s.facts.Votes
	votes.DeviceVotes, alone.facts.Votes = 0, &votes
	return !alone.KeepsQuorumWithout(node)
}

// fenceDevices returns the devices that would be tried for a node, without its watchdog, and whether all have failed their tests.
func (s *State) fenceDevices(node string) (list []fence.Device, areFailing bool) {
	nowS := s.facts.Now.Unix()
	configured := fence.DevicesOf(s.Doc, nowS).On("")
	used := (&decisions.FencingFacts{Tests: s.facts.FenceTests, Tested: s.Doc}).Readiness(s.Doc, nowS, node)[0].Devices
	for _, u := range used {
		if at := slices.IndexFunc(configured, func(d fence.Device) bool { return d.ID == u.ID }); at >= 0 {
			list = append(list, configured[at])
		}
	}
	mayWork := func(d fence.DeviceReadiness) bool { return d.Readiness != fence.Failing }
	return list, len(used) > 0 && !slices.ContainsFunc(used, mayWork)
}

// awaitsOthers reports whether an ordering can make one of the instances wait for a resource that is not among them.
func (s *State) awaitsOthers(instances []*model.Resource) bool {
	isOwn := func(member *model.Resource) bool {
		return slices.ContainsFunc(instances, func(r *model.Resource) bool { return r.Within(member) })
	}
	isOther := func(member *model.Resource) bool { return !isOwn(member) }
	for _, e := range s.Cluster.Section("constraints") {
		if e.Tag != "rsc_order" {
			continue
		}
		def := cib.ReadConstraint(e)
		first, _ := s.Cluster.SetOf(def.First)
		then, _ := s.Cluster.SetOf(def.Then)
		members := slices.Concat(first.Members, then.Members) // in the order of their starts
		for _, set := range s.Cluster.ResourceSets(cib.ResourceSets(e)) {
			members = append(members, set.Members...)
		}
		if at := slices.IndexFunc(members, isOther); at >= 0 && slices.ContainsFunc(members[at:], isOwn) {
			return true
		}
	}
	return false
}

// lastActivationMS returns how long the start or promotion of an instance has taken. That is unknown once a probe has replaced the result.
func (s *State) lastActivationMS(n *model.Node, r *model.Resource) (ms int64, isKnown bool) {
	id := r.NameInHistory()
	if e := cib.FindEntry(s.Doc, n.ID, id, ophistory.OpKey(id, "last", 0)); e != nil {
		if last := cib.ReadEntry(e); last.Task == ophistory.Start || last.Task == ophistory.Promote {
			ms, isKnown = last.ExecTimeMS, true
		}
	}
	if r.Role == model.RolePromoted && r.Notify {
		ms += notificationTime.Milliseconds()
	}
	return ms, isKnown
}

// maxRecovery returns the time until instances run again if one of them hangs, and each action takes its whole timeout.
func (s *State) maxRecovery(instances []*model.Resource) time.Duration {
	var detection, actions time.Duration
	read := option.NewReader(s.Doc)
	for _, r := range instances {
		tasks := []string{ophistory.Stop, ophistory.Start}
		if r.Role == model.RolePromoted {
			tasks = append(tasks, ophistory.Demote, ophistory.Promote)
		}
		for _, task := range tasks {
			actions += read.Operation(r.ConfiguredID(), task, s.facts.Now.Unix()).Timeout()
		}
		if op, exists := Monitor(s.Cluster, r); exists {
			timeoutMS, _ := strconv.ParseInt(s.Cluster.OpMeta(r, nil, op.Name, op.IntervalMS, op.Element).Get("timeout"), 10, 64) // the model sets it
			detection = max(detection, time.Duration(op.IntervalMS+timeoutMS)*time.Millisecond)
		}
	}
	return detection + actions
}

// Monitor returns the most frequent monitor of an instance in its current role, and whether it has one.
func Monitor(c *model.Cluster, r *model.Resource) (monitor model.ConfiguredOp, exists bool) {
	for _, op := range c.Ops(r) {
		isRecurring := op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0
		isForRole := (op.Role() == model.RolePromoted) == (r.Role == model.RolePromoted) && op.Role() != model.RoleStopped
		if isRecurring && isForRole && (!exists || op.IntervalMS < monitor.IntervalMS) {
			monitor, exists = op, true
		}
	}
	return monitor, exists
}
