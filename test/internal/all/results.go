package main

import (
	"fmt"
	"strings"
)

// outcome is the end of a test. It is also the first field of the test's line in a results file.
type outcome string

const (
	passed  outcome = "PASS"
	failed  outcome = "FAIL"
	skipped outcome = "NOT RUN"
)

// result is the outcome of one test or subtest.
type result struct {
	outcome outcome
	name    string // "PACKAGE TEST", or only the package if it failed outside a test
	reason  string // why the test was skipped
}

// String returns the line for the results file, without a newline.
func (r result) String() string {
	if r.reason == "" {
		return fmt.Sprintf("%s: %s", r.outcome, r.name)
	}
	return fmt.Sprintf("%s: %s: %s", r.outcome, r.name, r.reason)
}

// formatResults returns the text of a results file.
func formatResults(results []result) string {
	var text strings.Builder
	for _, r := range results {
		fmt.Fprintln(&text, r)
	}
	return text.String()
}

// parseResults reverses formatResults. go test replaces the spaces in the name of a test, so ": " ends the name.
func parseResults(text string) []result {
	var results []result
	for line := range strings.Lines(text) {
		first, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		name, reason, _ := strings.Cut(rest, ": ")
		results = append(results, result{outcome(first), name, reason})
	}
	return results
}

// withOutcome returns the results that have the given outcome.
func withOutcome(results []result, o outcome) []result {
	var selected []result
	for _, r := range results {
		if r.outcome == o {
			selected = append(selected, r)
		}
	}
	return selected
}
