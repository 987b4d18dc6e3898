package fence

import (
	"slices"
	"testing"
)

func TestDevice_OffMeansNoPower(t *testing.T) {
	for config, want := range map[string]bool{
		"fence_ipmilan": true, "fence_redfish": true, "fence_aws": true, "fence_azure_arm": true,
		"fence_lpar": false, "fence_virsh": false, "fence_xvm": false, "fence_vmware_rest": false, "fence_nutanix_ahv": false, "fence_unknown": false,
		"fence_apc trust-power-status=true":      true,
		"fence_ipmilan trust-power-status=false": false,
		"fence_sbd trust-power-status=true":      false,
		"fence_azure_arm network-fencing=on":     false,
		"fence_redfish missing_as_off=1":         false,
		"fence_ipmilan pcmk_status_action=off":   false,
	} {
		if got := DevicesOf(parseConfig(t, "device "+config), 0).On("")[0].OffMeansNoPower(); got != want {
			t.Errorf("%s: OffMeansNoPower() = %t, want %t", config, got, want)
		}
	}
}

func TestLiveNodesReportedOff_AllowsGuestOnAnotherHypervisor(t *testing.T) {
	list := []PowerReading{{Device: "a", Target: "n1", State: PowerOff}, {Device: "b", Target: "n1", State: PowerOn},
		{Device: "a", Target: "n2", State: PowerOff}, {Device: "a", Target: "n3", State: PowerOn}}
	for agent, want := range map[string][]string{"fence_apc": {"n1", "n2"}, "fence_xvm": {"n2"}} {
		if got := LiveNodesReportedOff(Device{ID: "a", Agent: agent}, list); !slices.Equal(got, want) {
			t.Errorf("%s: LiveNodesReportedOff() = %q, want %q", agent, got, want)
		}
	}
}
