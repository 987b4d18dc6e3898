package drill

import (
	"fmt"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/cib/drilljob"
)

// Downtime measures how long the services of a step have been unavailable in an idle cluster. Such an outage does not
// end by itself, so the drill must not wait for the step timeout. The zero value is ready for use.
type Downtime struct {
	updatedMS int64     // the job's last update; each update restarts the measurement
	last      time.Time // time of the previous observation, or zero if that one did not count
	total     time.Duration
}

// Observe returns the update that records a surprise once the downtime exceeds probeTimeout. Otherwise it returns nil.
// The DC calls it whenever Next returns nil.
func (d *Downtime) Observe(c Cluster) *reboot.Step {
	r := running(c)
	if r == nil || !r.isInjected() || r.job.Surprise != "" {
		return nil
	}
	awaited := r.awaitedService()
	if awaited == "" || d.updatedMS != r.job.UpdatedMS {
		*d = Downtime{updatedMS: r.job.UpdatedMS}
	}
	if awaited == "" || !r.Idle {
		d.last = time.Time{}
		return nil
	}
	if !d.last.IsZero() {
		d.total += r.Now.Sub(d.last)
	}
	if d.last = r.Now; d.total <= probeTimeout {
		return nil
	}
	return r.fail(fmt.Errorf("the cluster was idle for %s while waiting for %s", probeTimeout, awaited))
}

// awaitedService describes the step's services that are stopped or unreachable. It returns "" if there are none. The
// probe counts only after the recovery, because the cluster is also idle until it detects the fault.
func (r *run) awaitedService() string {
	switch {
	case r.stopped() != "":
		return r.stopped() + " to run"
	case r.step.Phase == drilljob.PhaseRestoring && !r.isServing():
		return r.awaitedProbe()
	}
	return ""
}
