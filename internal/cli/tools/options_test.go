package tools

import (
	"context"
	"io"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

// toolOutput runs a tool with a command line that ends in --help, so that the tool only parses it.
func toolOutput(t *testing.T, name string, args ...string) (string, int) {
	t.Helper()
	var out strings.Builder
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: io.Discard, Root: paths.Root(t.TempDir())}
	status, _ := Run(context.Background(), nil, env, name, append(args, "--help"))
	return out.String(), status
}

func TestTools_AreDocumented(t *testing.T) {
	option := regexp.MustCompile(`(?m)^  -.*\n(.*)\n`)
	sentence := regexp.MustCompile(`^ *[A-Z].*\.$`)
	for name, program := range Tools() {
		if !sentence.MatchString(program.Summary) || program.Example == "" {
			t.Errorf("%s has summary %q and example %q, want a sentence and an example", name, program.Summary, program.Example)
		}
		if name == "sbd" || strings.HasPrefix(name, "pacemaker-") {
			continue // these tools have no option table
		}
		help, status := toolOutput(t, name, strings.Fields(program.Example)...)
		if status != tool.ExitOK || !strings.HasPrefix(help, "Usage: "+name+" ") || !strings.Contains(help, program.Summary) {
			t.Errorf("%s %s --help = status %d, %q; want the tool's help", name, program.Example, status, help)
		}
		for _, match := range option.FindAllStringSubmatch(help, -1) {
			if !sentence.MatchString(match[1]) {
				t.Errorf("%s: option without help text: %q", name, match[0])
			}
		}
	}
}
