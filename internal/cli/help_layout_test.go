package cli

import (
	"bytes"
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func helpOf(t *testing.T, name string) string {
	t.Helper()
	var out bytes.Buffer
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out}
	if status := Main(context.Background(), env, append(strings.Fields(name), "--help")); status != 0 {
		t.Fatalf("pcs %s --help: status %d, want 0\n%s", name, status, &out)
	}
	return out.String()
}

// Scripts find the commands by their indent of four spaces.
func TestHelp_ListsEachTopLevelCommandInOneSection(t *testing.T) {
	var want, inSections, listed []string
	for _, cmd := range commandTree().Commands() {
		if !cmd.Hidden {
			want = append(want, cmd.Name())
		}
	}
	for _, section := range helpSections {
		inSections = append(inSections, section.Commands...)
	}
	for _, match := range regexp.MustCompile(`(?m)^    (\w\S*)`).FindAllStringSubmatch(helpOf(t, ""), -1) {
		listed = append(listed, match[1])
	}
	if !slices.Equal(listed, inSections) {
		t.Errorf("pcs --help lists %q, want the order of helpSections: %q", listed, inSections)
	}
	if slices.Sort(inSections); !slices.Equal(inSections, want) {
		t.Errorf("helpSections has %q, want each of %q once", inSections, want)
	}
}

func TestHelp_GuidesAreShownAndNameExistingCommands(t *testing.T) {
	quoted := regexp.MustCompile(`'pcs ([a-z -]+?)(?: --help)?'`)
	var page strings.Builder
	ManPage(&page)
	for _, guide := range helpGuides {
		for _, name := range guide.ShownFor {
			if help := helpOf(t, name); !strings.Contains(help, "\n"+guide.Title+":\n  * ") {
				t.Errorf("pcs %s --help lacks the guide %q:\n%s", name, guide.Title, help)
			}
		}
		for _, item := range guide.Items {
			if !strings.Contains(page.String(), Roff(item)) {
				t.Errorf("the manual page lacks %q", item)
			}
			matches := quoted.FindAllStringSubmatch(item, -1)
			if len(matches) != strings.Count(item, "'pcs ") {
				t.Errorf("%q quotes a command with arguments, want only command names", item)
			}
			for _, match := range matches {
				if cmd, rest := subcommand.Resolve(commandTree(), strings.Fields(match[1])); len(rest) > 0 || cmd.Hidden {
					t.Errorf("%q names %s, which is not a listed command", item, match[0])
				}
			}
		}
	}
}
