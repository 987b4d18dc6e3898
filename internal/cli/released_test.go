package cli

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools"
	"gpcs/test/testutil/filetest"
)

// Every pcs command and every Pacemaker tool of a released version must still exist, with all of its options.
func TestReleasedCommands(t *testing.T) {
	var have []string
	add := func(command string, options []string) {
		for _, option := range append([]string{""}, options...) {
			have = append(have, strings.TrimSpace(command+" "+option))
		}
	}
	subcommand.Walk(newRoot(), func(cmd *subcommand.Command) { add(cmd.CommandPath(), subcommand.Options(cmd).Names()) })
	for name := range tools.Tools() {
		var help strings.Builder
		env := console.Env{Stdin: strings.NewReader(""), Stdout: &help, Stderr: io.Discard, Root: paths.Root(t.TempDir())}
		if _, ok := RunTool(context.Background(), env, name, []string{"--help"}); !ok {
			t.Errorf("RunTool does not know the tool %s", name)
		}
		options := strings.FieldsFunc(help.String(), func(r rune) bool { return strings.ContainsRune(" \n,=[", r) })
		add(name, slices.DeleteFunc(options, func(word string) bool { return !strings.HasPrefix(word, "-") }))
	}
	filetest.Released(t, "testdata/released/options.txt", have)
}
