package simulator

import (
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/fence"
)

// script lets a test observe the engines and delay their agents. Random histories have a nil *script, which delays
// nothing and uses no randomness.
type script struct {
	// onEffect receives each controller.Effect and each fencer.Answer of all nodes.
	onEffect func(effect any)
	// onAgent is called before a resource operation on h begins. The operation waits until begin is called.
	onAgent func(h *host, op ophistory.Op, begin func())
	// onDevice is called before a job on a fence device begins. The job waits until begin is called.
	onDevice func(job fence.Job, begin func())
}

func (s *script) observe(effect any) {
	if s != nil {
		s.onEffect(effect)
	}
}

func (s *script) runAgent(e *executor, r lrm.Run) {
	if s == nil || r.Adopt {
		e.run(r)
		return
	}
	s.onAgent(e.h, r.Op, func() {
		if !e.dead && !e.aborted[r.ID] {
			e.run(r)
		}
	})
}

func (s *script) runDevice(u *deviceRun) {
	if s == nil {
		u.try()
		return
	}
	s.onDevice(u.job, func() { u.by.runOrDefer(timer, u.try) })
}
