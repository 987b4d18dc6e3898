package resource

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/upgrade"
)

// NotForStonith returns an error that refers the user to the corresponding "pcs stonith" command.
func NotForStonith(command string) report.List {
	return report.Fatalf("This command does not accept stonith resources. Please use 'pcs stonith %s' instead.", command)
}

// onlyPrimitive returns the primitive with the given ID. It must be a fence device if stonith is true, and must not be
// one otherwise.
func onlyPrimitive(doc *cib.Document, id string, stonith bool, command string) (*cib.Element, report.List) {
	e := cib.FindResource(doc, id, "primitive")
	switch {
	case e == nil && stonith:
		return nil, report.Fatalf("Unable to find resource: %s", id)
	case e == nil:
		return nil, report.Fatalf("Unable to find resource: %s", id)
	case cib.IsFenceDevice(e) && !stonith:
		return nil, NotForStonith(command)
	case !cib.IsFenceDevice(e) && stonith:
		return nil, report.Fatalf("This command does not accept resources. Please use 'pcs resource %s' instead.", command)
	}
	return e, nil
}

// AddOperation adds an operation to a primitive.
func AddOperation(doc *cib.Document, id string, op edit.Pairs, agents Agents, stonith, force bool) report.List {
	e, out := onlyPrimitive(doc, id, stonith, "op add")
	if out.Failed() {
		return out
	}
	return addOneOperation(doc, e, op, agents, nil, true, force)
}

// ReplaceOperation replaces the operation opID of a primitive with op. It fails if the attribute sets of the old
// operation contain anything other than OCF_CHECK_LEVEL and failure-threshold, because op cannot express them.
func ReplaceOperation(doc *cib.Document, id, opID string, op edit.Pairs, agents Agents, stonith, force bool) report.List {
	e, out := onlyPrimitive(doc, id, stonith, "update")
	if out.Failed() {
		return out
	}
	old := cib.ByID(doc, opID)
	if !cib.IsTag(old, "op") || old.Parent() != e.SelectElement("operations") {
		return report.Fatalf("Resource '%s' does not have an operation with the ID '%s'", id, opID)
	}
	isOther := func(nv *cib.Element) bool {
		return cib.Name(nv) != CheckLevelOption && cib.Name(nv) != option.FailureThreshold
	}
	for _, set := range old.ChildElements() {
		if slices.ContainsFunc(set.ChildElements(), isOther) {
			return report.Fatalf("Operation '%s' has attributes or rules that would be lost. Change it with 'pcs cluster edit'.", opID)
		}
	}
	var before *cib.Element
	siblings := old.Parent().ChildElements()
	if next := slices.Index(siblings, old) + 1; next < len(siblings) {
		before = siblings[next]
	}
	old.Parent().RemoveChild(old)
	return addOneOperation(doc, e, op, agents, before, false, force)
}

// addOneOperation inserts an operation in front of the element before, or at the end if before is nil. If strict is
// true and force is false, it rejects an operation with the same name, role and check level as an existing one.
func addOneOperation(doc *cib.Document, e *cib.Element, op edit.Pairs, agents Agents, before *cib.Element, strict, force bool) report.List {
	agent := agents(AgentName(e))
	allowed := agent.ActionNames()
	if agent.Void {
		allowed = nil
	}
	out := checkOperation(op, allowed, force)
	if out.Failed() {
		return out.MarkFatal()
	}
	name, _ := op.Get("name")
	op = normalOperation(op)
	if v, given := op.Get("interval"); !given || v == "" {
		op = op.Without("interval").With("interval", completeOperationInterval(name))
	}
	if v, _ := op.Get("on-fail"); v == "demote" {
		out = append(out, upgrade.EnsureSchema(doc, 3, 4)...)
	}
	ids := edit.NewIDs(doc)
	newOp, bad := operationElement(ids, doc, cib.ID(e), op)
	if bad != nil {
		return append(out, bad...)
	}
	operations := e.SelectElement("operations")
	if operations != nil {
		if same := checkDuplicateOperation(operations, newOp, strict && !force); same != nil {
			return append(out, same...)
		}
	} else {
		operations = cib.NewElement("operations")
		e.AddChild(operations)
	}
	if before != nil {
		operations.InsertChildAt(before.Index(), newOp)
	} else {
		operations.AddChild(newOp)
	}
	return out
}

func completeOperationInterval(name string) string {
	interval, _ := completeOperation(edit.Pairs{{Name: "name", Value: name}}).Get("interval")
	return interval
}

// operationElement builds an op element with the IDs and layout that "pcs resource op add" uses.
func operationElement(b *edit.IDs, doc *cib.Document, rscID string, op edit.Pairs) (*cib.Element, report.List) {
	name, _ := op.Get("name")
	interval, _ := op.Get("interval")
	id, given := op.Get("id")
	if given {
		if !b.Reserve(id) {
			return nil, report.Fatalf("id '%s' is already in use, please specify another one", id)
		}
	} else {
		id = b.Unique(fmt.Sprintf("%s-%s-interval-%s", rscID, name, interval))
	}
	e := cib.NewElement("op", "id", id)
	for _, p := range op.Without("id") {
		switch p.Name {
		case CheckLevelOption:
			set := cib.NewElement("instance_attributes", "id", b.Unique("params-"+id))
			set.AddChild(cib.NewElement("nvpair", "name", p.Name, "value", p.Value, "id", b.Unique(id+"-"+p.Name+"-"+p.Value)))
			e.AddChild(set)
		case option.FailureThreshold:
		case "role":
			e.CreateAttr("role", upgrade.RoleFor(doc, p.Value))
		default:
			e.CreateAttr(p.Name, p.Value)
		}
	}
	addFailureThreshold(b, e, op)
	return e, nil
}

// checkDuplicateOperation returns an error if an existing operation has the same name and interval as newOp. If strict
// is true, the same name, role and check level is also an error.
func checkDuplicateOperation(operations, newOp *cib.Element, strict bool) report.List {
	name := newOp.SelectAttrValue("name", "")
	interval := newOp.SelectAttrValue("interval", "")
	s, timed := edit.Seconds(interval)
	var sameInterval, sameName []string
	for _, op := range operations.SelectElements("op") {
		if op.SelectAttrValue("name", "") != name {
			continue
		}
		if old, ok := edit.Seconds(op.SelectAttrValue("interval", "")); ok && timed && old == s {
			sameInterval = append(sameInterval, operationLine(op))
		}
		if operationRole(op) == operationRole(newOp) && operationLevel(op) == operationLevel(newOp) {
			sameName = append(sameName, operationLine(op))
		}
	}
	if sameInterval != nil {
		return report.Fatalf("operation %s with interval %ds already specified for %s:\n%s", name, s, rscOf(operations), strings.Join(sameInterval, "\n"))
	}
	if strict && sameName != nil {
		return report.Fatalf("operation %s already specified for %s, use --force to override:\n%s", name, rscOf(operations), strings.Join(sameName, "\n"))
	}
	return nil
}

func rscOf(operations *cib.Element) string { return cib.ID(operations.Parent()) }

func operationRole(op *cib.Element) string {
	role := cib.CurrentRoleName(op.SelectAttrValue("role", "Started"))
	return strings.ToLower(role)
}

func operationLevel(op *cib.Element) string {
	level, _ := edit.NvsetValue(op, "instance_attributes", CheckLevelOption)
	return level
}

// operationLine formats an operation for use in a message.
func operationLine(op *cib.Element) string {
	pairs := syntax.AttributesExcept(op, "id", "name").Sorted()
	fields := []string{op.SelectAttrValue("name", "")}
	for _, p := range pairs {
		fields = append(fields, p.Name+"="+p.Value)
	}
	if level := operationLevel(op); level != "" {
		fields = append(fields, CheckLevelOption+"="+level)
	}
	return strings.Join(fields, " ") + " (" + cib.ID(op) + ")"
}

// DeleteOperation removes operations. A single argument is an operation ID. Otherwise, args holds a primitive ID and an
// operation name, optionally followed by all options of the operation.
func DeleteOperation(doc *cib.Document, args []string, stonith bool) report.List {
	if len(args) == 1 {
		return deleteOperationByID(doc, args[0], stonith)
	}
	e, out := onlyPrimitive(doc, args[0], stonith, "op delete")
	if out.Failed() {
		return out
	}
	found := 0
	for _, set := range e.SelectElements("operations") {
		for _, op := range set.SelectElements("op") {
			if operationIs(op, args[1], args[2:]) {
				set.RemoveChild(op)
				found++
			}
		}
	}
	if found == 0 {
		return report.Fatalf("Unable to find operation matching: %s", strings.Join(args[1:], " "))
	}
	return nil
}

func deleteOperationByID(doc *cib.Document, id string, stonith bool) report.List {
	if e := cib.FindResource(doc, id, "primitive"); e != nil && cib.IsFenceDevice(e) && !stonith {
		return NotForStonith("op delete")
	}
	e := cib.ByID(doc, id)
	if !cib.IsTag(e, "op") {
		return report.Fatalf("unable to find operation id: %s", id)
	}
	e.Parent().RemoveChild(e)
	return nil
}

// operationIs reports whether op has the given name and, unless options is empty, exactly the given options.
func operationIs(op *cib.Element, name string, options []string) bool {
	if op.SelectAttrValue("name", "") != name {
		return false
	}
	if len(options) == 0 {
		return true
	}
	var have []string
	for _, p := range syntax.AttributesExcept(op, "id", "name") {
		have = append(have, p.Name+"="+p.Value)
	}
	want := append([]string{}, options...)
	sort.Strings(have)
	sort.Strings(want)
	return strings.Join(have, "\x00") == strings.Join(want, "\x00")
}

// CheckFailcountFilter validates the operation and interval by which fail counts are filtered.
func CheckFailcountFilter(operation, interval string) report.List {
	var out report.List
	if interval == "" {
		return nil
	}
	if operation == "" {
		out = append(out, report.Stop("PREREQUISITE_OPTION_IS_MISSING", "If option 'interval' is specified, option 'operation' must be specified as well"))
	}
	return append(out, edit.CheckValues(edit.Pairs{{Name: "interval", Value: interval}}, report.Never, false, edit.TimeRule("interval"))...).MarkFatal()
}
