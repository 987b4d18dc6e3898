// Command mutants breaks one safety rule at a time and checks that the simulator or a test detects it.
//
// Usage, in the root of the repository:
//
//	go run ./test/safety/mutants [-compile] [NAME|PATTERN]...
//	go run ./test/safety/mutants -overlay DIR NAME
//
// Each NAME.txtar in this directory is one mutant. It is applied with the go command's -overlay flag, so the source
// files are never modified:
//
//	A description of the fault.
//
//	sim: -fencing
//	-- internal/engine/fencer/jobs.go --
//	text that occurs exactly once in the file
//	-- becomes --
//	its replacement
//
// "sim:" gives arguments for test/safety/sim: a kind of history, or -file with a history that shows the fault. "test:"
// gives arguments for "go test" instead. A mutant may have several pairs of sections.
// The last newline of a section is not part of its text.
//
// A mutant counts as caught only if it compiles, and if the failing history or test passes without the mutant.
//
// The mutants speed-* remove a departure from Pacemaker that saves time. To measure it, run a test or a benchmark with the
// flag for the go command that -overlay prints. The mutated files are written to DIR.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxSeeds is the number of simulated histories after which a mutant is reported as undetected, unless its file sets
// -seeds.
const maxSeeds = "5000"

// maxTimings is the corresponding number of replays for a history file.
const maxTimings = "300"

func main() {
	compileOnly := flag.Bool("compile", false, "only check that the mutants compile")
	overlayDir := flag.String("overlay", "", "write one mutant to this directory, and print the go command's flag for it")
	flag.Parse()
	if err := run(flag.Args(), *compileOnly, *overlayDir); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run(patterns []string, compileOnly bool, overlayDir string) error {
	mutants, err := loadMutants(".")
	if err != nil {
		return err
	}
	if mutants, err = selectMutants(mutants, patterns); err != nil {
		return err
	}
	if overlayDir != "" {
		return printOverlay(mutants, overlayDir)
	}
	dir, err := os.MkdirTemp("", "gpcs-mutants")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	failed := 0
	for _, m := range mutants {
		start := time.Now()
		evidence, err := m.check(dir, compileOnly)
		if err != nil {
			failed++
			fmt.Printf("FAIL %s: %s\n    %v\n", m.name, m.description, err)
			continue
		}
		fmt.Printf("ok   %s (%.1f s): %s\n", m.name, time.Since(start).Seconds(), evidence)
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d mutants failed the check", failed, len(mutants))
	}
	return nil
}

func printOverlay(mutants []mutant, dir string) error {
	if len(mutants) != 1 {
		return fmt.Errorf("-overlay needs one mutant, but %d are selected", len(mutants))
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	overlay, err := mutants[0].writeOverlay(dir)
	if err == nil {
		fmt.Println(overlay)
	}
	return err
}

// selectMutants returns the mutants whose names match a pattern, or all mutants if there are no patterns.
func selectMutants(all []mutant, patterns []string) ([]mutant, error) {
	if len(patterns) == 0 {
		return all, nil
	}
	var selected []mutant
	for _, pattern := range patterns {
		before := len(selected)
		for _, m := range all {
			if matches, _ := path.Match(pattern, m.name); matches {
				selected = append(selected, m)
			}
		}
		if len(selected) == before {
			return nil, fmt.Errorf("no mutant matches %q. See test/safety/mutants for the names", pattern)
		}
	}
	return selected, nil
}

// check builds the mutant in dir and returns a one-line description of the failure that detected it.
func (m mutant) check(dir string, compileOnly bool) (string, error) {
	overlay, err := m.writeOverlay(dir)
	if err != nil {
		return "", err
	}
	build := []string{"build", overlay}
	for _, e := range m.edits {
		build = append(build, "./"+path.Dir(e.path))
	}
	if output, err := runGo(build); err != nil {
		return "", fmt.Errorf("compile: %w\n%s", err, output)
	}
	switch {
	case compileOnly:
		return "compiles", nil
	case m.simArgs != nil:
		return catchWithSimulator(overlay, m.simArgs)
	}
	return catchWithTest(overlay, m.testArgs)
}

// writeOverlay writes the mutated files to dir and returns the flag that makes the go command use them.
func (m mutant) writeOverlay(dir string) (string, error) {
	files, err := m.apply(".")
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, text := range files {
		// A test that builds the programs runs the go command in its own directory.
		if name, err = filepath.Abs(name); err != nil {
			return "", err
		}
		replace[name] = filepath.Join(dir, fmt.Sprintf("%d.go", len(replace)))
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return "-overlay=" + overlay, os.WriteFile(overlay, data, 0o600)
}

var (
	violationLines = regexp.MustCompile(`(?m)^((?:seed \d+|\S+\.history): .*)\n(?:.*\n)*?  replay: go (run .*) -trace$`)
	notRunLine     = regexp.MustCompile(`NOT RUN: (.*)`)
	passedTestLine = regexp.MustCompile(`(?m)^--- PASS: `)
	failedTestLine = regexp.MustCompile(`(?m)^--- FAIL: (\S+)`)
)

func catchWithSimulator(overlay string, args []string) (string, error) {
	output, err := runGo([]string{"run", overlay, "./test/safety/sim", "-failfast", "-seeds", maxSeeds, "-timings", maxTimings}, args)
	if err == nil {
		return "", errors.New("survived: the simulator found no violation")
	}
	found := violationLines.FindStringSubmatch(output)
	if found == nil {
		return "", fmt.Errorf("run the simulator: %w\n%s", err, output)
	}
	if output, err := runGo(strings.Fields(found[2])); err != nil {
		return "", fmt.Errorf("%q also fails without the mutant: %w\n%s", "go "+found[2], err, output)
	}
	return found[1], nil
}

func catchWithTest(overlay string, args []string) (string, error) {
	// GOFLAGS also reaches the programs that a test builds. The cache of test results does not know about them.
	flags, err := runGo([]string{"env", "GOFLAGS"})
	if err != nil {
		return "", fmt.Errorf("read GOFLAGS: %w\n%s", err, flags)
	}
	cmd := exec.Command("go", append([]string{"test", "-count=1", "-vet=off", "-failfast", "-v"}, args...)...)
	cmd.Env = append(os.Environ(), "GOFLAGS="+strings.TrimSpace(flags)+" "+overlay)
	text, err := cmd.CombinedOutput()
	output := string(text)
	if err == nil {
		return "", explainPass(output)
	}
	found := failedTestLine.FindStringSubmatch(output)
	if found == nil {
		return "", fmt.Errorf("run the tests: %w\n%s", err, output)
	}
	if output, err := runGo([]string{"test"}, args); err != nil {
		return "", fmt.Errorf("the tests also fail without the mutant: %w\n%s", err, output)
	}
	return found[1] + " fails", nil
}

// explainPass returns the error for a verbose run of tests in which none has failed. A skipped test proves nothing.
func explainPass(output string) error {
	if found := notRunLine.FindStringSubmatch(output); found != nil {
		return errors.New("not checked, because a test was skipped: " + found[1])
	}
	if !passedTestLine.MatchString(output) {
		return errors.New("not checked, because no test has run")
	}
	return errors.New("survived: the tests still pass with the mutant applied")
}

func runGo(args ...[]string) (string, error) {
	output, err := exec.Command("go", slices.Concat(args...)...).CombinedOutput()
	return string(output), err
}
