package ipmi

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/base/ctxtime"
)

const maxUserLength = 16

// login opens a session, and raises it to the configured privilege level.
func (c *Client) login(ctx context.Context) error {
	retryUntil := time.Now().Add(c.cfg.LoginTimeout)
	offer, err := c.readCapabilities(ctx, retryUntil)
	if err != nil {
		return err
	}
	if err := c.loginWithBestVersion(ctx, offer, retryUntil); err != nil {
		return err
	}
	return c.raisePrivilege(ctx)
}

// capabilities is a BMC's response to Get Channel Authentication Capabilities (22.13).
type capabilities struct {
	// authTypes has the bit 1<<t set for each authentication type t that the BMC offers for IPMI 1.5.
	authTypes byte
	// hasExtendedData is true if the response has the fields that IPMI 2.0 has added.
	hasExtendedData bool
	// announcesV20 is true if those fields announce IPMI 2.0 sessions.
	announcesV20 bool
}

// readCapabilities requests the ways in which the BMC accepts a login.
func (c *Client) readCapabilities(ctx context.Context, retryUntil time.Time) (capabilities, error) {
	const (
		currentChannel = 0x0e
		extendedData   = 0x80 // requests or announces the IPMI 2.0 fields
		supportsV20    = 0x02
	)
	request := func(channel byte) ([]byte, error) {
		data := []byte{channel, byte(c.cfg.Privilege)}
		return c.request(ctx, types.CommandGetChannelAuthCapabilities, data, 4, retryUntil)
	}
	var response []byte
	var err error
	if c.cfg.Version == V15 {
		response, err = request(currentChannel)
	} else {
		response, err = request(currentChannel | extendedData)
		if _, isRejected := errors.AsType[*CommandError](err); isRejected { // the BMC predates IPMI 2.0
			response, err = request(currentChannel)
		}
	}
	if err != nil {
		return capabilities{}, err
	}
	hasExtendedData := response[1]&extendedData != 0
	return capabilities{
		authTypes:       response[1],
		hasExtendedData: hasExtendedData,
		announcesV20:    hasExtendedData && response[3]&supportsV20 != 0,
	}, nil
}

// loginWithBestVersion opens a session with a protocol version that Config.Version permits.
func (c *Client) loginWithBestVersion(ctx context.Context, offer capabilities, retryUntil time.Time) error {
	switch {
	case c.cfg.Version == V15:
		return c.login15(ctx, offer.authTypes, retryUntil)
	case c.cfg.Version == V20OrV15 && !offer.announcesV20:
		return c.login15(ctx, offer.authTypes, retryUntil)
	case !offer.hasExtendedData:
		return errors.New("IPMI 2.0 is not supported; set lanplus=0")
	}
	err := c.login20(ctx, retryUntil)
	// IPMI 1.5 has weaker authentication and no encryption. A timeout or a failed authentication must not lead to it.
	rejectsAllSuites := dependsOnSuite(err) && !c.logins.suiteAccepted
	if c.cfg.Version != V20OrV15 || !rejectsAllSuites {
		return err
	}
	if err15 := c.login15(ctx, offer.authTypes, retryUntil); err15 != nil {
		return fmt.Errorf("%w; with IPMI 1.5: %w", err, err15)
	}
	return nil
}

// raisePrivilege sends Set Session Privilege Level (22.18), because a session starts at the user level.
func (c *Client) raisePrivilege(ctx context.Context) error {
	if c.cfg.Privilege <= types.PrivilegeLevelUser {
		return nil
	}
	_, err := c.command(ctx, types.CommandSetSessionPrivilegeLevel, []byte{byte(c.cfg.Privilege)}, 0)
	if hasCode(err, 0x80, 0x81) { // the level is not available to this user
		return fmt.Errorf("%w: %w", ErrLoginRefused, err)
	}
	return err
}

// awaitFreeSession pauses before a login is repeated on a BMC that had no free session. It returns false if there is no
// time left. The pause is random, so that two clients do not collide again.
func awaitFreeSession(ctx context.Context, refusals int, retryUntil time.Time) bool {
	if !time.Now().Before(retryUntil) {
		return false
	}
	pause := 10 * time.Millisecond << min(refusals, 5)
	return ctxtime.Sleep(ctx, pause+rand.N(pause))
}
