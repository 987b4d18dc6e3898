package device

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/bougou/go-ipmi/pkg/client"
	"github.com/bougou/go-ipmi/pkg/command/app"
	"github.com/bougou/go-ipmi/pkg/command/chassis"
	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/base/charset"
	"gpcs/internal/base/timerslack"
	"gpcs/internal/fence"
)

var ipmiActions = []string{fence.Off, fence.On, fence.Reboot, "cycle", fence.Status, "monitor"}

// ipmiTries is the maximum number of times that a command is sent to an unresponsive BMC.
const ipmiTries = 3

// session is a session with a BMC. It is opened on first use and reused for later actions, because opening it takes
// longer than a command.
type session struct {
	bmc    ipmi
	client *client.Client
	dialer *dialer
	// cachedSuite returns the cipher suite that last worked with this BMC, if any. cacheSuite stores it.
	cachedSuite func() (types.CipherSuiteID, bool)
	cacheSuite  func(types.CipherSuiteID)
}

// close closes the session in the background, without waiting for the BMC.
func (s *session) close() {
	if s.client == nil {
		return
	}
	c, d, timeout := s.client, s.dialer, s.bmc.commandTimeout
	s.client = nil
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), ipmiTries*timeout)
		if d.conn != nil && d.conn.session != 0 {
			_ = sendWithRetry(ctx, func(ctx context.Context) error { // on failure, the session expires on the BMC
				_, err := c.CloseSession(ctx, &app.CloseSessionRequest{SessionID: d.conn.session})
				return err
			})
		}
		cancel()
		_ = c.Close(ctx) // ctx is canceled, so this only closes the socket
	}()
}

// sendWithRetry sends a command. If there is no response, it sends the command again with the next sequence number.
// Repeating off, on or status is harmless.
func sendWithRetry(ctx context.Context, command func(context.Context) error) error {
	var err error
	for range ipmiTries {
		if err = command(ctx); err == nil || !isNoResponse(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// call runs a fence action on the BMC, and returns the exit status that fence_ipmilan would return.
func (s *session) call(ctx context.Context, action string) result {
	failed := func(err error) result {
		s.close()
		return result{code: exitFailed, reason: fmt.Sprintf("BMC %s: %v", s.bmc.host, err)}
	}
	if !slices.Contains(ipmiActions, action) {
		return result{code: exitFailed, reason: fmt.Sprintf("the built-in IPMI agent does not support the action %q", action)}
	}
	if s.bmc.host == "" {
		return result{} // with port_as_ip, each target has its own BMC, so there is none to monitor
	}
	if s.client == nil {
		if err := s.connect(ctx); err != nil {
			return failed(err)
		}
	}
	var err error
	switch action {
	case fence.Off:
		err = s.power(ctx, chassis.ChassisControlPowerDown, false)
	case fence.On:
		err = s.power(ctx, chassis.ChassisControlPowerUp, true)
	case fence.Reboot, "cycle":
		if err = s.power(ctx, chassis.ChassisControlPowerCycle, false); err == nil {
			err = s.power(ctx, chassis.ChassisControlPowerUp, true) // a power cycle does not start a machine that was off
		}
	default:
		var on bool
		if on, err = s.isOn(ctx); err == nil && !on && action == fence.Status {
			return result{code: exitOff, reason: "the machine is off"}
		}
	}
	if err != nil {
		return failed(err)
	}
	return result{}
}

func (s *session) isOn(ctx context.Context) (on bool, err error) {
	err = sendWithRetry(ctx, func(ctx context.Context) error {
		status, err := s.client.GetChassisStatus(ctx)
		on = err == nil && status.PowerIsOn
		return err
	})
	return on, err
}

// power sends a chassis control command. A BMC may reject the command if the machine is already in the requested state,
// so a rejection is not an error if the current power state matches the on argument.
func (s *session) power(ctx context.Context, control chassis.ChassisControl, on bool) error {
	err := sendWithRetry(ctx, func(ctx context.Context) error {
		_, err := s.client.ChassisControl(ctx, control)
		return err
	})
	if _, refused := types.IsResponseError(err); refused {
		if now, statusErr := s.isOn(ctx); statusErr == nil && now == on {
			return nil
		}
	}
	return err
}

// runPasswordScript runs a shell command that prints a password, as fence agents do. The command may be "cat FILE", so
// the output is normalized for the encodings and line endings that editors produce.
func runPasswordScript(ctx context.Context, line string) (string, error) {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line)
	cmd.WaitDelay = time.Second
	var out bytes.Buffer
	cmd.Stdout = &out
	if err := timerslack.Run(cmd); err != nil {
		return "", fmt.Errorf("run password script: %w", err)
	}
	return strings.TrimLeft(strings.TrimRight(string(charset.Text(out.Bytes())), " \t\n"), "\n"), nil
}

// connect opens a session with the first cipher suite that the BMC accepts. An older BMC may ignore a request for an
// unknown suite, so a timeout leads to the next suite. If the BMC does not respond at all, connect returns an error
// without trying further suites.
func (s *session) connect(ctx context.Context) error {
	b := s.bmc
	password := b.password
	if b.script != "" {
		var err error
		if password, err = runPasswordScript(ctx, b.script); err != nil {
			return err
		}
	}
	suites := slices.Clone(b.ciphers)
	if known, ok := s.cachedSuite(); ok && slices.Contains(suites, known) {
		suites = append([]types.CipherSuiteID{known}, slices.DeleteFunc(suites, func(id types.CipherSuiteID) bool { return id == known })...)
	}
	if !b.lanplus {
		suites = suites[:1]
	}
	var last error
	for _, suite := range suites {
		err := s.open(ctx, password, suite)
		if err == nil {
			s.cacheSuite(suite)
			return nil
		}
		last = describeError(err, suite)
		s.drop()
		if ctx.Err() != nil || isNoResponse(err) && strings.Contains(err.Error(), "Authentication Capabilities") {
			break
		}
	}
	return last
}

// open opens a session with one cipher suite.
func (s *session) open(ctx context.Context, password string, suite types.CipherSuiteID) error {
	b := s.bmc
	c, err := client.NewClient(b.host, b.port, b.user, password)
	if err != nil {
		return err
	}
	s.client, s.dialer = c, &dialer{network: b.network, address: b.address(), timeout: b.setupTimeout}
	retries := max(1, int((b.loginTimeout+b.setupTimeout-1)/b.setupTimeout)-1)
	c.WithInterface(client.InterfaceLanplus).WithTimeout(b.setupTimeout).WithRetry(retries).WithUDPProxy(s.dialer).
		WithCipherSuiteID(suite).WithMaxPrivilegeLevel(b.privilege)
	if !b.lanplus {
		c.WithInterface(client.InterfaceLan)
	}
	err = c.Connect(ctx)
	c.WithRetry(0).WithTimeout(b.commandTimeout)
	if err != nil && isNoResponse(err) && strings.Contains(err.Error(), "SetSessionPrivilegeLevel") { // the session is already open
		err = sendWithRetry(ctx, func(ctx context.Context) error {
			_, err := c.SetSessionPrivilegeLevel(ctx, b.privilege)
			return err
		})
	}
	return err
}

// drop closes the socket of a session that could not be opened.
func (s *session) drop() {
	if s.client != nil {
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		_ = s.client.Close(canceled)
		s.client = nil
	}
}

// isNoResponse reports whether err means that the BMC did not respond.
func isNoResponse(err error) bool {
	var timeout interface{ Timeout() bool }
	return errors.As(err, &timeout) && timeout.Timeout() || slices.ContainsFunc(
		[]string{"timeout", "timed out", "no datagram matched", "refused", "no route", "unreachable"},
		func(text string) bool { return strings.Contains(err.Error(), text) })
}

// describeError translates an error of the IPMI library into a message for administrators.
func describeError(err error, suite types.CipherSuiteID) error {
	switch text := err.Error(); {
	case isNoResponse(err):
		return fmt.Errorf("no response")
	case strings.Contains(text, "too short"):
		return fmt.Errorf("cipher suite %d was rejected", suite)
	case strings.Contains(text, "rakp") || strings.Contains(text, "RAKP") || strings.Contains(text, "auth"):
		return fmt.Errorf("user name or password was rejected (cipher suite %d)", suite)
	}
	return err
}

// statusSleep returns the configured minimum interval between status polls, or 0 if there is none.
func statusSleep(d fence.Device) time.Duration { return durationParam(d, "stonith_status_sleep", 0) }

// bmcConn wraps the socket that the IPMI library uses, and enforces two rules of IPMI 2.0 that the library does not. A
// session packet must not be sent twice with the same sequence number, because the BMC discards duplicates. During
// session setup, a late response must not be mistaken for the response to the next request.
type bmcConn struct {
	net.Conn
	sent    []byte // the last packet written
	session uint32 // the BMC's session ID, or 0 before a session exists
}

// dialer creates a bmcConn. It ignores the address from the library, which joins host and port incorrectly for IPv6.
type dialer struct {
	network, address string
	timeout          time.Duration
	conn             *bmcConn
}

func (d *dialer) Dial(string, string) (net.Conn, error) {
	conn, err := net.DialTimeout(d.network, d.address, d.timeout)
	if err != nil {
		return nil, err
	}
	d.conn = &bmcConn{Conn: conn}
	return d.conn, nil
}

// Offsets in a packet. The RMCP header is followed by the authentication type and, in IPMI 2.0, by the payload type,
// the session ID and the sequence number.
const (
	authOffset     = 4
	payloadOffset  = 5
	sessionOffset  = 6
	sequenceOffset = 10
	headerSize     = 14
	plusAuth       = 6 // authentication type of IPMI 2.0 (RMCP+)
)

// setupType returns the payload type of a session setup packet, or 0 for any other packet. The type of a response is
// that of its request plus 1.
func setupType(packet []byte) byte {
	if len(packet) < headerSize || packet[authOffset] != plusAuth {
		return 0
	}
	if kind := packet[payloadOffset] & 0x3f; kind >= 0x10 && kind <= 0x15 {
		return kind
	}
	return 0
}

// Write sends a packet, unless it repeats the previous session packet.
func (w *bmcConn) Write(packet []byte) (int, error) {
	if len(packet) >= headerSize {
		session, number := packet[sessionOffset:sequenceOffset], packet[sequenceOffset:headerSize]
		if packet[authOffset] != plusAuth { // IPMI 1.5 puts the sequence number first
			session, number = packet[9:13], packet[5:9]
		}
		if zero := make([]byte, 4); !bytes.Equal(session, zero) && !bytes.Equal(number, zero) {
			w.session = uint32(session[0]) | uint32(session[1])<<8 | uint32(session[2])<<16 | uint32(session[3])<<24
			if bytes.Equal(packet, w.sent) {
				return len(packet), nil
			}
		}
	}
	w.sent = bytes.Clone(packet)
	return w.Conn.Write(packet)
}

// Read returns the next packet. During session setup, it skips packets that do not match the last request.
func (w *bmcConn) Read(buffer []byte) (int, error) {
	for {
		n, err := w.Conn.Read(buffer)
		if requestType := setupType(w.sent); err != nil || requestType == 0 || setupType(buffer[:n]) == requestType+1 {
			return n, err
		}
	}
}
