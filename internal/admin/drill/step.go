package drill

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/status/forecast"
)

const (
	// armedTimeout is how long after the DC's checks a node may still inject the fault.
	armedTimeout = 30 * time.Second
	// probeStartTimeout is how long the probe may fail before a fault.
	probeStartTimeout = 10 * time.Second
	// probeTimeout is how long the probe may fail after the cluster has recovered the services.
	probeTimeout = time.Minute

	awaitedIdle = "the cluster to become idle"
)

// running returns the decision about the running job in c, or nil if this node must not update it. Without quorum,
// another partition may continue the job.
func running(c Cluster) *run {
	job := drilljob.Read(c.Doc)
	if !job.IsRunning() || !c.State.View.Quorate {
		return nil
	}
	r, err := newRun(c, job)
	if err != nil {
		return nil // the scheduler cannot run either; the job times out once it can
	}
	return r
}

// Next returns the DC's next update, or nil if it must wait.
func Next(c Cluster) *reboot.Step {
	r := running(c)
	switch {
	case r == nil:
		return nil
	case r.step == nil || r.job.IsStopping() && !r.isInjected():
		return r.finish()
	case r.job.Surprise != "":
		return r.restoreAfterSurprise()
	}
	if err := cmp.Or(r.checkHealth(), r.checkProbe()); err != nil {
		return r.fail(err)
	}
	update, awaited, err := r.advance()
	switch {
	case err != nil:
		return r.fail(err)
	case update != nil || r.waited() <= r.phaseTimeout():
		return update
	case r.step.Phase == drilljob.PhaseRestoring && r.isServing():
		r.job.Unrestored = awaited // waiting once more would not help
	}
	return r.fail(fmt.Errorf("timed out after %s while waiting for %s", r.phaseTimeout(), awaited))
}

// phaseTimeout returns the timeout of the current phase. It is short for the phases in which a service is down although
// the cluster has nothing to do.
func (r *run) phaseTimeout() time.Duration {
	own, _ := r.failures()
	switch killed := Instance(r.Model, r.job.Resource, r.step.Node); {
	case r.step.Phase == drilljob.PhaseArmed:
		return min(r.timeout(), armedTimeout)
	case r.step.Phase == drilljob.PhaseRecovered:
		return min(r.timeout(), probeTimeout)
	case r.step.Phase == drilljob.PhaseInjected && r.step.Scenario == drilljob.Kill && len(own) == 0 && killed != nil:
		return min(r.timeout(), time.Minute+10*monitorInterval(r.Model, killed))
	}
	return r.timeout()
}

// checkProbe returns an error if the measurement of the current step has a gap.
func (r *run) checkProbe() error {
	if p := r.probe(); p != nil && r.step.Phase != drilljob.PhasePending && p.StartedMS > r.job.ProbeSinceMS {
		return fmt.Errorf("the probe was interrupted, because cluster services restarted on %s", r.step.Observer)
	}
	return nil
}

// awaitedProbe returns "" if the probe succeeds or the step has none. Otherwise it describes what is missing.
func (r *run) awaitedProbe() string {
	switch p := r.probe(); {
	case r.step.Observer == "" || p != nil && p.Up:
		return ""
	case p == nil || p.Error == "":
		return "the probe on " + r.step.Observer
	default:
		return fmt.Sprintf("%s to respond to %s (%s)", drilljob.MaskProbe(r.job.Probe), r.step.Observer, p.Error)
	}
}

// advance returns one of: the next update, a description of what the job is waiting for, or a surprise.
func (r *run) advance() (update *reboot.Step, awaited string, err error) {
	switch r.step.Phase {
	case drilljob.PhasePending:
		return r.arm()
	case drilljob.PhaseArmed:
		return nil, r.step.Node + " to inject the fault. Check that the clocks of the nodes agree", nil
	case drilljob.PhaseInjected:
		return r.awaitRecovery()
	case drilljob.PhaseRecovered:
		if awaited := r.awaitedProbe(); awaited != "" {
			return nil, awaited, nil
		}
		r.beginRestoring()
		return r.store("the services are available; return %s to normal", r.step.Node), "", nil
	case drilljob.PhaseRestoring:
		return r.restore()
	}
	return nil, "", fmt.Errorf("the step is in the unknown phase %q", r.step.Phase)
}

// arm repeats the checks and the forecast of the plan, and lets the node inject the fault.
func (r *run) arm() (*reboot.Step, string, error) {
	step := r.step
	for _, name := range r.Members() {
		if h := r.host(name); h == nil || !h.HasPermit {
			return nil, name + " to confirm its permit for the drill", nil
		}
	}
	awaited, p := r.awaitedProbe(), r.probe()
	switch {
	case awaited != "" && p != nil && p.Error != "" && p.NowMS-p.StartedMS > probeStartTimeout.Milliseconds():
		return nil, "", fmt.Errorf("%s does not respond reliably to %s before the fault: %s",
			drilljob.MaskProbe(r.job.Probe), step.Observer, p.Error)
	case awaited != "" || !r.Idle:
		return nil, cmp.Or(awaited, awaitedIdle), nil
	case step.Scenario == drilljob.Kill && Instance(r.Model, r.job.Resource, step.Node) == nil:
		step.Phase, step.Services = drilljob.PhaseSkipped, nil
		return r.store("skip the kill, because %s is not running on %s", r.job.Resource, step.Node), "", nil
	}
	if awaited := r.awaitedStandby(); awaited != "" {
		return nil, awaited, nil
	}
	// These checks only delay the step: a replica may not be ready for promotion yet, or a device test may be outdated.
	_, forecastErr := r.predictFault(r.present(), step)
	if err := cmp.Or(r.checkStep(step.Node, step.Scenario), forecastErr); err != nil {
		return nil, "this to change: " + err.Error(), nil
	}
	if r.waited() > r.timeout() {
		return nil, "", errors.New("the drill was held up for too long, or the clocks of the nodes differ")
	}
	if p != nil {
		r.job.ProbeSinceMS = p.NowMS
	}
	step.Phase, r.job.Before = drilljob.PhaseArmed, capabilityOf(r.Model)
	return r.store("the cluster is healthy"), "", nil
}

// IsDue reports whether node must inject a fault now. bootID is the node's current boot ID. job may be nil.
func IsDue(job *drilljob.Job, node, bootID string) bool {
	if !job.IsRunning() || job.IsStopping() || job.BootIDs[node] != bootID {
		return false
	}
	step := job.Current()
	return step != nil && step.Node == node && step.Phase == drilljob.PhaseArmed
}

// Inject returns the update that node must store before it injects its fault, or nil if it must not inject one. For the
// standby scenario, the update is the fault.
func Inject(c Cluster, node, bootID string) *reboot.Step {
	r := running(c)
	if r == nil || !IsDue(r.job, node, bootID) || r.waited() > r.phaseTimeout() || r.checkHealth() != nil {
		return nil
	}
	if err := r.checkStep(node, r.step.Scenario); err != nil {
		return r.fail(err)
	}
	if r.step.Scenario == drilljob.Standby {
		r.beginStandby(node)
	}
	r.step.Phase, r.step.FaultMS = drilljob.PhaseInjected, r.Now.UnixMilli()
	return r.store("%s", Action(&r.job.Report, *r.step))
}

// Fail returns the update that records a surprise, or nil if the job is not running or already has one.
func Fail(c Cluster, surprise error) *reboot.Step {
	if r := running(c); r != nil && r.step != nil && r.job.Surprise == "" {
		return r.fail(surprise)
	}
	return nil
}

func (r *run) awaitRecovery() (*reboot.Step, string, error) {
	step, node := r.step, r.Model.Node(r.step.Node)
	own, _ := r.failures()
	switch {
	case node == nil:
		return nil, "", fmt.Errorf("node %s was removed from the cluster", step.Node)
	case step.Scenario == drilljob.Standby && !node.Standby:
		return nil, "", fmt.Errorf("node %s was taken out of standby", step.Node)
	case step.Scenario == drilljob.Standby && len(node.Active) > 0:
		return nil, fmt.Sprintf("%s to stop on %s", node.Active[0].ConfiguredID(), step.Node), nil
	case step.Scenario == drilljob.Kill && len(own) == 0:
		return nil, fmt.Sprintf("a monitor to detect that %s was killed on %s", r.job.Resource, step.Node), nil
	case step.Scenario.Fences() && !r.wasFenced():
		return nil, step.Node + " to be fenced", nil
	}
	if missing := r.missing(func(p drilljob.Placement) int { return len(p.Expected) }); missing != "" {
		return nil, missing + " to run", nil
	}
	if !r.Idle {
		return nil, awaitedIdle, nil
	}
	r.recordPlacement()
	// The forecast is not binding if agents choose the promoted node, or if the fenced node is back already.
	promotes := func(p drilljob.Placement) bool { return strings.HasSuffix(p.Service, forecast.PromotedSuffix) }
	binding := !slices.ContainsFunc(step.Services, promotes) && !(step.Scenario.Fences() && node.Online)
	for _, p := range step.Services {
		if binding && !slices.Equal(p.Actual, p.Expected) {
			return nil, "", fmt.Errorf("%s runs on %s instead of %s. See 'pcs why %[1]s'",
				p.Service, nodeList(p.Actual), nodeList(p.Expected))
		}
	}
	step.Phase, step.RecoveredMS = drilljob.PhaseRecovered, r.Now.UnixMilli()
	return r.store("the cluster has recovered"), "", nil
}

// missing describes the step's services that run on fewer nodes than want returns. It returns "" if there are none.
func (r *run) missing(want func(drilljob.Placement) int) string {
	var names []string
	now := placementOf(r.Model)
	for _, p := range r.step.Services {
		if len(now[p.Service]) < want(p) {
			names = append(names, p.Service)
		}
	}
	return forecast.DescribeServices(names)
}

func (r *run) recordPlacement() {
	now := placementOf(r.Model)
	for i, p := range r.step.Services {
		r.step.Services[i].Actual = now[p.Service]
	}
}

// recordOutages copies the outages that the observer has measured since the step was armed.
func (r *run) recordOutages() {
	switch p := r.probe(); {
	case p != nil && p.StartedMS <= r.job.ProbeSinceMS:
		r.step.Outages = slices.DeleteFunc(slices.Clone(p.Outages), func(o drilljob.Outage) bool {
			return o.StartMS+o.DurationMS < r.job.ProbeSinceMS
		})
	default:
		r.step.Observer = "" // the measurement is incomplete
	}
}

// fail records a surprise.
func (r *run) fail(surprise error) *reboot.Step {
	r.job.Surprise = surprise.Error()
	if r.isInjected() && r.step.Phase != drilljob.PhaseRestoring {
		r.beginRestoring()
	}
	return r.store("surprise: %s", r.job.Surprise)
}

// finish ends the job, and with it the standby that the job has set.
func (r *run) finish() *reboot.Step {
	r.endStandby()
	r.job.State = drilljob.Passed
	if r.isInjected() {
		r.recordOutages()
	}
	switch {
	case r.job.Surprise != "":
		r.job.State = drilljob.Failed
		if r.step != nil {
			r.step.Phase = drilljob.PhaseFailed
		}
	case r.job.Aborting:
		r.job.State = drilljob.Aborted
	}
	for step := r.job.Current(); step != nil; step = r.job.Current() {
		step.Phase = drilljob.PhaseSkipped
	}
	if !r.isInjected() {
		r.step = nil
	}
	return r.store("the drill has ended: %s", r.job.State)
}
