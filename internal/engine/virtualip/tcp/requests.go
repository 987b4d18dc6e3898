package tcp

import (
	"context"
	"encoding/binary"
	"net/netip"
	"time"
	"unsafe"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
)

const (
	// maxRequestAge is the time after which a request is not expected to end soon.
	maxRequestAge       = 2 * time.Second
	requestPollInterval = 10 * time.Millisecond
)

// traffic has the kernel's statistics for a socket.
type traffic struct {
	unix.TCPInfo
	unacknowledged uint32 // bytes that the server has written, and the client has not acknowledged
}

// isBusy reports whether a request seems to be running: the client has sent data last, or a reply is on its way. The
// kernel's times have a resolution of up to 10 ms, so equal times count as a request.
func (t traffic) isBusy() bool {
	isRecent := t.Bytes_received > 0 && time.Duration(t.Last_data_recv)*time.Millisecond < maxRequestAge
	return t.unacknowledged > 0 || isRecent && t.Last_data_recv <= t.Last_data_sent
}

// hasReplied reports whether the client has got a reply since earlier. A busy client acknowledges each reply only with
// its next request, so a quick server always has unacknowledged bytes.
func (t traffic) hasReplied(earlier traffic) bool {
	isAcknowledged := t.Bytes_acked >= earlier.Bytes_acked+uint64(max(1, earlier.unacknowledged))
	hasNewRequest := t.Bytes_received > earlier.Bytes_received
	return isAcknowledged && (t.unacknowledged == 0 || hasNewRequest)
}

func parseTraffic(message []byte) traffic {
	t := traffic{unacknowledged: binary.NativeEndian.Uint32(message[offsetWriteQueue:])}
	attributes, _ := nl.ParseRouteAttr(message[messageLength:]) // without them, the socket looks idle
	for _, a := range attributes {
		if a.Attr.Type == netlink.INET_DIAG_INFO {
			copy((*[unix.SizeofTCPInfo]byte)(unsafe.Pointer(&t.TCPInfo))[:], a.Value) // an older kernel has fewer fields
		}
	}
	return t
}

func busySockets(address netip.Addr) (map[Socket]traffic, error) {
	busy := map[Socket]traffic{}
	err := dump(1<<(netlink.INET_DIAG_INFO-1), func(s Socket, message []byte) {
		if s.LocalIP() != address {
			return
		}
		if t := parseTraffic(message); t.isBusy() {
			busy[s] = t
		}
	})
	return busy, err
}

// AwaitRequests waits until the requests that are running on the address have got their replies, or until ctx ends. It
// does not wait for requests that begin later.
func AwaitRequests(ctx context.Context, address netip.Addr) error {
	awaited, err := busySockets(address)
	for err == nil && len(awaited) > 0 && ctxtime.Sleep(ctx, requestPollInterval) {
		var busy map[Socket]traffic
		busy, err = busySockets(address)
		for s, first := range awaited {
			if t, isBusy := busy[s]; !isBusy || t.hasReplied(first) {
				delete(awaited, s)
			}
		}
	}
	return err
}
