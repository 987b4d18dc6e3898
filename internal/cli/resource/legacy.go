package resource

import (
	"slices"
	"strings"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// OldForms returns the translations of the resource syntax that pcs 0.9 to 0.11 accepted and pcs 0.12 rejects.
func OldForms() []subcommand.OldForm {
	return []subcommand.OldForm{
		subcommand.OldShow("resource"),
		{Prefix: "resource defaults", Rewrite: oldDefaults("resource", "defaults")},
		{Prefix: "resource op defaults", Rewrite: oldDefaults("resource", "op", "defaults")},
		{Prefix: "resource master", Rewrite: oldMaster},
		{Prefix: "resource create", Rewrite: oldCreate},
		{Prefix: "resource update", Rewrite: oldUpdate},
		subcommand.OldRoles("resource op add"),
		subcommand.Renamed("resource add_operation", "resource", "op", "add"),
		subcommand.Renamed("resource remove_operation", "resource", "op", "remove"),
		subcommand.Renamed("resource start", "resource", "enable"),
		subcommand.Renamed("resource stop", "resource", "disable"),
		{Prefix: "resource rsc defaults", Rewrite: oldRscDefaults},
		{Prefix: "resource failcount show", Rewrite: oldFailcount("resource", "failcount", "show")},
		{Prefix: "resource failcount reset", Rewrite: oldFailcount("resource", "cleanup")},
		{Prefix: "resource cleanup", Rewrite: oldNode("resource", "cleanup")},
		{Prefix: "resource refresh", Rewrite: oldNode("resource", "refresh")},
		{Prefix: "resource move", Rewrite: oldMove},
		{Prefix: "resource move-with-constraint", Rewrite: masterOption("resource", "move-with-constraint")},
		{Prefix: "resource ban", Rewrite: masterOption("resource", "ban")},
		{Prefix: "resource clear", Rewrite: masterOption("resource", "clear")},
		subcommand.OldFull("resource"),
	}
}

// oldRscDefaults translates "resource rsc defaults", which both showed and set the resource defaults.
func oldRscDefaults(w *console.CommandLine, rest []string) []string {
	if translated := oldDefaults("resource", "defaults")(w, rest); translated != nil {
		return translated
	}
	return append([]string{"resource", "defaults"}, rest...)
}

// oldDefaults returns a translation that inserts "update" if name=value pairs directly follow "defaults".
func oldDefaults(args ...string) func(*console.CommandLine, []string) []string {
	return func(_ *console.CommandLine, rest []string) []string {
		if len(rest) == 0 || !strings.Contains(rest[0], "=") {
			return nil
		}
		return append(append(slices.Clone(args), "update"), rest...)
	}
}

// oldMaster translates "resource master" to "resource promotable". The old command took the clone ID before the
// resource ID.
func oldMaster(_ *console.CommandLine, rest []string) []string {
	if len(rest) > 1 && !strings.Contains(rest[1], "=") {
		rest[0], rest[1] = rest[1], rest[0]
	}
	return append([]string{"resource", "promotable"}, rest...)
}

// oldCreate translates --master and the keyword "master" of "resource create" to "promotable". It also updates the role
// names in operations.
func oldCreate(w *console.CommandLine, rest []string) []string {
	form := resourcecmd.CreateForm((&console.Call{CommandLine: w}).Input())
	at := indexOfMaster(form, rest)
	old := true
	switch {
	case at > 1:
		rest = append(rest[:at:at], movePromotableLast(rest[at+1:], 0)...)
	case w.Has("--master"):
		if at = w.Positions["--master"] - 2; at < 2 {
			at = len(rest) // the option preceded the resource ID or the agent
		}
		rest = movePromotableLast(rest, at)
		delete(w.Values, "--master")
	default:
		old = false
	}
	if !renameOpRoles(form, rest, 2) && !old {
		return nil
	}
	return append([]string{"resource", "create"}, rest...)
}

// indexOfMaster returns the index of the keyword "master" in rest, or -1. Directly after a keyword that takes an ID,
// "master" is that ID and not a keyword.
func indexOfMaster(form grammar.Form, rest []string) int {
	if len(rest) < 3 {
		return -1
	}
	for i, keyword := range form.Follows(rest[2:]) {
		if rest[i+2] == "master" && (keyword == "" || keyword == "op" || keyword == "meta" || rest[i+1] != keyword) {
			return i + 2
		}
	}
	return -1
}

// oldUpdate translates the role names Master and Slave in the operations of "resource update".
func oldUpdate(_ *console.CommandLine, rest []string) []string {
	if !renameOpRoles(resourcecmd.UpdateForm(), rest, 1) {
		return nil
	}
	return append([]string{"resource", "update"}, rest...)
}

// renameOpRoles updates the role names in args[from:] and reports whether it changed any. It changes only operation
// options, because elsewhere role=... can be an agent parameter.
func renameOpRoles(form grammar.Form, args []string, from int) bool {
	old := false
	args = args[min(from, len(args)):]
	for i, keyword := range form.Follows(args) {
		if keyword == "op" && subcommand.RenameRoles(args[i:i+1]) {
			old = true
		}
	}
	return old
}

// movePromotableLast moves the options of a promotable clone to the end, after the keyword "promotable". These are the
// arguments from rest[at] up to the next "op", and all meta options. With --master, meta options in any position
// applied to the clone. The keyword "master" is treated in the same way.
func movePromotableLast(rest []string, at int) []string {
	var own, clone []string
	ofClone := false
	for i, arg := range rest {
		ofClone = ofClone || i == at
		switch {
		case arg == "meta":
			ofClone = true
		case arg == "op":
			ofClone = false
			own = append(own, arg)
		case ofClone:
			clone = append(clone, arg)
		default:
			own = append(own, arg)
		}
	}
	return append(append(own, "promotable"), clone...)
}

// oldMove translates the old "resource move", which left a constraint behind, accepted a lifetime and worked on a file.
// Such uses become "move-with-constraint". It also drops --autodelete, which is now the behaviour of "move".
func oldMove(w *console.CommandLine, rest []string) []string {
	subcommandName := "move"
	isLifetime := func(arg string) bool { return strings.HasPrefix(arg, "lifetime=") }
	if slices.ContainsFunc(rest, isLifetime) || w.Has("-f") && len(rest) > 1 {
		subcommandName = "move-with-constraint"
	}
	autodelete := w.Has("--autodelete")
	delete(w.Values, "--autodelete")
	if translated := masterOption("resource", subcommandName)(w, rest); translated != nil {
		return translated
	}
	if subcommandName == "move" && !autodelete {
		return nil
	}
	return append([]string{"resource", subcommandName}, rest...)
}

// masterOption returns a translation that replaces --master with --promoted.
func masterOption(args ...string) func(*console.CommandLine, []string) []string {
	return func(w *console.CommandLine, rest []string) []string {
		if !w.Has("--master") {
			return nil
		}
		w.Values["--promoted"] = w.Values["--master"]
		delete(w.Values, "--master")
		return append(slices.Clone(args), rest...)
	}
}

// oldFailcount returns a translation that converts positional node, operation and interval arguments to name=value
// pairs.
func oldFailcount(args ...string) func(*console.CommandLine, []string) []string {
	return func(_ *console.CommandLine, rest []string) []string {
		names := []string{"", "node=", "operation=", "interval="}
		old := args[1] == "cleanup" // "failcount reset" is always translated to "cleanup"
		for i, arg := range rest {
			if i > 0 && i < len(names) && !strings.Contains(arg, "=") {
				rest[i], old = names[i]+arg, true
			}
		}
		if !old {
			return nil
		}
		return append(slices.Clone(args), rest...)
	}
}

// oldNode returns a translation that replaces the option --node with the argument node=NODE.
func oldNode(args ...string) func(*console.CommandLine, []string) []string {
	return func(w *console.CommandLine, rest []string) []string {
		node, old := w.Value("--node")
		if !old {
			return nil
		}
		delete(w.Values, "--node")
		return append(append(slices.Clone(args), rest...), "node="+node)
	}
}
