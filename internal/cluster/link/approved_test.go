package link

import (
	"testing"

	"gpcs/internal/cluster/lease"
)

// Of two hosts each writes what the other one can read, and after the first heartbeats a
// host in FIPS mode hears the approved cipher alone; an earlier gpcs hears its own.
func TestCiphersOfTwoHosts(t *testing.T) {
	const fips, plain, earlier = 0, 1, 2
	for _, tc := range []struct {
		name           string
		a, b           int
		fromA, fromB   bool // approved in the end
		neverTheirCopy bool // ChaCha20 is not used at all
	}{
		{"both in FIPS mode", fips, fips, true, true, true},
		{"one in FIPS mode", fips, plain, true, true, false},
		{"none", plain, plain, false, false, false},
		{"FIPS mode and an earlier gpcs", fips, earlier, false, false, false},
		{"an earlier gpcs", plain, earlier, false, false, false},
	} {
		kinds, speaks, sent := [2]int{tc.a, tc.b}, [2]tongue{}, [2]bool{}
		usual := false
		for round := range 6 {
			from := round % 2
			approved := kinds[from] != earlier && speaks[from].approvedFor(kinds[from] == fips)
			sent[from], usual = approved, usual || !approved
			if approved && kinds[1-from] == earlier {
				continue // is not understood
			}
			body := heartbeat{grant: lease.Grant{Supported: true}}.append(nil)
			if kinds[from] == earlier {
				body = body[:len(body)-1]
			}
			speaks[1-from] = heardIn(header{approved: approved}, body)
		}
		if sent != [2]bool{tc.fromA, tc.fromB} || tc.neverTheirCopy && usual {
			t.Errorf("%s: approved %v, ChaCha20 used: %v", tc.name, sent, usual)
		}
	}
}

// Datagrams of either cipher open, and neither as one of the other.
func TestApprovedDatagram(t *testing.T) {
	h := header{to: 4, seq: 9, approved: true}
	h.from.ID = 3
	keys := keyring{[]byte("authkey"), "alpha"}.seal(h.from)
	sealed := new(room).seal(keys, h, []byte("body"))
	got, err := parseHeader(sealed)
	if err != nil || got != h {
		t.Fatalf("header %+v, %v", got, err)
	}
	if body, err := new(room).open(keys, got, sealed); err != nil || string(body) != "body" {
		t.Errorf("%q, %v", body, err)
	}
	sealed[0], got.approved = datagramVersion, false
	if _, err := new(room).open(keys, got, sealed); err == nil {
		t.Error("opens as what it is not")
	}
	keys.usual = nil
	if new(room).seal(keys, got, nil) != nil {
		t.Error("a cipher that is not approved is used all the same")
	}
}
