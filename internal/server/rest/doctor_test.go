package rest

import (
	"testing"
	"time"
)

// Clients of 0.3.0 send no timeout, and need the response within 10 s.
func TestReadinessTimeout(t *testing.T) {
	const refused = 0
	for text, want := range map[string]time.Duration{
		"": 8 * time.Second, "8": 8 * time.Second, "50": 50 * time.Second, "7": refused, "51": refused, "10s": 10 * time.Second, "10x": refused,
	} {
		if got, err := readinessTimeout(text); got != want || (err != nil) != (want == refused) {
			t.Errorf("readinessTimeout(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
}
