package failover

import (
	"context"
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// This file tells a request that the cluster has lost from one that a stall of the test process has delayed.

// withRunningTimeout returns a context that ends after a timeout. A stall of this process, however long, uses up at
// most one tenth of it.
func withRunningTimeout(timeout time.Duration, sleep func(time.Duration)) (context.Context, context.CancelFunc) {
	const steps = 10
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		for step := 0; step < steps && ctx.Err() == nil; step++ {
			sleep(timeout / steps)
		}
	}()
	return ctx, cancel
}

// checkFirstAttempt returns an error if the kernel had to repeat the SYN of a new connection. That can succeed during a
// stall, before the timeout has ended.
func checkFirstAttempt(conn *net.TCPConn) (result error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	err = raw.Control(func(fd uintptr) {
		var info *unix.TCPInfo
		if info, result = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); result == nil && info.Total_retrans > 0 {
			result = errors.New("the first SYN was not answered")
		}
	})
	return errors.Join(err, result)
}
