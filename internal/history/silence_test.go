package history

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// silenceLab runs the Silences of the members a, b and c. a is the DC.
type silenceLab struct {
	members []*Silences
	now     time.Time
	records []Record
}

func newSilenceLab() *silenceLab {
	return &silenceLab{members: []*Silences{{Self: "a"}, {Self: "b"}, {Self: "c"}}, now: time.Unix(1e9, 0)}
}

// observe ends a silence of 4 s for each pair, such as "ab" if a did not hear from b.
func (l *silenceLab) observe(pairs string) {
	for _, pair := range strings.Fields(pairs) {
		l.members[pair[0]-'a'].Observe(pair[1:], l.now, 4*time.Second, 8*time.Second)
	}
}

func (l *silenceLab) run(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); l.now = l.now.Add(100 * time.Millisecond) {
		for rank, m := range l.members {
			if due, pending := m.Due(rank); !pending || due.After(l.now) {
				continue
			}
			r := m.Take("v1.1", 2, l.now)
			l.records = append(l.records, r)
			for _, other := range l.members {
				if other != m {
					other.Receive(&r, l.now)
				}
			}
		}
	}
}

func TestSilences_OneRecordPerOutage(t *testing.T) {
	for _, tc := range []struct{ name, pairs, want string }{
		{"a member is cut off", "ac bc ca cb", "a did not hear from c"},
		{"the DC is cut off", "ab ac ba ca", "a did not hear from any other member"},
		{"the network fails", "ab ac ba bc ca cb", "a did not hear from any other member"},
		{"the DC pauses", "ba ca", "b did not hear from a"},
		{"a link between members fails", "bc cb", "b did not hear from c"},
	} {
		l := newSilenceLab()
		began := l.now.Add(-4 * time.Second).UnixMilli()
		l.observe(tc.pairs)
		l.run(time.Minute)
		if want := tc.want + " for 4.0 s (tolerance 8.0 s)"; len(l.records) != 1 || l.records[0].Text != want || l.records[0].At != began {
			t.Errorf("%s: records = %+v, want only %q at %d", tc.name, l.records, want, began)
		}
	}
}

func TestSilences_FlappingLinkIsSummedUp(t *testing.T) {
	const outages = 360 // in one hour
	l := newSilenceLab()
	for range outages {
		l.observe("ac bc ca cb")
		l.run(10 * time.Second)
	}
	l.run(2 * silenceInterval)
	sum := 0
	for _, r := range l.records {
		sum += r.Outages
	}
	if limit := silenceBurst + int(time.Hour/silenceInterval) + 1; len(l.records) > limit || sum != outages {
		t.Errorf("%d records count %d outages, want at most %d records that count %d", len(l.records), sum, limit, outages)
	}
}

// Release 0.2 stores the record without the fields that it does not know.
func TestMerge_KeepsSilenceDetails(t *testing.T) {
	l := newSilenceLab()
	l.observe("ac")
	l.run(time.Minute)
	stripped := l.records[0]
	stripped.SilenceDetails = &SilenceDetails{}
	for _, list := range [][]Record{{stripped, l.records[0]}, {l.records[0], stripped}} {
		if got := Merge(list); !slices.Equal(got[0].SilentNodes, []string{"c"}) || !got[0].InvolvesNode("c") {
			t.Errorf("Merge() = %s, want the record that names c", got[0].Line())
		}
	}
}
