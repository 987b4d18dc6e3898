package option

import (
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
)

const (
	// MonitorOnCrash is the meta attribute that decides whether a crash runs the resource's recurring monitor early.
	MonitorOnCrash = "monitor-on-crash"
	// CrashDetection is the cluster property that supplies the default of MonitorOnCrash.
	CrashDetection = "crash-detection"
)

func monitorOnCrashAttribute() Property {
	return Property{Name: MonitorOnCrash, Type: "boolean", Own: strict.Bool{},
		Summary: "Whether a crash runs the monitor early",
		Description: "If true, the recurring monitor runs as soon as the resource's main process has crashed or its systemd " +
			"unit has failed. The default is the cluster property " + CrashDetection + ". Pacemaker ignores this attribute."}
}

func crashDetectionProperty() Property {
	return Property{Name: CrashDetection, Type: "boolean", Own: strict.Bool{}, Advanced: true,
		Description: "The default of the meta attribute " + MonitorOnCrash + ". If this is not set, it is true in a cluster " +
			"that gpcs has created. A migration from Pacemaker sets this property to false."}
}

// InheritsPolling reports whether the DC has to set CrashDetection to false in the cluster properties v, because the
// cluster has just been migrated from Pacemaker.
func (v Values) InheritsPolling() bool {
	_, set := v.Lookup(CrashDetection)
	return !set && v.WrittenByPacemaker()
}

// DetectsCrashes returns the effective value of CrashDetection at the Unix time now. An invalid value counts as false.
//
// The property is missing if an earlier release has migrated the cluster, or if a tool has replaced all properties.
// The feature set then shows the cluster's origin, because gpcs never changes it.
func DetectsCrashes(doc *cib.Document, now int64) bool {
	v := Read(doc, now)
	if _, set := v.Lookup(CrashDetection); set {
		return v.Flag(CrashDetection)
	}
	return !v.WrittenByPacemaker() && cib.Value(doc.Root(), "crm_feature_set") == version.Features
}
