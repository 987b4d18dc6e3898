package runner

import (
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// forgetCrashes ends the watch of a resource before an action that may end its processes. That includes a notification,
// in which an agent can begin a stop or restart its service.
func (r *Runner) forgetCrashes(req Request) {
	if r.crashes != nil && req.Action != ophistory.Monitor {
		r.crashes.Forget(req.Rsc.ID)
	}
}

// watchForCrashes watches a resource that a recurring monitor has just found active. The agent has exited, so the
// resource's cgroup contains only the service.
func (r *Runner) watchForCrashes(req Request, out ophistory.Outcome) {
	if r.crashes == nil || req.Action != ophistory.Monitor || req.IntervalMS == 0 || !out.Active() {
		return
	}
	switch class := req.Rsc.Class; {
	case class == "systemd" || class == "service" && !r.hasInitScript(req.Rsc.Type):
		r.crashes.Unit(req.Rsc.ID, unitname.Full(req.Rsc.Type))
	case class != "stonith" && !option.IsCheckAgent(class, req.Rsc.Provider, req.Rsc.Type): // these have no service
		r.crashes.Processes(req.Rsc.ID, func() []int { return r.cgroups.processes(req.Rsc.ID) })
	}
}
