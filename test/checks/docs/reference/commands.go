package reference

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools"
)

// visibleSubcommands returns the subcommands that are listed in the help text. If a subcommand has an alias,
// only the first name is returned.
func visibleSubcommands(cmd *subcommand.Command) (list []*subcommand.Command) {
	seen := map[string]bool{}
	for _, sub := range cmd.Commands() {
		if !sub.Hidden && !seen[subcommand.DescriptorOf(sub).Synonym] {
			seen[sub.Name()], list = true, append(list, sub)
		}
	}
	return list
}

func commandPageName(group *subcommand.Command) string { return "pcs-" + group.Name() + ".md" }

func commandIndex() string {
	var rows [][]string
	for _, group := range visibleSubcommands(cli.Commands()) {
		link := fmt.Sprintf("[%s](%s)", group.Name(), commandPageName(group))
		rows = append(rows, []string{link, sentence(subcommand.DescriptorOf(group).Summary)})
	}
	return table([]string{"Command", "Purpose"}, rows)
}

func globalOptions() string { return optionTable(cli.Commands()) }

func optionTable(cmd *subcommand.Command) string {
	var rows [][]string
	for _, o := range subcommand.DocumentedOptions(cmd) {
		rows = append(rows, []string{code(o.Synopsis()), sentence(o.Help)})
	}
	return table([]string{"Option", "Effect"}, rows)
}

// commandPages returns one page for each top-level command.
func commandPages() map[string]string {
	pages := map[string]string{}
	for _, group := range visibleSubcommands(cli.Commands()) {
		var page strings.Builder
		writeCommand(&page, "#", group)
		page.WriteString("See also the [other commands and the global options](commands.md).\n")
		pages[commandPageName(group)] = page.String()
	}
	return pages
}

// writeCommand writes the sections of a command and of its subcommands.
func writeCommand(w io.Writer, heading string, cmd *subcommand.Command) {
	d := subcommand.DescriptorOf(cmd)
	fmt.Fprintf(w, "%s %s\n\n%s\n\n", heading, strings.NewReplacer("[", "", "]", "").Replace(cmd.CommandPath()), sentence(d.Summary))
	examples := subcommand.Examples(cmd)
	if len(examples) > 0 {
		fmt.Fprintf(w, "```text\n%s %s\n```\n\n", cmd.Parent().CommandPath(), cmd.Use)
	}
	for paragraph := range strings.Lines(d.Details) {
		if text := strings.TrimSpace(paragraph); text != "" {
			fmt.Fprintf(w, "%s\n\n", markup.Replace(text))
		}
	}
	if d.Synonym != "" {
		fmt.Fprintf(w, "Synonym: %s.\n\n", code(d.Synonym))
	}
	if len(examples) > 0 {
		if len(subcommand.Options(cmd)) > 0 {
			fmt.Fprintf(w, "%s\n\n", optionTable(cmd))
		}
		fmt.Fprintf(w, "%s For example:\n\n```text\n%s\n```\n\n", subcommand.Requirements(cmd), strings.Join(examples, "\n"))
	}
	for _, sub := range visibleSubcommands(cmd) {
		writeCommand(w, "##", sub)
	}
}

// toolSections returns a section for each Pacemaker and Corosync tool, with the options from its help.
func toolSections() string {
	var page strings.Builder
	all := tools.Tools()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(&page, "## %s\n\n%s\n\n", name, sentence(all[name].Summary))
		if rows := toolOptions(name); len(rows) > 0 {
			fmt.Fprintf(&page, "%s\n\n", table([]string{"Option", "Effect"}, rows))
		}
		fmt.Fprintf(&page, "For example:\n\n```text\n%s %s\n```\n\n", name, all[name].Example)
	}
	return page.String()
}

// toolOptions parses the help of a tool, in which each option is followed by an indented description.
func toolOptions(name string) (rows [][]string) {
	var help strings.Builder
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &help, Stderr: io.Discard, Root: paths.Root("/nonexistent")}
	cli.RunTool(context.Background(), env, name, []string{"--help"})
	previous := ""
	for line := range strings.Lines(help.String()) {
		if strings.HasPrefix(previous, "  -") && strings.HasPrefix(line, "      ") {
			rows = append(rows, []string{code(strings.TrimSpace(previous)), sentence(line)})
		}
		previous = line
	}
	return rows
}
