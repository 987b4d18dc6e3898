package subcommand

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/wrap"
	"gpcs/internal/cli/console"
)

// helpWidth is the column at which help text is wrapped, unless the terminal is narrower.
const helpWidth = 80

// PrintForms writes the syntax and the summary of a command and of its subcommands. For the root command, it also
// says where to begin.
func PrintForms(w io.Writer, cmd *Command) {
	var guides []Guide
	if !cmd.HasParent() {
		guides = Guides(cmd)
	}
	printForms(w, cmd, "", guides)
}

// printForms is like PrintForms, but writes prefix before the command's own syntax, and guides before the subcommands.
func printForms(w io.Writer, cmd *Command, prefix string, guides []Guide) {
	d := DescriptorOf(cmd)
	if nodeOf(cmd).isGroup {
		printWrapped(w, 0, d.Summary+" "+d.Details)
	} else {
		printSyntax(w, "    "+prefix+cmd.Use)
		printWrapped(w, 8, d.Summary)
		printWrapped(w, 8, d.Details)
	}
	printGuides(w, guides)
	printCommands(w, cmd)
}

// PrintHelp writes the complete help of one command.
func PrintHelp(w io.Writer, cmd *Command) { printHelp(w, cmd, "") }

func printHelp(w io.Writer, cmd *Command, prefix string) {
	printForms(w, cmd, prefix, Guides(cmd))
	if options := DocumentedOptions(cmd); len(options) > 0 {
		fmt.Fprint(w, "\nOptions:\n")
		for _, o := range options {
			printSyntax(w, "    "+o.Synopsis())
			printWrapped(w, 8, o.Help)
		}
	}
	if examples := Examples(cmd); len(examples) > 0 {
		fmt.Fprintf(w, "\nExamples:\n    %s\n", strings.Join(examples, "\n    "))
	}
	if HasHandler(cmd) {
		fmt.Fprintln(w)
		printWrapped(w, 0, Requirements(cmd))
	}
}

// DocumentedOptions returns the options that a command's help describes. The
// global options are described once, with the root command.
func DocumentedOptions(cmd *Command) opt.List {
	if !cmd.HasParent() {
		return slices.Concat(opt.Global, Options(cmd))
	}
	return Options(cmd)
}

// Examples returns the examples of a command as complete command lines.
func Examples(cmd *Command) []string {
	name := strings.NewReplacer("[", "", "]", "").Replace(cmd.CommandPath())
	var lines []string
	for _, args := range DescriptorOf(cmd).Examples {
		lines = append(lines, strings.TrimSpace(name+" "+args))
	}
	return lines
}

// Requirements returns the help text that states which permission a command needs and whether it can be previewed.
func Requirements(cmd *Command) string {
	d := DescriptorOf(cmd)
	text := "Requires the '" + string(d.Permission) + "' permission."
	switch d.Permission {
	case auth.None:
		text = "Requires no permission."
	case auth.Grant:
		if d.Plan&command.PlanCIB != 0 {
			text = "Requires the 'write' and 'grant' permissions."
		}
	case auth.Super:
		text = "Requires root."
	}
	if d.WrapsCommand {
		text += " The nested command may require further permissions."
	}
	if d.Plan != 0 && d.Permission != auth.Read && d.Permission != auth.None {
		text += " Use 'pcs plan' for a dry run."
	}
	return text
}

// printSyntax writes a line of command syntax. On a terminal, it breaks the line if it is too long.
func printSyntax(w io.Writer, line string) { fmt.Fprintln(w, wrap.Syntax(line, console.Columns(w))) }

// printWrapped writes text with an indent. It keeps line breaks and wraps long lines.
func printWrapped(w io.Writer, indent int, text string) {
	split := strings.Fields
	if console.Columns(w) > 0 {
		split = wrap.Fields
	}
	for paragraph := range strings.Lines(text) {
		printParagraph(w, strings.Repeat(" ", indent), indent, split(paragraph))
	}
}
