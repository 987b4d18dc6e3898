package constraint

import (
	"slices"
	"strings"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// OldForms returns the translations of the constraint syntax that pcs 0.9 to 0.11 accepted and pcs 0.12 rejects.
func OldForms() []subcommand.OldForm {
	return []subcommand.OldForm{
		{Prefix: "constraint colocation add", Rewrite: oldColocation},
		subcommand.Renamed("constraint rm", "constraint", "remove"),
		subcommand.Renamed("constraint location rm", "constraint", "remove"),
		subcommand.Renamed("constraint order rm", "constraint", "order", "remove"),
		subcommand.Renamed("constraint colocation rm", "constraint", "colocation", "remove"),
		subcommand.Renamed("constraint location list", "constraint", "location", "config"),
		subcommand.Renamed("constraint order list", "constraint", "order", "config"),
		subcommand.Renamed("constraint colocation list", "constraint", "colocation", "config"),
		subcommand.Renamed("constraint ticket list", "constraint", "ticket", "config"),
		{Prefix: "constraint location", Rewrite: oldRuleRole},
		{Prefix: "constraint order", Rewrite: oldOrder},
		subcommand.OldRoles("constraint order set"),
		subcommand.OldRoles("constraint colocation set"),
		subcommand.OldRoles("constraint ticket set"),
		{Prefix: "constraint ticket add", Rewrite: oldTicket},
	}
}

// oldRuleRole translates the role names Master and Slave in a location rule.
func oldRuleRole(_ *console.CommandLine, rest []string) []string {
	if !slices.Contains(rest, "rule") || !subcommand.RenameRoles(rest) {
		return nil
	}
	return append([]string{"constraint", "location"}, rest...)
}

// oldOrder removes a score that follows the second resource. Earlier pcs versions accepted and ignored it, and the
// Puppet module corosync passes it.
func oldOrder(_ *console.CommandLine, rest []string) []string {
	then := slices.Index(rest, "then")
	if then < 0 {
		return nil
	}
	at := then + 2
	if then+1 < len(rest) && slices.Contains(constraint.OrderActions, rest[then+1]) {
		at++
	}
	if at >= len(rest) || !grammar.IsScore(rest[at]) {
		return nil
	}
	return append([]string{"constraint", "order"}, slices.Delete(rest, at, at+1)...)
}

// oldTicket translates the role name Master or Slave before the resource of a ticket constraint.
func oldTicket(_ *console.CommandLine, rest []string) []string {
	if len(rest) < 3 || cib.CurrentRoleName(rest[1]) == rest[1] || strings.Contains(rest[2], "=") {
		return nil
	}
	rest[1] = cib.CurrentRoleName(rest[1])
	return append([]string{"constraint", "ticket", "add"}, rest...)
}

// oldColocation translates the role names Master and Slave in a colocation constraint. If "with" is missing, the parser
// translates them instead.
func oldColocation(_ *console.CommandLine, rest []string) []string {
	if !slices.Contains(rest, "with") {
		return nil
	}
	old := false
	for i, arg := range rest {
		role := cib.CurrentRoleName(arg)
		// A role precedes its resource, so it is either the first argument or follows "with".
		if role != arg && i+1 < len(rest) && (i == 0 || rest[i-1] == "with") && rest[i+1] != "with" &&
			!strings.Contains(rest[i+1], "=") && !grammar.IsScore(rest[i+1]) {
			rest[i], old = role, true
		}
	}
	if !old {
		return nil
	}
	return append([]string{"constraint", "colocation", "add"}, rest...)
}
