package cli

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cli/console"
)

func TestMigrateCheck_SeesChangeInJournal(t *testing.T) {
	root := paths.Root(t.TempDir())
	disk, err := store.Open(root.CIBDir(), store.KeepOwner)
	if err != nil {
		t.Fatal(err)
	}
	save := func(epoch int64) error {
		doc := cib.New("pacemaker-3.0", "3.0.0")
		doc.SetVersion(cib.Version{Epoch: epoch})
		return disk.Save(doc, nil)
	}
	if err := errors.Join(save(6), disk.Checkpoint(), save(7)); err != nil {
		t.Fatal(err)
	}
	for _, option := range []string{"--inputs=0", "--back"} {
		var out bytes.Buffer
		Main(t.Context(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: root}, []string{"migrate", "check", option})
		if got := out.String(); !strings.Contains(got, "CIB 0.7.0") || strings.Contains(got, "cib.xml.sig") {
			t.Errorf("migrate check %s printed\n%s\nwant CIB 0.7.0, and no complaint about the signature", option, got)
		}
	}
}
