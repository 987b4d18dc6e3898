package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// followNetlink calls changed whenever an interface or an address may have changed, until ctx ends. The content of
// the events is not used, so after events are lost it is enough to call changed once.
func followNetlink(ctx context.Context, log *slog.Logger, changed func()) {
	for logged := false; ; {
		socket, err := subscribeNetlink()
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
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollInterval):
		}
	}
}

func subscribeNetlink() (*os.File, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("open netlink socket: %w", err)
	}
	const groups = unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}); err != nil {
		_ = unix.Close(fd)
		return nil, fmt.Errorf("bind netlink socket: %w", err)
	}
	return os.NewFile(uintptr(fd), "netlink"), nil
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
