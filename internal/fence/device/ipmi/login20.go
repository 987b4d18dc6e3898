package ipmi

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/bougou/go-ipmi/pkg/crypto"
	"github.com/bougou/go-ipmi/pkg/protocol"
	"github.com/bougou/go-ipmi/pkg/rmcpplus"
	"github.com/bougou/go-ipmi/pkg/types"
)

const maxPasswordLength20 = 20

// logins tracks a client's attempts to open an IPMI 2.0 session. Each attempt has its own console session ID, so that
// a late response is not mistaken for the response to a later attempt.
type logins struct {
	// The console session IDs that have been used are those from firstID up to, but not including, nextID.
	firstID, nextID uint32
	// opening holds the attempts whose Open Session request is unanswered, by console session ID. Each of them can
	// still take a session slot on the BMC. An attempt is removed when its response arrives.
	opening map[uint32]*session20
	// suiteAccepted is true once the BMC has agreed to a cipher suite, which shows that it can use IPMI 2.0.
	suiteAccepted bool
}

func newLogins() logins {
	id := 1 + rand.Uint32N(1<<31) // never 0, and far from overflowing
	return logins{firstID: id, nextID: id, opening: map[uint32]*session20{}}
}

// concerns reports whether a response belongs to the attempt s. An error response may lack a valid session ID.
func (l *logins) concerns(r setupResponse, s *session20) bool {
	if r.consoleID == s.consoleID {
		return true
	}
	isError := r.status != 0
	concernsOtherAttempt := l.firstID <= r.consoleID && r.consoleID < l.nextID
	return isError && !concernsOtherAttempt
}

// setupResponse is an Open Session response, or RAKP message 2 or 4.
type setupResponse struct {
	status    types.RmcpStatusCode
	consoleID uint32 // 0 if an error response ends before this field
	payload   []byte
}

// parseSetupResponse parses a packet. It returns false unless that is an IPMI 2.0 packet with the wanted payload type.
func parseSetupResponse(packet []byte, want types.PayloadType) (setupResponse, bool) {
	_, _, kind, _, payload, ok := protocol.ParseRMCPPlusHeader(packet)
	if !ok || len(payload) == 0 {
		return setupResponse{}, false
	}
	isV20 := types.AuthType(packet[len(rmcpHeader)]) == types.AuthTypeRMCPPlus
	if !isV20 || types.PayloadType(kind) != want {
		return setupResponse{}, false
	}
	statusAt := min(1, len(payload)-1) // the status is the second byte, but ipmi_sim can send it alone
	r := setupResponse{payload: payload, status: types.RmcpStatusCode(payload[statusAt])}
	if len(payload) >= 8 {
		r.consoleID = binary.LittleEndian.Uint32(payload[4:])
	}
	return r, true
}

// login20 opens an IPMI 2.0 session (13.15). It skips a cipher suite that the BMC rejects. If the BMC is silent or
// busy, it alternates between the suites, because some BMCs react like that to a suite that they lack. A refused user
// name or password is not tried again.
func (c *Client) login20(ctx context.Context, retryUntil time.Time) error {
	if len(c.cfg.Password) > maxPasswordLength20 {
		return fmt.Errorf("the password is longer than %d bytes", maxPasswordLength20)
	}
	suites := slices.Clone(c.cfg.Suites)
	var timeouts, refusals int
	for {
		timeoutsPerSuite := timeouts / len(suites)
		err := c.handshake(ctx, suites[0], c.responseTimeout(timeoutsPerSuite))
		mayRepeat := timeouts+1 < tries*len(suites) || time.Now().Before(retryUntil)
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case dependsOnSuite(err) && len(suites) > 1:
			suites = suites[1:]
			continue
		case errors.Is(err, ErrNoFreeSession) && awaitFreeSession(ctx, refusals, retryUntil):
			refusals++
		case errors.Is(err, ErrNoResponse) && mayRepeat:
			timeouts++
		default:
			return err
		}
		suites = append(suites[1:], suites[0])
	}
}

// handshake makes one attempt to open a session. timeout applies to each of its three steps. If the attempt fails,
// handshake releases the session slot.
func (c *Client) handshake(ctx context.Context, suite types.CipherSuiteID, timeout time.Duration) error {
	s, err := c.openSession(ctx, suite, timeout)
	if err != nil {
		return err
	}
	if err := c.authenticate(ctx, s, timeout); err != nil {
		// If the last response was lost, the session may or may not be active, so release it in both ways.
		if c.sessionID != 0 {
			c.closeSession()
		}
		c.abortSession(s.bmcID)
		return err
	}
	return nil
}

// openSession sends an Open Session request (13.17). It also accepts a late response to an earlier request, and then
// returns that request's session.
func (c *Client) openSession(
	ctx context.Context, suite types.CipherSuiteID, timeout time.Duration,
) (*session20, error) {
	s, ok := newSession20(suite, c.cfg.Password)
	if !ok {
		return nil, fmt.Errorf("cipher suite %d is not supported", suite)
	}
	s.consoleID = c.logins.nextID
	c.logins.nextID++
	request := rmcpplus.OpenSessionRequest{RemoteConsoleSessionID: s.consoleID}
	if c.cfg.Privilege != types.PrivilegeLevelAdministrator { // as in ipmitool; 0 requests the suite's highest level
		request.RequestedMaximumPrivilegeLevel = c.cfg.Privilege
	}
	request.AuthenticationPayload, request.IntegrityPayload, request.ConfidentialityPayload =
		rmcpplus.NewAlgorithmPayloads(s.auth, s.integrity, s.encryption)
	if err := c.sendSetup(ctx, types.PayloadTypeRmcpOpenSessionRequest, request.Pack()); err != nil {
		return nil, err
	}
	c.logins.opening[s.consoleID] = s
	var r setupResponse
	err := c.receive(ctx, timeout, func(packet []byte) (ok bool) {
		r, ok = parseSetupResponse(packet, types.PayloadTypeRmcpOpenSessionResponse)
		if !ok {
			return false
		}
		if attempt := c.logins.opening[r.consoleID]; attempt != nil && r.status == 0 {
			s = attempt // this may be an earlier attempt, which now holds a session slot
		}
		return c.logins.concerns(r, s)
	})
	if err != nil {
		return nil, err
	}
	delete(c.logins.opening, s.consoleID)
	if r.status != 0 {
		return nil, statusError{code: r.status, suite: s.suite}
	}
	var opened rmcpplus.OpenSessionResponse
	if err := opened.Unpack(r.payload); err != nil {
		return nil, fmt.Errorf("parse Open Session response: %w", err)
	}
	s.bmcID = opened.ManagedSystemSessionID
	hasRequestedAlgorithms := opened.AuthAlg == uint8(s.auth) &&
		opened.IntegrityAlg == uint8(s.integrity) &&
		opened.CryptAlg == uint8(s.encryption)
	if !hasRequestedAlgorithms {
		c.abortSession(s.bmcID)
		return nil, statusError{code: types.RmcpStatusCodeNoCipherSuiteMatch, suite: s.suite}
	}
	c.logins.suiteAccepted = true
	return s, nil
}

// authenticate exchanges the four RAKP messages (13.20 to 13.23), which prove that both sides know the password.
func (c *Client) authenticate(ctx context.Context, s *session20, timeout time.Duration) error {
	rakp1 := rmcpplus.RAKPMessage1{
		ManagedSystemSessionID:         s.bmcID,
		RemoteConsoleRandomNumber:      [16]byte(crypto.RandomBytes(16)),
		NameOnlyLookup:                 true,
		RequestedMaximumPrivilegeLevel: c.cfg.Privilege,
		UsernameLength:                 uint8(len(c.cfg.User)),
		Username:                       []byte(c.cfg.User),
	}
	rakp2 := rmcpplus.RAKPMessage2{AuthAlg: s.auth}
	if err := c.exchangeRAKP(ctx, s, types.PayloadTypeRAKPMessage1, rakp1.Pack(), rakp2.Unpack, timeout); err != nil {
		return err
	}
	secrets, err := c.deriveSecrets(s, &rakp1, &rakp2)
	if err != nil {
		return err
	}
	if !crypto.Equal(secrets.rakp2Code, rakp2.KeyExchangeAuthenticationCode) {
		return errWrongPassword
	}
	s.k1, s.k2 = secrets.k1, secrets.k2
	c.loginGUID = rakp2.ManagedSystemGUID[:]

	// The BMC may activate the session even if its response is lost, so from here on the session has to be closed.
	c.session = s
	c.sessionID = s.bmcID
	rakp3 := rmcpplus.RAKPMessage3{ManagedSystemSessionID: s.bmcID, KeyExchangeAuthenticationCode: secrets.rakp3Code}
	rakp4 := rmcpplus.RAKPMessage4{AuthAlg: s.auth}
	if err := c.exchangeRAKP(ctx, s, types.PayloadTypeRAKPMessage3, rakp3.Pack(), rakp4.Unpack, timeout); err != nil {
		if _, isRejected := errors.AsType[statusError](err); isRejected {
			c.sessionID = 0
		}
		return err
	}
	if !crypto.Equal(secrets.rakp4Code, rakp4.IntegrityCheckValue) {
		return errWrongSessionKey
	}
	return nil
}

// loginSecrets holds the values that only someone who knows the password can compute.
type loginSecrets struct {
	rakp2Code, rakp4Code []byte // expected from the BMC
	rakp3Code            []byte // sent to the BMC
	k1, k2               []byte // see session20
}

// deriveSecrets computes the secrets of a login from the password and the first two RAKP messages.
func (c *Client) deriveSecrets(
	s *session20, rakp1 *rmcpplus.RAKPMessage1, rakp2 *rmcpplus.RAKPMessage2,
) (loginSecrets, error) {
	var (
		user      = c.cfg.User
		role      = rakp1.Role()
		key       = crypto.PadPassword20([]byte(c.cfg.Password))
		ownRandom = rakp1.RemoteConsoleRandomNumber[:]
		bmcRandom = rakp2.ManagedSystemRandomNumber[:]
		guid      = rakp2.ManagedSystemGUID[:]
	)
	rakp2Code, err1 := crypto.RAKP2AuthCode(s.auth, s.consoleID, s.bmcID, ownRandom, bmcRandom, guid, role, user, key)
	rakp3Code, err2 := crypto.RAKP3AuthCode(s.auth, bmcRandom, s.consoleID, role, user, key)
	integrityKey, k1, k2, err3 := crypto.DeriveSessionKeys(s.auth, ownRandom, bmcRandom, role, user, key)
	rakp4Code, err4 := crypto.RAKP4ICV(s.auth, ownRandom, s.bmcID, guid, integrityKey)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return loginSecrets{}, fmt.Errorf("derive session keys: %w", err)
	}
	return loginSecrets{rakp2Code: rakp2Code, rakp3Code: rakp3Code, rakp4Code: rakp4Code, k1: k1, k2: k2}, nil
}

// exchangeRAKP sends a RAKP message and passes the response to unpack. The message is not repeated, because a BMC may
// choose a new random number for each copy.
func (c *Client) exchangeRAKP(ctx context.Context, s *session20, kind types.PayloadType, message []byte,
	unpack func([]byte) error, timeout time.Duration) error {
	if err := c.sendSetup(ctx, kind, message); err != nil {
		return err
	}
	responseKind := kind + 1 // RAKP message 2 follows message 1, and message 4 follows message 3
	var r setupResponse
	err := c.receive(ctx, timeout, func(packet []byte) (ok bool) {
		r, ok = parseSetupResponse(packet, responseKind)
		return ok && c.logins.concerns(r, s)
	})
	if err != nil {
		return err
	}
	if r.status != 0 {
		return statusError{code: r.status, suite: s.suite}
	}
	if err := unpack(r.payload); err != nil {
		return fmt.Errorf("parse RAKP message: %w", err)
	}
	return nil
}

// sendSetup sends a message of the login. It is outside any session, so it is neither signed nor encrypted.
func (c *Client) sendSetup(ctx context.Context, kind types.PayloadType, message []byte) error {
	return c.send(ctx, protocol.BuildRMCPPlusPacket(uint8(kind), 0, 0, 0, message))
}

// abortSession releases the slot of a session that is not active yet. RAKP message 3 with any error status does that
// (13.22). The status does not name the password, so that the BMC has no reason to count a failed login.
func (c *Client) abortSession(bmcID uint32) {
	abort := rmcpplus.RAKPMessage3{ManagedSystemSessionID: bmcID, RmcpStatusCode: types.RmcpStatusCodeNoResToCreateSess}
	_ = c.sendSetup(context.Background(), types.PayloadTypeRAKPMessage3, abort.Pack()) // otherwise the session expires
}

// abortLateSession aborts the session that packet opens, if it is the response to an abandoned Open Session request.
func (c *Client) abortLateSession(packet []byte) {
	r, ok := parseSetupResponse(packet, types.PayloadTypeRmcpOpenSessionResponse)
	if !ok || c.logins.opening[r.consoleID] == nil {
		return
	}
	delete(c.logins.opening, r.consoleID)
	if opened := new(rmcpplus.OpenSessionResponse); r.status == 0 && opened.Unpack(r.payload) == nil {
		c.abortSession(opened.ManagedSystemSessionID)
	}
}
