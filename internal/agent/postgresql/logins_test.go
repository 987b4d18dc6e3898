package postgresql

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

var appLogin = Login{"app", "shop", netip.MustParseAddr("10.0.0.5")}

// loaded returns rules for lines of the form "TYPE DATABASE USER METHOD ADDRESS [MASK]".
func loaded(lines ...string) Admission {
	a := Admission{AreRulesLoaded: len(lines) > 0, Users: map[string]bool{"app": true, "exporter": true, "successor": true},
		Databases: map[string]bool{"shop": true, "postgres": true}}
	for _, line := range lines {
		f := append(strings.Fields(line), "")
		a.Rules = append(a.Rules, LoginRule{Type: f[0], Databases: f[1:2], Users: f[2:3], Method: f[3], Address: f[4], Mask: f[5]})
	}
	return a
}

func TestUsualLogins_AreRefusedOnlyIfThatIsCertain(t *testing.T) {
	const admit = "host all app md5 10.0.0.0 255.255.255.0"
	expired, trusted, barred := loaded(admit), loaded("host all all trust all"), loaded(admit)
	expired.ExpiredUsers, trusted.ExpiredUsers, barred.Users["app"] = []string{"app"}, []string{"app"}, false
	dropped := loaded("host all other md5 all")
	delete(dropped.Users, "app")
	for name, tc := range map[string]struct {
		Admission
		want string
	}{
		"admitted":            {loaded(admit), ""},
		"another network":     {loaded("host all app md5 10.0.1.0 255.255.255.0", "host all all md5 :: ::", "local all all peer all"), "no line"},
		"another user":        {loaded("host all other md5 all", "host replication app md5 all"), "no line"},
		"rejected first":      {loaded("host shop all reject all", admit), "rejects"},
		"rejected later":      {loaded(admit, "host all all reject all"), ""},
		"perhaps rejected":    {loaded("hostnossl all all reject all", "host all +guests reject all", admit), ""},
		"perhaps admitted":    {loaded("hostssl sameuser /^a cert .example.com"), ""},
		"expired password":    {expired, "expired"},
		"no password is used": {trusted, ""},
		"NOLOGIN":             {barred, "NOLOGIN"},
		"not loaded":          {loaded(), ""},
		"dropped":             {dropped, ""},
	} {
		tc.Sessions = []Login{appLogin}
		logins := UsualLogins{}.Next(tc.Admission, time.Time{})
		if got, _ := logins.LastRefused(); !strings.Contains(got.Refusal, tc.want) || logins.AreAllRefused() != (tc.want != "") {
			t.Errorf("%s: LastRefused() = %q, want %q", name, got, tc.want)
		}
	}
}

func TestUsualLogins_StayRefusedUntilAClientIsAdmitted(t *testing.T) {
	now, a := time.Unix(0, 0), loaded("host postgres all md5 all", "host all successor md5 all")
	a.Sessions = []Login{appLogin, {"exporter", "postgres", appLogin.Address}}
	logins := UsualLogins{}.Next(a, now)
	now = now.Add(2 * loginMemory)
	if logins = logins.Next(loaded(), now); !logins.AreAllRefused() {
		t.Errorf("logins = %+v after an edit without a reload, want the application to stay refused", logins)
	}
	a.Sessions = []Login{{"successor", "shop", appLogin.Address}}
	if logins = logins.Next(a, now); len(logins) != 1 || logins[0].User != "successor" {
		t.Errorf("logins = %+v with a new user, want the old one to be forgotten", logins)
	}
}

func TestLockout_IsDoubtfulIfSessionsAreStillOpened(t *testing.T) {
	logins, began := UsualLogins{{Login: appLogin, Refusal: "x"}}, time.Unix(1, 0)
	for counts, wantDoubt := range map[[4]int64]bool{{5, 6, 6, 6}: false, {5, 5, 6, 6}: true} { // one reading every 2 s
		var l Lockout
		for n, opened := range counts {
			now := began.Add(time.Duration(2*n) * time.Second)
			if l = l.Next(logins, Admission{Opened: opened}, now); (l.ReportedSinceMS(now) != 0) != (n == 3) {
				t.Errorf("%v: reading %d reports %d, want a lockout only at the last", counts, n, l.ReportedSinceMS(now))
			}
		}
		if l.IsDoubtful != wantDoubt || l.HasLapsed(began.Add(2*loginMemory)) != wantDoubt {
			t.Errorf("%v: lockout = %+v, want it to be doubtful and to lapse: %t", counts, l, wantDoubt)
		}
	}
	if l := (Lockout{}).Next(logins, Admission{HasLocalClients: true}, began); !l.IsDoubtful {
		t.Errorf("lockout = %+v with a local pool, want it to be doubtful", l)
	}
}
