package main

import (
	"go/parser"
	"go/token"
	"testing"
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
