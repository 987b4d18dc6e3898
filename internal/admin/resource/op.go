package resource

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/upgrade"
)

// CheckLevelOption is the only operation option that is stored as an instance attribute.
const CheckLevelOption = "OCF_CHECK_LEVEL"

// operationOptions lists the options that pcs accepts, and names in its error messages.
var operationOptions = slices.DeleteFunc(option.Names(option.OperationOptions()),
	func(name string) bool { return name == option.FailureThreshold })

var roles, onFail = option.Roles, option.OnFailActions

// normalOperation returns a copy of op in which enumerated values have their canonical case.
func normalOperation(op edit.Pairs) edit.Pairs {
	out := append(edit.Pairs{}, op...)
	for i, p := range out {
		switch p.Name {
		case "on-fail", "record-pending", "enabled":
			out[i].Value = strings.ToLower(p.Value)
		case "role":
			out[i].Value = edit.Capitalized(p.Value)
		}
	}
	return out
}

// checkOperation validates the options of one operation, including its name. If allowed is nil, any name is accepted.
func checkOperation(op edit.Pairs, allowed []string, force bool) report.List {
	normal := normalOperation(op)
	out := edit.CheckNames("resource operation", op.Without(option.FailureThreshold), operationOptions, report.Never, false)
	out = append(out, CheckMonitorThreshold(op)...)
	if name, ok := op.Get("name"); !ok {
		out = append(out, edit.MissingOptions("resource operation", []string{"name"}, report.Never, false))
	} else if allowed != nil && !edit.OneOf("", allowed...).Ok(name) {
		out = append(out, edit.InvalidValue("operation name", name, edit.QuoteSorted(allowed), report.Force, force))
	}
	for _, r := range []edit.ValueRule{edit.OneOf("role", roles...), edit.OneOf("on-fail", onFail...), edit.BoolRule("record-pending"), edit.BoolRule("enabled")} {
		if v, given := normal.Get(r.Name); given && !r.Ok(v) {
			original, _ := op.Get(r.Name)
			out = append(out, edit.InvalidValue(r.Name, original, r.Hint, report.Never, false))
		}
	}
	_, delay := op.Get("start-delay")
	if _, origin := op.Get("interval-origin"); origin && delay {
		out = append(out, edit.ExclusiveOptions("resource operation", []string{"interval-origin", "start-delay"}))
	}
	if id, given := op.Get("id"); given {
		out = append(out, edit.CheckID(id, "operation id")...)
	}
	return append(out, edit.CheckValues(op, report.Never, false, edit.TimeRule("interval"), edit.TimeRule("timeout"))...)
}

// completeOperation drops empty options and adds the default interval if op has no interval.
func completeOperation(op edit.Pairs) edit.Pairs {
	var out edit.Pairs
	for _, p := range normalOperation(op) {
		if p.Value != "" {
			out = append(out, p)
		}
	}
	if _, given := out.Get("interval"); !given {
		name, _ := out.Get("name")
		out = append(out, edit.Pair{Name: "interval", Value: metadata.DefaultInterval(name)})
	}
	return out
}

// checkIntervals returns an error if operations with the same name have the same interval, in any notation. Pacemaker
// could not distinguish their results.
func checkIntervals(ops []edit.Pairs) report.List {
	type key struct {
		name     string
		interval int64
	}
	written := map[key][]string{}
	var order []key
	for _, op := range ops {
		name, _ := op.Get("name")
		interval, _ := op.Get("interval")
		s, ok := edit.Seconds(interval)
		if !ok {
			continue
		}
		k := key{name, s}
		if written[k] == nil {
			order = append(order, k)
		}
		written[k] = append(written[k], interval)
	}
	var lines []string
	for _, k := range order {
		if len(written[k]) > 1 {
			lines = append(lines, fmt.Sprintf("%s with intervals %s", k.name, strings.Join(written[k], ", ")))
		}
	}
	if lines == nil {
		return nil
	}
	sort.Strings(lines)
	return report.List{report.NewError("RESOURCE_OPERATION_INTERVAL_DUPLICATION",
		"multiple specification of the same operation with the same interval:\n"+strings.Join(lines, "\n"))}
}

// NewOperations validates the operations requested for a new resource, adds the agent's defaults for
// operations that were not requested, and returns the result sorted by name.
func NewOperations(requested []edit.Pairs, agent metadata.Agent, monitorsOnly, force bool) ([]edit.Pairs, report.List) {
	var out report.List
	allowed := agent.ActionNames()
	if agent.Void {
		allowed = nil
	}
	var ops []edit.Pairs
	have := map[string]bool{}
	for _, op := range requested {
		out = append(out, checkOperation(op, allowed, force)...)
		ops = append(ops, completeOperation(op))
		name, _ := op.Get("name")
		have[name] = true
	}
	out = append(out, checkIntervals(ops)...)
	if out.Failed() {
		return nil, out
	}
	missing := slices.DeleteFunc(agent.DefaultOperations(monitorsOnly), func(op metadata.Operation) bool { return have[op.Name] })
	defaults, notes := UniqueIntervals(missing)
	out = append(out, notes...)
	for _, op := range defaults {
		ops = append(ops, DefaultOperationPairs(op))
	}
	sort.SliceStable(ops, func(i, j int) bool {
		a, _ := ops[i].Get("name")
		b, _ := ops[j].Get("name")
		return a < b
	})
	return ops, out
}

// UniqueIntervals adjusts default operations so that no two with the same name have the same interval. Some agents
// advertise two monitors with the same interval.
func UniqueIntervals(ops []metadata.Operation) ([]metadata.Operation, report.List) {
	used := map[string]map[int64]bool{}
	var out report.List
	for i, op := range ops {
		if used[op.Name] == nil {
			used[op.Name] = map[int64]bool{}
		}
		s, ok := edit.Seconds(op.Interval)
		if !ok {
			continue
		}
		if used[op.Name][s] {
			for used[op.Name][s] {
				s++
			}
			ops[i].Interval = strconv.FormatInt(s, 10)
			out = append(out, report.NewWarning("RESOURCE_OPERATION_INTERVAL_ADAPTED", fmt.Sprintf(
				"changing a %s operation interval from %s to %s to make the operation unique", op.Name, op.Interval, ops[i].Interval)))
		}
		used[op.Name][s] = true
	}
	return ops, out
}

// DefaultOperationPairs returns the options of a default operation from agent metadata.
func DefaultOperationPairs(op metadata.Operation) edit.Pairs {
	var out edit.Pairs
	for _, p := range []edit.Pair{
		{Name: "name", Value: op.Name}, {Name: "interval", Value: op.Interval}, {Name: "start-delay", Value: op.StartDelay}, {Name: "timeout", Value: op.Timeout},
		{Name: "role", Value: op.Role}, {Name: CheckLevelOption, Value: op.CheckLevel},
	} {
		if p.Value != "" {
			out = append(out, p)
		}
	}
	return out
}

// addOperation appends an operation to the operations element of a primitive. It returns an error if the requested ID
// is in use.
func addOperation(b *edit.IDs, doc *cib.Document, operations *cib.Element, rscID string, op edit.Pairs) report.List {
	e := cib.NewElement("op")
	for _, p := range op {
		switch p.Name {
		case CheckLevelOption, option.FailureThreshold:
		case "role":
			e.CreateAttr("role", upgrade.RoleFor(doc, p.Value))
		default:
			e.CreateAttr(p.Name, p.Value)
		}
	}
	if id, given := op.Get("id"); !given {
		name, _ := op.Get("name")
		interval, _ := op.Get("interval")
		e.CreateAttr("id", b.Unique(fmt.Sprintf("%s-%s-interval-%s", rscID, name, interval)))
	} else if !b.Reserve(id) {
		return report.List{report.Stop("ID_ALREADY_EXISTS", fmt.Sprintf("'%s' already exists", id)).With(report.Payload{"id": id})}
	}
	operations.AddChild(e)
	if level, given := op.Get(CheckLevelOption); given {
		b.NewNvset(e, "instance_attributes", edit.Pairs{{Name: CheckLevelOption, Value: level}})
	}
	addFailureThreshold(b, e, op)
	return nil
}
