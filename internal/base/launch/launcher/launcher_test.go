package launcher

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// Garbage would make the launcher's heap grow to the 4 MiB at which Go first collects it.
func TestServer_DoesNotAllocate(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	control, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	check(err)
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	check(err)
	defer null.Close()
	const runs = 20
	request := Request{Path: "/bin/true", Args: []string{"true"}, Options: Options{Files: 1, HasRecord: true}}.Encode()
	var sockets []int
	for range runs + 1 { // AllocsPerRun begins with a run that it does not count
		pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		check(err)
		token, err := unix.Eventfd(1, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
		check(err)
		check(unix.Sendmsg(pair[0], request, unix.UnixRights(int(null.Fd()), token, int(null.Fd())), nil, 0))
		check(unix.Sendmsg(control[0], []byte{0}, unix.UnixRights(pair[1]), nil, 0))
		sockets = append(sockets, pair[0])
	}
	s := &server{control: control[1]}
	allocations := testing.AllocsPerRun(runs, func() {
		for s.accept(); len(s.children) > 0; s.reap() {
			_ = unix.Waitid(unix.P_PID, s.children[0].pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		}
	})
	if allocations != 0 {
		t.Errorf("allocations per request = %v, want 0", allocations)
	}
	var last [3]Report
	if _, err := unix.Read(sockets[runs], bytesOf(&last)); err != nil || last[2] != (Report{Exited, 0}) {
		t.Errorf("reports of the last request = %v, %v, want a successful exit", last, err)
	}
}
