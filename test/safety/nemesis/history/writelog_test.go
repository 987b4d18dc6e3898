package history

import (
	"slices"
	"testing"
	"time"

	"gpcs/test/safety/oracle"
)

func sinceEpoch(at time.Time) time.Duration { return at.Sub(time.Unix(0, 0)) }

func TestWriteLog_LineOrderRevealsOverlap(t *testing.T) {
	for _, c := range []struct {
		name, file string
		want       oracle.Rule
	}{
		{"handover", "a 1 1.000000\na 1 1.020000\nb 2 1.030000\nb 2 1.050000\n", ""},
		{"handover and back", "a 1 1.000000\nb 2 2.000000\na 3 3.000000\n", ""},
		{"interleaved", "a 1 1.000000\nb 2 1.010000\na 1 1.020000\nb 2 1.030000\n", oracle.ActiveTwice},
		{"late write with an old time", "a 1 1.000000\nb 2 5.000000\na 1 1.020000\n", oracle.ActiveTwice},
	} {
		t.Run(c.name, func(t *testing.T) {
			log := NewWriteLog(sinceEpoch)
			for part := range slices.Chunk([]byte(c.file), 5) {
				if _, err := log.Write(part); err != nil {
					t.Fatal(err)
				}
			}
			checkFinds(t, newHistory(Event{}, plain(log.Events()...)), c.want)
		})
	}
}

func TestWriteLog_WritersSince(t *testing.T) {
	log := NewWriteLog(sinceEpoch)
	if _, err := log.Write([]byte("a 1 1.000000\nb 2 2.080000\n")); err != nil {
		t.Fatal(err)
	}
	if got, want := log.WritersSince(2*s+70*time.Millisecond), []string{"b"}; !slices.Equal(got, want) {
		t.Errorf("WritersSince(2.07 s) = %v, want %v", got, want)
	}
	if _, err := log.Write([]byte("garbage\n")); err == nil {
		t.Error("Write(garbage) = nil, want an error")
	}
}
