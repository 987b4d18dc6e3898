package subcommand

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"gpcs/internal/base/wrap"
	"gpcs/internal/cli/console"
)

// Section is a titled part of the list of top-level commands.
type Section struct {
	Title    string
	Commands []string
}

// Guide tells the reader of the help which command to use for a task.
type Guide struct {
	Title string
	// ShownFor names the commands, without "pcs", whose help has the guide. The name of the root command is "".
	ShownFor []string
	// Items has one paragraph for each task. Commands are quoted, as in 'pcs status'.
	Items []string
}

// Layout holds the parts of the help that concern several commands.
type Layout struct {
	Sections []Section
	Guides   []Guide
}

// SetLayout sets the layout of the help of root and of the commands below it.
func SetLayout(root *Command, layout Layout) { nodeOf(root).layout = layout }

// Guides returns the guides that the help of a command shows.
func Guides(cmd *Command) []Guide {
	var guides []Guide
	for _, g := range nodeOf(cmd.Root()).layout.Guides {
		if slices.Contains(g.ShownFor, DescriptorOf(cmd).Name) {
			guides = append(guides, g)
		}
	}
	return guides
}

func printGuides(w io.Writer, guides []Guide) {
	for _, g := range guides {
		fmt.Fprintf(w, "\n%s:\n", g.Title)
		for _, item := range g.Items {
			// An item must not look like an entry in the list of commands, which has an indent of four spaces.
			printParagraph(w, "  * ", 6, wrap.Fields(item))
		}
	}
}

// printCommands writes the visible subcommands of cmd by section. Those that are in no section come last.
func printCommands(w io.Writer, cmd *Command) {
	rest := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(sub *Command) bool { return sub.Hidden })
	if cmd.HasSubCommands() {
		fmt.Fprint(w, "\nCommands:\n")
	}
	for _, section := range nodeOf(cmd).layout.Sections {
		fmt.Fprintf(w, "\n  %s:\n", section.Title)
		for _, name := range section.Commands {
			if i := slices.IndexFunc(rest, func(sub *Command) bool { return sub.Name() == name }); i >= 0 {
				printEntry(w, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
	}
	for _, sub := range rest {
		printEntry(w, sub)
	}
}

func printEntry(w io.Writer, cmd *Command) {
	printSyntax(w, "    "+cmd.Use)
	printWrapped(w, 8, DescriptorOf(cmd).Summary)
}

// printParagraph writes words in lines that fit the width of the help. The first line starts with prefix, and the
// others with indent spaces.
func printParagraph(w io.Writer, prefix string, indent int, words []string) {
	width := helpWidth
	if columns := console.Columns(w); columns > 0 {
		width = min(columns, helpWidth)
	}
	line := ""
	for _, word := range words {
		if line != "" && len(prefix)+len(line)+len(word) > width {
			fmt.Fprintln(w, prefix+strings.TrimSpace(line))
			prefix, line = strings.Repeat(" ", indent), ""
		}
		line += word + " "
	}
	fmt.Fprintln(w, prefix+strings.TrimSpace(line))
}
