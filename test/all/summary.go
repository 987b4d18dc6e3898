package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// prerequisites classifies the reasons for which tests are skipped. The first match applies, and the last entry matches
// every reason.
var prerequisites = []struct {
	name   string
	reason *regexp.Regexp
}{
	{"recordings of the real stack", regexp.MustCompile(`GPCS_RECORDINGS`)},
	{"the real stack ('make test-full')", regexp.MustCompile(`GPCS_STACK_ROOT|original pcs`)},
	{"another make target", regexp.MustCompile(`'make |-short`)},
	{"root ('sudo make test')", regexp.MustCompile(`\broot\b|may not|not permitted|namespace|writable cgroup`)},
	{"optional programs or kernel features", regexp.MustCompile(``)},
}

// namedPackages is the maximum number of packages that a line of the summary names.
const namedPackages = 2

// summarize prints one line for each prerequisite that the skipped tests lack. list has the output of printSkipped.
func summarize(out io.Writer, list string) {
	counts := make([]map[string]int, len(prerequisites)) // by prerequisite and package
	for line := range strings.Lines(list) {
		test, reason, _ := strings.Cut(strings.TrimPrefix(line, skipPrefix), ": ")
		pkg, _, _ := strings.Cut(strings.TrimPrefix(test, "gpcs/"), " ")
		i := 0
		for !prerequisites[i].reason.MatchString(reason) {
			i++
		}
		if counts[i] == nil {
			counts[i] = map[string]int{}
		}
		counts[i][pkg]++
	}
	for i, byPackage := range counts {
		if byPackage != nil {
			fmt.Fprintf(out, "%stests that need %s: %s\n", skipPrefix, prerequisites[i].name, describeCounts(byPackage))
		}
	}
}

// describeCounts names the packages with the most skipped tests, and adds up the others.
func describeCounts(byPackage map[string]int) string {
	packages := slices.SortedFunc(maps.Keys(byPackage), func(a, b string) int {
		return cmp.Or(byPackage[b]-byPackage[a], strings.Compare(a, b))
	})
	var parts []string
	elsewhere := 0
	for i, pkg := range packages {
		if i < namedPackages {
			parts = append(parts, fmt.Sprintf("%d in %s", byPackage[pkg], pkg))
		} else {
			elsewhere += byPackage[pkg]
		}
	}
	if elsewhere > 0 {
		parts = append(parts, fmt.Sprintf("%d elsewhere", elsewhere))
	}
	return strings.Join(parts, ", ")
}
