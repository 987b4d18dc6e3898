package dbrecord

import (
	"testing"

	"gpcs/internal/cib"
)

func TestCarryOver_PrefersCurrentRecord(t *testing.T) {
	with := func(records map[string]string) *cib.Document {
		doc := cib.New("", "")
		doc.Section("resources").AddChild(
			cib.NewElement("primitive", "id", "db", "class", "ocf", "provider", "gpcs", "type", "postgresql"))
		setRecords(doc, doc, records)
		return doc
	}
	for want, current := range map[string]map[string]string{"id=current": {Name("db"): "id=current"}, "id=archived": nil} {
		restored := with(map[string]string{Name("db"): "id=archived"})
		CarryOver(restored, with(current))
		if got := Text(restored, Name("db")); got != want {
			t.Errorf("CarryOver with the records %v gives %q, want %q", current, got, want)
		}
	}
}
