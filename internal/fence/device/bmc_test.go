package device

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/bougou/go-ipmi/pkg/bmc"
	"github.com/bougou/go-ipmi/pkg/clock"
	"github.com/bougou/go-ipmi/pkg/hal"
	"github.com/bougou/go-ipmi/pkg/hal/mock"
	"github.com/bougou/go-ipmi/pkg/protocol"
	"github.com/bougou/go-ipmi/pkg/server"
	"github.com/bougou/go-ipmi/pkg/transport"
	"github.com/bougou/go-ipmi/pkg/transport/udp"
	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/base/paths"
)

// testBMC is a BMC with one session slot and a machine that is on, behind a relay that can disturb its packets.
type testBMC struct {
	*bmc.BMC
	host, port string
	machine    *chassis
	socket     *slowSocket

	mu sync.Mutex
	// drop reports whether a request is lost. respond returns the packets that the client gets in place of a response.
	// Both are called with mu held, and may be nil.
	drop     func(request []byte) bool
	respond  func(response []byte) [][]byte
	requests [][]byte
}

// slowSocket is the socket of a BMC. It can delay a RAKP message 4 until the next one is sent.
type slowSocket struct {
	transport.PacketConn
	delayNext atomic.Bool
	delayed   atomic.Pointer[func()] // sends the delayed message
}

func (s *slowSocket) WriteTo(response []byte, to net.Addr) (int, error) {
	if hasPayload(response, types.PayloadTypeRAKPMessage4) {
		if s.delayNext.Swap(false) {
			s.delayed.Store(new(func() { _, _ = s.PacketConn.WriteTo(response, to) }))
			return len(response), nil
		}
		if send := s.delayed.Swap(nil); send != nil {
			(*send)()
		}
	}
	return s.PacketConn.WriteTo(response, to)
}

// chassis records its power commands. It rejects those that do not change its state, as some BMCs do.
type chassis struct {
	mock.Chassis
	mu       sync.Mutex
	commands []string
}

func (m *chassis) record(ctx context.Context, command string, needsOn bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.commands = append(m.commands, command)
	if on, _ := m.PowerState(ctx); on != needsOn {
		return types.CompletionCode(0xd5)
	}
	return nil
}

func (m *chassis) SetPower(ctx context.Context, on bool) error {
	if err := m.record(ctx, map[bool]string{true: "up", false: "down"}[on], !on); err != nil {
		return err
	}
	return m.Chassis.SetPower(ctx, on)
}

func (m *chassis) PowerCycle(ctx context.Context) error { return m.record(ctx, "cycle", true) }

func (m *chassis) log() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Join(m.commands, " ")
}

type board struct {
	*mock.HAL
	chassis hal.ChassisHAL
}

func (b *board) Chassis() hal.ChassisHAL { return b.chassis }

func startBMC(t *testing.T) *testBMC { return startBMCAt(t, "127.0.0.1") }

func startBMCAt(t *testing.T, host string) *testBMC {
	t.Helper()
	front, err := net.ListenPacket("udp", net.JoinHostPort(host, "0"))
	if err != nil {
		t.Skipf("NOT RUN: no address %s here: %v", host, err)
	}
	conn, err := udp.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &testBMC{host: host, machine: &chassis{Chassis: mock.Chassis{On: true}}}
	_, b.port, _ = net.SplitHostPort(front.LocalAddr().String())
	b.BMC = bmc.New(bmc.DeviceInfo{DeviceID: 32, IPMIVersion: 0x20}, [16]byte{1}, &board{mock.New(), b.machine})
	b.Sessions = bmc.NewSessionStoreWithOptions(clock.Real, bmc.WithMaxSessions(1))
	user, err := b.Users.Add(2, "admin")
	if err != nil {
		t.Fatal(err)
	}
	user.SetPassword([]byte("secret"))
	user.Enabled = true
	user.ChannelAccess[1] = bmc.UserChannelAccess{MaxPrivilege: bmc.PrivilegeLevelAdministrator, Enabled: true}
	b.socket = &slowSocket{PacketConn: conn}
	srv := server.NewServer(b.BMC, b.socket)
	var wg sync.WaitGroup
	wg.Go(func() { _ = srv.Serve(context.Background()) })
	wg.Go(func() { b.serveClients(t, front, conn.LocalAddr().String()) })
	t.Cleanup(func() { _, _, _ = front.Close(), srv.Close(), conn.Close(); wg.Wait() })
	return b
}

// serveClients relays packets between the clients and the BMC at address, until front is closed. Each client has its
// own socket to the BMC, so that a late response goes to the client that sent the request.
func (b *testBMC) serveClients(t *testing.T, front net.PacketConn, address string) {
	var wg sync.WaitGroup
	sockets := map[string]net.Conn{} // by the client's address
	b.relay(front, func(request []byte, client net.Addr) {
		back := sockets[client.String()]
		if back == nil {
			var err error
			if back, err = net.Dial("udp", address); err != nil {
				t.Error(err)
				return
			}
			sockets[client.String()] = back
			wg.Go(func() { b.relayResponses(back.(net.PacketConn), front, client) })
		}
		b.requests = append(b.requests, request)
		if b.drop == nil || !b.drop(request) {
			_, _ = back.Write(request)
		}
	})
	for _, back := range sockets {
		_ = back.Close()
	}
	wg.Wait()
}

func (b *testBMC) relayResponses(back, front net.PacketConn, client net.Addr) {
	b.relay(back, func(response []byte, _ net.Addr) {
		packets := [][]byte{response}
		if b.respond != nil {
			packets = b.respond(response)
		}
		for _, packet := range packets {
			_, _ = front.WriteTo(packet, client)
		}
	})
}

// relay passes each packet from conn to forward, with b.mu held.
func (b *testBMC) relay(conn net.PacketConn, forward func(packet []byte, from net.Addr)) {
	for buffer := make([]byte, 2048); ; {
		n, from, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}
		b.mu.Lock()
		forward(bytes.Clone(buffer[:n]), from)
		b.mu.Unlock()
	}
}

func (b *testBMC) disturb(drop func([]byte) bool, respond func([]byte) [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.drop, b.respond = drop, respond
}

// count returns the number of requests with the given payload type.
func (b *testBMC) count(kind types.PayloadType) (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, request := range b.requests {
		if hasPayload(request, kind) {
			n++
		}
	}
	return n
}

// logins returns the number of IPMI 2.0 logins in which a user name was sent.
func (b *testBMC) logins() int { return b.count(types.PayloadTypeRAKPMessage1) }

// hasPayload reports whether a packet is an IPMI 2.0 packet with the given payload type.
func hasPayload(packet []byte, want types.PayloadType) bool {
	_, _, kind, _, _, ok := protocol.ParseRMCPPlusHeader(packet)
	return ok && types.AuthType(packet[4]) == types.AuthTypeRMCPPlus && types.PayloadType(kind) == want
}

// job returns a job to power off the machine. Each further parameter has the form name=value.
func (b *testBMC) job(more ...string) Job {
	o := job(map[string]string{"ip": b.host, "ipport": b.port, "username": "admin", "password": "secret", "lanplus": "1",
		"pcmk_host_list": "n1", "power_wait": "0"})
	o.Device.Agent, o.Retries = "fence_ipmilan", 1
	for _, p := range more {
		name, value, _ := strings.Cut(p, "=")
		o.Device.Params[name] = value
	}
	return o
}

// newBareRunner returns a Runner on a node without installed agents.
func newBareRunner(t *testing.T) *Runner { return New(paths.Root(t.TempDir()), nil) }
