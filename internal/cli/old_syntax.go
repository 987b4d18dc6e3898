package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/shell"
	"gpcs/internal/base/getopt"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/constraint"
	resourcecli "gpcs/internal/cli/resource"
	"gpcs/internal/cli/stonith"
	"gpcs/internal/cli/subcommand"
)

// oldForms returns the command forms that pcs 0.9 to 0.11 accepted and pcs 0.12 rejects.
func oldForms() []subcommand.OldForm {
	return slices.Concat([]subcommand.OldForm{
		{Prefix: "cluster auth", Rewrite: oldAuth},
		{Prefix: "cluster verify", Rewrite: oldVerify},
		subcommand.Renamed("cluster quorum", "quorum"),
		subcommand.Renamed("cluster standby", "node", "standby"),
		subcommand.Renamed("cluster unstandby", "node", "unstandby"),
		subcommand.Renamed("cluster remote-node add", "cluster", "node", "add-guest"),
		subcommand.Renamed("cluster remote-node remove", "cluster", "node", "remove-guest"),
		subcommand.Renamed("cluster push cib", "cluster", "cib-push"),
		{Prefix: "cluster node add", Rewrite: oldNodeAdd},
		{Prefix: "property set", Rewrite: oldNodeProperty(true)},
		{Prefix: "property unset", Rewrite: oldNodeProperty(false)},
		subcommand.Renamed("status groups", "resource", "group", "list"),
		subcommand.Renamed("pcsd clear-auth", "pcsd", "deauth"),
		{Prefix: "alert recipient add", Rewrite: oldRecipient},
	}, resourcecli.OldForms(), stonith.OldForms(), constraint.OldForms())
}

// rewriteOldOptions rewrites options that current pcs no longer has. It runs before parsing, which would reject them.
// note describes the deprecated syntax. If there are no such options, it returns argv unchanged and an empty note.
func rewriteOldOptions(options opt.List, argv []string) (rewritten []string, note string) {
	if rewritten = oldSetup(options, argv); rewritten != nil {
		return rewritten, "'pcs cluster setup' uses the syntax of an older pcs"
	}
	if rewritten = rewriteSBDOptions(argv); rewritten != nil {
		return rewritten, "--device and --watchdog have been replaced by device= and watchdog="
	}
	for _, o := range []struct{ New, option, rewritten string }{
		{"resource create", "--clone", "clone"}, {"cluster verify", "-V", "--full"}, {"resource show", "--groups", ""},
	} {
		at := slices.Index(argv, o.option)
		group, sub, _ := strings.Cut(o.New, " ")
		i := slices.Index(argv, group)
		if at < 0 || i < 0 || i+1 >= len(argv) || argv[i+1] != sub {
			continue
		}
		rewritten = slices.Clone(argv)
		switch {
		case o.rewritten == "":
			rewritten = slices.Replace(slices.Delete(rewritten, at, at+1), i, i+2, "resource", "group", "list")
		case o.rewritten == "clone" && at < i+4: // the keyword must follow the resource ID and the agent
			rewritten = append(slices.Delete(rewritten, at, at+1), o.rewritten)
		default:
			rewritten[at] = o.rewritten
		}
		return rewritten, fmt.Sprintf("'pcs %s %s' uses the syntax of an older pcs", o.New, o.option)
	}
	return argv, ""
}

// modernize rewrites a command in the syntax of an older pcs, and adds a deprecation warning with the modern form to
// w.Notes. note is the description from rewriteOldOptions, or "" if no option was rewritten.
func modernize(options opt.List, w *console.CommandLine, note string) {
	for _, f := range oldForms() {
		head := strings.Fields(f.Prefix)
		if len(w.Args) < len(head) || !slices.Equal(w.Args[:len(head)], head) {
			continue
		}
		rewritten := f.Rewrite(w, slices.Clone(w.Args[len(head):]))
		if rewritten == nil {
			continue
		}
		if w.Args = rewritten; note == "" {
			note = fmt.Sprintf("'pcs %s' uses the syntax of an older pcs", f.Prefix)
		}
		break
	}
	if note != "" {
		w.Notes = append(w.Notes, note+", the modern form is: pcs "+shell.Join(append(slices.Clone(w.Args), displayOptions(options, w)...)))
	}
}

// displayOptions returns the given options for display, without the password.
func displayOptions(options opt.List, w *console.CommandLine) []string {
	var list []string
	for _, o := range w.Given() {
		option, _ := options.Find(o)
		switch v, _ := w.Value(o); {
		case v == "" || o == "-p":
			list = append(list, o)
		case option.Kind == getopt.OptionalValue:
			list = append(list, o+"="+v)
		default:
			list = append(list, o, v)
		}
	}
	return list
}

// oldAuth rewrites "cluster auth <node>..." to "host auth <node>...". The current "cluster auth" takes no arguments and
// applies to the cluster's nodes. The option --force is dropped, because new tokens are always issued. The option
// --local keeps the tokens on this node.
func oldAuth(w *console.CommandLine, rest []string) []string {
	w.KeepTokensLocal = w.Has("--local")
	delete(w.Values, "--force")
	delete(w.Values, "--local")
	if len(rest) == 0 {
		return nil
	}
	return append([]string{"host", "auth"}, rest...)
}

// oldRecipient rewrites "alert recipient add" if the recipient is given without "value=".
func oldRecipient(_ *console.CommandLine, rest []string) []string {
	if len(rest) < 2 || strings.Contains(rest[1], "=") {
		return nil
	}
	rest[1] = "value=" + rest[1]
	return append([]string{"alert", "recipient", "add"}, rest...)
}

// oldNodeAdd rewrites "cluster node add" if the node's addresses are given as one comma-separated argument.
func oldNodeAdd(_ *console.CommandLine, rest []string) []string {
	if len(rest) == 0 || !strings.Contains(rest[0], ",") {
		return nil
	}
	addresses := strings.Split(rest[0], ",")
	rewritten := []string{"cluster", "node", "add", addresses[0]}
	for _, a := range addresses {
		rewritten = append(rewritten, "addr="+a)
	}
	return append(rewritten, rest[1:]...)
}

// oldVerify rewrites "cluster verify <file>" to use -f.
func oldVerify(w *console.CommandLine, rest []string) []string {
	if len(rest) != 1 || w.Has("-f") {
		return nil
	}
	w.Values["-f"] = rest
	return []string{"cluster", "verify"}
}

// oldNodeProperty returns a function that rewrites "property set --node" or, if set is false, "property unset --node"
// to "node attribute".
func oldNodeProperty(set bool) func(*console.CommandLine, []string) []string {
	return func(w *console.CommandLine, rest []string) []string {
		node, old := w.Value("--node")
		if !old || len(rest) == 0 {
			return nil
		}
		delete(w.Values, "--node")
		rewritten := []string{"node", "attribute", node}
		for _, arg := range rest {
			if !set {
				arg += "="
			}
			rewritten = append(rewritten, arg)
		}
		return rewritten
	}
}

// creatingSubcommands lists the subcommands of "resource" whose arguments may name resources that do not exist yet.
var creatingSubcommands = []string{"create", "clone", "promotable", "group", "bundle"}

// resolveLegacyCloneNames replaces the names that pcs 0.9 gave to promotable clones, such as "db-master", with the
// clones' actual IDs. It applies only to commands that name existing resources. c must have the command line of parsed.
func resolveLegacyCloneNames(ctx context.Context, c *console.Call, parsed *parsedCommand) {
	isOld := func(w string) bool { return strings.HasSuffix(w, "-master") }
	if len(c.Args) < 3 || !slices.Contains([]string{"resource", "constraint", "tag", "acl"}, c.Args[0]) ||
		c.Args[0] == "resource" && slices.Contains(creatingSubcommands, c.Args[1]) || !slices.ContainsFunc(c.Args[2:], isOld) {
		return
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return // the command will report the error
	}
	for i, arg := range c.Args {
		if i < 2 || isNonResourceName(c.Args, i) {
			continue
		}
		if id, ok := resource.ResolveMasterName(doc, arg); ok {
			c.Args[i] = id
			c.Notes = append(c.Notes, console.FormerName(arg, id))
		}
	}
	*parsed = *findCommand(parsed.cmd.Root(), c.CommandLine) // parsed.args is a copy of the old names
}

// isNonResourceName reports whether args[i] is the name of a tag, a role, a ticket or a new constraint. Such a name may
// end in "-master" and must not be rewritten.
func isNonResourceName(args []string, i int) bool {
	switch args[0] {
	case "tag":
		return i == 2
	case "acl":
		return args[i-1] != "id"
	}
	return i == 3 && args[0] == "constraint" && (args[1] == "ticket" && args[2] != "set" || args[1] == "location" && args[2] == "add")
}
