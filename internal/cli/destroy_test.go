package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cli/console"
	"gpcs/internal/status/replication/replicationtest"
)

func TestDestroy_NamesLastPrimaryOfStoppedCluster(t *testing.T) {
	database := replicationtest.Healthy()
	database.Record.Primary, database.Record.Standbys = "n2", []string{"n1"}
	withoutRecord := database.CIB()
	dbrecord.RemoveSet(withoutRecord)
	for _, test := range []struct {
		saved *cib.Document
		want  string // "" if there must be no warning
	}{
		{database.CIB(), "Its last primary is n2,"},
		{withoutRecord, "names no last primary"},
		{cib.New("pacemaker-3.9", "3.16.2"), ""},
	} {
		for _, args := range []string{"cluster destroy --yes", "cluster destroy --all --yes"} {
			root := paths.Root(t.TempDir())
			if err := os.MkdirAll(root.CIBDir(), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(root.CIBDir(), "cib.xml"), test.saved.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			Main(t.Context(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: root}, strings.Fields(args))
			warns := strings.Count(out.String(), "run 'pcs postgresql release db'") == 1
			if warns != (test.want != "") || !strings.Contains(out.String(), test.want) {
				t.Errorf("pcs %s printed:\n%s\nwant the warning %q", args, &out, test.want)
			}
		}
	}
}
