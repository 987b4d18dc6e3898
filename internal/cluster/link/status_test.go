package link

import "testing"

func TestPacketCounts(t *testing.T) {
	var window ReplayWindow
	var got PacketCounts
	for _, seq := range []uint64{500, 501, 504, 502, 504, 505} { // 502 is late, 503 is lost and 504 is repeated
		if highest := window.highest; window.Accept(seq) {
			got.add(highest, seq)
		}
	}
	if want := (PacketCounts{Received: 4, Lost: 2, recentSent: 5, recentLost: 2}); got != want {
		t.Errorf("counts = %+v, want %+v", got, want)
	}
}
