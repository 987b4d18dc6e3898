package resource

import (
	"fmt"
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// gpcsMeta lists the meta attributes that Pacemaker does not have.
var gpcsMeta = []string{option.KillLeftovers, option.FollowCheck, option.HealthCheck, option.HealthPort, option.HealthDrainTime, option.TrustPowerStatus,
	option.MonitorOnCrash, option.ClientTest, option.EndConnections}

// checkMeta warns of meta attributes that have no effect on a primitive. A bundle has no clone element, so the
// primitive in a bundle takes the clone option "notify".
func checkMeta(meta edit.Pairs, stonith, bundled bool) report.List {
	switch {
	case stonith:
		return UnknownMeta("Stonith", MetaWithEffect(true), meta)
	case bundled:
		return UnknownMeta("Resource", append(MetaWithEffect(false), "notify"), meta)
	}
	return UnknownMeta("Resource", MetaWithEffect(false), meta)
}

// MetaWithEffect returns the names of Pacemaker's meta attributes that affect a primitive. For fence devices, it
// includes "provides".
func MetaWithEffect(stonith bool) []string {
	var names []string
	for _, p := range option.MetaAttributes() {
		if !slices.Contains(gpcsMeta, p.Name) { // the warning lists the same names as that of pcs
			names = append(names, p.Name)
		}
	}
	if stonith {
		names = append(names, "provides")
	}
	return names
}

// UnknownMeta warns about meta attributes that are neither in allowed nor specific to gpcs.
func UnknownMeta(kind string, allowed []string, meta edit.Pairs) report.List {
	ok := map[string]bool{}
	for _, a := range slices.Concat(allowed, gpcsMeta) {
		ok[a] = true
	}
	var bad []string
	for _, p := range meta {
		if p.Value != "" && !ok[p.Name] {
			bad = append(bad, p.Name)
		}
	}
	if bad == nil {
		return nil
	}
	have := "has"
	if len(bad) > 1 {
		have = "have"
	}
	return report.List{report.NewWarning("META_ATTRS_UNKNOWN_TO_PCMK", fmt.Sprintf(
		"%s meta %s %s %s no effect on cluster resource handling, meta attributes with effect: %s",
		kind, report.Plural(len(bad), "attribute"), edit.QuoteSorted(bad), have, edit.QuoteSorted(allowed)))}
}

// MetaNotChecked warns that the meta attributes of the given element types are not validated.
func MetaNotChecked(tags ...string) report.Report {
	return report.NewWarning("META_ATTRS_NOT_VALIDATED_UNSUPPORTED_TYPE",
		fmt.Sprintf("Meta attributes of %s are not validated", edit.KindNames(tags)))
}
