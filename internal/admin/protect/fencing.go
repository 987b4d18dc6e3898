package protect

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/property"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/sched"
	"gpcs/internal/fence"
)

// planFencing adds the last step. It tries the step on a copy of the CIB, so that a run does not fail at its end.
func (p *planner) planFencing() error {
	after, pairs := p.CIB.Copy(), p.fencingProperties()
	if err := RemoveQuorumPolicy(after, p.Now); err != nil {
		return err
	}
	if err := p.set(after, pairs); err != nil {
		return err
	}
	if set := property.FirstSet(after); p.Method == ByWatchdog && set != nil { // the DC sets this once its watchdog is armed
		edit.NewIDs(after).SetNvpair(set, edit.Pair{Name: "have-watchdog", Value: "true"})
	}
	for _, s := range p.Steps {
		if state := cib.NodeStateByName(after, s.Hosts[0]); s.Kind == SetWatchdogTimeout && state != nil { // the node announces this
			state.CreateAttr("watchdog", strconv.Itoa(s.Arm.TimeoutS*1000))
		}
	}
	if !option.Read(after, p.Now.Unix()).Flag("fencing-enabled") {
		return errors.New("a rule or another property set keeps fencing disabled. See 'pcs property config' and 'pcs cluster cib scope=crm_config'")
	}
	if p.Method == ByWatchdog {
		p.noteTakeover(after)
		p.noteFast()
	}
	if err := p.checkFenceable(after); err != nil || len(pairs) == 0 {
		return err
	}
	var settings []string
	for _, pair := range pairs {
		if pair.Value == "" {
			settings = append(settings, pair.Name+" to its default")
		} else {
			settings = append(settings, pair.Name+"="+pair.Value)
		}
	}
	p.add(EnableFencing, p.names, "check that fencing would work, and set %s", strings.Join(settings, " and "))
	return p.checkUndisturbed(after)
}

// configuredWait returns stonith-watchdog-timeout. A negative value stands for twice the watchdog timeout.
func (p *planner) configuredWait() time.Duration {
	text := option.Read(p.CIB, p.Now.Unix()).Get("fencing-watchdog-timeout")
	if strings.HasPrefix(text, "-") {
		return fence.MinWatchdogWait(p.longestTimeout)
	}
	ms, _ := value.Milliseconds(text) // an invalid value is replaced
	return time.Duration(ms) * time.Millisecond
}

// wantedWait returns stonith-watchdog-timeout at the end of the plan. Only Fast with a watchdog timeout shortens it.
func (p *planner) wantedWait() time.Duration {
	if p.Speed == Fast && p.WatchdogTimeout != 0 {
		return fence.MinWatchdogWait(p.longestTimeout)
	}
	return max(fence.MinWatchdogWait(p.longestTimeout), p.configuredWait())
}

func (p *planner) waitProperty() edit.Pair {
	return edit.Pair{Name: "stonith-watchdog-timeout", Value: strconv.Itoa(int(p.wantedWait()/time.Second)) + "s"}
}

// fencingProperties returns the properties that have to change.
func (p *planner) fencingProperties() (pairs edit.Pairs) {
	if p.Method == ByWatchdog && p.configuredWait() != p.wantedWait() {
		pairs = append(pairs, p.waitProperty())
	}
	pairs = append(pairs, p.takeoverProperties()...)
	if !option.Read(p.CIB, p.Now.Unix()).Flag("fencing-enabled") {
		pairs = append(pairs, edit.Pair{Name: "stonith-enabled", Value: "true"})
	}
	return pairs
}

func (p *planner) set(doc *cib.Document, pairs edit.Pairs) error {
	if len(pairs) == 0 {
		return nil
	}
	return firstError(property.Set(doc, pairs, property.Options{Quiet: true, WatchdogS: int64(p.longestTimeout / time.Second)}))
}

func firstError(reports report.List) error {
	if at := slices.IndexFunc(reports, func(r report.Report) bool { return r.Severity == report.Error }); at >= 0 {
		return errors.New(reports[at].Text)
	}
	return nil
}

// RemoveQuorumPolicy is the step RestorePolicy.
func RemoveQuorumPolicy(doc *cib.Document, now time.Time) error {
	if !ignoresQuorum(doc, now) {
		return nil
	}
	err := firstError(property.Set(doc, edit.Pairs{{Name: "no-quorum-policy"}}, property.Options{Quiet: true}))
	if err != nil || ignoresQuorum(doc, now) {
		return errors.New("a rule or another property set keeps no-quorum-policy=ignore. See 'pcs cluster cib scope=crm_config'")
	}
	return nil
}

// checkFenceable fails unless every node of the changed CIB can be fenced, by a device that has passed its test or by its watchdog.
func (p *planner) checkFenceable(after *cib.Document) error {
	c, err := model.Unpack(after, p.Now.Unix())
	if err != nil {
		return err
	}
	targets := slices.Clone(p.names)
	for _, n := range c.Nodes {
		if n.Kind == model.RemoteNode {
			targets = append(targets, n.Name)
		}
	}
	for _, r := range fence.ReadinessOf(after, p.names, targets, p.Tests, p.Now.Unix()) {
		if r.Readiness == fence.WatchdogOnly && p.Method == ByDevices { // with two_node or SBD disks, peers do not rely on a watchdog
			r.Readiness = fence.Untested
			if slices.ContainsFunc(r.Devices, func(d fence.DeviceReadiness) bool { return d.Readiness == fence.Failing }) {
				r.Readiness = fence.Failing
			}
		}
		switch {
		case r.Readiness >= fence.WatchdogOnly:
		case r.Readiness == fence.Unfenceable:
			return fmt.Errorf("%s could not be fenced, so its resources would never be recovered: %s. See 'pcs stonith config'", r.Target, r.Reason)
		case r.Readiness == fence.Failing:
			return fmt.Errorf("the fence device of %s has failed its test. Run 'pcs doctor' to see why", r.Target)
		default:
			return fmt.Errorf("no other node has tested the fence device of %s yet. A test follows each monitor of the device. "+
				"See 'pcs stonith status --full', and run this command again after the next monitor", r.Target)
		}
	}
	return nil
}

// checkUndisturbed fails if the change of the properties would fence a node or interrupt a resource.
func (p *planner) checkUndisturbed(after *cib.Document) error {
	was, err := sched.Schedule(p.CIB, sched.Options{Now: p.Now.Unix()})
	if err != nil {
		return err
	}
	is, err := sched.Schedule(after, sched.Options{Now: p.Now.Unix()})
	if err != nil {
		return err
	}
	for _, d := range is.Summary {
		isSame := func(old sched.Decision) bool {
			return old.Resource == d.Resource && old.Change == d.Change && old.Blocked == d.Blocked
		}
		if !d.Fences() && d.From == "" || slices.ContainsFunc(was.Summary, isSame) {
			continue
		}
		text := strings.ToLower(d.Change) + " " + d.Resource
		if d.Cause != nil {
			text += ", because " + d.Cause.String()
		}
		return fmt.Errorf("with fencing enabled, the cluster would %s. To see all effects, run 'pcs plan -- property set stonith-enabled=true'", text)
	}
	c, err := model.Unpack(after, p.Now.Unix())
	if err != nil {
		return err
	}
	for _, f := range c.FailedOps {
		if !f.Resource.Managed && !f.Entry.Probe() { // the scheduler would react only at the end of the maintenance
			return fmt.Errorf("the %s of %s has failed on %s while it is unmanaged or in maintenance. With fencing enabled, that could later reset %[3]s. "+
				"Check the resource, and run 'pcs resource cleanup %[2]s' first", f.Entry.Task, f.Resource.ConfiguredID(), f.Node.Name)
		}
	}
	return nil
}

// ErrNotAnnounced means that the CIB does not show an armed watchdog yet. That takes a moment.
var ErrNotAnnounced = errors.New("the cluster has not recorded the watchdogs of all nodes")

// Enable is the step EnableFencing, and changes f.CIB. The facts must be new: it fails unless they show that all other steps
// are in effect.
func Enable(f Facts) error {
	p, err := decide(f)
	if err != nil {
		return err
	}
	if len(p.Steps) > 0 && p.Steps[0].Kind != EnableFencing {
		return fmt.Errorf("a step is no longer in effect on %s: %s", strings.Join(p.Steps[0].Hosts, ", "), p.Steps[0].Description)
	}
	announced := fence.AnnouncedWatchdogs(f.CIB)
	isOutdated := func(name string) bool {
		return announced[name] <= 0 || announced[name] > p.longestTimeout.Milliseconds()
	}
	if p.Method == ByWatchdog && (!option.Read(f.CIB, f.Now.Unix()).Flag("have-watchdog") ||
		slices.ContainsFunc(p.names, isOutdated)) {
		return ErrNotAnnounced
	}
	return p.set(f.CIB, p.fencingProperties())
}
