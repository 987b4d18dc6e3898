package ipmi

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/base/invariant"
)

const maxPasswordLength15 = 16

// login15 opens an IPMI 1.5 session (13.14). offered is the BMC's bit mask of authentication types.
func (c *Client) login15(ctx context.Context, offered byte, retryUntil time.Time) error {
	// IPMI 1.5 can send the password in clear text.
	mayUseV15 := c.cfg.Version != V20 && !c.logins.suiteAccepted
	if !invariant.Check(mayUseV15, "IPMI 1.5 is used only if it is permitted and IPMI 2.0 is not usable") {
		return errors.New(invariant.LogMessage)
	}
	if len(c.cfg.Password) > maxPasswordLength15 {
		return fmt.Errorf("the password is longer than %d bytes, which needs lanplus=1", maxPasswordLength15)
	}
	at := slices.IndexFunc(c.cfg.AuthTypes, func(t types.AuthType) bool { return offered&(1<<t) != 0 })
	if at < 0 {
		return errors.New("no usable IPMI 1.5 authentication type is offered; " +
			"check the auth parameter, or set lanplus=1")
	}
	for refusals := 0; ; refusals++ {
		err := c.activate(ctx, c.cfg.AuthTypes[at], retryUntil)
		if !errors.Is(err, ErrNoFreeSession) || !awaitFreeSession(ctx, refusals, retryUntil) {
			return err
		}
	}
}

// activate sends Get Session Challenge (22.16) and Activate Session (22.17).
func (c *Client) activate(ctx context.Context, authType types.AuthType, retryUntil time.Time) error {
	c.session = &session15{}
	request := make([]byte, 1+maxUserLength)
	request[0] = byte(authType)
	copy(request[1:], c.cfg.User)
	challenge, err := c.request(ctx, types.CommandGetSessionChallenge, request, 20, retryUntil)
	switch {
	case hasCode(err, 0x81, 0x82): // unknown or empty user name
		return fmt.Errorf("%w: %w", ErrLoginRefused, err)
	case err != nil:
		return err
	}
	// The response has a temporary session ID in its first 4 bytes, followed by the challenge string.
	s := &session15{authType: authType, password: c.cfg.Password, id: binary.LittleEndian.Uint32(challenge)}
	c.session = s
	request = append([]byte{byte(authType), byte(c.cfg.Privilege)}, challenge[4:20]...)
	bmcFirstSeq := rand.Uint32() | 1 // must not be 0
	request = binary.LittleEndian.AppendUint32(request, bmcFirstSeq)

	// A BMC may activate the session even if ctx is canceled now, and only its response tells how to close the session.
	lingering, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(closeTimeout, cancel) })
	defer stop()
	active, err := c.request(lingering, types.CommandActivateSession, request, 9, time.Time{})
	switch {
	case hasCode(err, 0x81, 0x82, 0x83): // no slot at all, for this user, or for this privilege level
		return fmt.Errorf("%w: %w", ErrNoFreeSession, err)
	case hasCode(err, 0x86): // the privilege level is too high
		return fmt.Errorf("%w: %w", ErrLoginRefused, err)
	case errors.Is(err, ErrNoResponse) && !errors.Is(ctx.Err(), context.Canceled):
		// A BMC ignores a packet with a wrong password.
		return fmt.Errorf("%w: no response to Activate Session, so the password is probably incorrect", ErrLoginRefused)
	case err != nil:
		return err
	}
	s.authType = types.AuthType(active[0] & 0x0f)
	s.id = binary.LittleEndian.Uint32(active[1:])
	s.nextSeq = max(binary.LittleEndian.Uint32(active[5:]), 1)
	c.sessionID = s.id
	return nil
}
