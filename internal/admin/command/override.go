package command

import (
	"slices"
	"time"

	"gpcs/internal/admin/expiry"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/strict"
)

// CodeCannotExpire is the report code for a --for option that the request or the cluster does not support.
const CodeCannotExpire = "OVERRIDE_CANNOT_EXPIRE"

// Expiring wraps an edit that sets overrides, such as standby or a ban, so that they expire after duration. If duration
// is zero, the overrides are permanent, even if they had an expiry. targets returns the overrides that the edit sets in
// a CIB.
func Expiring(env Env, duration time.Duration, edit Edit, targets func(*cib.Document) []override.OverrideTarget) Edit {
	return func(doc *cib.Document) report.List {
		var reports report.List
		switch {
		case env.Offline() && duration > 0:
			return report.List{report.Stop(CodeCannotExpire, "'--for' cannot be used with '-f', because overrides expire only in a running cluster")}
		case env.Offline():
		case duration > 0:
			reports = expiry.Set(doc, targets(doc), duration)
		default:
			reports = expiry.Cancel(doc, targets(doc))
		}
		if reports.Failed() {
			return reports
		}
		out := edit(doc)
		if out.Failed() {
			return out
		}
		return append(out, reports...)
	}
}

// TakeOverDisable makes a target-role in meta outlast a command that has stopped the resource temporarily, such as a
// restart. Setting the same value again would not change the CIB.
func TakeOverDisable(env Env, doc *cib.Document, id string, meta edit.Pairs) {
	target := override.OverrideTarget{Kind: override.Disable, Target: id}
	setsRole := slices.ContainsFunc(meta, func(p edit.Pair) bool { return p.Name == "target-role" })
	isHeld := func(r override.Record) bool { return r.OverrideTarget == target }
	if setsRole && !env.Offline() && slices.ContainsFunc(override.Owned(doc), isHeld) {
		stopmark.Clear(doc, []string{id})
		override.RequestExpiry(doc, override.Expiry{OverrideTarget: target})
	}
}

// ReinstateOverrides calls override.Reinstate for an edit that has restored parts of earlier, and warns about the
// overrides that stay ended.
func ReinstateOverrides(current, edited, earlier *cib.Document, now time.Time) (warnings report.List) {
	for _, t := range override.Reinstate(current, edited, earlier, now) {
		warnings = append(warnings, report.NewWarning("OVERRIDE_HAS_EXPIRED",
			"The "+override.Describe(t)+" is not restored, because it was temporary and would have ended by now"))
	}
	return warnings
}

// RefuseDuration returns an error if duration is set. It is for requests that do not support --for. allowed tells the
// user where --for is valid.
func RefuseDuration(duration time.Duration, allowed string) error {
	if duration == 0 {
		return nil
	}
	return Errorf(CodeCannotExpire, nil, "'--for' can be used only %s", allowed)
}

// ExpiresAfter appends --for, unless duration is zero.
func (l Line) ExpiresAfter(duration time.Duration) Line {
	return l.Flag("--for="+strict.FormatDuration(duration), duration > 0)
}
