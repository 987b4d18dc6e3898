package constraint

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule/syntax"
)

// Commands returns the pcs commands that recreate the constraints. A command may span several lines joined by
// backslashes. warnings describes the constraints that no command can create.
func (c Constraints) Commands() (commands, warnings []string) {
	add := func(command, obstacle string) {
		if obstacle != "" {
			warnings = append(warnings, obstacle+" but not supported by this command. Command for creating the constraint is omitted.")
			return
		}
		commands = append(commands, command)
	}
	for _, s := range c.LocationSet {
		warnings = append(warnings, fmt.Sprintf("Location set constraint with id '%s' configured but it's not supported by this command."+
			" Command for creating the constraint is omitted.", s.Attributes.ID))
	}
	for _, l := range c.Location {
		if obstacle := l.obstacle(); obstacle != "" {
			add("", obstacle)
			continue
		}
		if len(l.Attributes.Rules) > 1 {
			warnings = append(warnings, fmt.Sprintf("Constraint '%s' contains more than one rule, which is no longer supported. "+
				"Instead, each rule will be put in a separate constraint.", l.Attributes.ID))
		}
		commands = append(commands, l.commands()...)
	}
	for _, l := range c.Colocation {
		add(l.command(), l.obstacle())
	}
	for _, s := range c.ColocationSet {
		a := s.Attributes
		add(setCommand("colocation", s.Sets, edit.Pairs{{Name: "id", Value: a.ID}}, edit.OptionalPair("score", a.Score)),
			firstNonEmpty(lifetimeObstacle(a.ID, a.Lifetime), optionObstacle("constraint", a.ID, edit.OptionalPair("influence", a.Influence)), setsObstacle(s.Sets)))
	}
	for _, o := range c.Order {
		add(o.command(), optionObstacle("constraint", o.Attributes.ID,
			append(edit.OptionalPair("first-instance", o.FirstInstance), edit.OptionalPair("then-instance", o.ThenInstance)...)))
	}
	for _, s := range c.OrderSet {
		a := s.Attributes
		add(setCommand("order", s.Sets, edit.Pairs{{Name: "id", Value: a.ID}}, a.pairs()),
			firstNonEmpty(optionObstacle("constraint", a.ID,
				append(givenBool("require-all", a.RequireAll), edit.OptionalPair("score", a.Score)...)), setsObstacle(s.Sets)))
	}
	for _, t := range c.Ticket {
		add(t.command(), "")
	}
	for _, s := range c.TicketSet {
		a := s.Attributes
		add(setCommand("ticket", s.Sets, edit.Pairs{{Name: "id", Value: a.ID}, {Name: "ticket", Value: a.Ticket}},
			edit.OptionalPair("loss-policy", a.LossPolicy)), setsObstacle(s.Sets))
	}
	return commands, warnings
}

// firstNonEmpty returns the first string that is not empty.
func firstNonEmpty(texts ...string) string {
	for _, t := range texts {
		if t != "" {
			return t
		}
	}
	return ""
}

func optionObstacle(what, id string, options edit.Pairs) string {
	if len(options) == 0 {
		return ""
	}
	return fmt.Sprintf("Option '%s' detected in %s '%s'", options[0].Name, what, id)
}

func lifetimeObstacle(id string, lifetime []syntax.Condition) string {
	if len(lifetime) == 0 {
		return ""
	}
	return fmt.Sprintf("Lifetime configuration detected in constraint '%s'", id)
}

func setsObstacle(sets []ResourceSet) string {
	for _, s := range sets {
		unknown := append(edit.OptionalPair("ordering", s.Ordering), edit.OptionalPair("score", s.Score)...)
		if o := optionObstacle("resource set", s.ID, append(unknown, edit.OptionalPair("kind", s.Kind)...)); o != "" {
			return o
		}
	}
	return ""
}

func (l Location) obstacle() string {
	a := l.Attributes
	switch {
	case l.Role != nil:
		return fmt.Sprintf("Resource role detected in constraint '%s'", a.ID)
	case slices.ContainsFunc(a.Rules, func(r syntax.Condition) bool { return !r.Expressible() }):
		return fmt.Sprintf("Rule value that needs quoting detected in constraint '%s'", a.ID)
	}
	return lifetimeObstacle(a.ID, a.Lifetime)
}

func (c Colocation) obstacle() string {
	options := append(edit.OptionalPair("influence", c.Attributes.Influence), edit.OptionalPair("node-attribute", c.NodeAttribute)...)
	options = append(append(options, edit.OptionalPair("rsc-instance", c.Instance)...), edit.OptionalPair("with-rsc-instance", c.WithInstance)...)
	return firstNonEmpty(lifetimeObstacle(c.Attributes.ID, c.Attributes.Lifetime), optionObstacle("constraint", c.Attributes.ID, options))
}

const commandStart = "pcs -- constraint "

// commandLines joins the non-empty parts of a command with shell line continuations.
func commandLines(parts ...string) string {
	kept := parts[:0]
	for _, p := range parts {
		if p != "" {
			kept = append(kept, p)
		}
	}
	return strings.Join(kept, " \\\n  ")
}

func joinPairs(lists ...edit.Pairs) string {
	var args []string
	for _, l := range lists {
		args = append(args, edit.ShellPairs(l)...)
	}
	return strings.Join(args, " ")
}

// target returns the resource or pattern of a location constraint as a quoted command argument.
func (l Location) target() string {
	if l.Resource != nil {
		return edit.ShellQuote("resource%" + *l.Resource)
	}
	return edit.ShellQuote("regexp%" + deref(l.Pattern))
}

// commands returns the pcs commands that recreate the constraint: one per rule, or a single one if it has no rules.
func (l Location) commands() (commands []string) {
	a := l.Attributes
	discovery := joinPairs(edit.OptionalPair("resource-discovery", a.Discovery))
	if len(a.Rules) == 0 {
		args := []string{"location add", edit.ShellQuote(a.ID), l.target(), edit.ShellQuote(deref(a.Node))}
		if a.Score != nil {
			args = append(args, edit.ShellQuote("score="+*a.Score))
		}
		return []string{commandLines(commandStart+strings.Join(args, " "), discovery)}
	}
	for i, r := range a.Rules {
		ids := edit.Pairs{{Name: "id", Value: r.ID}}
		if i == 0 {
			ids = ids.With("constraint-id", a.ID)
		}
		options := joinPairs(ids, edit.OptionalPair("resource-discovery", a.Discovery), r.Options.Without(syntax.RuleNameBoolean).Sorted())
		commands = append(commands, commandLines(commandStart+"location "+l.target()+" rule", options, edit.ShellQuote(r.Text)))
	}
	return commands
}

func deref(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func withPrefix(prefix *string, id string) string {
	if prefix == nil {
		return edit.ShellQuote(id)
	}
	return edit.ShellQuote(*prefix) + " " + edit.ShellQuote(id)
}

func (c Colocation) command() string {
	a := c.Attributes
	return commandLines(commandStart+"colocation add "+withPrefix(c.Role, c.Resource)+" with "+withPrefix(c.WithRole, c.With),
		joinPairs(edit.Pairs{{Name: "id", Value: a.ID}}, edit.OptionalPair("score", a.Score)))
}

func (o Order) command() string {
	return commandLines(commandStart+"order "+withPrefix(o.FirstAction, o.First)+" then "+withPrefix(o.ThenAction, o.Then),
		joinPairs(edit.Pairs{{Name: "id", Value: o.Attributes.ID}}, o.Attributes.pairs()))
}

func (t Ticket) command() string {
	a := t.Attributes
	return commandLines(commandStart+"ticket add "+edit.ShellQuote(a.Ticket)+" "+withPrefix(t.Role, t.Resource),
		joinPairs(edit.Pairs{{Name: "id", Value: a.ID}}, edit.OptionalPair("loss-policy", a.LossPolicy)))
}

func setCommand(kind string, sets []ResourceSet, options ...edit.Pairs) string {
	parts := []string{commandStart + kind}
	for _, s := range sets {
		args := []string{"set"}
		for _, r := range s.Resources {
			args = append(args, edit.ShellQuote(r))
		}
		parts = append(parts, strings.Join(append(args, edit.ShellPairs(s.pairs())...), " "))
	}
	return commandLines(append(parts, "setoptions "+joinPairs(options...))...)
}
