package option

import "gpcs/internal/cib/strict"

// The settings that decide whether a fence device's power status can end the tolerance of a silent node.
const (
	FencingPowerCheck = "fencing-power-check" // cluster property
	TrustPowerStatus  = "trust-power-status"  // meta attribute of a fence device
)

func powerCheckProperty() Property {
	return Property{Name: FencingPowerCheck, Type: "boolean", Own: strict.Bool{}, Default: "true",
		Description: "Whether the cluster asks fence devices for the power status of its nodes, so that it can replace a node " +
			"that is off without waiting for the token timeout. Pacemaker ignores this property and never asks."}
}

func trustPowerStatusAttribute() Property {
	return Property{Name: TrustPowerStatus, Type: "boolean", Own: strict.Bool{},
		Summary: "Whether a fence device's status of off means no power",
		Description: "If true, a silent node is fenced at once if this device reports it as off. Set it only if the device never " +
			"reports a paused, migrating or unknown machine as off. The default depends on the agent. Pacemaker ignores this attribute."}
}
