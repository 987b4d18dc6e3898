package cli

import (
	"fmt"
	"io"
	"strings"

	"gpcs/internal/cli/subcommand"
)

// Commands returns the root of the command tree, for generating documentation.
func Commands() *subcommand.Command { return newRoot() }

// ManPage writes the manual page gpcs(8) from the declarations of the commands.
func ManPage(w io.Writer) {
	root := newRoot()
	fmt.Fprint(w, ".TH GPCS 8 \"\" \"gpcs\" \"System Administration\"\n.SH NAME\ngpcs, pcs \\- configure and control a high-availability cluster\n")
	fmt.Fprint(w, ".SH SYNOPSIS\n.B gpcs\n[\\fB\\-f\\fR \\fIfile\\fR] [\\fB\\-h\\fR] [\\fIcommands\\fR]...\n")
	fmt.Fprintf(w, ".SH DESCRIPTION\n%s gpcs is a drop\\-in replacement for pcs and is also installed under that name. "+
		"It provides the Pacemaker and Corosync command\\-line tools under their usual names.\n", Roff(subcommand.DescriptorOf(root).Summary))
	for _, guide := range helpGuides {
		fmt.Fprintf(w, ".SS %s\n", Roff(guide.Title))
		for _, item := range guide.Items {
			fmt.Fprintf(w, ".IP \\(bu 2\n%s\n", Roff(item))
		}
	}
	fmt.Fprint(w, ".SH OPTIONS\n")
	manOptions(w, root)
	fmt.Fprint(w, ".SH COMMANDS\n")
	walkVisible(root, func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		if cmd.Parent() == root {
			fmt.Fprintf(w, ".SS %s\n", Roff(cmd.Name()))
		}
		switch {
		case len(d.Examples) > 0:
			manCommand(w, cmd)
		case cmd.Parent() == root:
			fmt.Fprintln(w, Roff(strings.TrimSpace(d.Summary+" "+d.Details)))
		}
	})
	fmt.Fprint(w, ".SH FILES\n.TP\n/etc/corosync/corosync.conf\nThe nodes, their links and the quorum settings.\n"+
		".TP\n/var/lib/pacemaker/cib/cib.xml\nThe configuration and the status of the cluster.\n"+
		".TP\n/usr/libexec/gpcs/bin\nThe Pacemaker and Corosync tools. Agents find them here.\n"+
		".SH SEE ALSO\n.BR gpcsd (8)\n")
}

func manCommand(w io.Writer, cmd *subcommand.Command) {
	d := subcommand.DescriptorOf(cmd)
	use := strings.TrimPrefix(cmd.Parent().CommandPath()+" "+cmd.Use, "pcs ")
	fmt.Fprintf(w, ".TP\n\\fB%s\\fR\n%s\n", Roff(use), Roff(strings.TrimSpace(d.Summary+" "+d.Details)))
	fmt.Fprintf(w, "%s\n.RS\n", Roff(subcommand.Requirements(cmd)))
	manOptions(w, cmd)
	for _, example := range subcommand.Examples(cmd) {
		// A plain apostrophe would be rendered as a typographic quote, which a shell does not accept.
		fmt.Fprintf(w, ".PP\nExample: %s\n", strings.ReplaceAll(Roff(example), "'", `\(aq`))
	}
	fmt.Fprint(w, ".RE\n")
}

func manOptions(w io.Writer, cmd *subcommand.Command) {
	for _, o := range subcommand.DocumentedOptions(cmd) {
		fmt.Fprintf(w, ".TP\n\\fB%s\\fR\n%s\n", Roff(o.Synopsis()), Roff(o.Help))
	}
}

// Roff escapes text so that troff does not interpret any part of it as a request or an escape sequence.
func Roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		if strings.HasPrefix(l, ".") || strings.HasPrefix(l, "'") {
			lines[i] = `\&` + l
		}
	}
	return strings.Join(lines, "\n")
}
