package resource

import (
	"fmt"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// BundleOf returns the ID of the bundle that a resource is or belongs to, or "" if there is none. It also knows the
// resources that the cluster derives from a bundle: its containers, IP addresses, connections and instances.
func BundleOf(doc *cib.Document, id string) string {
	for e := cib.FindResource(doc, id); e != nil; e = e.Parent() {
		switch e.Tag {
		case "bundle":
			return cib.ID(e)
		case "resources":
			return ""
		}
	}
	cluster, err := model.Unpack(doc.Copy(), 0)
	if err != nil {
		return ""
	}
	for r := cluster.Find(id); r != nil; r = r.Parent {
		if r.Kind == model.Bundle {
			return r.ID
		}
	}
	return ""
}

// BundleUnreachableError returns the forceable error for a resource that the cluster could not reach inside its bundle.
func BundleUnreachableError(rsc, bundle string, force bool) report.Report {
	return report.NewOverridable("RESOURCE_IN_BUNDLE_NOT_ACCESSIBLE", fmt.Sprintf(
		"Resource '%s' will not be accessible by the cluster inside bundle '%s', at least one of bundle options "+
			"'control-port' or 'ip-range-start' has to be specified", rsc, bundle), report.Force, force)
}

// BundleReachable reports whether the bundle has the network options that the cluster needs to reach Pacemaker Remote
// in its containers.
func BundleReachable(bundle *cib.Element) bool {
	network := bundle.SelectElement("network")
	return network != nil && (network.SelectAttrValue("control-port", "") != "" || network.SelectAttrValue("ip-range-start", "") != "")
}
