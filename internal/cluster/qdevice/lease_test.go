package qdevice

import (
	"io"
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// Until the qnetd server has confirmed a new silence timeout, it may apply either the old or the new one.
func TestCore_CountsOnShorterSilenceUntilConfirmed(t *testing.T) {
	const short, long = time.Second, 12 * time.Second
	for _, tc := range []struct{ agreed, asked, want time.Duration }{{short, long, short}, {long, short, short}, {long, 0, long}} {
		c := &Core{lease: lease{silence: tc.agreed, requestedSilence: tc.asked}}
		if got := c.safeSilence(); got != tc.want {
			t.Errorf("agreed %v, asked for %v: safeSilence() = %v, want %v", tc.agreed, tc.asked, got, tc.want)
		}
	}
}

// The server applies the silence timeout in Init at once, whether or not its reply arrives. A vote that the node has
// kept from the previous connection must not outlast that timeout.
func TestCore_ShorterSilenceInInitShortensKeptVote(t *testing.T) {
	st := newFixture(t, nil)
	st.gpcsServer = true
	st.enter(5, 1) // a lone node depends on the vote, so its silence timeout is 12 s
	st.join()
	st.grantVote(5)
	st.do(st.core.Lost(st.now, st.conn, io.ErrUnexpectedEOF))
	st.enter(6, 1, 2)
	st.tick(200 * ms1)
	st.do(st.core.Dialed(st.now, st.conn, nil))
	st.effects = nil
	st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 0))
	st.want("after reconnecting", "3:8 interval=1000 silence=1000")
	if !st.vote.Votes {
		t.Fatal("the client did not keep the vote while it reconnected")
	}

	initSentAt := st.now
	for st.vote.Votes && st.now < time.Minute { // the node is partitioned from the server before the reply arrives
		st.tick(st.cfg.Tick)
	}
	if got, want := st.now-initSentAt, s-st.core.releaseTime(); got > want {
		t.Errorf("released the vote %v after an Init with a silence timeout of 1s, want at most %v", got, want)
	}
}
