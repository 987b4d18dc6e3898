package warning

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/remedy"
)

// ChangeTarget describes where a change takes effect.
type ChangeTarget struct {
	// Live is true for a cluster and false for a CIB file. A file is often built in several steps, so it gets fewer
	// warnings. Its warnings suggest no commands, because a pasted command would change the cluster instead of the file.
	Live bool
	// Corosync is the cluster's corosync.conf, or nil if it is unknown.
	Corosync *conf.Corosync
	Now      time.Time
}

// configWarning is a problem in the configuration. problem identifies it, and has no final period.
type configWarning struct {
	code, problem string
	remedy        remedy.Remedy
}

// report returns the warning with the first alternative of its remedy that passes.
func (w configWarning) report(passes func([]remedy.Step) bool) report.Report {
	if fix := w.remedy.Offer(passes).String(); fix != "" {
		return report.NewWarning(w.code, w.problem+". "+fix)
	}
	return report.NewWarning(w.code, w.problem)
}

// AboutChange warns about settings that are valid but likely to cause problems, such as an ordering cycle, an
// invalid IP address or interval, or two nodes without fencing. It omits the warnings that already applied to the CIB
// before the change. It suggests a command only if that removes the warning from a copy of the CIB and adds no other.
func AboutChange(before, after *cib.Document, target ChangeTarget) report.List {
	current := configWarnings(after, target)
	if len(current) == 0 {
		return nil
	}
	known, present := problems(configWarnings(before, target)), problems(current)
	trial := remedy.NewTrial(after, fix.ApplyStep, target.Now)
	var out report.List
	for _, w := range current {
		if known[w.problem] {
			continue
		}
		if w.code == codeOrderCycle {
			w.remedy = deleteNewOrder(before, after).Or(w.remedy)
		}
		out = append(out, w.report(func(steps []remedy.Step) bool {
			if !target.Live || len(out) >= maxTriedWarnings {
				return false
			}
			fixed, err := trial.Try(steps)
			return err == nil && !slices.ContainsFunc(configWarnings(fixed, target), func(left configWarning) bool {
				createdFirst := w.code == codeLocksNeedFencing && left.code == codeNoFenceDevice // the remedy says so
				return left.problem == w.problem || !present[left.problem] && !createdFirst
			})
		}))
	}
	return out
}

const (
	codeLocksNeedFencing = "LOCKS_NEED_FENCING"
	codeNoFenceDevice    = "NO_FENCE_DEVICE"
)

// maxTriedWarnings is the number of warnings of one change that may suggest a command. Each trial copies the CIB.
const maxTriedWarnings = 10

func problems(warnings []configWarning) map[string]bool {
	set := map[string]bool{}
	for _, w := range warnings {
		set[w.problem] = true
	}
	return set
}

func configWarnings(doc *cib.Document, target ChangeTarget) []configWarning {
	out := orderCycleWarnings(doc, target.Live)
	for _, r := range cib.Resources(doc) {
		if r.Tag == "primitive" {
			out = append(out, primitiveWarnings(r)...)
		}
	}
	if target.Live {
		out = append(out, reconnectWarnings(doc)...)
		out = append(out, sharedBMCWarnings(doc, target.Now)...)
	}
	out = append(out, missingDeviceWarnings(doc, target)...)
	out = append(out, unfencedLockWarnings(doc)...)
	out = append(out, followCheckWarnings(doc)...)
	out = append(out, replicationWarnings(doc, target.Now)...)
	for _, f := range ignored.Unusual(ignored.InCIB(doc)) {
		out = append(out, configWarning{code: "OPTION_HAS_NO_EFFECT", problem: f.String()})
	}
	return append(out, splitBrainWarnings(doc, target)...)
}

// AboutRemoteNodes warns about remote nodes that have no reconnect_interval. It suggests commands only if live is true.
func AboutRemoteNodes(doc *cib.Document, live bool, now time.Time) report.List {
	trial := remedy.NewTrial(doc, fix.ApplyStep, now)
	var out report.List
	for _, w := range reconnectWarnings(doc) {
		out = append(out, w.report(func(steps []remedy.Step) bool {
			if !live || len(out) >= maxTriedWarnings {
				return false
			}
			fixed, err := trial.Try(steps)
			return err == nil && !problems(reconnectWarnings(fixed))[w.problem]
		}))
	}
	return out
}

// reconnectWarnings implements AboutRemoteNodes. After a remote node without a reconnect_interval is fenced, each cluster
// node tries to connect only once. If the host takes longer than that to boot, it never rejoins.
func reconnectWarnings(doc *cib.Document) []configWarning {
	if !resource.FencingEnabled(doc) {
		return nil
	}
	var out []configWarning
	read := option.NewReader(doc)
	for _, n := range remotenode.Find(doc) {
		r := cib.FindResource(doc, n.Resource)
		if n.Kind != remotenode.Link || r == nil {
			continue
		}
		resolved, _ := read.Primitive(r)
		if v := read.Values(resolved, cib.InstanceAttributes, func(*cib.Element) bool { return true }); v.Get("reconnect_interval") == "" {
			set := remedy.SetParameters{Resource: n.Resource, Values: edit.Pairs{{Name: "reconnect_interval", Value: "60s"}}}
			out = append(out, configWarning{code: "NO_RECONNECT_INTERVAL",
				problem: fmt.Sprintf("Remote node '%s' has no reconnect_interval. After it is fenced, "+
					"each cluster node tries to connect only once, so it will not rejoin if it boots slowly", n.Resource),
				remedy: remedy.After("Set an interval with", set).Or(remedy.Advise("Set an interval, such as 60s"))})
		}
	}
	return out
}

// unfencedLockWarnings warns about a lock manager in a cluster without fencing. The locks of a lost node are released
// only after the node has been fenced.
func unfencedLockWarnings(doc *cib.Document) []configWarning {
	if resource.FencingEnabled(doc) {
		return nil
	}
	const instruction = "Create fence devices, then run"
	enable := remedy.After(instruction, remedy.SetProperty{Name: "stonith-enabled", Value: "true"}).
		Or(remedy.Advise("Create fence devices, then enable fencing"))
	var out []configWarning
	for _, r := range option.LockManagers(doc) {
		what := "will not start while fencing is disabled"
		allowed, _ := edit.NvsetValue(r, "instance_attributes", "allow_fencing_disabled")
		if allowed == "" {
			allowed, _ = edit.NvsetValue(r, "instance_attributes", "allow_stonith_disabled")
		}
		if builtin.OCFTrue(allowed) {
			what = "will start, but fencing is disabled. If a node is lost, everything that needs its locks will hang"
		}
		out = append(out, configWarning{codeLocksNeedFencing, fmt.Sprintf("Resource '%s', the lock manager, %s", cib.ID(r), what), enable})
	}
	return out
}

// followCheckWarnings warns about the meta attributes follow-check and health-check that have no effect.
func followCheckWarnings(doc *cib.Document) (out []configWarning) {
	for _, f := range doctor.IgnoredChecks(doc) {
		owner := "Resource defaults"
		if f.Resource != "" {
			owner = "Resource '" + f.Resource + "'"
		}
		out = append(out, configWarning{"CHECK_NOT_FOLLOWED",
			fmt.Sprintf("%s: %s has no effect, because %s", owner, f.Attribute, f.Reason),
			remedy.Advise("To fix that, %s", f.Fix)})
	}
	return out
}

func primitiveWarnings(r *cib.Element) (out []configWarning) {
	add := func(code, format string, args ...any) {
		out = append(out, configWarning{code: code, problem: fmt.Sprintf(format, args...)})
	}
	id := cib.ID(r)
	if option := cib.AgentOf(r).Details().AddressParameter; option != "" {
		if v, set := edit.NvsetValue(r, "instance_attributes", option); set && v != "" {
			if _, err := netip.ParseAddr(v); err != nil {
				add("NOT_AN_ADDRESS", "Resource '%s': %s=%s is not an IP address, so the resource will not start", id, option, v)
			}
		}
	}
	ops := r.SelectElement("operations")
	if ops == nil {
		return out
	}
	for _, op := range ops.SelectElements("op") {
		if v := op.SelectAttrValue("interval", ""); v != "" && !isTime(v) {
			add("NOT_A_TIME", "Resource '%s': interval=%s of operation %s is not a valid duration, so the operation will not be repeated",
				id, v, op.SelectAttrValue("name", ""))
		}
	}
	return out
}

// isTime reports whether text is a valid duration for an operation.
func isTime(text string) bool {
	if _, ok := value.ReadDuration(text); ok {
		return true
	}
	_, ok := edit.Seconds(text)
	return ok
}
