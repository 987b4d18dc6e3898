// Command all runs go test with the given arguments and then lists the skipped tests with their reasons, which go test
// prints only in verbose mode. The exit status is 1 if a test failed.
//
// If GPCS_TEST_SKIPPED names a file, the list is appended to that file instead. "all -summarize FILE" prints such a
// file in a few lines.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// event is one line of go test -json (cmd/test2json).
type event struct {
	Action, Package, Test, Output string
}

// reporter buffers each test's output until the test ends, and prints it only if the test failed.
type reporter struct {
	out     io.Writer
	output  map[[2]string][]string // by package and test
	skipped []string
}

// skipPrefix starts each line about tests that did not run.
const skipPrefix = "NOT RUN: "

func main() {
	if len(os.Args) == 3 && os.Args[1] == "-summarize" {
		list, err := os.ReadFile(os.Args[2])
		exitOnError("read the list of skipped tests", err)
		summarize(os.Stdout, string(list))
		return
	}
	skipList := os.Stdout
	if name := os.Getenv("GPCS_TEST_SKIPPED"); name != "" {
		var err error
		skipList, err = os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
		exitOnError("open the list of skipped tests", err)
	}
	cmd := exec.Command("go", append([]string{"test", "-json"}, os.Args[1:]...)...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	exitOnError("run go test", err)
	r := &reporter{out: os.Stdout, output: map[[2]string][]string{}}
	r.readEvents(events)
	err = cmd.Wait()
	r.printSkipped(skipList)
	if err != nil {
		os.Exit(1)
	}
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
	case "fail":
		for other, lines := range r.output {
			// If the whole package fails, also print the output of the tests that were still running.
			if other == test || e.Test == "" && other[0] == e.Package {
				r.printFailure(lines)
				delete(r.output, other)
			}
		}
	case "skip":
		if why := skipReason(r.output[test]); e.Test != "" && why != "" {
			r.skipped = append(r.skipped, e.Package+" "+e.Test+": "+why)
		}
		delete(r.output, test)
	case "pass":
		delete(r.output, test)
	}
}

// If a failed test prints more than longOutput lines, its first repeatedLines lines are printed again at the end.
const (
	longOutput    = 40
	repeatedLines = 10
)

// printFailure prints the output of a failed test. Whole-node tests print their nodes' logs after the error, so the
// start of a long output is repeated before its last line, where an excerpt of a CI log includes it.
func (r *reporter) printFailure(lines []string) {
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "=== ") })
	if len(lines) > longOutput {
		start := append([]string{"    The output began with:\n"}, lines[:repeatedLines]...)
		lines = slices.Insert(lines, len(lines)-1, start...)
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

func (r *reporter) printSkipped(out io.Writer) {
	for _, line := range r.skipped {
		fmt.Fprintln(out, skipPrefix+line)
	}
}
