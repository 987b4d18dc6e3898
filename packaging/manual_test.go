package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// linkTarget matches the file of a Markdown link, or of an HTML attribute in a Markdown page.
var linkTarget = regexp.MustCompile(`(?:\]\(|(?:src|srcset|href)=")([^)"#:]+)[)"#]`)

func TestStage_ManualHasNoDeadLinks(t *testing.T) {
	t.Parallel()
	programs, tools := placeholderPrograms(t), t.TempDir()
	writeFiles(t, programs, "", "licenses/gpcs/copyright")
	// The manual does not depend on the SELinux module, whose compiler may be missing.
	for _, name := range []string{"checkmodule", "semodule_package"} {
		if err := os.Symlink("/bin/true", filepath.Join(tools, name)); err != nil {
			t.Fatal(err)
		}
	}
	for _, format := range []string{"deb", "rpm", "source"} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			stage := exec.Command("./stage", root, programs, "gpcs", format)
			stage.Env = append(os.Environ(), "PATH="+tools+":"+os.Getenv("PATH"))
			if out, err := stage.CombinedOutput(); err != nil {
				t.Fatalf("stage: %v\n%s", err, out)
			}
			doc, targets := filepath.Join(root, "usr/share/doc/gpcs"), map[string]bool{}
			for _, page := range listFiles(t, doc) {
				if !strings.HasSuffix(page, ".md") {
					continue
				}
				for _, m := range linkTarget.FindAllStringSubmatch(string(readFile(t, doc+page)), -1) {
					target := filepath.Join(doc, filepath.Dir(page), m[1])
					if _, err := os.Stat(target); err != nil {
						t.Errorf("%s links to %s, which is not installed", page, m[1])
					}
					targets[strings.TrimPrefix(target, doc+"/")] = true
				}
			}
			// Removing all links would also leave no dead one.
			for _, name := range []string{"docs/start/install.md", "docs/reference/files.md", "docs/diagrams/components.svg"} {
				if !targets[name] {
					t.Errorf("no installed page links to %s", name)
				}
			}
		})
	}
}
