package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// expression returns the SPDX expression for a program that links the modules.
func expression(modules []*module) string {
	var ids []string
	for _, m := range modules {
		ids = append(ids, m.licenses()...)
	}
	return strings.Join(sortedSet(ids), " AND ")
}

// dependencies returns a line for each module other than gpcs itself, with its path, version and SPDX expression. The
// standard library has the version of the Go toolchain.
func dependencies(modules []*module) []byte {
	var out bytes.Buffer
	for _, m := range modules {
		if !m.isMain {
			fmt.Fprintf(&out, "%s %s %s\n", m.path, m.version, expression([]*module{m}))
		}
	}
	return out.Bytes()
}

// noticesHeading tells recipients how to get the source code, as MPL-2.0 requires.
const noticesHeading = `gpcs contains the Go standard library (std) and the Go modules below, all unmodified.
The source code of the modules is in the directory vendor of the gpcs source archive.
It is also available with "go mod download MODULE@VERSION".
`

// notices returns the licenses and notices of all modules other than gpcs itself.
func notices(modules []*module) []byte {
	out := bytes.NewBufferString(noticesHeading)
	for _, m := range modules {
		if m.isMain {
			continue
		}
		fmt.Fprintf(out, "\n==== %s %s (%s)\n", m.path, m.version, expression([]*module{m}))
		for _, file := range m.files {
			fmt.Fprintf(out, "\n---- %s\n\n%s\n", file.name, strings.Trim(file.text, "\n"))
		}
	}
	return out.Bytes()
}

// commonLicenses lists the accepted licenses that Debian's policy says to refer to, instead of quoting them.
var commonLicenses = []string{"Apache-2.0", "MPL-2.0"}

// copyrightLine matches a copyright statement that has a year, unlike the templates and conditions in licenses.
var copyrightLine = regexp.MustCompile(`(?m)^\W*(Copyright\b.*\d{4}.*?)\s*$`)

// debianCopyright returns a paragraph in Debian's machine-readable copyright format for each module other than gpcs.
func debianCopyright(modules []*module) []byte {
	var out bytes.Buffer
	for _, m := range modules {
		if m.isMain {
			continue
		}
		var holders, texts []string
		for _, file := range m.files {
			for _, match := range copyrightLine.FindAllStringSubmatch(file.text, -1) {
				holders = append(holders, match[1])
			}
			if len(file.licenses) != 1 || !slices.Contains(commonLicenses, file.licenses[0]) {
				texts = append(texts, strings.Trim(file.text, "\n"))
			}
		}
		for _, id := range m.licenses() {
			if slices.Contains(commonLicenses, id) {
				texts = append(texts, "On Debian systems, the text of the license is in\n/usr/share/common-licenses/"+id+".")
			}
		}
		fmt.Fprintf(&out, "\nFiles: vendor/%s/*\nComment: %s\nCopyright: %s\nLicense: %s\n", m.path, m.origin(),
			cmp.Or(strings.Join(sortedSet(holders), "\n "), "The authors of "+m.path), strings.Join(m.licenses(), " and "))
		for line := range strings.Lines(strings.Join(texts, "\n\n")) {
			fmt.Fprintf(&out, " %s\n", cmp.Or(strings.TrimRight(line, " \t\r\n"), "."))
		}
	}
	return out.Bytes()
}

// origin tells recipients how to get the source code of the module.
func (m *module) origin() string {
	if m.path == standardLibrary {
		return "The standard library of " + m.version + "."
	}
	return "Source code: go mod download " + m.path + "@" + m.version
}

// addLicenses returns a CycloneDX document in which the program and each of its components have their licenses.
func addLicenses(sbom []byte, modules []*module) ([]byte, error) {
	var document map[string]any
	if err := json.Unmarshal(sbom, &document); err != nil {
		return nil, err
	}
	metadata, _ := document["metadata"].(map[string]any)
	components, _ := document["components"].([]any)
	for _, element := range append(slices.Clone(components), metadata["component"]) {
		component, ok := element.(map[string]any)
		if !ok {
			return nil, errors.New("the file is not a CycloneDX SBOM of a program")
		}
		at := slices.IndexFunc(modules, func(m *module) bool { return m.path == component["name"] })
		if at < 0 {
			return nil, fmt.Errorf("the packages do not link the component %v. Name the package from which the program was built", component["name"])
		}
		var licenses []any
		for _, id := range modules[at].licenses() {
			licenses = append(licenses, map[string]any{"license": map[string]any{"id": id}})
		}
		component["licenses"] = licenses
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // package URLs contain "&"
	encoder.SetIndent("", "  ")
	err := encoder.Encode(document)
	return out.Bytes(), err
}
