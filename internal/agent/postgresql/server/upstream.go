package server

import (
	"context"
	"regexp"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/ctxtime"
)

// Upstream sets the server from which a standby streams, and the name under which it does so.
type Upstream struct {
	*installation
	processes   *Processes
	credentials *Credentials
	guard       *upstreamGuard
	settings    *Settings
}

// conninfo returns the value of primary_conninfo. Without its own timeout, the peer's sender could block on a dead
// connection, and hold up checkpoints and the shutdown.
func (u *Upstream) conninfo(peer Peer, name string) string {
	const timeouts = " tcp_user_timeout=10000 options='-c tcp_user_timeout=10s -c wal_sender_timeout=20s'"
	return u.credentials.conninfo(peer) + timeouts + " application_name=" + name
}

// Follow makes the standby stream from the primary, as the given node.
func (u *Upstream) Follow(primary Peer, node string) error {
	name := postgresql.StandbyName(node)
	return u.settings.change(map[string]string{
		settingUpstream: u.standbyConninfo(primary, node),
		settingSlot:     name,
		settingRetry:    retryAttached,
		settingStandbys: placeholderStandby,
	})
}

// Follows reports whether Follow is in effect.
func (u *Upstream) Follows(primary Peer, node string) bool {
	return u.settings.read()[settingUpstream] == u.standbyConninfo(primary, node)
}

func (u *Upstream) standbyConninfo(primary Peer, node string) string {
	return u.conninfo(primary, postgresql.StandbyName(node))
}

// FetchFrom makes the standby stream from another standby. It uses a name that confirms no commit.
func (u *Upstream) FetchFrom(peer Peer) error {
	return u.settings.change(map[string]string{
		settingUpstream: u.conninfo(peer, "gpcs-catch-up"),
		settingSlot:     "",
		settingRetry:    retryAttached,
	})
}

// Detach makes the standby stream from no server. It does not wait for the connection to end.
func (u *Upstream) Detach() error {
	err := u.settings.change(map[string]string{
		settingUpstream: "",
		settingSlot:     "",
		settingRetry:    retryDetached,
		settingStandbys: placeholderStandby,
	})
	// While it waits for a dead primary, this process ignores the reload, and would hold up a promotion.
	u.processes.signal(syscall.SIGTERM, func(p process) bool { return strings.Contains(p.title, ": slotsync worker") })
	return err
}

// EndReceiver ends the connection of a detached standby whose replay is held up. The server would do that only once the
// replay needs more WAL. If a query holds it up, the server may connect once more at that time.
func (u *Upstream) EndReceiver() {
	u.processes.signal(syscall.SIGTERM, func(p process) bool { return strings.Contains(p.title, ": walreceiver") })
}

// FollowsWithOtherTLS reports whether Follow was called with the same arguments, but with other values of TLS.
func (u *Upstream) FollowsWithOtherTLS(primary Peer, node string) bool {
	options := regexp.MustCompile(` sslmode=\S+| sslrootcert='(?:[^'\\]|\\.)*'`)
	current, wanted := u.settings.read()[settingUpstream], u.standbyConninfo(primary, node)
	return current != wanted && options.ReplaceAllString(current, "") == options.ReplaceAllString(wanted, "")
}

// WatchManualStarts keeps manualFile current until the context ends. No monitor runs in maintenance mode, which is when
// administrators start servers by hand. It never changes upstreamFile, so it cannot undo a seal.
func (u *Upstream) WatchManualStarts(ctx context.Context) {
	const interval = 500 * time.Millisecond
	for {
		if changed, err := u.guard.updateManualUpstream(); changed && err == nil { // a monitor reports the error
			_ = u.processes.reload() // the server may have exited
		}
		if !ctxtime.Sleep(ctx, interval) {
			return
		}
	}
}
