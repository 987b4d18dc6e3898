package main

import (
	"go/parser"
	"go/token"
	"os"
	"slices"
	"testing"

	"gpcs/test/safety/simulator"
)

// Every mutant must still apply. If you change code that a mutant patches, update the mutant too.
func TestMutants_ApplyToCurrentSource(t *testing.T) {
	const root = "../../.."
	mutants, err := loadMutants(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		files, err := m.apply(root)
		if err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
		for path, text := range files {
			if _, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution); err != nil {
				t.Errorf("%s: the mutated file does not parse: %v", m.name, err)
			}
		}
	}
}

// The mutants run rarely, so a renamed history or kind of history would otherwise go unnoticed.
func TestMutants_NameExistingKindOfHistory(t *testing.T) {
	mutants, err := loadMutants("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		if len(m.simArgs) == 2 && m.simArgs[0] == "-file" {
			if _, err := os.Stat("../../../" + m.simArgs[1]); err != nil {
				t.Errorf("%s: %v", m.name, err)
			}
		} else if m.simArgs != nil && !slices.ContainsFunc(simulator.Kinds, func(k simulator.Kind) bool { return m.simArgs[0] == "-"+k.Name }) {
			t.Errorf("%s: sim arguments = %q, want a kind of history first", m.name, m.simArgs)
		}
	}
}

func TestExplainPass(t *testing.T) {
	const passed = "=== RUN   TestA\n--- PASS: TestA (0.00s)\n"
	const skipped = "=== RUN   TestB\n    b_test.go:16: NOT RUN: needs root\n--- SKIP: TestB (0.00s)\n"
	for output, want := range map[string]string{
		passed:           "survived: the tests still pass with the mutant applied",
		passed + skipped: "not checked, because a test was skipped: needs root",
		"testing: warning: no tests to run\nPASS\n": "not checked, because no test has run",
	} {
		if got := explainPass(output).Error(); got != want {
			t.Errorf("explainPass(%q) = %q, want %q", output, got, want)
		}
	}
}
