package docs

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// span matches an inline code span with a pcs or gpcs command.
var span = regexp.MustCompile("`((?:pcs|gpcs) [^`]+)`")

// word matches an argument that can be a subcommand, as opposed to a name or a value.
var word = regexp.MustCompile(`^[a-z][a-z-]*$`)

// Commands that are only mentioned in the text are not run, but their subcommands must exist.
func TestDocs_InlineCommandsExist(t *testing.T) {
	files, err := Files("../../..")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join("../../..", f))
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range span.FindAllStringSubmatch(string(text), -1) {
			found++
			if !isKnownCommand(t, m[1]) {
				t.Errorf("%s mentions `%s`: no such subcommand", f, m[1])
			}
		}
	}
	if found < 30 {
		t.Errorf("only %d commands found in the texts", found)
	}
}

func TestIsKnownCommand(t *testing.T) {
	for line, want := range map[string]bool{"pcs resource create x ocf:a:b": true, "pcs resource frobnicate x": false, "gpcs sandbox up -n 3": true,
		"pcs why web": true, "pcs frobnicate": false, "pcs status": true} {
		if isKnownCommand(t, line) != want {
			t.Errorf("isKnownCommand(%q) = %v, want %v", line, !want, want)
		}
	}
}

// isKnownCommand reports whether a line starts with a subcommand that shell completion offers.
func isKnownCommand(t *testing.T, line string) bool {
	t.Helper()
	before := []string{}
	for i, w := range strings.Fields(line)[1:] {
		if !word.MatchString(w) {
			break
		}
		offered := completions(t, before)
		if isDefaultCommand(strings.Join(append(slices.Clone(before), w), " ")) {
			return true
		}
		if !slices.Contains(offered, w) {
			// Accept w if it is an argument of a complete subcommand, or if it is "sandbox", which completion does not
			// offer.
			return i > 0 && (len(offered) == 0 || slices.Contains([]string{"why", "plan", "status", "sandbox"}, before[0])) ||
				i == 0 && w == "sandbox"
		}
		before = append(before, w)
	}
	first := strings.Fields(line)[1]
	return len(before) > 0 || strings.HasPrefix(first, "-") || first == strings.ToUpper(first)
}

// isDefaultCommand reports whether a name is that of a group's default subcommand, which completion does not offer.
func isDefaultCommand(name string) (found bool) {
	subcommand.Walk(cli.Commands(), func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		found = found || d.Default && d.Name == name
	})
	return found
}

// completions returns the candidates that shell completion offers after the given arguments. It uses the name gpcs,
// because under the name pcs only the subcommands of pcs are offered.
func completions(t *testing.T, before []string) []string {
	t.Helper()
	line := append(append([]string{"gpcs"}, before...), "")
	var lengths []string
	for _, w := range line {
		lengths = append(lengths, strconv.Itoa(len(w)))
	}
	t.Setenv("PCS_AUTO_COMPLETE", "1")
	t.Setenv("COMP_WORDS", strings.Join(line, " "))
	t.Setenv("COMP_LENGTHS", strings.Join(lengths, " "))
	t.Setenv("COMP_CWORD", strconv.Itoa(len(line)-1))
	var out bytes.Buffer
	cli.Main(context.Background(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: io.Discard, Root: paths.Root(t.TempDir())}, nil)
	var words []string
	for line := range strings.Lines(out.String()) {
		if w := strings.TrimSpace(line); word.MatchString(w) {
			words = append(words, w)
		}
	}
	return words
}
