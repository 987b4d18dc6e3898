package decisions

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/fence"
)

// FencingFacts holds the state of the fence devices that the CIB does not record.
type FencingFacts struct {
	// Tests holds the members' latest device tests. It is nil for a CIB file.
	Tests []fence.DeviceTests
	// Tested is the CIB to which Tests apply. The tests of a device are ignored once its configuration differs.
	Tested *cib.Document
}

// Readiness returns whether the current members in doc could fence each target.
func (f *FencingFacts) Readiness(doc *cib.Document, nowS int64, targets ...string) []fence.TargetReadiness {
	members := slices.DeleteFunc(cib.ClusterNodeNames(doc), func(name string) bool { return !inMembership(doc, name) })
	tests := slices.DeleteFunc(slices.Clone(f.Tests), func(d fence.DeviceTests) bool {
		was, is := cib.FindResource(f.Tested, d.Device), cib.FindResource(doc, d.Device)
		return was == nil || is == nil || !bytes.Equal(cib.Line(was), cib.Line(is))
	})
	return fence.ReadinessOf(doc, members, targets, tests, nowS)
}

// FencingObstacle returns a clause that says why fencing would fail, or "" if it can succeed.
func FencingObstacle(r fence.TargetReadiness) string {
	if r.Readiness != fence.Failing {
		return r.Reason
	}
	var failures []string
	for _, d := range r.Devices {
		if d.Readiness == fence.Failing {
			failures = append(failures, fmt.Sprintf("the last test of %s on %s failed (%s)", d.ID, d.Test.Node, d.Test.Error))
		}
	}
	return strings.Join(failures, ", and ")
}

// describeReadiness returns a sentence that says whether the fencing of a node can succeed.
func describeReadiness(r fence.TargetReadiness) string {
	devices := func(readiness fence.Readiness) string {
		var ids []string
		for _, d := range r.Devices {
			if d.Readiness == readiness {
				ids = append(ids, d.ID)
			}
		}
		return strings.Join(ids, ", ")
	}
	switch r.Readiness {
	case fence.Ready:
		return fmt.Sprintf("Fencing of %s can succeed: %s passed the last test.", r.Target, devices(fence.Ready))
	case fence.WatchdogOnly:
		return fmt.Sprintf("Fencing of %s relies on its watchdog.", r.Target)
	case fence.Untested:
		return fmt.Sprintf("Fencing of %s is configured, but no test result of %s is known.", r.Target, devices(fence.Untested))
	}
	return fmt.Sprintf("Fencing of %s would fail: %s.", r.Target, FencingObstacle(r))
}

// FencingLosses returns a warning for each node that the configuration in before can fence, and that the configuration
// in after cannot fence although fencing is enabled.
func FencingLosses(before, after *cib.Document, nowS int64) []string {
	if !option.Read(before, nowS).Flag("fencing-enabled") || !option.Read(after, nowS).Flag("fencing-enabled") {
		return nil
	}
	c, err := model.Unpack(after.Copy(), nowS)
	if err != nil {
		return nil
	}
	var targets, out []string
	for _, n := range c.Nodes {
		if n.Kind == model.Member || n.Kind == model.RemoteNode {
			targets = append(targets, n.Name)
		}
	}
	was := fence.ReadinessOf(before, cib.ClusterNodeNames(before), targets, nil, nowS)
	for i, r := range fence.ReadinessOf(after, cib.ClusterNodeNames(after), targets, nil, nowS) {
		if r.Readiness == fence.Unfenceable && was[i].Readiness != fence.Unfenceable {
			out = append(out, fmt.Sprintf("Node '%s' could no longer be fenced: %s. If the node is lost, its resources will not be recovered", r.Target, r.Reason))
		}
	}
	return out
}
