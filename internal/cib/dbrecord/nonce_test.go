package dbrecord

import (
	"testing"

	"gpcs/internal/cib"
)

func TestHasNonce_AndIsSynchronous(t *testing.T) {
	for _, c := range []struct {
		record                  string
		hasNonce, isSynchronous bool
	}{
		{"id=x", false, false},
		{"primary=a standbys=b id=x", false, true},
		{"primary=a id=x nonce=1-a confirmed=0/10", true, true},
		{"primary=a asynchronous=true id=x nonce=1-a", true, false},
		{"primary=nonce%3D1 id=x", false, true},
	} {
		doc := cib.New("", "")
		setRecords(doc, doc, map[string]string{Name("db"): c.record})
		if got := HasNonce(doc, "db"); got != c.hasNonce || HasAnyNonce(doc) != c.hasNonce || HasNonce(doc, "other") {
			t.Errorf("HasNonce(%q) = %t, want %t for that database only", c.record, got, c.hasNonce)
		}
		if got := IsSynchronous(doc, "db"); got != c.isSynchronous {
			t.Errorf("IsSynchronous(%q) = %t, want %t", c.record, got, c.isSynchronous)
		}
	}
}
