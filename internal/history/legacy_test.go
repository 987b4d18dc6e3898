package history

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func decodeRecord(t *testing.T, text string) Record {
	t.Helper()
	var r Record
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestReverted_UsesUndoesBeforeCommandText(t *testing.T) {
	for _, c := range []struct{ fields, want string }{
		{`"command":"any wording","undoes":["c4.aaaa"]`, "c4.aaaa"},
		{`"command":"pcs undo","undoes":["c5","c4"]`, "c4.aaaa c5.bbbb"},
		{`"command":"pcs --group undo resource create db Dummy","undoes":[]`, ""},
		// Records of earlier releases have no undoes field.
		{`"command":"pcs undo c4"`, "c4.aaaa"},
		{`"command":"pcs undo --yes"`, "c5.bbbb"},
	} {
		var h History
		for i, id := range []string{"c4.aaaa", "c5.bbbb", "c6.cccc"} {
			const edit = `"command":"pcs node standby","undoes":[]`
			fields := []string{edit, edit, c.fields}[i]
			stored, err := json.Marshal(decodeRecord(t, fmt.Sprintf(`{"id":%q,"kind":"change","user":"amy","diff":[{"path":"/x"}],%s}`, id, fields)))
			if err != nil {
				t.Fatal(err)
			}
			h.Records = append(h.Records, decodeRecord(t, string(stored)))
		}
		var reverted, standing []string
		for id, gone := range h.Reverted() {
			if gone {
				reverted = append(reverted, id)
			}
		}
		for i := range h.Records {
			if _, back := h.laterChanges(&h.Records[i], false); back != nil {
				standing = append(standing, h.Records[i].ID)
			}
		}
		if slices.Sort(reverted); strings.Join(reverted, " ") != c.want || !slices.Equal(reverted, standing) {
			t.Errorf("after {%s}: Reverted = %q, laterChanges finds an undo for %q; want %q", c.fields, reverted, standing, c.want)
		}
	}
}

func TestTrigger_UsesKindBeforeText(t *testing.T) {
	for _, c := range []struct {
		fields, title string
		kind          TriggerKind
	}{
		{`"trigger":"any wording","trigger_kind":"shutdown","trigger_node":"n1"`, "n1 is shutting down", TriggerShutdown},
		{`"trigger":"attribute shutdown of node n1 became 5","trigger_kind":"other"`, "attribute shutdown of node n1 became 5", TriggerOther},
		// Records of earlier releases have only the trigger text, and no TriggerKind.
		{`"trigger":"attribute shutdown of node n1 became 5"`, "n1 is shutting down", TriggerShutdown},
		{`"trigger":"attribute shutdown of node n1 became 0"`, "attribute shutdown of node n1 became 0", TriggerOther},
		{`"trigger":"attribute fail-count-db of node n1 was removed"`, "attribute fail-count-db of node n1 was removed", TriggerFailure},
		{`"trigger":"this node is the DC"`, "this node is the DC", TriggerElection},
	} {
		r := decodeRecord(t, `{"id":"t1.2","kind":"transition",`+c.fields+`}`)
		if title := (&EventGroup{Root: &r}).Title(); title != c.title || r.TriggerKind != c.kind {
			t.Errorf("{%s}: title %q and kind %q, want %q and %q", c.fields, title, r.TriggerKind, c.title, c.kind)
		}
	}
}
