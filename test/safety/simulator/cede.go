package simulator

import (
	"time"

	"gpcs/internal/cluster/membership"
)

// cedeTimeout, plus twice the tolerance, limits the wait of a node that cedes its vote.
const cedeTimeout = 5 * time.Second

// cedeAndLeave makes the daemon leave. In a pair, it first cedes its vote if its peer needs it. Like a node that systemd
// stops, it leaves even if that fails.
func (d *daemon) cedeAndLeave() {
	if !d.core.CanCede() {
		d.leave()
		return
	}
	d.applyEffects(d.core.StepView(membership.Leaving{Now: true}, d.h.wall()))
	d.leaveWhenCeded(d.h.w.now + cedeTimeout + 2*d.judge.Tolerance())
}

func (d *daemon) leaveWhenCeded(deadline time.Duration) {
	switch {
	case d.h.stopped: // a repeated request has overtaken this one
	case (d.core.IsCeding() || d.core.MayHaveToCede()) && d.h.w.now < deadline:
		d.after(beat, timer, func() { d.leaveWhenCeded(deadline) })
	default:
		d.leave()
	}
}
