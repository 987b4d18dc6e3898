package failover

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/testutil/wait"
)

func TestWithRunningTimeout_IgnoresStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, stall := time.Now(), time.Minute
		ctx, cancel := withRunningTimeout(time.Second, func(d time.Duration) {
			time.Sleep(d + stall)
			stall = 0
		})
		defer cancel()
		if <-ctx.Done(); time.Since(began) != time.Minute+time.Second {
			t.Errorf("the context has ended after %v", time.Since(began))
		}
	})
}

func TestCheckFirstAttempt(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	// dropAnswers makes a socket ignore all packets until it has repeated its SYN.
	dropAnswers := func(_, _ string, raw syscall.RawConn) (err error) {
		controlErr := raw.Control(func(fd uintptr) {
			dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
			err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
			go wait.Poll(time.Minute, 10*time.Millisecond, func() error {
				if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err != nil || info.Retransmits == 0 {
					return fmt.Errorf("no second SYN: %v", err)
				}
				return unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0)
			})
		})
		return errors.Join(controlErr, err)
	}
	for isLost, dialer := range map[bool]*net.Dialer{false: {}, true: {Control: dropAnswers}} {
		conn, err := dialer.Dial("tcp", listener.Addr().String())
		if errors.Is(err, unix.EPERM) {
			t.Skip("NOT RUN: this user may not attach a socket filter")
		} else if err != nil {
			t.Fatal(err)
		}
		if err := checkFirstAttempt(conn.(*net.TCPConn)); (err != nil) != isLost {
			t.Errorf("error %v, want one: %t", err, isLost)
		}
		conn.Close()
	}
}
