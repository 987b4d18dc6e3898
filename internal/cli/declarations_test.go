package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// accessRow returns the columns of a command's row in testdata/commands.txt.
func accessRow(d *command.Descriptor) string {
	delegation := map[command.Delegation]string{0: "-", command.ToDaemon: "daemon", command.ToNamedNodes: "nodes"}[d.Delegate]
	plan := map[command.PlanMode]string{0: "-", command.PlanCIB: "cib", command.PlanEffects: "effects", command.PlanNodes: "nodes",
		command.PlanEffects | command.PlanNodes: "effects+nodes"}[d.Plan]
	return fmt.Sprintf("%s %s %s", d.Permission, delegation, plan)
}

// accessTable reads testdata/commands.txt as a map from command name to the other columns.
func accessTable(t *testing.T) map[string]string {
	t.Helper()
	text, err := os.ReadFile("testdata/commands.txt")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 3 && fields[0] != "#" {
			rows[strings.Join(fields[3:], " ")] = strings.Join(fields[:3], " ")
		}
	}
	return rows
}

func TestDeclarations_MatchAccessTable(t *testing.T) {
	rows := accessTable(t)
	subcommand.Walk(newRoot(), func(cmd *subcommand.Command) {
		d, name := subcommand.DescriptorOf(cmd), cmd.CommandPath()
		if want := strings.TrimSpace("pcs " + d.Name); name != want {
			t.Errorf("the descriptor of %s is at %s in the command tree", want, name)
		}
		if !subcommand.HasHandler(cmd) {
			if !cmd.HasSubCommands() {
				t.Errorf("%s has neither a handler nor subcommands", name)
			}
			return
		}
		if got := accessRow(d); got != rows[name] {
			t.Errorf("%s is declared as %q, but testdata/commands.txt has %q", name, got, rows[name])
		}
		delete(rows, name)
	})
	for name := range rows {
		t.Errorf("testdata/commands.txt lists %s, which is not a command", name)
	}
}

func TestDeclarations_AreDocumented(t *testing.T) {
	isSentence := regexp.MustCompile(`^[A-Z].*\.$`).MatchString
	mentioned := regexp.MustCompile(`--[a-z][a-z_-]*`)
	walkVisible(newRoot(), func(cmd *subcommand.Command) {
		d, name := subcommand.DescriptorOf(cmd), cmd.CommandPath()
		if !isSentence(d.Summary) {
			t.Errorf("%s: summary = %q, want one line that is a sentence", name, d.Summary)
		}
		for _, o := range subcommand.DocumentedOptions(cmd) {
			if !isSentence(o.Help) {
				t.Errorf("%s: help of %s = %q, want a sentence", name, o.Name(), o.Help)
			}
		}
		for _, option := range mentioned.FindAllString(cmd.Use, -1) {
			if !subcommand.Takes(cmd, option) {
				t.Errorf("%s: the syntax mentions %s, which is not declared", name, option)
			}
		}
		if !cmd.HasSubCommands() && len(d.Examples) == 0 {
			t.Errorf("%s has no example", name)
		}
	})
}

func TestExamples_ParseAndNameTheirCommand(t *testing.T) {
	root := newRoot()
	walkVisible(root, func(cmd *subcommand.Command) {
		for _, example := range subcommand.Examples(cmd) {
			cmdline, err := parseCommandLine(root, shellCommands(example)[0][1:])
			if err != nil || len(cmdline.Notes) > 0 {
				t.Errorf("%s: parsed as %+v with error %v, want no error and no deprecated syntax", example, cmdline, err)
				continue
			}
			if cmdline.cmd != cmd {
				t.Errorf("%s runs %s, want %s", example, cmdline.cmd.CommandPath(), cmd.CommandPath())
			}
			if err := subcommand.CheckOptions(&console.Call{CommandLine: cmdline.CommandLine}, subcommand.Options(cmd).Names()); err != nil {
				t.Errorf("%s: %v", example, err)
			}
		}
	})
}

// The examples that work on a CIB file are also run, which checks their arguments.
// They may fail because the CIB lacks the elements that they name, but not with a usage error.
func TestExamples_HaveValidArguments(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "cib.xml")
	walkVisible(newRoot(), func(cmd *subcommand.Command) {
		// The "cluster" commands read and write other files, and resolve host names.
		if !subcommand.Takes(cmd, "-f") || strings.HasPrefix(cmd.CommandPath(), "pcs cluster") {
			return
		}
		for _, example := range subcommand.Examples(cmd) {
			argv := shellCommands(example)[0][1:]
			if slices.Contains(argv, "-f") {
				continue
			}
			if err := os.WriteFile(file, []byte(emptyConfiguration), 0o600); err != nil {
				t.Fatal(err)
			}
			var output bytes.Buffer
			env := console.Env{Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output, Root: paths.Root(dir)}
			Main(context.Background(), env, append([]string{"-f", file}, argv...))
			if text := output.String(); strings.Contains(text, "Usage: ") {
				t.Errorf("%s is a usage error:\n%s", example, text)
			}
		}
	})
}

// Adding an option without Exact, or removing an option, can change the meaning of abbreviations in existing scripts.
func TestOptions_AbbreviationsAreStable(t *testing.T) {
	want := strings.Fields(`after agent-validation all autodelete before booth-conf booth-key brief config corosync
		corosync_conf debug defaults disabled enable expired force from full fullhelp future group help hide-inactive
		if-not-exists interactive local master monitor name no-cluster-uuid no-default-ops no-expire-check no-keys-sync
		no-stop no-strict no-watchdog-validation node nodesc off output-format overwrite pacemaker promoted quiet
		request-timeout safe show-secrets simulate skip-offline start strict to token verify version wait yes`)
	var got []string
	seen := map[string]bool{}
	for _, o := range subcommand.AllOptions(newRoot()) {
		if seen[o.Name()] {
			t.Errorf("%s has two different definitions", o.Name())
		}
		if seen[o.Name()] = true; o.Long != "" && !o.Exact {
			got = append(got, o.Long)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("options that can be abbreviated = %q, want %q", got, want)
	}
}

func TestOptions_ThatNameFilesAreLocalOnly(t *testing.T) {
	for _, o := range subcommand.AllOptions(newRoot()) {
		if (o.Value == opt.File.Value || o.Name() == opt.Debug.Name()) && !o.LocalOnly {
			t.Errorf("%s is accepted by /run_pcs, which runs as root", o.Name())
		}
	}
}
