package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/unconfirmed"
)

func TestSave_RewritesCIBOnlyIfItMatters(t *testing.T) {
	addStatus := func(tag string) func(*cib.Document, string) {
		return func(d *cib.Document, _ string) { d.Section("status").AddChild(cib.NewElement(tag, "id", "1")) }
	}
	for _, tc := range []struct {
		name     string
		change   func(d *cib.Document, dir string)
		rewrites bool
	}{
		{"nothing", func(*cib.Document, string) {}, false},
		{"node state", addStatus("node_state"), false},
		{"DC", func(d *cib.Document, _ string) { d.Root().CreateAttr("dc-uuid", "2") }, false},
		{"higher num_updates", func(d *cib.Document, _ string) { d.SetVersion(cib.Version{Epoch: 3, NumUpdates: 6}) }, false},
		{"lower num_updates", func(d *cib.Document, _ string) { d.SetVersion(cib.Version{Epoch: 3, NumUpdates: 4}) }, true},
		{"epoch", func(d *cib.Document, _ string) { d.SetVersion(cib.Version{Epoch: 4, NumUpdates: 5}) }, true},
		{"schema", func(d *cib.Document, _ string) { d.Root().CreateAttr("validate-with", "pacemaker-3.10") }, true},
		{"another configuration of the same version", func(d *cib.Document, _ string) {
			d.Section("nodes").AddChild(cib.NewElement("node", "id", "1", "uname", "a"))
		}, true},
		{"maintenance until reboot", func(d *cib.Document, _ string) {
			set := d.Section("status").CreateElement("node_state").CreateElement("transient_attributes").CreateElement("instance_attributes")
			set.AddChild(cib.NewElement("nvpair", "name", "maintenance", "value", "true"))
		}, true},
		{"unconfirmed change", addStatus(unconfirmed.Tag), true},
		{"rolling reboot", addStatus(rebootjob.Tag), true},
		{"cib.xml deleted", func(_ *cib.Document, dir string) { _ = os.Remove(filepath.Join(dir, "cib.xml")) }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir, s := saved(t)
			first := version(t, 3)
			first.SetVersion(cib.Version{Epoch: 3, NumUpdates: 5})
			if err := errors.Join(s.Save(first, []byte("old")), s.Checkpoint()); err != nil {
				t.Fatal(err)
			}
			next := first.Copy()
			tc.change(next, dir)
			if err := s.Save(next, []byte("new")); err != nil {
				t.Fatal(err)
			}
			if got := s.journal.last != nil; got != tc.rewrites {
				t.Errorf("Save wrote the whole CIB = %v, want %v", got, tc.rewrites)
			}
			if err := s.Checkpoint(); err != nil {
				t.Fatal(err)
			}
			if l := load(t, dir); string(l.Lineage) != "new" || durableDigest(l.Doc) != durableDigest(next) {
				t.Errorf("Load() = %s with lineage %q, want %s with the new lineage", l.Doc.Bytes(), l.Lineage, next.Bytes())
			}
		})
	}
}

// A CIB that equals cib.xml must still supersede a different one in the journal.
func TestSave_ReturnToCheckpointedCIB(t *testing.T) {
	dir, s := saved(t, 3)
	if err := errors.Join(s.Save(version(t, 4), []byte("four")), s.Save(version(t, 3), []byte("three"))); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 3, "three")
}
