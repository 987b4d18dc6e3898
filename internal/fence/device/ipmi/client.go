package ipmi

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"
)

// Version selects the protocol.
type Version int

// Protocol versions.
const (
	V15      Version = iota // IPMI 1.5, ipmitool's interface "lan"
	V20                     // IPMI 2.0, ipmitool's interface "lanplus"
	V20OrV15                // IPMI 2.0, or IPMI 1.5 if the BMC lacks IPMI 2.0 or rejects all cipher suites
)

// Config describes how to log in to a BMC.
type Config struct {
	Network        string // "udp", "udp4" or "udp6"
	Address        string // host and port
	User, Password string
	Privilege      types.PrivilegeLevel
	Version        Version
	// Suites are the cipher suites for IPMI 2.0, in order of preference. There must be at least one.
	Suites []types.CipherSuiteID
	// AuthTypes are the authentication types for IPMI 1.5, in order of preference.
	AuthTypes []types.AuthType
	// Timeout is the time after which a request is repeated for the first time. It must be positive.
	Timeout time.Duration
	// CommandTimeout is the minimum time for which an unanswered command is repeated.
	CommandTimeout time.Duration
	// LoginTimeout is the minimum time for which a login is repeated if the BMC is silent or has no free session.
	LoginTimeout time.Duration
}

// Client is a session with a BMC. It is not safe for concurrent use.
type Client struct {
	cfg  Config
	conn net.Conn
	// session frames the messages. Before the login, it is a zero session15.
	session session
	// sessionID is the BMC's ID of a session that may be active and has to be closed, or 0. The login sets it as soon
	// as the BMC may have activated the session. It is cleared when the session is closed or rejected.
	sessionID uint32
	// requestSeq is the sequence number (rqSeq) of the latest request.
	requestSeq uint8
	// icmpErr is the latest error that the network reported since the BMC last responded.
	icmpErr error
	logins  logins
	// loginGUID is the GUID in RAKP message 2, once the BMC has proved that it knows the password.
	loginGUID []byte
}

// Dial logs in to a BMC. The caller must close the client.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	if len(cfg.User) > maxUserLength {
		return nil, fmt.Errorf("the user name is longer than %d bytes", maxUserLength)
	}
	conn, err := new(net.Dialer).DialContext(ctx, cfg.Network, cfg.Address)
	if err != nil {
		return nil, err
	}
	c := &Client{cfg: cfg, conn: conn, session: &session15{}, logins: newLogins()}
	if err := c.login(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Suite returns the cipher suite of the session. It returns false for IPMI 1.5.
func (c *Client) Suite() (types.CipherSuiteID, bool) {
	if s, ok := c.session.(*session20); ok {
		return s.suite, true
	}
	return 0, false
}

// IsOn reports whether the machine's power is on.
func (c *Client) IsOn(ctx context.Context) (bool, error) {
	const powerIsOn = 0x01 // in the first byte of the response (28.2)
	status, err := c.command(ctx, types.CommandGetChassisStatus, nil, 1)
	if err != nil {
		return false, err
	}
	return status[0]&powerIsOn != 0, nil
}

// LoginGUID returns the GUID that the BMC has sent during the login, or nil for IPMI 1.5. It should be the SystemGUID
// (13.21), but may identify only the BMC.
func (c *Client) LoginGUID() []byte { return c.loginGUID }

// SystemGUID returns the 16 bytes that identify the machine (22.14). Their order depends on the vendor.
func (c *Client) SystemGUID(ctx context.Context) ([]byte, error) {
	const size = 16
	guid, err := c.command(ctx, types.CommandGetSystemGUID, nil, size)
	if err != nil {
		return nil, err
	}
	return guid[:size], nil
}

// Control is an argument of the Chassis Control command (28.3).
type Control byte

// Power controls.
const (
	PowerDown  Control = 0
	PowerUp    Control = 1
	PowerCycle Control = 2
)

// SetPower sends a power control. The BMC can respond before the power has changed.
func (c *Client) SetPower(ctx context.Context, control Control) error {
	_, err := c.command(ctx, types.CommandChassisControl, []byte{byte(control)}, 0)
	return err
}

// closeTimeout limits each wait during Close. A session that cannot be closed expires on the BMC, usually after 60 s.
const closeTimeout = 200 * time.Millisecond

// Close releases the session slot on the BMC and closes the socket. It waits for the BMC for a maximum of twice
// closeTimeout.
func (c *Client) Close() {
	if c.sessionID != 0 {
		c.closeSession()
	} else if len(c.logins.opening) > 0 { // the BMC may still open a session for each unanswered request
		_ = c.receive(context.Background(), 2*closeTimeout, func(packet []byte) bool {
			c.abortLateSession(packet)
			return len(c.logins.opening) == 0
		})
	}
	_ = c.conn.Close()
}

// closeSession sends Close Session (22.19), and repeats it once if the BMC does not respond.
func (c *Client) closeSession() {
	r := c.newRequest(types.CommandCloseSession, binary.LittleEndian.AppendUint32(nil, c.sessionID))
	for range 2 {
		if _, err := c.exchange(context.Background(), r, closeTimeout); !errors.Is(err, ErrNoResponse) {
			break
		}
	}
	c.sessionID = 0
}
