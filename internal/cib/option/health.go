package option

import (
	"slices"
	"time"

	"gpcs/internal/cib/strict"
)

// The meta attributes of the health endpoint for load balancers.
const (
	HealthPort      = "health-port"
	HealthDrainTime = "health-drain-time"
)

// HealthMetaAttributes returns the meta attributes of the health endpoint. They apply to all kinds of resources.
func HealthMetaAttributes() []Property {
	return []Property{
		{Name: HealthPort, Type: "port", Own: healthPorts{}, Summary: "TCP port of the health endpoint for load balancers",
			Description: "Each cluster node responds to HTTP requests for /ID, /ID/promoted and /ID/unpromoted on " +
				"this port. The status is 200 if the resource has that role on the node, and 503 otherwise. " +
				"Pacemaker ignores this attribute."},
		{Name: HealthDrainTime, Type: "duration", Own: strict.Duration{}, Default: "0",
			Summary: "How long the health endpoint returns 503 before a planned stop or demotion",
			Description: "It requires health-port, and never delays the recovery from a failure. The maximum is " +
				"half of shutdown-escalation. Pacemaker ignores this attribute."},
	}
}

// clusterPorts are the default TCP ports of gpcsd, Pacemaker Remote and the qnetd server. A health endpoint that opened
// one of them first would keep that service from starting.
var clusterPorts = []int{2224, 3121, 5403}

// ParseHealthPort parses a value of health-port, and reports whether it is valid.
func ParseHealthPort(text string) (int, bool) {
	port, ok := strict.Port.Parse(text)
	return port, ok && !slices.Contains(clusterPorts, port)
}

// healthPorts is the strict.Type of health-port.
type healthPorts struct{}

func (healthPorts) Valid(text string) bool { _, ok := ParseHealthPort(text); return ok }

func (healthPorts) Expected() string {
	return "a port number from 1 to 65535, except for the cluster's ports 2224, 3121 and 5403"
}

// MaxDrainTime returns the longest drain in a cluster with the properties v. A node that shuts down needs the rest of
// shutdown-escalation to stop its resources.
func (v Values) MaxDrainTime() time.Duration { return v.Duration("shutdown-escalation") / 2 }
