package link

import (
	"math/rand/v2"
	"net"
	"sync"
	"testing"
)

// The ports of the tests lie below the kernel's ephemeral range.
const firstTestPort, testPorts = 20000, 12000

var portCursor = struct {
	sync.Mutex
	next int
}{next: rand.IntN(testPorts)}

// unusedPort returns a port that no other test of this process has, and that is free for UDP and TCP on the first loopback address.
func unusedPort(t *testing.T) int {
	t.Helper()
	portCursor.Lock()
	defer portCursor.Unlock()
	loopback := net.IPv4(127, 0, 0, 1)
	for range testPorts {
		portCursor.next = (portCursor.next + 1) % testPorts
		port := firstTestPort + portCursor.next
		udp, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback, Port: port})
		if err != nil {
			continue
		}
		udp.Close()
		if tcp, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: loopback, Port: port}); err == nil {
			tcp.Close()
			return port
		}
	}
	t.Fatal("no port is free")
	return 0
}
