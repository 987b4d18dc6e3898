package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// count is the number of calls in a group, and how many of them matched the real tool.
type count struct{ calls, identical int }

func (c count) plus(other count) count {
	return count{c.calls + other.calls, c.identical + other.identical}
}

func (c count) percent() float64 { return 100 * float64(c.identical) / float64(max(c.calls, 1)) }

func (c count) String() string {
	return fmt.Sprintf("%4d/%-4d %5.1f%%", c.identical, c.calls, c.percent())
}

// tally counts calls by kind.
type tally [kinds]count

// add counts a call, and whether its result matches one of those in want.
func (t *tally) add(o outcome, want ...result) {
	identical, counted := o.matches(want...)
	if counted {
		t[o.kind].calls++
	}
	if identical {
		t[o.kind].identical++
	}
}

func (t *tally) options() count { return t[optionCall].plus(t[optionCallXML]) }

const rowFormat = "%-14s %18v %18v %18v %18v %18v\n"

func printHeading(title string) {
	fmt.Printf("\n"+rowFormat, title, "options as text", "options as XML", "options", "further calls", "all")
}

func (t *tally) printRow(name string) {
	fmt.Printf(rowFormat, name, t[optionCall], t[optionCallXML], t.options(), t[furtherCall], t.options().plus(t[furtherCall]))
}

// printTables prints the shares of identical calls by tool and by release. It returns the percentage of
// the option calls that are identical to at least one release.
func (c *comparison) printTables(outcomes []outcome) float64 {
	var total tally
	byTool, byRelease := map[string]*tally{}, make([]tally, len(c.releases))
	for _, o := range outcomes {
		if byTool[o.tool] == nil {
			byTool[o.tool] = new(tally)
		}
		byTool[o.tool].add(o, o.want...)
		total.add(o, o.want...)
		for i, want := range o.want {
			byRelease[i].add(o, want)
		}
	}
	printHeading("at least one")
	for _, tool := range slices.Sorted(maps.Keys(byTool)) {
		byTool[tool].printRow(tool)
	}
	printHeading("identical to")
	for i, r := range c.releases {
		byRelease[i].printRow(r.version)
	}
	total.printRow("at least one")
	return total.options().percent()
}

// printDifferences lists the calls whose gpcs result matches no release, and those in which a real tool crashes.
func (c *comparison) printDifferences(outcomes []outcome) error {
	for _, o := range outcomes {
		for i, want := range o.want {
			if want.crashed() {
				fmt.Printf("skipped: %s (%s crashes)\n", o.command, c.releases[i].version)
			}
		}
		if identical, counted := o.matches(o.want...); identical || !counted {
			continue
		}
		fmt.Printf("differs: %s (%s)\n", o.command, [...]string{"option", "option as XML", "further call"}[o.kind])
		if *verboseFlag {
			if err := c.printDiffs(o); err != nil {
				return err
			}
		}
	}
	return nil
}

// printDiffs prints how the result of gpcs differs from each distinct result of the releases.
func (c *comparison) printDiffs(o outcome) error {
	for i, want := range o.want {
		if slices.Index(o.want, want) < i {
			continue
		}
		var versions []string
		for j, r := range c.releases {
			if o.want[j] == want {
				versions = append(versions, r.version)
			}
		}
		diff, err := c.releases[0].run(request{realPath, `diff -u -L "$(cat label)" -L gpcs want got`,
			map[string]string{"label": strings.Join(versions, ", "), "want": want.String(), "got": o.got.String()}})
		if err != nil {
			return err
		}
		fmt.Print(diff.Stdout)
	}
	return nil
}
