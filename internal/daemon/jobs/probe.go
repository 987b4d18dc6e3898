package jobs

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/admin/drill"
)

// probe measures the outages of a service during one step of a drill.
type probe struct {
	key  stepKey
	stop context.CancelFunc

	mu      sync.Mutex // guards tracker
	tracker *drill.Tracker
}

// startProbe probes a target, as accepted by drill.ParseProbe, until ctx ends or stop is called.
func startProbe(ctx context.Context, key stepKey, target string) *probe {
	p := &probe{key: key, tracker: drill.NewTracker(key.index, time.Now())}
	ctx, p.stop = context.WithCancel(ctx)
	go p.run(ctx, target)
	return p
}

func (p *probe) run(ctx context.Context, target string) {
	u, address, err := resolveProbe(ctx, target)
	if err != nil {
		p.add(time.Now(), err)
		return
	}
	interval, meter := drill.IntervalOf(target), startCPUMeter()
	ticker, pacing := time.NewTicker(interval), time.NewTicker(drill.PacingPeriod)
	defer ticker.Stop()
	defer pacing.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-pacing.C:
			if next := drill.NextInterval(target, interval, meter.share()); next != interval {
				interval = next
				ticker.Reset(interval)
			}
		case <-ticker.C:
			go func() {
				began := time.Now()
				p.add(began, attempt(ctx, u, address))
			}()
		}
	}
}

func (p *probe) add(began time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tracker.Add(began, time.Now(), err)
}

func (p *probe) measurement() *drill.Measurement {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.tracker.Measurement(time.Now())
}

// cpuMeter measures the CPU use of this process.
type cpuMeter struct {
	since time.Time
	used  time.Duration // at since
}

func startCPUMeter() *cpuMeter {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return &cpuMeter{time.Now(), time.Duration(usage.Utime.Nano() + usage.Stime.Nano())}
}

// share returns the share of one processor that was used since the previous call.
func (m *cpuMeter) share() float64 {
	previous := *m
	*m = *startCPUMeter()
	return (m.used - previous.used).Seconds() / m.since.Sub(previous.since).Seconds()
}

// resolveProbe resolves the target's host once, so that the probe neither floods nor measures the name server.
func resolveProbe(ctx context.Context, target string) (*url.URL, netip.Addr, error) {
	u, err := drill.ParseProbe(target)
	if err != nil {
		return nil, netip.Addr{}, err
	}
	if u.Scheme == "exec" {
		return u, netip.Addr{}, checkProgram(u.Path)
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname())
	if err != nil {
		return nil, netip.Addr{}, err
	}
	return u, addresses[0].Unmap(), nil
}

// attempt checks the target once, on a new connection.
func attempt(ctx context.Context, u *url.URL, address netip.Addr) (err error) {
	if u.Scheme == "exec" {
		return runProgram(ctx, u.Path)
	}
	defer func() {
		if failed := (*net.OpError)(nil); errors.As(err, &failed) {
			err = failed.Err // without the addresses and the ephemeral port
		}
	}()
	network, remote := "tcp", net.JoinHostPort(address.String(), cmp.Or(u.Port(), "80"))
	if u.Scheme == "icmp" {
		if network, remote = "ip4:1", address.String(); address.Is6() {
			network = "ip6:58"
		}
	}
	dialer := net.Dialer{Deadline: time.Now().Add(drill.AttemptTimeout)}
	conn, err := dialer.DialContext(ctx, network, remote)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(dialer.Deadline); err != nil {
		return err
	}
	switch u.Scheme {
	case "http":
		return requestPage(conn, u)
	case "icmp":
		return ping(conn.(*net.IPConn), address.Is6())
	}
	return nil
}

// requestPage sends a GET request. Like a load balancer's check, it accepts a redirect without following it.
func requestPage(conn net.Conn, u *url.URL) error {
	request := &http.Request{Method: http.MethodGet, URL: u, Close: true,
		Header: http.Header{"User-Agent": {"gpcs-drill"}}}
	if err := request.Write(conn); err != nil {
		return err
	}
	const maxHeaderBytes = 64 << 10
	response, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxHeaderBytes)), request)
	if err != nil {
		return err
	}
	if response.StatusCode >= http.StatusBadRequest { // the body is discarded when the caller closes conn
		return fmt.Errorf("HTTP status %d", response.StatusCode)
	}
	return nil
}

// ping sends an ICMP echo request with a random identifier and waits for the reply.
func ping(conn *net.IPConn, ipv6 bool) error {
	request, replyType := []byte{8, 0, 0, 0, 0, 0, 0, 0}, byte(0)
	rand.Read(request[4:])
	if ipv6 {
		request[0], replyType = 128, 129 // the kernel computes the checksum
	} else {
		var sum uint32
		for i := 0; i < len(request); i += 2 {
			sum += uint32(binary.BigEndian.Uint16(request[i:]))
		}
		sum = sum&0xffff + sum>>16
		binary.BigEndian.PutUint16(request[2:], ^uint16(sum+sum>>16))
	}
	if _, err := conn.Write(request); err != nil {
		return err
	}
	for reply := make([]byte, 128); ; {
		n, _, err := conn.ReadFrom(reply)
		if err != nil {
			return err
		}
		if n >= len(request) && reply[0] == replyType && bytes.Equal(reply[4:8], request[4:]) {
			return nil
		}
	}
}
