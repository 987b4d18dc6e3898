package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/status/replication/replicationtest"
)

func TestPlan_WarnsOfWaitingCommits(t *testing.T) {
	for _, test := range []struct {
		nodes       int
		mode, args  string
		wantWarning bool
	}{
		{2, "always", "node standby n2", true},
		{2, "always", "node standby n1", true},
		{2, "always", "cluster stop n2 --force", true},
		{2, "always", "resource ban db-clone n2", true},
		{2, "always", "resource disable db-clone", false},
		{2, "never", "node standby n2", false},
		{3, "always", "node standby n2", false},
		{3, "always", "node standby n2 n3", true},
	} {
		c, file := replicationtest.Healthy(), filepath.Join(t.TempDir(), "cib.xml")
		c.Nodes, c.Record.Standbys = c.Nodes[:test.nodes], c.Record.Standbys[:test.nodes-1]
		c.Params = append(c.Params, "synchronous="+test.mode)
		if err := os.WriteFile(file, c.CIB().Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: paths.Root(t.TempDir())}
		status := Main(t.Context(), env, append([]string{"-f", file, "plan", "--"}, strings.Fields(test.args)...))
		if status != 0 || strings.Contains(out.String(), "Commits to 'db' would wait") != test.wantWarning {
			t.Errorf("%+v: status %d, output:\n%s", test, status, &out)
		}
	}
}
