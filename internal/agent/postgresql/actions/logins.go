package actions

import (
	"net/netip"
	"time"

	"gpcs/internal/agent/postgresql"
)

// This file remembers the usual logins between actions. They only inform the status.

const loginsFile = "logins"

type loginMemory struct {
	Logins  postgresql.UsualLogins
	Lockout postgresql.Lockout
}

// noteRefusedLogins adds to a status which of the usual logins the primary refuses.
func (i *instance) noteRefusedLogins(a postgresql.Admission, status *postgresql.Status) {
	var m loginMemory
	i.runDir.load(loginsFile, &m)
	now := time.Now()
	m.Logins = m.Logins.Next(a, now)
	if m.Lockout = m.Lockout.Next(m.Logins, a, now); m.Lockout.HasLapsed(now) {
		m = loginMemory{}
	}
	if err := i.runDir.store(loginsFile, m); err != nil {
		i.logf("%v", err)
		return
	}
	if l, exists := m.Logins.LastRefused(); exists {
		status.Refused = postgresql.RefusedLogin{User: l.User, Database: l.Database, Address: l.Address.String(), Text: l.String(),
			LockedOutSinceMS: m.Lockout.ReportedSinceMS(now), IsDoubtful: m.Lockout.IsDoubtful}
	}
}

// inheritLockout makes a standby remember only the login that the primary has locked out, if any. After a promotion, no session could show
// that login if the standby has the same rules.
func (i *instance) inheritLockout(v *view) {
	primary := v.Node(v.Record.Primary).Status
	if primary.State != postgresql.Primary {
		return
	}
	var err error
	if r := primary.Refused; r.LockedOutSinceMS == 0 || r.IsDoubtful {
		err = i.runDir.remove(loginsFile)
	} else {
		address, _ := netip.ParseAddr(r.Address) // the agent has written it
		login := postgresql.Login{User: r.User, Database: r.Database, Address: address}
		err = i.runDir.store(loginsFile, loginMemory{postgresql.UsualLogins{{Login: login, SeenAt: time.Now()}}, postgresql.InheritedLockout(r)})
	}
	if err != nil {
		i.logf("%v", err)
	}
}
