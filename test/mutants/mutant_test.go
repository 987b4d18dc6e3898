package main

import (
	"go/parser"
	"go/token"
	"slices"
	"testing"

	"gpcs/test/simulator"
)

// Every mutant must still apply. If you change code that a mutant patches, update the mutant too.
func TestMutants_ApplyToCurrentSource(t *testing.T) {
	const root = "../.."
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

// The mutants run rarely, so a renamed kind of history would otherwise go unnoticed.
func TestMutants_NameExistingKindOfHistory(t *testing.T) {
	mutants, err := loadMutants("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		if m.simArgs != nil && !slices.ContainsFunc(simulator.Kinds, func(k simulator.Kind) bool { return m.simArgs[0] == "-"+k.Name }) {
			t.Errorf("%s: sim arguments = %q, want a kind of history first", m.name, m.simArgs)
		}
	}
}
