package configfile

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/admin/switchover"
	"gpcs/internal/cib"
)

func TestTemporaryState_IsNeitherExportedNorPruned(t *testing.T) {
	doc := completeCIB(t)
	const state = `nodes: {node2: {attributes: {fencing-standby: 3}}}
constraints: {gpcs-switchover-to-site: {type: location, rsc: site, node: node1}}`
	if _, err := apply(doc, state, false); err != nil {
		t.Fatal(err)
	}
	text, err := Export(doc, nil)
	if diff := cmp.Diff(complete, string(text)); diff != "" || err != nil {
		t.Errorf("Export: error %v, diff (-want +got):\n%s", err, diff)
	}
	before := string(cib.Print(doc.Configuration()))
	_, err = apply(doc, complete, true)
	if diff := cmp.Diff(before, string(cib.Print(doc.Configuration()))); diff != "" || err != nil {
		t.Errorf("apply with prune: error %v, diff (-before +after):\n%s", err, diff)
	}
	if _, err := apply(doc, "nodes: {}", true); err != nil || len(switchover.Resources(doc)) > 0 {
		t.Errorf("pruning the resource: error %v, switchovers %q, want neither", err, switchover.Resources(doc))
	}
}
