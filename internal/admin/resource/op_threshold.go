package resource

import (
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// CheckFailureThreshold returns an error if options have an invalid failure-threshold. An empty value is valid, because
// it removes the option.
func CheckFailureThreshold(options edit.Pairs) report.List {
	return checkOwnValues(option.OperationOptions(), options)
}

// CheckMonitorThreshold is like CheckFailureThreshold, but also rejects the option if op is not a recurring monitor.
func CheckMonitorThreshold(op edit.Pairs) report.List {
	name, _ := op.Get("name")
	interval, _ := op.Get("interval")
	seconds, isDuration := edit.Seconds(interval)
	isProbe := isDuration && seconds == 0
	if threshold, _ := op.Get(option.FailureThreshold); threshold != "" && (name != "monitor" || isProbe) {
		return report.List{report.NewError("RESOURCE_OPERATION_NOT_RECURRING_MONITOR",
			"failure-threshold applies only to a monitor operation with an interval above 0. Remove it from this operation")}
	}
	return CheckFailureThreshold(op)
}

// addFailureThreshold stores the failure-threshold of op, if there is one, as a meta attribute of the op element e.
func addFailureThreshold(ids *edit.IDs, e *cib.Element, op edit.Pairs) {
	if threshold, _ := op.Get(option.FailureThreshold); threshold != "" {
		ids.NewNvset(e, cib.MetaAttributes, edit.Pairs{{Name: option.FailureThreshold, Value: threshold}})
	}
}
