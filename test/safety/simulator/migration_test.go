package simulator

import (
	"fmt"
	"os"
	"testing"
	"time"

	"gpcs/internal/cib"
	cibmodel "gpcs/internal/cib/model"
)

// newWorkloadCluster returns a settled cluster of three nodes with workloads, fencing and no-quorum-policy=stop.
func newWorkloadCluster(t *testing.T) scriptedCluster {
	t.Helper()
	opt := Options{Workloads: true}
	if os.Getenv("SIM_TRACE") != "" {
		opt.Trace = os.Stdout
	}
	w := newWorld(opt)
	for ; w.fences == nil || len(w.hosts) != 3 || w.plan.workloads.policy != "stop"; w = newWorld(opt) {
		opt.Seed += 8 // every eighth seed has no special quorum options
	}
	return startScripted(t, w)
}

// Each fault interrupts a live migration, and the preferred node changes at the same time. If the DC overlooks the instance
// on the migration target, it therefore starts a second instance on the third node.
func TestWorkloads_InterruptedMigrationLeavesOneCopy(t *testing.T) {
	const long = 10 * token
	isolate := func(c scriptedCluster, h *host) {
		parts := make([]int, len(c.hosts))
		parts[h.index] = 1
		c.blockPartitions(parts, long)
		c.after(long, func() { clear(c.net.blocked) })
	}
	faults := map[string]func(c scriptedCluster, source, target *host){
		"none":                   func(scriptedCluster, *host, *host) {},
		"source daemon restarts": func(c scriptedCluster, source, _ *host) { c.restart(source, token/10) },
		"source services restart": func(c scriptedCluster, source, _ *host) {
			source.machine.runID = "" // its history is replaced by probes
			c.restart(source, token/10)
		},
		"source daemon dies":     func(c scriptedCluster, source, _ *host) { c.restart(source, long) },
		"source is partitioned":  func(c scriptedCluster, source, _ *host) { isolate(c, source) },
		"target daemon restarts": func(c scriptedCluster, _, target *host) { c.restart(target, token/10) },
		"target daemon dies":     func(c scriptedCluster, _, target *host) { c.restart(target, long) },
		"target is partitioned":  func(c scriptedCluster, _, target *host) { isolate(c, target) },
	}
	moments := map[string]func(c scriptedCluster, source, target *host){
		"early": func(c scriptedCluster, _, _ *host) { c.wait(token / 10) },
		"at the end": func(c scriptedCluster, _, target *host) {
			c.runUntil(c.now+long, func() bool { return target.machine.active[migratable] })
		},
	}
	for name, fault := range faults {
		for moment, await := range moments {
			for offset := range 2 { // one of the two targets may be the DC
				t.Run(fmt.Sprint(name, "/", moment, "/", offset), func(t *testing.T) {
					c := newWorkloadCluster(t)
					c.forbidFencing = false
					c.plan.workloads.migrationTime = 2500 * time.Millisecond
					source := c.hostOf(migratable)
					target, third := c.hosts[(source.index+1+offset)%3], c.hosts[(source.index+2-offset)%3]
					prefer := func(h *host) string {
						return fmt.Sprintf(`<constraints><rsc_location id="prefer" rsc="%s" node="%s" score="1000"/></constraints>`, migratable, h.name)
					}
					c.modify(prefer(target))
					await(c, source, target)
					fault(c, source, target)
					c.submitChangeVia(third.d, "the preferred node changes", cib.Op{Kind: cib.Modify, XML: prefer(third)})
					c.wait(long)
					c.settle("the fault")
					if got := c.hostOf(migratable); got != third {
						t.Errorf("%s runs on %s, want %s", migratable, got.name, third.name)
					}
				})
			}
		}
	}
}

// The target is lost before migrate_to ends, so it never gets a migrate_from. Once the source has stopped the resource,
// no history shows the instance on the target, which runs until the target is fenced.
func TestWorkloads_MigrationToLostTargetWaitsForItsFencing(t *testing.T) {
	const lostBeforeEnd = 200 * time.Millisecond
	c := newWorkloadCluster(t)
	c.forbidFencing = false
	c.plan.workloads.migrationTime, c.plan.workloads.migrationNetwork = token, true
	prefer := func(h *host) string {
		return fmt.Sprintf(`<constraints><rsc_location id="prefer" rsc="%s" node="%s" score="1000"/></constraints>`, migratable, h.name)
	}
	source := c.quorateDC().h
	target := c.hosts[(source.index+1)%3]
	c.modify(prefer(source))
	c.wait(5 * token)
	c.settle("the move to the DC")

	parts := make([]int, len(c.hosts))
	parts[target.index] = 1
	c.blockPartitions(parts, 10*token)
	c.after(10*token, func() { clear(c.net.blocked) })
	c.wait(c.conf.tolerance - token + lostBeforeEnd)
	c.submitChangeVia(source.d, "the preferred node changes", cib.Op{Kind: cib.Modify, XML: prefer(target)})
	if !c.runUntil(c.now+2*token, func() bool { return target.machine.active[migratable] }) || source.d.core.View().Has(target.id) {
		t.Fatalf("%s did not arrive on %s after that node was lost", migratable, target.name)
	}
	c.submitChangeVia(source.d, "the preferred node changes back", cib.Op{Kind: cib.Modify, XML: prefer(source)})
	c.wait(10 * token)
	c.settle("the partition")
}

// A DC that has not noticed a partition yet must not migrate a resource, because no other node would learn of it.
func TestWorkloads_MigrationByPartitionedDCLeavesOneCopy(t *testing.T) {
	for offset := range 2 {
		c := newWorkloadCluster(t)
		c.forbidFencing = false
		c.plan.workloads.migrationTime, c.plan.workloads.migrationNetwork = token/4, true
		prefer := func(h *host) string {
			return fmt.Sprintf(`<constraints><rsc_location id="prefer" rsc="%s" node="%s" score="1000"/></constraints>`, migratable, h.name)
		}
		source := c.quorateDC().h
		target, third := c.hosts[(source.index+1+offset)%3], c.hosts[(source.index+2-offset)%3]
		c.modify(prefer(source))
		c.wait(5 * token)
		c.settle("the move to the DC")

		parts := make([]int, len(c.hosts))
		parts[source.index] = 1
		c.blockPartitions(parts, 10*token)
		c.after(10*token, func() { clear(c.net.blocked) })
		c.submitChangeVia(source.d, "the preferred node changes", cib.Op{Kind: cib.Modify, XML: prefer(target)})
		c.wait(3 * token / 2)
		c.submitChangeVia(third.d, "the preferred node changes", cib.Op{Kind: cib.Modify, XML: prefer(third)})
		c.wait(10 * token)
		c.settle("the partition")
		if got := c.hostOf(migratable); got != third {
			t.Errorf("%s runs on %s, want %s", migratable, got.name, third.name)
		}
	}
}

// migrate_from fails and the resource is recovered within the same second, so timestamps do not order the operations.
func TestWorkloads_FailedMigrationIsRecoveredOnceAndStaysVisible(t *testing.T) {
	for offset := range 3 {
		c := newWorkloadCluster(t)
		c.plan.workloads.migrateFromFails = true
		source := c.hostOf(migratable)
		target := c.hosts[(source.index+1)%3]
		c.wait(time.Second - c.now%time.Second + time.Duration(offset)*100*time.Millisecond)
		c.modify(fmt.Sprintf(`<constraints><rsc_location id="prefer" rsc="%s" node="%s" score="1000"/></constraints>`, migratable, target.name))
		c.wait(3 * token)

		doc := c.quorateDC().core.Document()
		failure := fmt.Sprintf(`//lrm_rsc_op[@id='%s_last_failure_0'][@operation='migrate_from']`, migratable)
		if doc.Root().FindElement(failure) == nil {
			t.Errorf("offset %d: the history has no failed migrate_from", offset)
		}
		status, err := cibmodel.Unpack(doc, c.wall().Unix())
		if err != nil {
			t.Fatal(err)
		}
		if r := status.Resource(migratable); len(r.RunningOn) != 1 || r.Failed || c.countActive(migratable) != 1 {
			t.Errorf("offset %d: status shows %d instances, failed = %t, and %d are active; want 1 healthy instance",
				offset, len(r.RunningOn), r.Failed, c.countActive(migratable))
		}
	}
}
