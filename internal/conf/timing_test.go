package conf

import (
	"strings"
	"testing"
)

func TestCorosync_Timing(t *testing.T) {
	for _, tc := range []struct {
		totem            string
		nodes            int
		fenced, unfenced int64 // tolerances in ms
	}{
		{"", 2, 6600, 1000},
		{"", 3, 8030, 1000},
		{"", 8, 15180, 1000},
		{"", 32, 49500, 4000},
		{"token_coefficient: 0", 3, 6600, 1000},
		{"token: 0", 2, 6600, 1000},
		{"token: junk", 2, 6600, 1000},
		{"token: 10", 2, 6600, 1000},
		{"token: 99999999999999999", 2, 6600, 1000},
		{"token: 5000", 2, 11000, 5000},
		{"token: 5000", 3, 12430, 5650},
		{"token: 5000\ntoken_coefficient: 100", 3, 11220, 5100},
		{"token: 30000\nconsensus: 36000", 2, 66000, 66000},
		{"consensus: 200", 2, 3200, 1200},
	} {
		c := parse(t, "totem {\n"+tc.totem+"\n}\nnodelist {\n"+strings.Repeat("node {\nring0_addr: a\n}\n", tc.nodes)+"}\n")
		fenced, unfenced := c.Timing(true).Tolerance().Milliseconds(), c.Timing(false).Tolerance().Milliseconds()
		if fenced != tc.fenced || unfenced != tc.unfenced {
			t.Errorf("%q on %d nodes: tolerance = %d ms with fencing and %d ms without, want %d and %d",
				tc.totem, tc.nodes, fenced, unfenced, tc.fenced, tc.unfenced)
		}
	}
}

func TestCorosync_CheckTiming(t *testing.T) {
	for _, tc := range []struct {
		totem string
		nodes int
		valid bool
	}{
		{"", 2, true}, {"token: 0", 2, true}, {"token: 126", 2, true}, {"token: 10", 3, true},
		{"token: 125", 2, false}, {"token: 10\ntoken_coefficient: 0", 3, false}, {"token: 10s", 2, false},
		{"token: 4294967296", 2, false}, {"consensus: -1", 2, false}, {"token_coefficient: x", 2, false},
	} {
		c := parse(t, "totem {\n"+tc.totem+"\n}\nnodelist {\n"+strings.Repeat("node {\nring0_addr: a\n}\n", tc.nodes)+"}\n")
		if err := c.CheckTiming(); (err == nil) != tc.valid {
			t.Errorf("%q on %d nodes: CheckTiming() = %v, want valid = %v", tc.totem, tc.nodes, err, tc.valid)
		}
	}
}
