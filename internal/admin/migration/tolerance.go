package migration

import (
	"fmt"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/conf"
)

// checkTolerance adds a finding that says after how long a silent node will be lost. doc is nil if the CIB is unknown.
func (m *Result) checkTolerance(c *conf.Corosync, doc *cib.Document) {
	const subject, setsProperty = "totem.token and totem.consensus", "gpcs sets the cluster property " + option.CorosyncTimeouts + "=true when it starts"
	corosync, short := c.Timing(true).Tolerance(), c.Timing(false).Tolerance()
	text := fmt.Sprintf("a silent node is lost after %v, as in Corosync 3.1", corosync)
	if doc == nil {
		m.add(Carried, "TOLERANCE", subject, text+". If Pacemaker's CIB disables fencing, "+setsProperty, "")
		return
	}
	switch properties := option.Read(doc, 0); {
	case properties.InheritsCorosyncTimeouts():
		m.add(Carried, "TOLERANCE", subject, text+". Fencing is disabled, so "+setsProperty, "")
	case properties.UsesCorosyncTimeouts() || short >= corosync || keepsTimeoutsForData(properties, doc):
		m.add(Carried, "TOLERANCE", subject, text, "")
	default:
		m.add(Differs, "DEFAULT_TOKEN", subject, fmt.Sprintf("fencing is disabled, so a silent node is lost after %v instead of %v", short, corosync),
			"to keep Corosync's timeouts, run: pcs property set "+option.CorosyncTimeouts+"=true --force")
	}
}

// keepsTimeoutsForData reports whether a resource with data selects Corosync's timeouts.
func keepsTimeoutsForData(properties option.Values, doc *cib.Document) bool {
	_, set := properties.Lookup(option.CorosyncTimeouts)
	return !set && new(stateless.Finder).WithData(doc) != ""
}
