package application

import (
	"slices"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/engine/sched"
)

// ChecksOf returns the IDs of the health checks that show whether a primitive works. A web server has the checks of the applications that
// need it. The result is empty if the primitive is not part of an application.
func ChecksOf(c *model.Cluster, r *model.Resource) (checks []string) {
	var followed []string
	needing := []*model.Resource{r.Top()}
	for _, k := range sched.ReadColocations(c).Followers(r.Top()) {
		if k.Score >= model.Infinity {
			needing, followed = append(needing, k.Dependent.Top()), append(followed, k.Dependent.Meta.Get(option.FollowCheck))
		}
	}
	for _, other := range c.All {
		check := other.HealthCheck()
		needsServer := r.Has(trait.WebServer) && (slices.Contains(needing, other.Top()) || slices.Contains(followed, check))
		if (other == r || needsServer) && FindCheck(c, check) != nil && !slices.Contains(checks, check) {
			checks = append(checks, check)
		}
	}
	return checks
}

// FindCheck returns an instance of the enabled check with the given ID, or nil.
func FindCheck(c *model.Cluster, id string) *model.Resource {
	at := slices.IndexFunc(c.All, func(r *model.Resource) bool {
		return r.IsCheck() && r.ConfiguredID() == id && r.TargetRole != model.RoleStopped
	})
	if at < 0 {
		return nil
	}
	return c.All[at]
}

// VerdictDelay returns how long it can take until the cluster knows that one of the checks fails. An earlier verdict can be about a
// process that has been replaced since.
func VerdictDelay(c *model.Cluster, checks []string) (delay time.Duration) {
	for _, id := range checks {
		params := map[string]string{}
		for _, p := range c.Params(FindCheck(c, id), nil) {
			params[p.Name] = p.Value
		}
		cfg, _ := builtin.ParseCheck(params) // such a check does not start, and never passes
		delay = max(delay, time.Duration(cfg.Fall)*max(cfg.Interval, cfg.Timeout)+2*cfg.Interval+cfg.Dampen)
	}
	return delay
}
