package subcommand

import (
	"io"
	"strings"

	"gpcs/internal/cli/console"
)

// Help prints the help of the subcommand of c.Cmd that is named by args.
func Help(c *console.Call, args []string) error {
	cmd, rest := Resolve(c.Cmd, args)
	body := func(w io.Writer, cmd *Command) { printHelp(w, cmd, omittedGroups(cmd)) }
	if isTopLevel(cmd) && len(rest) > 0 {
		printUsageAs(c.Stdout, cmd, UsageLine(cmd), body)
	} else {
		printBranch(c.Stdout, cmd, body)
	}
	return nil
}

// omittedGroups returns the groups above cmd that its line in usageForms does not name, each followed by a space. For
// "pcs quorum device add", the usage line is "pcs quorum <command>" as in pcs, and the result is "device ".
func omittedGroups(cmd *Command) string {
	path := strings.Fields(cmd.CommandPath())
	if len(path) < 4 || usageForms[path[1]] == "" {
		return ""
	}
	return strings.Join(path[2:len(path)-1], " ") + " "
}

// printBranch writes the usage of a command that was named without a subcommand.
func printBranch(w io.Writer, cmd *Command, body func(io.Writer, *Command)) {
	line := UsageLine(cmd)
	if name := strings.TrimSuffix(line, " ..."); name != line && cmd.HasSubCommands() {
		line = name + "..."
		if isTopLevel(cmd) {
			line = name + " [commands]..."
		}
	}
	printUsageAs(w, cmd, line, body)
}

// usageForms maps a top-level group to the argument syntax in its usage line, for groups in which all subcommands share
// that line.
var usageForms = map[string]string{
	"alert": "<command>", "booth": "<command>", "cib": "<command>", "client": "<command>", "dr": "<command>", "migrate": "<command>",
	"node": "<command>", "qdevice": "<command>", "quorum": "<command>", "tag": "<command>",
	"constraint": "[constraints]...",
}

func isTopLevel(cmd *Command) bool { return cmd.HasParent() && !cmd.Parent().HasParent() }

// UsageLine returns the first line of a command's usage, without "Usage: ".
func UsageLine(cmd *Command) string {
	if !cmd.HasParent() {
		return "pcs [-f file] [-h] [commands]..."
	}
	top := cmd
	for ; !isTopLevel(top); top = top.Parent() {
		if DescriptorOf(top).SharedUsage {
			return top.CommandPath() + "..."
		}
	}
	switch form := usageForms[top.Name()]; {
	case form != "":
		return top.CommandPath() + " " + form
	case cmd.HasSubCommands() || cmd.Hidden || DescriptorOf(cmd).Default:
		if !isTopLevel(cmd) && !cmd.HasSubCommands() {
			if cmd = cmd.Parent(); !isTopLevel(cmd) {
				return cmd.CommandPath() + "..."
			}
		}
		return cmd.CommandPath() + " ..."
	}
	return cmd.CommandPath() + "..."
}

// PrintUsage writes the short usage that follows a usage error.
func PrintUsage(w io.Writer, cmd *Command) { printUsageAs(w, cmd, UsageLine(cmd), PrintForms) }

// PrintUsageLine writes only the first line of the usage.
func PrintUsageLine(w io.Writer, cmd *Command) { printSyntax(w, "\nUsage: "+UsageLine(cmd)) }

func printUsageAs(w io.Writer, cmd *Command, line string, body func(io.Writer, *Command)) {
	printSyntax(w, "\nUsage: "+line)
	body(w, cmd)
}
