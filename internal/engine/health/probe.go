package health

import (
	"strings"

	"gpcs/internal/cib/model"
)

// Probe is what a load balancer asks about a resource.
type Probe struct {
	Resource string
	// Role is RoleStarted for any active instance, RolePromoted or RoleUnpromoted.
	Role model.Role
	// NeedsCurrentData excludes the standbys that are broken or lagging. Only ocf:gpcs:postgresql reports that, so no
	// other resource passes such a probe.
	NeedsCurrentData bool
}

// probes maps the part of a path after the resource ID to its meaning.
var probes = map[string]Probe{
	"":           {Role: model.RoleStarted},
	"promoted":   {Role: model.RolePromoted},
	"unpromoted": {Role: model.RoleUnpromoted},
	"replica":    {Role: model.RoleUnpromoted, NeedsCurrentData: true},
	"readable":   {Role: model.RoleStarted, NeedsCurrentData: true},
}

// ParseProbe parses the path of a request. ok is false if the path has no meaning.
func ParseProbe(path string) (p Probe, ok bool) {
	resource, name, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	p, ok = probes[name]
	p.Resource = resource
	return p, ok
}
