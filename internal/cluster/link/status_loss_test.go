package link

import "testing"

func TestPacketCounts_LossPercent(t *testing.T) {
	for name, c := range map[string]struct {
		isLost   func(seq uint64) bool
		min, max int
	}{
		"three of ten":    {func(seq uint64) bool { return seq%10 < 3 }, 28, 32},
		"an outage":       {func(seq uint64) bool { return seq > 900 && seq < 990 }, 0, 0},
		"a loss long ago": {func(seq uint64) bool { return seq < 300 && seq%2 == 0 }, 0, 4},
	} {
		var counts PacketCounts
		for seq, highest := uint64(1), uint64(0); seq < 1000; seq++ {
			if !c.isLost(seq) {
				counts.add(highest, seq)
				highest = seq
			}
		}
		if got := counts.LossPercent(); got < c.min || got > c.max {
			t.Errorf("%s: LossPercent() = %d, want %d to %d", name, got, c.min, c.max)
		}
	}
}
