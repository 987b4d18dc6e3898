package postgresql

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// The agent has no password of the application, so it cannot try a login. It remembers the logins of the primary's sessions instead, and
// compares them with what the server admits now. The result only informs the status.

const (
	// loginMemory is how long a login is remembered after its last session.
	loginMemory = time.Hour
	// MaxLogins limits the number of remembered logins.
	MaxLogins = 200
)

// Login is a way in which a client has connected over TCP.
type Login struct {
	User, Database string
	Address        netip.Addr
}

// LoginRule is a line of pg_hba.conf. Address is a name or a keyword if Mask is "".
type LoginRule struct {
	Type, Address, Mask, Method string
	Databases, Users            []string
}

// Admission is a reading of the primary's sessions, and of what decides whether it admits a login.
type Admission struct {
	Sessions []Login
	Rules    []LoginRule
	// AreRulesLoaded is false if the file has changed since the server read it, or has an error. Rules is not what applies then.
	AreRulesLoaded bool
	// Users and Databases say for each existing one whether it permits logins. ExpiredUsers are past VALID UNTIL.
	Users, Databases map[string]bool
	ExpiredUsers     []string
	// Opened counts the sessions that were ever opened in any database but postgres, which the agent itself uses.
	Opened int64
	// HasLocalClients is true if one of those databases has a session through the local socket, as from a connection pool.
	HasLocalClients bool
}

// UsualLogin is a remembered login.
type UsualLogin struct {
	Login
	SeenAt time.Time
	// RuleRefusal is the result of the last rules that were loaded, and Refusal the reason for which a new session would fail, or "".
	RuleRefusal, Refusal string
}

// UsualLogins lists the logins that the primary remembers, oldest first.
type UsualLogins []UsualLogin

// Next returns the logins after a reading. While all are refused, it forgets only those whose user or database is gone.
func (old UsualLogins) Next(a Admission, now time.Time) UsualLogins {
	logins := slices.Clone(old)
	for _, session := range a.Sessions {
		if at := slices.IndexFunc(logins, func(l UsualLogin) bool { return l.Login == session }); at >= 0 {
			logins[at].SeenAt = now
		} else if len(logins) < MaxLogins {
			logins = append(logins, UsualLogin{Login: session, SeenAt: now})
		}
	}
	logins = slices.DeleteFunc(logins, func(l UsualLogin) bool {
		_, hasUser := a.Users[l.User]
		_, hasDatabase := a.Databases[l.Database]
		return !hasUser || !hasDatabase
	})
	for at := range logins {
		logins[at].judge(a)
	}
	if logins.AreAllRefused() {
		return logins
	}
	return slices.DeleteFunc(logins, func(l UsualLogin) bool { return now.Sub(l.SeenAt) > loginMemory })
}

// AreAllRefused reports whether no application could open a session. Monitoring tools use the database postgres, so it counts only if no
// other one is in use.
func (logins UsualLogins) AreAllRefused() bool {
	counted := slices.DeleteFunc(slices.Clone(logins), func(l UsualLogin) bool { return l.Database == "postgres" })
	if len(counted) == 0 {
		counted = logins
	}
	return len(counted) > 0 && len(logins) < MaxLogins && !slices.ContainsFunc(counted, func(l UsualLogin) bool { return l.Refusal == "" })
}

// LastRefused returns the refused login that has had the latest session, and whether there is one.
func (logins UsualLogins) LastRefused() (last UsualLogin, exists bool) {
	for _, l := range logins {
		if l.Refusal != "" && (!exists || l.SeenAt.After(last.SeenAt)) {
			last, exists = l, true
		}
	}
	return last, exists
}

// String returns a clause about a login that is refused.
func (l UsualLogin) String() string {
	return fmt.Sprintf("%q can no longer log in to %q from %s, because %s", l.User, l.Database, l.Address, l.Refusal)
}

// RefusedLogin describes UsualLogins.LastRefused in a Status.
type RefusedLogin struct {
	User, Database, Address string
	Text                    string // see UsualLogin.String
	// LockedOutSinceMS is the beginning of the Lockout, or 0. IsDoubtful is copied from it.
	LockedOutSinceMS int64
	IsDoubtful       bool
}

// Lockout tracks a time in which all usual logins are refused. The monitor may not know the application, if its sessions are short. So it
// also watches whether the server still opens sessions.
type Lockout struct {
	Since time.Time
	// Opened is Admission.Opened at the end of lockoutSettleTime. IsDoubtful is true if it has grown since, or if there were local clients.
	Opened     int64
	IsDoubtful bool
}

// lockoutSettleTime is how long the server may need to count the sessions from before a lockout.
const lockoutSettleTime = 3 * time.Second

// InheritedLockout returns the lockout that another server has reported.
func InheritedLockout(r RefusedLogin) Lockout {
	return Lockout{Since: time.UnixMilli(r.LockedOutSinceMS), Opened: math.MaxInt64}
}

// Next returns the lockout after a reading.
func (l Lockout) Next(logins UsualLogins, a Admission, now time.Time) Lockout {
	opened := a.Opened
	switch {
	case !logins.AreAllRefused():
		return Lockout{}
	case l.Since.IsZero() || l.Since.After(now):
		return Lockout{Since: now, Opened: opened, IsDoubtful: a.HasLocalClients}
	case now.Sub(l.Since) < lockoutSettleTime:
		l.Opened = opened
	}
	l.Opened = min(l.Opened, opened) // the statistics may have been reset
	l.IsDoubtful = l.IsDoubtful || opened > l.Opened
	return l
}

// HasLapsed reports whether the refused logins are to be forgotten, because other clients have long been at work.
func (l Lockout) HasLapsed(now time.Time) bool { return l.IsDoubtful && now.Sub(l.Since) > loginMemory }

// ReportedSinceMS returns the value of RefusedLogin.LockedOutSinceMS. It waits until other clients have had the time to show up.
func (l Lockout) ReportedSinceMS(now time.Time) int64 {
	if l.Since.IsZero() || now.Sub(l.Since) < 2*lockoutSettleTime {
		return 0
	}
	return l.Since.UnixMilli()
}

func (l *UsualLogin) judge(a Admission) {
	if a.AreRulesLoaded {
		l.RuleRefusal = a.ruleRefusal(l.Login)
	}
	switch {
	case !a.Users[l.User]:
		l.Refusal = "the role has NOLOGIN"
	case !a.Databases[l.Database]:
		l.Refusal = "the database has ALLOW_CONNECTIONS false"
	default:
		l.Refusal = l.RuleRefusal
	}
}

// ruleRefusal returns why the rules certainly refuse a login, or "".
func (a Admission) ruleRefusal(l Login) string {
	refusal := "no line of pg_hba.conf admits it"
	for _, r := range a.Rules {
		m := min(r.matchType(), r.matchAddress(l.Address), matchName(r.Users, l.User), matchName(r.Databases, l.Database))
		switch {
		case m == mismatch:
			continue
		case r.Method == "reject":
			refusal = "pg_hba.conf rejects it"
		case slices.Contains(a.ExpiredUsers, l.User) && slices.Contains([]string{"scram-sha-256", "md5", "password"}, r.Method):
			refusal = "its password has expired"
		default:
			return ""
		}
		if m == certainMatch {
			break
		}
	}
	return refusal
}

// match says whether a part of a rule applies to a login.
type match int

const (
	mismatch match = iota
	possibleMatch
	certainMatch
)

func (r LoginRule) matchType() match {
	switch r.Type {
	case "local":
		return mismatch
	case "host":
		return certainMatch
	}
	return possibleMatch // a client may try again with or without encryption
}

func (r LoginRule) matchAddress(client netip.Addr) match {
	network, addressErr := netip.ParseAddr(r.Address)
	mask, maskErr := netip.ParseAddr(r.Mask)
	switch {
	case r.Address == "all":
		return certainMatch
	case addressErr != nil || maskErr != nil:
		return possibleMatch
	case network.BitLen() != client.BitLen():
		return mismatch
	}
	networkBytes, clientBytes := network.AsSlice(), client.AsSlice()
	for at, bits := range mask.AsSlice() {
		if (networkBytes[at]^clientBytes[at])&bits != 0 {
			return mismatch
		}
	}
	return certainMatch
}

func matchName(patterns []string, name string) match {
	isIndirect := func(p string) bool {
		return strings.HasPrefix(p, "+") || strings.HasPrefix(p, "/") || slices.Contains([]string{"sameuser", "samerole", "samegroup"}, p)
	}
	switch {
	case slices.Contains(patterns, "all"), slices.Contains(patterns, name):
		return certainMatch
	case slices.ContainsFunc(patterns, isIndirect):
		return possibleMatch
	}
	return mismatch
}
