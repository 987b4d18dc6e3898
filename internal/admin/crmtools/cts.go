package crmtools

import (
	"cmp"
	"fmt"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Bits of a resource's flags in the output of crm_resource --list-cts.
const (
	ctsRemoved      = 0x1
	ctsManaged      = 0x2
	ctsUnique       = 0x20
	ctsFenceDevice  = 0x40
	ctsPromotable   = 0x80
	ctsUnscheduled  = 0x8100 // set on every resource before scheduling
	ctsNeedsQuorum  = 0x10000000
	ctsNeedsFencing = 0x20000000
)

// CTSList returns the output of crm_resource --list-cts: one line for each resource and each colocation.
func CTSList(doc *cib.Document, cluster *model.Cluster) string {
	var b strings.Builder
	for _, r := range cluster.Resources {
		writeCTSResource(&b, r, cluster.Config.Fencing)
	}
	for _, c := range doc.Section("constraints").SelectElements("rsc_colocation") {
		b.WriteString("Constraint rsc_colocation")
		for _, name := range []string{"id", "rsc", "with-rsc", "score", "rsc-role", "with-rsc-role"} {
			b.WriteString(" " + c.SelectAttrValue(name, "NA"))
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func writeCTSResource(b *strings.Builder, r *model.Resource, fencing bool) {
	tag, parent, needsQuorum := "primitive", "NA", bit(!r.IsFenceDevice)
	if r.XML != nil {
		tag = r.XML.Tag
	}
	if r.Parent != nil {
		parent = r.Parent.ID
	}
	needsFencing, flags := fencing && !r.IsFenceDevice, ctsUnscheduled
	for flag, isSet := range map[int]bool{ctsRemoved: r.Removed, ctsManaged: r.Managed, ctsUnique: r.Unique,
		ctsFenceDevice: r.IsFenceDevice, ctsPromotable: r.Top().Promotable, ctsNeedsQuorum: !needsFencing, ctsNeedsFencing: needsFencing} {
		if isSet {
			flags |= flag
		}
	}
	fmt.Fprintf(b, "Resource: %s %s %s %s %s %s %s %s %s %d 0x%016x\n", tag, r.ID, cmp.Or(r.HistoryName, r.ID), parent,
		cmp.Or(r.Provider, "NA"), cmp.Or(r.Class, "(null)"), cmp.Or(r.Type, "(null)"), cmp.Or(firstNode(r), "NA"), needsQuorum, flags, flags)
	for _, child := range r.Children {
		writeCTSResource(b, child, fencing)
	}
}

// firstNode returns the name of the first node on which a resource or one of its children is active, or "".
func firstNode(r *model.Resource) string {
	if len(r.RunningOn) > 0 {
		return r.RunningOn[0].Name
	}
	for _, child := range r.Children {
		if name := firstNode(child); name != "" {
			return name
		}
	}
	return ""
}
