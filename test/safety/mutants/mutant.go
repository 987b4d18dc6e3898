package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
)

// mutant is a change to the source code that breaks one safety rule.
type mutant struct {
	name, description string
	// Exactly one of simArgs and testArgs is set. They are the arguments of test/safety/sim or of "go test".
	simArgs, testArgs []string
	edits             []edit
}

// edit replaces the only occurrence of a text in a file. The path is relative to the repository.
type edit struct{ path, old, new string }

// loadMutants reads all mutants of the repository at root.
func loadMutants(root string) ([]mutant, error) {
	paths, err := filepath.Glob(filepath.Join(root, "test", "safety", "mutants", "*.txtar"))
	if err != nil {
		return nil, err
	}
	if len(paths) == 0 {
		return nil, errors.New("no mutants found. Run this command in the root of the repository")
	}
	var mutants []mutant
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			return nil, err
		}
		m, err := parseMutant(strings.TrimSuffix(filepath.Base(path), ".txtar"), archive)
		if err != nil {
			return nil, fmt.Errorf("parse %s: %w", path, err)
		}
		mutants = append(mutants, m)
	}
	return mutants, nil
}

func parseMutant(name string, archive *txtar.Archive) (mutant, error) {
	m := mutant{name: name}
	description, command, _ := strings.Cut(string(archive.Comment), "\n\n")
	m.description = strings.ReplaceAll(description, "\n", " ")
	switch args := strings.Fields(command); {
	case len(args) > 1 && args[0] == "sim:":
		m.simArgs = args[1:]
	case len(args) > 1 && args[0] == "test:":
		m.testArgs = args[1:]
	default:
		return m, errors.New(`expected a description, an empty line, and "sim: ARGUMENTS" or "test: ARGUMENTS"`)
	}
	files := archive.Files
	for ; len(files) >= 2 && files[1].Name == "becomes"; files = files[2:] {
		text := func(f txtar.File) string { return strings.TrimSuffix(string(f.Data), "\n") }
		m.edits = append(m.edits, edit{files[0].Name, text(files[0]), text(files[1])})
	}
	if len(files) > 0 || len(m.edits) == 0 {
		return m, errors.New(`expected pairs of sections "-- PATH --" and "-- becomes --"`)
	}
	return m, nil
}

// apply returns the mutated content of each file that the mutant changes. It does not write to the repository.
func (m mutant) apply(root string) (map[string]string, error) {
	files := map[string]string{}
	for _, e := range m.edits {
		if _, loaded := files[e.path]; !loaded {
			data, err := os.ReadFile(filepath.Join(root, e.path))
			if err != nil {
				return nil, err
			}
			files[e.path] = string(data)
		}
		if n := strings.Count(files[e.path], e.old); n != 1 {
			return nil, fmt.Errorf("%s contains %q %d times, want once. Update test/safety/mutants/%s.txtar", e.path, e.old, n, m.name)
		}
		files[e.path] = strings.Replace(files[e.path], e.old, e.new, 1)
	}
	return files, nil
}
