package option

import (
	"slices"
	"strconv"

	"gpcs/internal/cib/value"
)

// The meta attributes of the health endpoint for load balancers.
const (
	HealthPort      = "health-port"
	HealthDrainTime = "health-drain-time"
)

// HealthMetaAttributes returns the meta attributes of the health endpoint. They apply to all kinds of resources.
func HealthMetaAttributes() []Property {
	return []Property{
		{Name: HealthPort, Type: "port", Summary: "TCP port of the health endpoint for load balancers",
			Description: "Each cluster node responds to HTTP requests for /ID, /ID/promoted and /ID/unpromoted on " +
				"this port. The status is 200 if the resource has that role on the node, and 503 otherwise. " +
				"Pacemaker ignores this attribute."},
		{Name: HealthDrainTime, Type: "duration", Default: "0",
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
	port, err := strconv.ParseUint(text, 10, 16)
	return int(port), err == nil && port > 0 && !slices.Contains(clusterPorts, int(port))
}

// ExpectedHealthValue describes the valid values of a meta attribute of the health endpoint if text is invalid. It
// returns "" if text is valid or empty, and for all other attributes.
func ExpectedHealthValue(name, text string) string {
	switch {
	case text == "":
	case name == HealthPort:
		if _, ok := ParseHealthPort(text); !ok {
			return "a port number from 1 to 65535, except for the cluster's ports 2224, 3121 and 5403"
		}
	case name == HealthDrainTime:
		if ms, ok := value.Milliseconds(text); !ok || ms < 0 {
			return "a duration such as 5s"
		}
	}
	return ""
}
