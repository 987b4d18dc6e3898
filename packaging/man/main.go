// Command man generates manual pages from the help texts: gpcs(8), and one page for each Pacemaker or Corosync tool.
//
// Usage:
//
//	man DIRECTORY
package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: man DIRECTORY")
		os.Exit(2)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "man:", err)
		os.Exit(1)
	}
}

func write(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var page bytes.Buffer
	cli.ManPage(&page)
	if err := os.WriteFile(filepath.Join(dir, "gpcs.8"), page.Bytes(), 0o644); err != nil {
		return err
	}
	for _, name := range paths.Tools() {
		if err := os.WriteFile(filepath.Join(dir, name+".8"), toolPage(name), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// toolPage returns the manual page of a Pacemaker or Corosync tool.
func toolPage(name string) []byte {
	var page, help bytes.Buffer
	tool := tools.Tools()[name]
	fmt.Fprintf(&page, ".TH %s 8 \"\" gpcs \"System Administration\"\n.SH NAME\n%s \\- %s\n.SH SYNOPSIS\n.B %s\n[\\fIoption\\fR]...\n",
		strings.ToUpper(name), cli.Roff(name), cli.Roff(strings.TrimSuffix(tool.Summary, ".")), cli.Roff(name))
	fmt.Fprint(&page, ".SH DESCRIPTION\ngpcs provides this tool for scripts and agents, with the same options and output as the original tool. "+
		"For interactive use, see\n.BR gpcs (8).\n")
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &help, Stderr: &bytes.Buffer{}, Root: paths.Root("/nonexistent")}
	cli.RunTool(context.Background(), env, name, []string{"--help"})
	heading := ".SH OPTIONS\n"
	for line := range strings.Lines(help.String()) {
		switch text := cli.Roff(strings.TrimSpace(line)); {
		case strings.HasPrefix(line, "      ") && heading == "":
			fmt.Fprintln(&page, text)
		case strings.HasPrefix(strings.TrimSpace(line), "-"):
			fmt.Fprintf(&page, "%s.TP\n\\fB%s\\fR\n", heading, text)
			heading = ""
		}
	}
	fmt.Fprintf(&page, ".SH EXAMPLE\n%s\n.SH SEE ALSO\n.BR gpcs (8)\n", cli.Roff(name+" "+tool.Example))
	return page.Bytes()
}
