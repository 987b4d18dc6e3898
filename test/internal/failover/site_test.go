package failover

import (
	"errors"
	"testing"
	"time"
)

// makeRequests returns one request per character, 10 ms apart. '.' succeeds after 1 ms, and 'x' is lost.
func makeRequests(s string) []Request {
	var requests []Request
	for i, c := range s {
		at := time.UnixMilli(int64(10 * i))
		r := Request{At: at, End: at.Add(time.Millisecond)}
		if c == 'x' {
			r.Err = errors.New("lost")
		}
		requests = append(requests, r)
	}
	return requests
}

func TestFindOutage(t *testing.T) {
	tests := []struct {
		requests string
		lost     int
		gap      time.Duration
		back     bool
	}{
		{"....", 0, 0, true},
		{"..xxx..", 3, 40 * time.Millisecond, true},
		{"..x.x..", 2, 40 * time.Millisecond, true}, // a single success does not end the outage
		{"..xx", 2, 0, false},
	}
	for _, tt := range tests {
		o := FindOutage(makeRequests(tt.requests))
		if o.Lost != tt.lost || o.Recovered != tt.back || (o.Recovered && o.Gap() != tt.gap) {
			t.Errorf("FindOutage(%s): lost %d, back %v, gap %v; want %+v", tt.requests, o.Lost, o.Recovered, o.Gap(), tt)
		}
	}
}

func TestHeldTwice(t *testing.T) {
	at := func(ms int) time.Time { return time.UnixMilli(int64(ms)) }
	tests := []struct {
		name   string
		events []OwnerEvent
		want   bool
	}{
		{"handed over", []OwnerEvent{{at(0), "a", true}, {at(10), "a", false}, {at(12), "b", true}}, false},
		{"taken too early", []OwnerEvent{{at(0), "a", true}, {at(10), "b", true}, {at(12), "a", false}}, true},
		{"never dropped", []OwnerEvent{{at(0), "a", true}, {at(10), "b", true}}, true},
	}
	for _, tt := range tests {
		if _, twice := HeldTwice(tt.events); twice != tt.want {
			t.Errorf("%s: HeldTwice() = %v, want %v", tt.name, twice, tt.want)
		}
	}
}
