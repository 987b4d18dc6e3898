// Command licenses derives the license information of a package from the Go modules that its programs link. It needs no
// network if the modules are vendored. It fails if a module has no license, or one that has not been accepted.
//
// Usage:
//
//	licenses [-arch GOARCH] -out DIRECTORY PACKAGE...
//	licenses [-arch GOARCH] -sbom FILE PACKAGE...
//
// With -out, it writes these files:
//
//	expression    the SPDX expression for the license tag
//	dependencies  one line for each module, with its path, version and licenses
//	third-party   the licenses and notices of all modules
//	copyright     the paragraphs about the modules in a Debian copyright file
//
// With -sbom, it adds the licenses to the components of a CycloneDX file.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
)

func main() {
	arch := flag.String("arch", runtime.GOARCH, "the architecture of the programs")
	out := flag.String("out", "", "write the license files to this `directory`")
	sbom := flag.String("sbom", "", "add the licenses to this CycloneDX `file`")
	flag.Parse()
	if flag.NArg() == 0 || (*out == "") == (*sbom == "") {
		fmt.Fprintln(os.Stderr, "usage: licenses [-arch GOARCH] (-out DIRECTORY | -sbom FILE) PACKAGE...")
		os.Exit(2)
	}
	modules, err := linkedModules(".", *arch, flag.Args())
	switch {
	case err != nil:
	case *out != "":
		err = writeFiles(*out, modules)
	default:
		err = updateSBOM(*sbom, modules)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "licenses:", err)
		os.Exit(1)
	}
}

func writeFiles(dir string, modules []*module) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "expression"), []byte(expression(modules)+"\n"), 0o644),
		os.WriteFile(filepath.Join(dir, "dependencies"), dependencies(modules), 0o644),
		os.WriteFile(filepath.Join(dir, "third-party"), notices(modules), 0o644),
		os.WriteFile(filepath.Join(dir, "copyright"), debianCopyright(modules), 0o644))
}

func updateSBOM(name string, modules []*module) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	if text, err = addLicenses(text, modules); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return os.WriteFile(name, text, 0o644)
}
