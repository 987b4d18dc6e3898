package simulator

import (
	"fmt"

	"gpcs/internal/cib"
)

func maintenanceModeXML(on bool) string {
	return "<crm_config>" + nvpairs("cluster_property_set", "maintenance", []string{"maintenance-mode", fmt.Sprint(on)}) + "</crm_config>"
}

func nodeMaintenanceXML(h *host) string {
	return fmt.Sprintf(`<nodes><node id="%d">%s</node></nodes>`, h.id, nvpairs("instance_attributes", "maintenance-"+h.name, []string{"maintenance", "true"}))
}

const maintenancePath = "/cib/configuration//nvpair[starts-with(@id,'maintenance-') and @value='true']"

// maintenanceInEffect returns the nvpairs that put the cluster or a node into maintenance.
func maintenanceInEffect(doc *cib.Document) []*cib.Element {
	return append(doc.Section("crm_config").FindElements("*/nvpair[@name='maintenance-mode'][@value='true']"),
		doc.Section("nodes").FindElements("*/*/nvpair[@name='maintenance']")...)
}

// administerMaintenance puts the cluster or a node into and out of maintenance while faults are being injected.
// Afterwards, it ends any remaining maintenance. It skips clusters without fencing, because a node in maintenance keeps
// its virtual IPs without quorum.
func (w *world) administerMaintenance() {
	if w.plan == nil || w.plan.workloads == nil || w.fences == nil || w.forbidFencing {
		return
	}
	w.after(w.between(token, 6*token), w.administerMaintenance)
	d := w.hosts[w.rnd.IntN(len(w.hosts))].d
	switch {
	case d == nil:
	case len(maintenanceInEffect(d.core.Document())) > 0:
		w.fences.recordFault() // fencing that was suspended during maintenance may happen now
		w.administer(d, "the maintenance ends", cib.Op{Kind: cib.Delete, Path: maintenancePath})
	case w.faultsEnded || !w.chance(3):
	case w.chance(2):
		w.administer(d, "maintenance-mode begins", cib.Op{Kind: cib.Modify, XML: maintenanceModeXML(true)})
	default:
		h := w.hosts[w.rnd.IntN(len(w.hosts))]
		w.administer(d, "maintenance of "+h.name+" begins", cib.Op{Kind: cib.Modify, XML: nodeMaintenanceXML(h)})
	}
}
