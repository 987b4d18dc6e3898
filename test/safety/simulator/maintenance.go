package simulator

import (
	"fmt"

	"gpcs/internal/cib"
	"gpcs/test/safety/oracle"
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

// beginMaintenance puts the cluster or a node into maintenance for a while.
func (w *world) beginMaintenance(s *step) {
	d, length := s.node("via").d, s.between("for", token, 6*token)
	switch {
	case d == nil:
		return
	case s.oneIn("cluster", 2):
		w.administer(d, "maintenance-mode begins", cib.Op{Kind: cib.Modify, XML: maintenanceModeXML(true)})
	default:
		w.administer(d, "maintenance of "+s.h.name+" begins", cib.Op{Kind: cib.Modify, XML: nodeMaintenanceXML(s.h)})
	}
	w.lastsFor(length)
	w.unlessHealed(length, func() {
		if d := w.hosts[w.rnd.IntN(len(w.hosts))].d; d != nil {
			w.endMaintenance(d)
		}
	})
}

// endMaintenance ends all maintenance that d knows of. Without fencing, a partitioned node keeps its resources if it misses that.
func (w *world) endMaintenance(d *daemon) {
	if len(maintenanceInEffect(d.core.Document())) == 0 {
		return
	}
	if w.fences == nil && w.period.hasFault {
		w.report(oracle.Event{Kind: oracle.Waiver, Assumption: oracle.StopsIfPartition})
	}
	w.administer(d, "the maintenance ends", cib.Op{Kind: cib.Delete, Path: maintenancePath})
}
