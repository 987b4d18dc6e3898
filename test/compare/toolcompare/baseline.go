package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

// baselineFile lists the known differences. Its first line names the releases that were compared. Each further line has
// the releases that a call does not match, a tab, and the call.
const baselineFile = "test/compare/toolcompare/testdata/baseline"

//go:embed testdata/baseline
var baselineText string

// baseline is the content of baselineFile.
type baseline struct {
	versions []string
	differs  map[string][]string // by command, the releases that it does not match
}

func parseBaseline(text string) baseline {
	header, rest, _ := strings.Cut(text, "\n")
	b := baseline{versions: strings.Fields(header), differs: map[string][]string{}}
	for line := range strings.Lines(rest) {
		versions, command, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		b.differs[command] = strings.Fields(versions)
	}
	return b
}

// formatBaseline returns the baseline for the outcomes. versions names the releases in outcome.want.
func formatBaseline(versions []string, outcomes []outcome) string {
	var text strings.Builder
	fmt.Fprintln(&text, strings.Join(versions, " "))
	for _, o := range outcomes {
		var differs []string
		for i, want := range o.want {
			if identical, _ := o.matches(want); !identical {
				differs = append(differs, versions[i])
			}
		}
		if differs != nil {
			fmt.Fprintf(&text, "%s\t%s\n", strings.Join(differs, " "), o.command)
		}
	}
	return text.String()
}

// check returns an error that lists the calls that match none of the releases, but used to match one of them.
func (b baseline) check(versions []string, outcomes []outcome) error {
	known := slices.DeleteFunc(slices.Clone(versions), func(v string) bool { return !slices.Contains(b.versions, v) })
	if len(known) == 0 {
		return fmt.Errorf("%s has no results for these releases. Add one of %q, or use -update", baselineFile, b.versions)
	}
	var regressions []string
	for _, o := range outcomes {
		usedToMatch := slices.ContainsFunc(known, func(v string) bool { return !slices.Contains(b.differs[o.command], v) })
		if identical, counted := o.matches(o.want...); usedToMatch && counted && !identical {
			regressions = append(regressions, o.command)
		}
	}
	if regressions != nil {
		return fmt.Errorf("these calls differ, and %s does not list them:\n%s", baselineFile, strings.Join(regressions, "\n"))
	}
	return nil
}
