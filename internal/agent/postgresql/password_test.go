package postgresql

import (
	"strings"
	"testing"
)

const generated = "ABCDEFGHIJKLMNOPQRSTUVWX27"

// Nodes of different releases must derive the same password.
func TestNewPasswords_DerivesFromKeyAndResource(t *testing.T) {
	p := NewPasswords("", []byte("key"), "db")
	if want := (Passwords{Wanted: "fylyiRfxcuxFkxAvQMwra_Ne_WjevaUIcPWxrwkVnDE", Fingerprint: "TxMiFpMp"}); p != want {
		t.Errorf("got %+v, want %+v", p, want)
	}
	for _, other := range []Passwords{NewPasswords("", []byte("key"), "db2"), NewPasswords("", []byte("key2"), "db")} {
		if other.Wanted == p.Wanted || other.Fingerprint == p.Fingerprint || strings.Contains(other.Wanted, other.Fingerprint) {
			t.Errorf("%+v resembles %+v", other, p)
		}
	}
}

func TestPasswords_AtPromotion(t *testing.T) {
	key := []byte("key")
	derived := NewPasswords("", key, "db")
	upgraded := Node{Name: "b", Started: true, Status: Status{Password: derived.Fingerprint}}
	copying := Node{Name: "b", Started: true, Status: Status{Password: derived.Fingerprint, State: Copying}}
	old, absent := Node{Name: "b", Started: true}, Node{Name: "b"}
	for _, tt := range []struct {
		name, parameter string
		other           Node
		stored          string
		isFirst         bool
		want            string
	}{
		{"no parameter", "", absent, "", false, derived.Wanted},
		{"chosen", "chosen", old, derived.Wanted, false, "chosen"},
		{"all upgraded", generated, upgraded, generated, false, derived.Wanted},
		{"one at 0.5.0", generated, old, generated, false, ""},
		{"one absent", generated, absent, generated, false, ""},
		{"one copying", generated, copying, generated, false, ""},
		{"created with one at 0.5.0", generated, old, generated, true, generated},
		{"old CIB without a record", generated, absent, derived.Wanted, true, derived.Wanted},
	} {
		c := Cluster{Nodes: []Node{{Name: "a", Started: true}, tt.other}, Instances: 2}
		if got := NewPasswords(tt.parameter, key, "db").AtPromotion(c, "a", tt.stored, tt.isFirst); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
