package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// prerequisite is something that skipped tests lack.
type prerequisite struct {
	name   string
	remedy string
	reason *regexp.Regexp
}

// prerequisites classifies the reasons for which tests are skipped. The first match applies, and the last entry matches
// every reason.
var prerequisites = []prerequisite{
	{"recordings of pcs and Pacemaker", "see CONTRIBUTING.md", regexp.MustCompile(`GPCS_RECORDINGS`)},
	{"Corosync and Pacemaker", "sudo make test-full", regexp.MustCompile(`GPCS_STACK_ROOT`)},
	{"another make target", "see their reasons", regexp.MustCompile(`'make |-short`)},
	{"root", "sudo make test", regexp.MustCompile(`\broot\b|may not|not permitted|namespace|writable cgroup`)},
	{"optional programs", "sudo make test-full",
		regexp.MustCompile(`install|scripts/setup|executable file not found|\bstat /|is missing`)},
	{"other features of the host", "see their reasons", regexp.MustCompile(``)},
}

// missingPrerequisite returns the index in prerequisites for a skipped test.
func missingPrerequisite(r result) int {
	return slices.IndexFunc(prerequisites, func(p prerequisite) bool { return p.reason.MatchString(r.reason) })
}

// maxNamedFailures is the maximum number of failed tests that the summary names.
const maxNamedFailures = 10

// summarize prints the failed tests, the counts, and one line for each prerequisite that skipped tests lack.
func summarize(out io.Writer, results []result) {
	failures, skips := withOutcome(results, failed), withOutcome(results, skipped)
	fmt.Fprint(out, formatResults(failures[:min(len(failures), maxNamedFailures)]))
	if more := len(failures) - maxNamedFailures; more > 0 {
		fmt.Fprintf(out, "%s: %d more\n", failed, more)
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", len(withOutcome(results, passed)), len(failures), len(skips))
	if len(skips) > 0 {
		fmt.Fprintln(out, "The skipped tests need:")
	}
	counts := make([]int, len(prerequisites))
	for _, r := range skips {
		counts[missingPrerequisite(r)]++
	}
	for i, p := range prerequisites {
		if counts[i] > 0 {
			fmt.Fprintf(out, "%6d  %s (%s)\n", counts[i], p.name, p.remedy)
		}
	}
}

// listSkipped returns the lines of the skipped tests, in the order of the summary's groups.
func listSkipped(results []result) string {
	skips := withOutcome(results, skipped)
	slices.SortStableFunc(skips, func(a, b result) int { return missingPrerequisite(a) - missingPrerequisite(b) })
	return formatResults(skips)
}

// checkRequired returns a failure for each skipped test that is required, and for each requirement that matches no
// test. A requirement is a package, or "PACKAGE.PREFIX" for the tests whose names start with PREFIX.
func checkRequired(results []result, required []string) []result {
	var failures []result
	for _, requirement := range required {
		pkg, prefix, _ := strings.Cut(requirement, ".")
		found := false
		for _, r := range results {
			if !strings.HasPrefix(r.name, pkg+" "+prefix) {
				continue
			}
			found = true
			if r.outcome == skipped {
				failures = append(failures, result{failed, r.name, "required, but skipped: " + r.reason})
			}
		}
		if !found {
			failures = append(failures, result{failed, requirement, "required, but no such test ran"})
		}
	}
	return failures
}
