package lostchanges

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/replica"
)

func TestRestore_HeedsLaterChangesAndTheDatabaseRecord(t *testing.T) {
	with := func(name, value string) *cib.Document {
		doc, set := cib.New("pacemaker-3.9", "3.16.2"), cib.NewElement(cib.PropertySet, "id", "set")
		set.AddChild(cib.NewElement("nvpair", "id", "pair", "name", name, "value", value))
		doc.Section("crm_config").AddChild(set)
		return doc
	}
	for _, test := range []struct {
		name, current    string
		wantOps, wantErr bool
	}{
		{"batch-limit", "1", true, false},
		{"batch-limit", "2", false, false}, // another node has restored the edit
		{"batch-limit", "3", false, true},
		{"gpcs-postgresql-db", "1", false, true},
	} {
		base, edited := with(test.name, "1"), with(test.name, "2")
		lost := replica.Lost{Doc: edited, Rival: &replica.Rival{Doc: base},
			Changes: replica.Unshared{{Diff: string(cib.Print(cib.Diff(base, edited)))}}}
		if ops, err := Restore(lost, with(test.name, test.current)); (ops != nil) != test.wantOps || (err != nil) != test.wantErr {
			t.Errorf("Restore() = %v, %v, want %+v", ops, err, test)
		}
	}
}

func TestRestore_DeletesNoResource(t *testing.T) {
	base, edited := cib.New("pacemaker-3.9", "3.16.2"), cib.New("pacemaker-3.9", "3.16.2")
	base.Section("resources").AddChild(cib.NewElement("primitive", "id", "fs"))
	lost := replica.Lost{Doc: edited, Rival: &replica.Rival{Doc: base},
		Changes: replica.Unshared{{Diff: string(cib.Print(cib.Diff(base, edited)))}}}
	if ops, err := Restore(lost, base); err == nil {
		t.Errorf("Restore() = %v, want an error", ops)
	}
}
