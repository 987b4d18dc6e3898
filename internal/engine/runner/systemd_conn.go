package runner

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"gpcs/internal/base/ctxtime"
)

// systemdConn is the subset of systemd's D-Bus API that the runner uses.
type systemdConn interface {
	StartUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	StopUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	ReloadUnitContext(ctx context.Context, name, mode string, ch chan<- string) (int, error)
	GetUnitPropertiesContext(ctx context.Context, unit string) (map[string]any, error)
	GetUnitTypePropertiesContext(ctx context.Context, unit, unitType string) (map[string]any, error)
	KillUnitWithTarget(ctx context.Context, name string, target systemd.Who, signal int32) error
	ReloadContext(ctx context.Context) error
	Close()
}

// connectSystemd connects to the host's systemd. The connection closes when ctx ends.
func connectSystemd(ctx context.Context) (systemdConn, error) { return systemd.NewWithContext(ctx) }

// reconnectDelay is the pause before a call is repeated.
const reconnectDelay = 100 * time.Millisecond

// manager makes calls to systemd and repeats them while systemd is unreachable. That says nothing about a unit: every
// upgrade of systemd or of the C library makes systemd leave the bus and re-execute itself. A manager is for one
// goroutine and one context.
type manager struct {
	connect func(context.Context) (systemdConn, error)
	log     *slog.Logger
	conn    systemdConn // nil while not connected
	warned  bool
}

// call runs f until systemd has responded or ctx ends. f must be safe to repeat.
func (m *manager) call(ctx context.Context, f func(systemdConn) error) error {
	for {
		err := m.callOnce(ctx, f)
		if !isUnreachable(err) || ctx.Err() != nil {
			return err
		}
		if !m.warned {
			m.log.Info("systemd is unreachable; retrying", "err", err)
			m.warned = true
		}
		m.close()
		if !ctxtime.Sleep(ctx, reconnectDelay) {
			return err
		}
	}
}

func (m *manager) callOnce(ctx context.Context, f func(systemdConn) error) error {
	if m.conn == nil {
		conn, err := m.connect(ctx)
		if err != nil {
			return err
		}
		m.conn = conn
	}
	return f(m.conn)
}

func (m *manager) close() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

// unreachableErrors are the prefixes of the errors with which the bus responds in place of an absent or busy service.
var unreachableErrors = []string{"NoReply", "ServiceUnknown", "NameHasNoOwner", "Disconnected", "NoServer", "Timeout", "TimedOut", "Spawn."}

// isUnreachable reports whether err comes from the connection or the bus, and not from systemd.
func isUnreachable(err error) bool {
	var reply dbus.Error
	if !errors.As(err, &reply) {
		return err != nil
	}
	return slices.ContainsFunc(unreachableErrors, func(name string) bool {
		return strings.HasPrefix(reply.Name, "org.freedesktop.DBus.Error."+name)
	})
}

// properties returns the properties of a unit.
func (m *manager) properties(ctx context.Context, unit string) (p map[string]any, err error) {
	err = m.call(ctx, func(c systemdConn) (err error) {
		p, err = c.GetUnitPropertiesContext(ctx, unit)
		return err
	})
	return p, err
}

// reload runs the equivalent of systemctl daemon-reload.
func (m *manager) reload(ctx context.Context) error {
	return m.call(ctx, func(c systemdConn) error { return c.ReloadContext(ctx) })
}
