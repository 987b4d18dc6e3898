package auth

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func replaceInFile(t *testing.T, file, old, replacement string) {
	t.Helper()
	text := string(must(os.ReadFile(file)))
	if !strings.Contains(text, old) {
		t.Fatalf("%s does not contain %q", file, old)
	}
	filetest.Write(t, file, strings.Replace(text, old, replacement, 1), 0o600)
}

func newAuthenticator(t *testing.T, now *time.Time) (*Authenticator, paths.Root) {
	t.Helper()
	root := newRoot(t, "hacluster:"+bcryptHash+":20000::::::")
	return NewAuthenticator(root, func() time.Time { return *now }), root
}

func TestAuthenticator_FollowsTheAccount(t *testing.T) {
	const shadow = ":" + bcryptHash + ":20000::::::"
	for _, c := range []struct {
		name, user, file, old, replacement string
		login, named, session              error
	}{
		{"unchanged", "amy", "shadow", "amy", "amy", nil, nil, nil},
		{"removed", "amy", "passwd", "amy:", "bob:", errUnknownUser, errUnknownUser, errUnknownUser},
		{"left haclient", "amy", "passwd", ":1001:189:", ":1001:1001:", errNotInGroup, errNotInGroup, errNotInGroup},
		{"locked", "amy", "shadow", "amy:", "amy:!", errLocked, errLocked, errLocked},
		{"expired", "amy", "shadow", "amy" + shadow, "amy:" + bcryptHash + ":20000:::::1:", errExpired, errExpired, errExpired},
		{"new password", "amy", "shadow", "amy:" + bcryptHash, "amy:" + sha256Hash, errAccountChanged, nil, errAccountChanged},
		{"name reused", "amy", "passwd", ":1001:", ":1002:", errAccountChanged, errAccountChanged, errAccountChanged},
		{"hacluster locked", Superuser, "shadow", "hacluster:", "hacluster:!", nil, nil, errLocked},
		{"hacluster without password", Superuser, "shadow", bcryptHash, "", nil, nil, errNoPassword},
		{"hacluster with new password", Superuser, "shadow", bcryptHash, sha256Hash, nil, nil, errAccountChanged},
		{"hacluster removed", Superuser, "passwd", "hacluster:", "bob:", errUnknownUser, errUnknownUser, errUnknownUser},
		{"hacluster left haclient", Superuser, "passwd", ":189:189:", ":189:1:", errNotInGroup, errNotInGroup, errNotInGroup},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx := t.Context()
			a, root := newAuthenticator(t, &today)
			login := must(a.IssueLoginToken(ctx, c.user, "192.0.2.1:1"))
			stamp := must(a.LoginStamp(ctx, c.user, testClient))
			named, _, err := a.IssueNamedToken(TokenSpec{"ci", c.user, ScopeAll, time.Hour})
			if err != nil {
				t.Fatal(err)
			}
			replaceInFile(t, root.Join("/etc/"+c.file), c.old, c.replacement)
			if _, err := a.Authenticate(ctx, login, testClient); !errors.Is(err, c.login) {
				t.Errorf("Authenticate(login token) = %v, want %v", err, c.login)
			}
			if _, err := a.Authenticate(ctx, named, testClient); !errors.Is(err, c.named) {
				t.Errorf("Authenticate(named token) = %v, want %v", err, c.named)
			}
			if _, err := a.ValidateLogin(ctx, c.user, stamp, testClient); !errors.Is(err, c.session) {
				t.Errorf("ValidateLogin = %v, want %v", err, c.session)
			}
		})
	}
}

func TestNamedToken_ScopeExpiryAndStorage(t *testing.T) {
	now := today
	a, root := newAuthenticator(t, &now)
	must(a.IssueLoginToken(t.Context(), Superuser, "192.0.2.1:1"))
	before := string(must(os.ReadFile(root.PcsUsers())))
	spec := TokenSpec{"prometheus", Superuser, ScopeMetrics, time.Hour}
	token, _, err := a.IssueNamedToken(spec)
	if err != nil {
		t.Fatal(err)
	}
	if after := string(must(os.ReadFile(root.PcsUsers()))); after != before {
		t.Errorf("pcs_users.conf = %s, want it unchanged, because pcsd ignores scopes", after)
	}
	if state := string(must(os.ReadFile(a.Tokens.state.path))); strings.Contains(state, token) {
		t.Errorf("%s contains the token, want only its digest", tokenStateFile)
	}
	if c := must(a.Authenticate(t.Context(), token, testClient)); !c.Scope.Covers(ScopeMetrics) || c.Scope.Covers(ScopeAll) {
		t.Errorf("Authenticate = %+v, want a named token that covers only metrics", c)
	}
	for _, bad := range []TokenSpec{
		spec, {"", Superuser, ScopeAll, time.Hour}, {"a\nb", Superuser, ScopeAll, time.Hour}, {"x", Superuser, "", time.Hour},
		{"x", Superuser, ScopeAll, 0}, {"x", Superuser, ScopeAll, MaxTokenLifetime + 1}, {"x", "joe", ScopeAll, time.Hour},
	} {
		if _, _, err := a.IssueNamedToken(bad); !errors.Is(err, ErrInvalidToken) {
			t.Errorf("IssueNamedToken(%+v) = %v, want %v", bad, err, ErrInvalidToken)
		}
	}
	now = now.Add(time.Hour)
	if _, err := a.Authenticate(t.Context(), token, testClient); !errors.Is(err, errTokenExpired) {
		t.Errorf("Authenticate after one hour = %v, want %v", err, errTokenExpired)
	}
	if _, _, err := a.IssueNamedToken(spec); err != nil {
		t.Errorf("IssueNamedToken with the name of an expired token = %v, want nil", err)
	}
}

func TestTokens_LoginsReplaceUnusedTokensOfTheBusiestSource(t *testing.T) {
	now := today
	a, _ := newAuthenticator(t, &now)
	dormant := must(a.IssueLoginToken(t.Context(), Superuser, "192.0.2.1:1"))
	inUse := must(a.IssueLoginToken(t.Context(), Superuser, "192.0.2.2:1"))
	must(a.Authenticate(t.Context(), inUse, testClient))
	err := a.Tokens.update(func(s *tokenSet) error {
		for i := range 2 * maxLoginTokens {
			s.addLogin(Superuser, fmt.Sprint(i), tokenRecord{Source: "192.0.2.2"}, now.Add(time.Duration(i)*time.Second))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if set := must(a.Tokens.read()); len(set.logins) != maxLoginTokens || len(set.Tokens) != maxLoginTokens {
		t.Errorf("%d tokens and %d records are stored, want %d", len(set.logins), len(set.Tokens), maxLoginTokens)
	}
	for name, token := range map[string]string{"dormant": dormant, "in use": inUse, "newest": fmt.Sprint(2*maxLoginTokens - 1)} {
		if _, err := a.Authenticate(t.Context(), token, testClient); err != nil {
			t.Errorf("Authenticate(%s token) = %v, want nil", name, err)
		}
	}
}

func TestTokens_LastUseIsNotBeforeCreation(t *testing.T) {
	hour := today.Truncate(time.Hour)
	now := hour.Add(20 * time.Minute)
	a, _ := newAuthenticator(t, &now)
	login := must(a.IssueLoginToken(t.Context(), Superuser, "192.0.2.1:1"))
	named, _, err := a.IssueNamedToken(TokenSpec{"ci", Superuser, ScopeAll, 2 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []time.Time{now, hour.Add(time.Hour)} {
		now = want.Add(10 * time.Minute)
		must(a.Authenticate(t.Context(), login, testClient))
		must(a.Authenticate(t.Context(), named, testClient))
		for _, token := range must(a.Tokens.List()) {
			if !token.LastUsed.Equal(want) {
				t.Errorf("%s token used at %v: LastUsed = %v, want %v", token.Kind, now, token.LastUsed, want)
			}
		}
	}
}

func TestTokens_ParsedOnlyAfterAChange(t *testing.T) {
	a, root := newAuthenticator(t, &today)
	token := must(a.Tokens.Create(Superuser, today))
	if old := time.Now().Add(-time.Hour); os.Chtimes(root.PcsUsers(), old, old) != nil {
		t.Fatal("cannot set the modification time")
	}
	parsed := 0
	a.Tokens.logins.parse = func(data []byte) (loginList, error) { parsed++; return parseLogins(data) }
	for range 3 {
		must(a.Authenticate(t.Context(), token, testClient))
	}
	if parsed != 1 {
		t.Errorf("three requests parsed the file %d times, want 1", parsed)
	}
	must(NewTokens(root.PcsUsers()).Remove(token))
	if _, err := a.Authenticate(t.Context(), token, testClient); !errors.Is(err, ErrUnknownToken) {
		t.Errorf("Authenticate after another process revoked the token = %v, want %v", err, ErrUnknownToken)
	}
}

func TestPasswords_RefusalNamesOnlyRealAccounts(t *testing.T) {
	p := passwords(t, newRoot(t, "hacluster:"+bcryptHash+":20000::::::"))
	for i, c := range []struct{ user, password, want string }{{"amy", "x", "amy"}, {"Secret.123", "x", ""}, {"Secret.123", "", ""}} {
		var refusal *Refusal
		err := p.Check(t.Context(), c.user, c.password, fmt.Sprintf("192.0.2.%d:1", i))
		if !errors.As(err, &refusal) || refusal.Account != c.want || refusal.RetryAfter != 0 || strings.Contains(err.Error(), c.user) {
			t.Errorf("Check(%q, %q) = %#v, want a refusal with account %q", c.user, c.password, err, c.want)
		}
	}
	for range 10 {
		_ = p.Check(t.Context(), "amy", "x", "192.0.2.9:1")
	}
	var refusal *Refusal
	if err := p.Check(t.Context(), "amy", "Secret.123", "192.0.2.9:1"); !errors.As(err, &refusal) || refusal.RetryAfter <= 0 {
		t.Errorf("Check after ten failures = %#v, want a refusal with RetryAfter", err)
	}
}
