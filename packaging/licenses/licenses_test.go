package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// This test fails if a new dependency has no license, or one that has not been accepted.
func TestLinkedModules_OfThePrograms(t *testing.T) {
	modules, err := linkedModules("../..", runtime.GOARCH, []string{"./cmd/..."})
	if err != nil {
		t.Fatal(err)
	}
	if got := expression(modules); !strings.Contains(got, "Apache-2.0 AND ") || !strings.Contains(got, " AND MPL-2.0") {
		t.Errorf("expression() = %q, want Apache-2.0 for gpcs and MPL-2.0 for memberlist", got)
	}
	list := dependencies(modules)
	for _, want := range []string{`(?m)^github.com/hashicorp/memberlist v\S+ MPL-2.0$`, `(?m)^std go1\S+ BSD-3-Clause$`} {
		if !regexp.MustCompile(want).Match(list) {
			t.Errorf("dependencies() = %s, want a match for %s", list, want)
		}
	}
	for format, text := range map[string][]byte{"notices": notices(modules), "debianCopyright": debianCopyright(modules)} {
		for _, want := range []string{"github.com/hashicorp/memberlist", "CoreOS Project", "The Go Authors"} {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s() lacks %q", format, want)
			}
		}
	}
}

// writeProgram creates a module that links the package example.com/lib/used, and returns its directory. libFiles are
// the other files of that library.
func writeProgram(t *testing.T, libFiles map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string]string{
		"go.mod":           "module program\ngo 1.26\nrequire example.com/lib v1.2.3\nreplace example.com/lib => ./lib\n",
		"main.go":          "package main\nimport _ \"example.com/lib/used\"\nfunc main() {}\n",
		"LICENSE":          licenseLink("Apache-2.0"),
		"lib/go.mod":       "module example.com/lib\n",
		"lib/used/used.go": "package used\n",
	}
	for name, text := range libFiles {
		files["lib/"+name] = text
	}
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// licenseLink returns a short text that licensecheck identifies as the license.
func licenseLink(id string) string {
	return "See " + map[string]string{
		"Apache-2.0": "https://www.apache.org/licenses/LICENSE-2.0",
		"MIT":        "https://www.opensource.org/licenses/MIT",
		"MPL-2.0":    "https://opensource.org/licenses/MPL-2.0",
		"GPL-3.0":    "https://www.opensource.org/licenses/GPL-3.0",
	}[id] + "\n"
}

func TestLinkedModules_ReadsFilesOfLinkedPackages(t *testing.T) {
	dir := writeProgram(t, map[string]string{"LICENSE": licenseLink("MIT"), "NOTICE": "Made by Example.",
		"used/COPYING": licenseLink("MPL-2.0"), "unused/LICENSE": licenseLink("GPL-3.0")})
	modules, err := linkedModules(dir, runtime.GOARCH, []string{"."})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := expression(modules), "Apache-2.0 AND BSD-3-Clause AND MIT AND MPL-2.0"; got != want {
		t.Errorf("expression() = %q, want %q", got, want)
	}
	text := string(notices(modules))
	for _, want := range []string{"example.com/lib v1.2.3 (MIT AND MPL-2.0)", "Made by Example.", "used/COPYING"} {
		if !strings.Contains(text, want) {
			t.Errorf("notices() lacks %q:\n%s", want, text)
		}
	}

	// The source archive must give the same result.
	if out, err := exec.Command("sh", "-c", `cd "$0" && go mod vendor && rm -r lib`, dir).CombinedOutput(); err != nil {
		t.Fatalf("go mod vendor: %v\n%s", err, out)
	}
	if modules, err = linkedModules(dir, runtime.GOARCH, []string{"."}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(text, string(notices(modules))); diff != "" {
		t.Errorf("notices() differs for vendored modules:\n%s", diff)
	}
}

func TestLinkedModules_RefusesUnacceptedLicenses(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"has no license file":           {"NOTICE": "Made by Example."},
		"is not recognized":             {"LICENSE": "Ask the author."},
		"GPL-3.0 has not been accepted": {"LICENSE": licenseLink("MIT"), "used/LICENSE": licenseLink("GPL-3.0")},
	} {
		_, err := linkedModules(writeProgram(t, files), runtime.GOARCH, []string{"."})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "example.com/lib") {
			t.Errorf("with %q: error = %v, want the module and %q", files, err, want)
		}
	}
}

func TestAddLicenses(t *testing.T) {
	const sbom = `{"metadata": {"component": {"name": "gpcs"}}, "components": [{"name": "lib", "version": "v1"}]}`
	const want = `{"components":[{"licenses":[{"license":{"id":"ISC"}},{"license":{"id":"MIT"}}],"name":"lib","version":"v1"}],` +
		`"metadata":{"component":{"licenses":[{"license":{"id":"Apache-2.0"}}],"name":"gpcs"}}}`
	modules := []*module{
		{path: "gpcs", files: []legalFile{{licenses: []string{"Apache-2.0"}}}},
		{path: "lib", files: []legalFile{{licenses: []string{"MIT"}}, {licenses: []string{"ISC"}}}},
	}
	indented, err := addLicenses([]byte(sbom), modules)
	if got, _ := json.Marshal(json.RawMessage(indented)); err != nil || string(got) != want {
		t.Errorf("addLicenses(%s) = %s, %v, want %s", sbom, got, err, want)
	}
	if _, err := addLicenses([]byte(sbom), modules[:1]); err == nil {
		t.Error("addLicenses() accepts a component whose license is unknown")
	}
}
