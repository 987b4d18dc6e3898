package runner

import (
	"context"
	"errors"
	"io"
	"log/slog"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
)

// followNetlink calls changed whenever an interface or an address may have changed, until ctx ends. The content of
// the events is not used, so after events are lost it is enough to call changed once.
func (n network) followNetlink(ctx context.Context, log *slog.Logger, changed func()) {
	for logged := false; ; {
		socket, err := n.Subscribe()
		changed() // events may have been missed while there was no subscription
		if err == nil {
			stop := context.AfterFunc(ctx, func() { _ = socket.Close() })
			err = readEvents(socket, changed)
			stop()
			_ = socket.Close()
		}
		if ctx.Err() == nil && !logged {
			logged = true
			log.Warn("netlink subscription failed; polling virtual IPs until the subscription is restored", "err", err)
		}
		if !ctxtime.Sleep(ctx, pollInterval) {
			return
		}
	}
}

// readEvents calls changed for each event, and when the kernel reports that it has dropped events.
func readEvents(socket io.Reader, changed func()) error {
	var header [unix.NLMSG_HDRLEN]byte // the kernel discards the rest of the datagram
	for {
		if _, err := socket.Read(header[:]); err != nil && !errors.Is(err, unix.ENOBUFS) {
			return err
		}
		changed()
	}
}
