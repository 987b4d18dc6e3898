package resource

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// This file validates the parameters of the agents that ship with gpcs, with the parsers that they use at run time. No
// agent has to run for that.

// CheckBuiltinParameters validates the parameters of a primitive that was written directly into a CIB.
func CheckBuiltinParameters(read *option.Reader, e *cib.Element, force bool) report.List {
	p := readParameters(read, e)
	out := parameterErrors(cib.ID(e), p.problems(), force, false)
	// The commands run validate-all of IPaddr2, and only warn of its result, as pcs does.
	if builtin.Has(p.agent.Standard, p.agent.Provider, p.agent.Type) && !p.isPartial() {
		if a, err := builtin.ParseAddress(p.always); err != nil && a.NeedsAgent == "" && !errors.Is(err, builtin.ErrNoIP) {
			out = append(out, report.NewWarning("AGENT_SELF_VALIDATION_RESULT",
				fmt.Sprintf("Resource '%s' will not start: %v", cib.ID(e), err)))
		}
	}
	return out
}

// checkNewParameters validates the parameters of a new primitive.
func checkNewParameters(r New) report.List {
	p := parameters{agent: r.Agent.Name, always: map[string]string{}}.with(r.Attributes)
	return parameterErrors(r.ID, p.problems(), r.Allow.InvalidAttributes, (r.InFile || !r.Starts()) && !hasTwoTargets(r.Attributes))
}

// checkChangedParameters validates a change to the parameters of the primitive e. It accepts the problems that e has
// already, so that they can be fixed one at a time.
func checkChangedParameters(doc *cib.Document, e *cib.Element, change Change) report.List {
	before := readParameters(option.NewReader(doc), e)
	known := before.problems()
	added := slices.DeleteFunc(before.with(change.Attributes).problems(), func(err error) bool { return hasProblem(known, err) })
	return parameterErrors(cib.ID(e), added, change.Force, (change.IsDraft || isDormant(doc, e)) && !hasTwoTargets(change.Attributes))
}

// isDormant reports whether the primitive e is disabled or unmanaged, so that the cluster does not start it with changed
// parameters yet.
func isDormant(doc *cib.Document, e *cib.Element) bool {
	read := option.NewReader(doc)
	var meta option.Values
	for ; cib.IsResource(e); e = e.Parent() {
		read.Add(&meta, e, cib.MetaAttributes, read.At(0))
	}
	return strings.EqualFold(meta.Get("target-role"), "Stopped") || !meta.Flag("is-managed") || meta.Flag("maintenance") ||
		option.Read(doc, 0).Flag("maintenance-mode")
}

// CheckTargets lists the parameters of a check of which exactly one must be set.
var CheckTargets = []string{"url", "tcp", "command"}

// hasTwoTargets reports whether the arguments of one command give a check more than one target.
func hasTwoTargets(args edit.Pairs) bool {
	targets := 0
	for _, name := range CheckTargets {
		if text, _ := args.Get(name); text != "" {
			targets++
		}
	}
	return targets > 1
}

func hasProblem(list []error, err error) bool {
	return slices.ContainsFunc(list, func(other error) bool { return other.Error() == err.Error() })
}

// parameterErrors converts problems to reports. isDraft is true if a later command can still add or remove the target of
// a check before the check starts. The wrong number of targets is then only a warning.
func parameterErrors(id string, problems []error, force, isDraft bool) (out report.List) {
	for _, err := range problems {
		isWarning := force || errors.Is(err, builtin.ErrOnlyLogging) || isDraft && errors.Is(err, builtin.ErrCheckTarget)
		out = append(out, report.NewOverridable("INVALID_OPTION_VALUE", fmt.Sprintf("Resource '%s': %v", id, err), report.Force, isWarning))
	}
	return out
}

// parameters holds the instance attributes of a primitive.
type parameters struct {
	agent metadata.Name
	// always holds the values that do not depend on a rule.
	always map[string]string
	// conditional holds the values of each set that has a rule.
	conditional []edit.Pairs
}

// readParameters returns the parameters of a primitive, including those from its template and its parents.
func readParameters(read *option.Reader, e *cib.Element) parameters {
	merged, _ := read.Primitive(e)
	p := parameters{agent: AgentName(merged)}
	var always option.Values
	for owner, parent := merged, e.Parent(); cib.IsResource(owner); owner, parent = parent, parent.Parent() {
		read.Add(&always, owner, cib.InstanceAttributes, read.At(0))
		for _, set := range read.Sets(owner, cib.InstanceAttributes) {
			if set.SelectElement("rule") != nil {
				p.conditional = append(p.conditional, edit.NvsetPairs(set))
			}
		}
	}
	p.always = always.Map()
	return p
}

// with returns p with other unconditional values. All parsers treat an empty value as a missing one.
func (p parameters) with(change edit.Pairs) parameters {
	p.always = maps.Clone(p.always)
	for _, pair := range change {
		if p.always[pair.Name] = pair.Value; pair.Value == "#default" { // the agent does not receive such a value
			delete(p.always, pair.Name)
		}
	}
	return p
}

// isPartial reports whether some values are known only to the node that runs the agent.
func (p parameters) isPartial() bool {
	return p.conditional != nil || slices.Contains(slices.Collect(maps.Values(p.always)), SecretValue)
}

// problems describes the invalid values, whether or not a rule applies.
func (p parameters) problems() (list []error) {
	for _, set := range slices.Concat([]edit.Pairs{nil}, p.conditional) {
		values := p.with(set).always
		maps.DeleteFunc(values, func(_, text string) bool { return text == SecretValue })
		for _, err := range parseParameters(p.agent, values) {
			if !hasProblem(list, err) && !(p.isPartial() && errors.Is(err, builtin.ErrCheckTarget)) {
				list = append(list, err)
			}
		}
	}
	return list
}

// parseParameters returns the errors from the parser of an agent that gpcs defines, or of a built-in fence agent.
func parseParameters(agent metadata.Name, values map[string]string) []error {
	switch {
	case agent == CheckName:
		return builtin.CheckErrors(values)
	case agent.IsStonith():
		return builtin.FenceErrors(agent.Type, values)
	case trait.Agent(agent) != trait.PostgreSQL:
		return nil
	}
	// ParseParams stops at some errors, so it gets one value at a time.
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(values)) {
		one := map[string]string{name: values[name]}
		if _, err := postgresql.ParseParams(func(name string) string { return one[name] }); err != nil {
			problems = append(problems, err)
		}
	}
	return problems
}
