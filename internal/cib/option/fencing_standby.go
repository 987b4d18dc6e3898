package option

import "gpcs/internal/cib/strict"

// The cluster properties that put a node in standby after repeated fencing. See package cib/fencingstandby.
const (
	FencingStandbyThreshold = "fencing-standby-threshold"
	FencingStandbyPeriod    = "fencing-standby-period"
)

func fencingStandbyProperties() []Property {
	return []Property{
		{Name: FencingStandbyThreshold, Type: "nonnegative_integer", Own: strict.Count{}, Default: "0",
			Description: "How many times the cluster must fence a node within fencing-standby-period for the node to " +
				"rejoin in standby; 0 means never. From then on, the cluster powers the node off instead of rebooting it."},
		{Name: FencingStandbyPeriod, Type: "duration", Own: strict.Duration{Example: "1h"}, Default: "1h",
			Description: "The period in which fencings count towards fencing-standby-threshold"},
	}
}
