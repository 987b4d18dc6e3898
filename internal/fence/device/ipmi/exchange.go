package ipmi

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"
)

// tries is the minimum number of times that an unanswered request is sent, as in ipmitool.
const tries = 4

// Generic completion codes (5.2).
const (
	codeBusy      = 0xc0
	codeDuplicate = 0xcf // the BMC is still working on an earlier copy of the request
)

// responseTimeout returns how long to wait after a request that has been repeated the given number of times. As in
// ipmitool, the timeout grows by a second with each of the first repetitions.
func (c *Client) responseTimeout(repetitions int) time.Duration {
	return c.cfg.Timeout + time.Duration(min(repetitions, tries-1))*min(c.cfg.Timeout, time.Second)
}

// command sends a command within the session. See request.
func (c *Client) command(ctx context.Context, cmd types.Command, data []byte, minLength int) ([]byte, error) {
	return c.request(ctx, cmd, data, minLength, time.Now().Add(c.cfg.CommandTimeout))
}

// request sends a command and returns the data of the response, which has at least minLength bytes. If the BMC is
// silent or busy, request repeats the command at least until retryUntil.
//
// A repetition after silence keeps its request sequence number, so a late response to any copy is accepted. It has a
// new session sequence number, because a BMC discards a packet whose number it has seen.
func (c *Client) request(
	ctx context.Context, cmd types.Command, data []byte, minLength int, retryUntil time.Time,
) ([]byte, error) {
	r := c.newRequest(cmd, data)
	for try := 1; ; try++ {
		res, err := c.exchange(ctx, r, c.responseTimeout(try-1))
		if err == nil && res.CompletionCode != 0 {
			err = &CommandError{Command: cmd, Code: res.CompletionCode}
		}
		if err == nil {
			if len(res.Data) < minLength {
				return nil, fmt.Errorf("the response to %s is too short", cmd.Name)
			}
			return res.Data, nil
		}
		mayRepeat := try < tries || time.Now().Before(retryUntil)
		switch {
		case ctx.Err() != nil, !mayRepeat:
			return nil, err
		case hasCode(err, codeBusy): // the BMC has answered this request, so the repetition is a new one
			c.pause(ctx, c.cfg.Timeout/10)
			r = c.newRequest(cmd, data)
		case !errors.Is(err, ErrNoResponse):
			return nil, err
		}
	}
}

// pause waits, and meanwhile discards the packets that arrive.
func (c *Client) pause(ctx context.Context, d time.Duration) {
	_ = c.receive(ctx, d, func([]byte) bool { return false })
}

// newRequest returns a request with the next sequence number. The numbers wrap around, and skip 0.
func (c *Client) newRequest(cmd types.Command, data []byte) *types.IPMIRequest {
	c.requestSeq = c.requestSeq%types.IPMIRequesterSequenceMax + 1
	r := &types.IPMIRequest{
		ResponderAddr:     types.BMC_SA,
		RequesterAddr:     types.RemoteConsole_SWID,
		RequesterSequence: c.requestSeq,
		NetFn:             cmd.NetFn,
		Command:           cmd.ID,
		CommandData:       data,
	}
	r.ComputeChecksum()
	return r
}

// exchange sends a request once and waits for its response. It ignores responses to earlier requests, so that an old
// power status is not taken for the current one.
func (c *Client) exchange(
	ctx context.Context, r *types.IPMIRequest, timeout time.Duration,
) (res types.IPMIResponse, err error) {
	packet, err := c.session.wrap(r.Pack())
	if err != nil {
		return res, err
	}
	if err := c.send(ctx, packet); err != nil {
		return res, err
	}
	err = c.receive(ctx, timeout, func(packet []byte) bool {
		res = types.IPMIResponse{}
		message, ok := c.session.unwrap(packet)
		if !ok || res.Unpack(message) != nil {
			return false
		}
		matchesRequest := res.RequesterSequence == r.RequesterSequence && res.Command == r.Command
		return matchesRequest && res.CompletionCode != codeDuplicate
	})
	return res, err
}

// send sends a packet, unless ctx is done.
func (c *Client) send(ctx context.Context, packet []byte) error {
	if ctx.Err() != nil {
		return c.noResponse()
	}
	_, err := c.conn.Write(packet)
	if errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.EHOSTUNREACH) {
		_, err = c.conn.Write(packet) // the socket may only have reported the ICMP error of an earlier packet
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("send request: %w", errno)
	}
	return err
}

// receive reads packets until accept returns true. It returns ErrNoResponse after the timeout, or when ctx is done. An
// ICMP error counts as a lost packet, because a BMC can be unreachable for some seconds while the power changes.
func (c *Client) receive(ctx context.Context, timeout time.Duration, accept func(packet []byte) bool) error {
	stop := context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Now()) }) // interrupts Read
	defer stop()
	buffer := make([]byte, 1024)
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); {
		if err := c.conn.SetReadDeadline(deadline); err != nil {
			return err
		}
		if ctx.Err() != nil { // checked after SetReadDeadline, which could undo the cancellation
			break
		}
		n, err := c.conn.Read(buffer)
		errno, isICMP := errors.AsType[syscall.Errno](err)
		switch {
		case err == nil && accept(buffer[:n]):
			c.icmpErr = nil
			return nil
		case err == nil:
			c.abortLateSession(buffer[:n])
		case isICMP:
			c.icmpErr = errno
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		}
	}
	return c.noResponse()
}

// noResponse returns ErrNoResponse, together with the last ICMP error as a hint.
func (c *Client) noResponse() error {
	if c.icmpErr != nil {
		return fmt.Errorf("%w (%w)", ErrNoResponse, c.icmpErr)
	}
	return ErrNoResponse
}
