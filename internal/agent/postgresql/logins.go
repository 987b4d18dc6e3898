package postgresql

import (
	"fmt"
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
	// BarredUsers have NOLOGIN, ExpiredUsers are past VALID UNTIL, and ClosedDatabases permit no connections.
	BarredUsers, ExpiredUsers, ClosedDatabases []string
}

// UsualLogin is a remembered login.
type UsualLogin struct {
	Login
	SeenAt time.Time
	// RuleRefusal is the result of the last rules that were loaded, and Refusal the reason for which a new session would fail, or "".
	RuleRefusal, Refusal string
}

// UsualLogins is what the primary remembers, in the order in which it first saw them.
type UsualLogins []UsualLogin

// Next returns the logins after a reading. It forgets none while all are refused, because they can have no new sessions.
func (old UsualLogins) Next(a Admission, now time.Time) UsualLogins {
	logins := slices.Clone(old)
	for _, session := range a.Sessions {
		if at := slices.IndexFunc(logins, func(l UsualLogin) bool { return l.Login == session }); at >= 0 {
			logins[at].SeenAt = now
		} else if len(logins) < MaxLogins {
			logins = append(logins, UsualLogin{Login: session, SeenAt: now})
		}
	}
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

// FirstRefusal returns a clause about the first login that is refused, or "".
func (logins UsualLogins) FirstRefusal() string {
	for _, l := range logins {
		if l.Refusal != "" {
			return fmt.Sprintf("%q can no longer log in to %q from %s, because %s", l.User, l.Database, l.Address, l.Refusal)
		}
	}
	return ""
}

func (l *UsualLogin) judge(a Admission) {
	if a.AreRulesLoaded {
		l.RuleRefusal = a.ruleRefusal(l.Login)
	}
	switch {
	case slices.Contains(a.BarredUsers, l.User):
		l.Refusal = "the role has NOLOGIN"
	case slices.Contains(a.ClosedDatabases, l.Database):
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
