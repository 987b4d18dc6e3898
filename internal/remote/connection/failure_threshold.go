package connection

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// A remote node has no CIB, and pacemaker-remoted does not know option.FailureThreshold. The router therefore requests
// every result of a monitor that has a threshold, counts the failures, and reports only the changes to the cluster.

// needsEveryResult reports whether op is a recurring monitor that had a failure threshold when the DC scheduled it. A
// router that adopts the monitor gets the same answer, because each result repeats the operation's attributes.
func needsEveryResult(op ophistory.Op) bool {
	return op.Operation == ophistory.Monitor && op.IntervalMS > 0 &&
		option.ParseFailureThreshold(op.Attr("CRM_meta_failure_threshold")) > 1
}

// withhold reports whether a result of o must not be reported, because it is a tolerated failure or repeats the last
// report.
func (c *Core) withhold(now time.Time, o *order, res ophistory.Result) bool {
	if !needsEveryResult(o.op) || res.Status == cib.ExecCancelled {
		return false
	}
	res.Op = o.op
	if o.failures.Tolerate(c.doc, &res, now.Unix()) {
		c.emit(Tolerated{res})
		return true
	}
	repeated := o.last != nil && o.last.RC == res.RC && o.last.Status == res.Status
	o.last = &res.Outcome
	return repeated
}
