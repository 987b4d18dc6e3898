package sim

import "fmt"

func maintenanceModeXML(on bool) string {
	return "<crm_config>" + nvpairs("cluster_property_set", "maintenance", []string{"maintenance-mode", fmt.Sprint(on)}) + "</crm_config>"
}
