package pcsd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/txn"
	"gpcs/internal/server/core"
)

// Enabling or disabling SBD removes the old watchdog timeout under both names of the property.
func TestWatchdogTimeoutOps_RemovesOldTimeout(t *testing.T) {
	for _, before := range []string{"", `<nvpair id="x" name="stonith-watchdog-timeout" value="10s"/>`,
		`<nvpair id="y" name="fencing-watchdog-timeout" value="10s"/><nvpair id="z" name="stonith-enabled" value="true"/>`} {
		for _, value := range []string{"", "0"} {
			doc := cib.New("pacemaker-3.9", "3.16.1")
			doc, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
				XML: `<crm_config><cluster_property_set id="mine">` + before + `</cluster_property_set></crm_config>`}}}, "")
			if err != nil {
				t.Fatal(err)
			}
			if doc, err = txn.Apply(doc, txn.Request{Ops: watchdogTimeoutOps(doc, value)}, ""); err != nil {
				t.Fatal(err)
			}
			text := string(doc.Bytes())
			if strings.Contains(text, "10s") || strings.Contains(before, "enabled") != strings.Contains(text, "stonith-enabled") ||
				strings.Contains(text, `id="mine-stonith-watchdog-timeout" name="stonith-watchdog-timeout" value="0"`) != (value == "0") {
				t.Errorf("properties %q with the timeout set to %q: want the old timeout removed and other properties kept, got\n%s", before, value, text)
			}
		}
	}
}

type stoppedCluster struct{ core.Cluster }

func (stoppedCluster) State() api.State { return api.State{} }

func TestSetWatchdogTimeout_OnStoppedNode(t *testing.T) {
	inJournal := func(dir string) error {
		doc, err := cib.Parse([]byte(`<cib epoch="1" validate-with="pacemaker-3.0"><configuration><crm_config><cluster_property_set id="o">` +
			`<nvpair id="x" name="stonith-watchdog-timeout" value="10s"/></cluster_property_set></crm_config></configuration></cib>`))
		if err != nil {
			return err
		}
		disk, err := store.Open(dir, store.KeepOwner)
		if err != nil {
			return err
		}
		return disk.Save(doc, nil)
	}
	for _, tc := range []struct {
		name    string
		prepare func(dir string) error
		want    string
	}{
		{"no CIB", func(string) error { return nil }, "OK"},
		{"the property is only in the journal", inJournal, "the cluster is stopped"},
		{"the journal is unreadable", func(dir string) error { return os.MkdirAll(filepath.Join(dir, "cib.journal"), 0o700) }, "cannot check"},
	} {
		root := paths.Root(t.TempDir())
		if err := tc.prepare(root.CIBDir()); err != nil {
			t.Fatal(err)
		}
		s := &Server{Backend: &core.Backend{Root: root, Cluster: stoppedCluster{}}}
		if got := s.setWatchdogTimeout("")(Call{}); !strings.HasPrefix(got.Text, tc.want) || (got.Status == 0) != (tc.want == "OK") {
			t.Errorf("%s: response = %+v, want %q", tc.name, got, tc.want)
		}
	}
}
