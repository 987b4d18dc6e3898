package service

import (
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib/timerrun"
)

// withFailedRuns puts a service at risk if the job of one of its timers has failed or was interrupted.
func (j *judge) withFailedRuns(v verdict, parts []part) verdict {
	for _, p := range parts {
		timer := p.instances[0].Type
		if !unitname.IsTimer(timer) {
			continue
		}
		r := timerrun.Read(j.CIB, timer)
		if !r.HasCurrentFailure(j.Now) {
			continue
		}
		next := "the cluster does not repeat it"
		if r.HasRecovered {
			next = "a later run has succeeded"
		}
		started := time.UnixMilli(r.Failed.StartedMS).In(j.Now.Location()).Format(time.DateTime)
		return newVerdict(api.ServiceAtRisk, true, "the job that %s started on %s at %s %s; %s", p.id, r.Failed.Node, started, r.Failure, next).
			withRemedy("read the job's journal on " + r.Failed.Node + "; if the job can safely run again, start it with systemctl on " +
				joinNames(p.servingNodes()))
	}
	return v
}
