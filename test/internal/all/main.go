// Command all runs go test with the given arguments. It prints the output of failed tests, and then lists the skipped
// tests with their reasons, which go test prints only in verbose mode. The exit status is 1 if a test failed.
//
// If GPCS_TEST_RESULTS names a file, the result of each test is appended to that file, and no list is printed.
//
//	all -summarize RESULTS LIST [REQUIRED...]
//
// prints the counts of such a file, and writes its skipped tests to the file LIST. The exit status is 1 if a test
// failed, or if a REQUIRED test did not run. REQUIRED is a package, or PACKAGE.PREFIX for some of its tests.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// event is one line of go test -json (cmd/test2json).
type event struct {
	Action, Package, Test, Output string
	// OutputType begins with "error" for the lines of t.Error and t.Fatal.
	OutputType string
}

// reporter buffers each test's output until the test ends, and prints it only if the test failed.
type reporter struct {
	out     io.Writer
	output  map[[2]string][]string // by package and test
	errors  map[[2]string][]string // the lines of output that report errors
	results []result
	// hasResults and hasFailures contain each package or test, in the form of result.name, below which a result or a
	// failure has been recorded.
	hasResults, hasFailures map[string]bool
}

func newReporter(out io.Writer) *reporter {
	return &reporter{out: out, output: map[[2]string][]string{}, errors: map[[2]string][]string{},
		hasResults: map[string]bool{}, hasFailures: map[string]bool{}}
}

// skipPrefix marks the reason in the output of a skipped test.
const skipPrefix = string(skipped) + ": "

// omittedPart matches the message with which a passing test reports a part that it has not run.
var omittedPart = regexp.MustCompile(`\.go:\d+: ` + skipPrefix + `(.*)`)

func main() {
	var ok bool
	if len(os.Args) >= 4 && os.Args[1] == "-summarize" {
		ok = summarizeFile(os.Args[2], os.Args[3], os.Args[4:])
	} else {
		ok = runTests(os.Args[1:])
	}
	if !ok {
		os.Exit(1)
	}
}

// runTests runs go test, and reports whether it succeeded.
func runTests(args []string) bool {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	exitOnError("run go test", err)
	r := newReporter(os.Stdout)
	r.readEvents(events)
	ok := cmd.Wait() == nil
	if name := os.Getenv("GPCS_TEST_RESULTS"); name != "" {
		exitOnError("save the results", appendToFile(name, formatResults(r.results)))
	} else {
		fmt.Print(listSkipped(r.results))
	}
	return ok
}

// appendToFile appends text in one write, because several runs share the file.
func appendToFile(name, text string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Close())
}

// summarizeFile prints the summary of a results file, and reports whether it has no failures.
func summarizeFile(resultsFile, listFile string, required []string) bool {
	text, err := os.ReadFile(resultsFile)
	exitOnError("read the results", err)
	results := parseResults(string(text))
	results = append(results, checkRequired(results, required)...)
	list := listSkipped(results)
	exitOnError("write the list of skipped tests", os.WriteFile(listFile, []byte(list), 0o644))
	summarize(os.Stdout, results)
	if list != "" {
		fmt.Printf("%s lists each skipped test with its reason.\n", listFile)
	}
	return len(withOutcome(results, failed)) == 0
}

func exitOnError(operation string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "Error: %s: %v\n", operation, err)
		os.Exit(1)
	}
}

func (r *reporter) readEvents(events io.Reader) {
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.handleEvent(e)
		} else {
			fmt.Fprintf(r.out, "%s", line)
		}
		if err != nil {
			return
		}
	}
}

func (r *reporter) handleEvent(e event) {
	test := [2]string{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		if e.Test == "" && e.Output != "PASS\n" {
			fmt.Fprint(r.out, e.Output)
		} else {
			r.output[test] = append(r.output[test], e.Output)
		}
		if strings.HasPrefix(e.OutputType, "error") {
			r.errors[test] = append(r.errors[test], e.Output)
		}
	case "fail":
		for other, lines := range r.output {
			// If the whole package fails, also print the output of the tests that were still running.
			if other == test || e.Test == "" && other[0] == e.Package {
				r.printFailure(lines, r.errors[other])
				delete(r.output, other)
			}
		}
		r.record(e, failed, "")
	case "skip":
		if why := skipReason(r.output[test]); e.Test != "" && why != "" {
			r.record(e, skipped, why)
		}
		delete(r.output, test)
	case "pass":
		if e.Test != "" {
			r.record(e, passed, "")
			if match := omittedPart.FindStringSubmatch(strings.Join(r.output[test], "")); match != nil {
				e.Test += "/part"
				r.record(e, skipped, match[1])
			}
		}
		delete(r.output, test)
	}
}

// record saves the outcome of a test or package, unless the results of its subtests already account for it.
func (r *reporter) record(e event, o outcome, reason string) {
	name := strings.TrimSpace(e.Package + " " + e.Test)
	if o == passed && r.hasResults[name] || o == failed && r.hasFailures[name] {
		return
	}
	r.results = append(r.results, result{o, name, reason})
	for i := len(e.Package); i < len(name); i++ {
		if name[i] == ' ' || name[i] == '/' {
			parent := name[:i]
			r.hasResults[parent] = true
			r.hasFailures[parent] = r.hasFailures[parent] || o == failed
		}
	}
}

// If a failed test prints more than longOutput lines, up to repeatedLines lines of its errors are printed again.
const (
	longOutput    = 40
	repeatedLines = 10
)

// printFailure prints the output of a failed test. Whole-node tests print their nodes' logs after the error, so the
// errors of a long output are repeated before its last line, where an excerpt of a CI log includes them.
func (r *reporter) printFailure(lines, errorLines []string) {
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "=== ") })
	if len(lines) > longOutput {
		lines = slices.Insert(lines, len(lines)-1, errorLines[:min(len(errorLines), repeatedLines)]...)
	}
	fmt.Fprint(r.out, strings.Join(lines, ""))
}

// skipReason returns the text that a skipped test marked with "NOT RUN: ", or else the last line that it logged,
// without its source position. It returns "" if there is none.
func skipReason(lines []string) string {
	for _, line := range lines {
		if _, reason, found := strings.Cut(line, skipPrefix); found {
			return strings.TrimSpace(reason)
		}
	}
	for i := len(lines) - 1; i >= 0; i-- {
		line := strings.TrimSpace(lines[i])
		if line == "" || strings.HasPrefix(line, "===") || strings.HasPrefix(line, "---") {
			continue
		}
		if place, text, found := strings.Cut(line, ": "); found && strings.Contains(place, ".go:") {
			line = text
		}
		return line
	}
	return ""
}
