package simulator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/engine/lrm"
)

// This file models package evacuation's end of a stop of cluster services. A node in maintenance leaves its resources
// running, and records them in the CIB first. If too few nodes store the record, the node stays, as it does with a watchdog.
// The whole-daemon tests cover the real evacuation.Announcer.

// recordRetryInterval is how often a node checks whether it can write or remove its record.
const recordRetryInterval = 250 * time.Millisecond

var errUnshared = errors.New("too few nodes have stored the change")

// released handles the DC's report that the resources of this leaving node have stopped.
func (e *engine) released() {
	if !e.leaving || e.announcing {
		return
	}
	h, active := e.d.h, e.executor.core.Active()
	var added []leftrunning.Record
	if len(active) > 0 {
		cluster, err := model.UnpackForExecution(e.d.core.Document(), h.w.wall().Unix())
		if err != nil || len(cluster.ManagedOn(h.name, active)) > 0 {
			h.w.logf("%s: released by the DC, but the executor still lists %v as active", h.name, active)
			e.executor.step((*lrm.Core).Resubmit)
			return
		}
		added = append(added, leftrunning.Record{NodeID: h.idText(), Node: h.name, Stamp: fmt.Sprint(e.uuid, "-", e.requestSeq),
			Resources: cluster.KeptOn(h.name, active)})
	}
	e.replaceOwnRecords(added, func(err error) {
		switch {
		case !e.leaving:
		case err != nil || !slices.Equal(active, e.executor.core.Active()):
			e.d.after(recordRetryInterval, timer, e.released)
		default:
			if len(active) > 0 {
				h.w.logf("%s leaves %v running", h.name, active)
				h.w.stats.LeftRunning++
			}
			e.executor.step((*lrm.Core).Left)
			e.d.cedeAndLeave()
		}
	})
}

// ownRecords returns the records that this node has written.
func (e *engine) ownRecords() []leftrunning.Record {
	return slices.DeleteFunc(leftrunning.Of(e.d.core.Document(), e.d.h.name), func(r leftrunning.Record) bool { return r.IsLost })
}

// replaceOwnRecords replaces this node's records with those in added, and then calls done.
func (e *engine) replaceOwnRecords(added []leftrunning.Record, done func(error)) {
	ops := leftrunning.Replace(e.ownRecords(), added...)
	if ops == nil {
		done(nil)
		return
	}
	e.announcing = true
	e.requestSeq++
	request := txn.Request{ID: fmt.Sprintf("%s-left-%d", e.uuid, e.requestSeq), Client: "crmd", Automatic: true, Ops: ops}
	e.submitForReply(request, func(reply replica.Reply) {
		e.announcing = false
		if reply.Err == nil && !reply.IsShared {
			reply.Err = errUnshared
		}
		done(reply.Err)
	})
}

// removeOwnRecords removes the records of a node that stays, once it holds a lease and probes have replaced them.
func (e *engine) removeOwnRecords() {
	if e.removalDue || len(e.ownRecords()) == 0 {
		return
	}
	e.removalDue = true
	e.d.after(recordRetryInterval, timer, func() {
		retry := func(error) {
			e.removalDue = false
			e.removeOwnRecords()
		}
		isProbed := e.executor.core.Joined() && len(e.executor.core.Unprobed()) == 0
		if e.leaving || e.announcing || !e.d.h.holdsLease() || !isProbed {
			retry(nil)
			return
		}
		e.replaceOwnRecords(nil, retry)
	})
}
