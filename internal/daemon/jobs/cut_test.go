package jobs

import (
	"errors"
	"net"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/testutil/wait"
)

// No process is left to end the cut, so only the kernel can do it.
func TestCutRules_BlockOnlyTheLinksAndExpire(t *testing.T) {
	runtime.LockOSThread() // never unlocked, so that the thread and its network namespace end with the test
	if _, err := exec.LookPath("nft"); err != nil || unix.Unshare(unix.CLONE_NEWNET) != nil {
		t.Skip("NOT RUN: needs root and nftables")
	}
	const own, peer, virtualIP = "192.0.2.1", "192.0.2.2", "192.0.2.100"
	rules, err := cutRules([]string{own, "", "2001:db8::1"}, []string{peer, "2001:db8::2"}, 2*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-c", "ip link set lo up && ip address add 192.0.2.1/24 dev lo && nft -f -")
	cmd.Stdin = strings.NewReader(rules)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s\n%s", err, output, rules)
	}
	// Nothing listens, so a packet that gets through is refused.
	reaches := func(address string) bool {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(peer)}, Timeout: 200 * time.Millisecond}
		_, err := dialer.Dial("tcp", address)
		return errors.Is(err, unix.ECONNREFUSED)
	}
	if link, ssh, service := reaches(own+":2224"), reaches(own+":22"), reaches(virtualIP+":80"); link || !ssh || !service {
		t.Errorf("during the cut, a peer reaches the link: %t, SSH: %t, the virtual IP: %t", link, ssh, service)
	}
	if err := wait.Poll(time.Minute, 50*time.Millisecond, func() error {
		if !reaches(own + ":2224") {
			return errors.New("the cut has not ended")
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}
