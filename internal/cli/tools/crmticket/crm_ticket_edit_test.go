package crmticket

import (
	"testing"

	"gpcs/internal/cib"
)

func TestBeginsGrant(t *testing.T) {
	const now = 1000
	for _, tc := range []struct {
		name, granted, expires string
		want                   bool
	}{
		{"first grant", "false", "1600", true},
		{"renewal", "true", "1600", false},
		{"renewal that was delayed until long after its expiry", "true", "700", false},
		{"manual ticket with its first expiry", "true", "101", false},
		{"manual ticket after a restart of booth", "true", "995", true},
		{"manual ticket whose expiry was rounded up", "true", "1001", true},
		{"grant without an expiry", "true", "", false},
	} {
		state := cib.NewElement("ticket_state", "granted", tc.granted, "last-granted", "100")
		if got := beginsGrant(state, cib.NewElement("ticket_state", "expires", tc.expires), now); got != tc.want {
			t.Errorf("%s: beginsGrant() = %v, want %v", tc.name, got, tc.want)
		}
	}
}
