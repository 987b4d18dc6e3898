package reference

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/conf/ignored"
)

const root = "../../../.."

var update = flag.Bool("update", false, "regenerate the pages in docs/reference")

func generate(t *testing.T) map[string]string {
	t.Helper()
	pages, err := Pages(root)
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func TestReference_IsUpToDate(t *testing.T) {
	const remedy = "Run 'go test ./test/checks/docs/reference -update'"
	dir, pages := filepath.Join(root, "docs/reference"), generate(t)
	existing, err := filepath.Glob(filepath.Join(dir, "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range existing {
		text, err := os.ReadFile(file)
		switch {
		case err != nil:
			t.Fatal(err)
		case pages[filepath.Base(file)] != "" || !strings.HasSuffix(string(text), footer):
		case !*update:
			t.Errorf("%s is no longer generated. %s", file, remedy)
		default:
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, want := range pages {
		file := filepath.Join(dir, name)
		if *update {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(file); err != nil || string(got) != want {
			t.Errorf("docs/reference/%s is missing or out of date. %s", name, remedy)
		}
	}
}

func TestReference_ListsIgnoredOptions(t *testing.T) {
	pages := generate(t)
	text := pages["properties.md"] + pages["meta-attributes.md"] + pages["corosync-conf.md"]
	for _, f := range ignored.All() {
		if !strings.Contains(text, code(f.Name)) {
			t.Errorf("no template lists the ignored %s %s", f.Kind, f.Name)
		}
	}
}

var quoted = regexp.MustCompile(`'\w+'`)

func TestReference_ListsValidatedCorosyncOptions(t *testing.T) {
	page := generate(t)["corosync-conf.md"]
	for _, section := range []string{"totem", "transport", "quorum", "device", "net", "heuristics"} {
		var names []string
		for _, r := range validate(section, map[string]string{"unknown": "1"}) {
			if _, allowed, ok := strings.Cut(r.Text, "allowed options are: "); ok {
				names = quoted.FindAllString(allowed, -1)
			}
		}
		if len(names) == 0 {
			t.Errorf("the validator lists no %s options", section)
		}
		for _, name := range names {
			if !strings.Contains(page, code(strings.Trim(name, "'"))) {
				t.Errorf("templates/corosync-conf.md.tmpl does not describe the %s option %s", section, name)
			}
		}
	}
}
