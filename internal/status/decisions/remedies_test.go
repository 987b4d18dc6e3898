package decisions_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/remedy"
)

// checkRemedies runs each command that the chain offers on a separate copy of the CIB, and checks that the command
// removes the cause. Commands that need a running cluster are only previewed.
func checkRemedies(t *testing.T, doc *cib.Document, chain *decisions.Chain) {
	t.Helper()
	for _, cause := range chain.Causes {
		for _, from := range cause.From {
			checkRemedies(t, doc, from)
		}
		for _, step := range cause.Undo.Steps() {
			args, line := step.Args(), remedy.CommandLine(step)
			needsCluster := slices.Contains([]string{"cleanup", "start"}, args[1])
			if needsCluster {
				args = append([]string{"plan", "--"}, args...)
			}
			file := filepath.Join(t.TempDir(), "cib.xml")
			if err := os.WriteFile(file, doc.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			if out, status := pcs(t, append([]string{"-f", file}, args...)...); status != 0 {
				t.Errorf("%s failed: %s", line, out)
				continue
			}
			if needsCluster || len(cause.Undo.Steps()) > 1 {
				continue
			}
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			changed, err := cib.Parse(data)
			if err != nil {
				t.Fatal(err)
			}
			after, err := decisions.Why(changed, decisions.Context{}, chain.Resource, now)
			if err != nil {
				t.Fatal(err)
			}
			for _, still := range after.Causes {
				if still.Text == cause.Text && still.Where == cause.Where {
					t.Errorf("%s did not remove the cause: %s", line, cause.Text)
				}
			}
		}
	}
}

func pcs(t *testing.T, args ...string) (output string, status int) {
	t.Helper()
	var out strings.Builder
	status = cli.Main(t.Context(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: paths.Root(t.TempDir())}, args)
	return out.String(), status
}
