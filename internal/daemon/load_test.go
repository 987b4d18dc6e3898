package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/store"
)

func TestLoadCIB_RegistersRemoteNodesOfPacemaker(t *testing.T) {
	const text = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="0"><configuration><crm_config>
<cluster_property_set id="options"><nvpair id="dc" name="dc-version" value="%s"/></cluster_property_set></crm_config>
<nodes/><resources><primitive id="remote1" class="ocf" provider="pacemaker" type="remote"/></resources>
<constraints/></configuration><status/></cib>`
	for _, test := range []struct {
		name, dcVersion string
		lineage         []byte
		want            bool
	}{
		{"first migration", "2.1.5-a3f44794f94", nil, true},
		{"migration after a rollback", "2.1.5-a3f44794f94", []byte(`{"ballot":{"counter":3,"node":1}}`), true},
		{"CIB written by gpcs", "3.0.2-gpcs", nil, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			root := paths.Root(t.TempDir())
			doc, err := cib.Parse(fmt.Appendf(nil, text, test.dcVersion))
			must(t, err)
			must(t, os.MkdirAll(root.CIBDir(), 0o750))
			if test.lineage == nil {
				must(t, os.WriteFile(filepath.Join(root.CIBDir(), "cib.xml"), doc.Bytes(), 0o600))
			} else {
				disk, err := store.Open(root.CIBDir(), store.KeepOwner)
				must(t, err)
				must(t, disk.Save(doc, test.lineage))
			}

			d := &Daemon{opts: Options{Root: root}, log: slog.New(slog.DiscardHandler)}
			_, loaded, err := d.loadCIB()
			must(t, err)
			if (loaded.Lineage != nil) != (test.lineage != nil) {
				t.Fatalf("loaded lineage = %q, want %q", loaded.Lineage, test.lineage)
			}
			if got := remotenode.Registered(loaded.Doc, "remote1"); got != test.want {
				t.Errorf("remote1 is registered = %v, want %v", got, test.want)
			}
		})
	}
}
