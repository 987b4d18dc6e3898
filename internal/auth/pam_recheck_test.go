package auth

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/filetest"
)

// In the test's user namespace, only root can own pam_faillock's file, so the user is root.
func TestRecheckPAMAccount_KeepsFailedLoginsAndAppliesOtherRules(t *testing.T) {
	root := newDirectoryRoot(t)
	usePrivatePAM(t, root)
	tally, reported := root.Join("/faillock/root"), root.Join("/reported")
	expand := strings.NewReplacer("FAILLOCK", "pam_faillock.so dir="+filepath.Dir(tally),
		"REPORT", "pam_exec.so /usr/bin/touch "+reported).Replace
	failures := strings.Repeat("x", 64) // one record
	const permit = "account required pam_permit.so\n"
	for name, c := range map[string]struct {
		pcsd, common, other string
		want                error
	}{
		"direct":   {pcsd: "account required FAILLOCK\n" + permit},
		"include":  {pcsd: "account include common\n", common: "account required FAILLOCK\n"},
		"substack": {pcsd: "account substack common\n", common: "account required FAILLOCK\n"},
		"fallback": {other: "account include common\n", common: "account required FAILLOCK\n"},
		"syntax":   {pcsd: "# comment \\\n\t-Account [success=ok  default=bad] \\\n FAILLOCK # comment\n"},
		"jump": {pcsd: "account [success=1 default=bad] pam_permit.so\naccount required FAILLOCK\n" +
			"account [success=1 default=bad] FAILLOCK\naccount requisite pam_deny.so\n" + permit},
		"report":          {pcsd: "account optional REPORT\naccount required FAILLOCK\n"},
		"included denial": {pcsd: "account required FAILLOCK\naccount include common\n", common: "account required pam_deny.so\n", want: errPAMRefused},
		"script":          {pcsd: "account required FAILLOCK\naccount required pam_exec.so /bin/false\n", want: errPAMRefused},
		"missing include": {pcsd: "account required FAILLOCK\naccount include missing\n", want: errPAMRefused},
	} {
		for file, text := range map[string]string{"pcsd": c.pcsd, "common": c.common, "other": c.other} {
			filetest.Write(t, root.Join("/etc/pam.d/"+file), expand(text), 0o644)
		}
		filetest.Write(t, tally, failures, 0o600)
		if err := recheckPAMAccount(t.Context(), root, "root", ""); !errors.Is(err, c.want) {
			t.Errorf("%s: recheckPAMAccount = %v, want %v", name, err, c.want)
		}
		if got, _ := os.ReadFile(tally); string(got) != failures {
			t.Errorf("%s: the recheck has reset the failed logins", name)
		}
		if os.Remove(reported) == nil {
			t.Errorf("%s: the recheck has reported a login", name)
		}
		// The original rules must have the same result.
		if err := runPAM(t.Context(), root, pamRequest{user: "root"}); !errors.Is(err, c.want) {
			t.Errorf("%s: runPAM = %v, want %v", name, err, c.want)
		}
		_ = os.Remove(reported) // exists only if the rules report a login
	}
	if left, _ := os.ReadDir(root.RunDir()); len(left) > 0 {
		t.Errorf("files left in %s = %v, want none", root.RunDir(), left)
	}
}

func TestAuthenticator_PassesClientAddressToPAM(t *testing.T) {
	root := newDirectoryRoot(t)
	usePrivatePAM(t, root)
	setPAMAccountRule(t, root, "pam_succeed_if.so quiet rhost = 192.0.2.1")
	a := NewAuthenticator(root, func() time.Time { return today })
	login := must(a.IssueLoginToken(t.Context(), "dora", testClient))
	stamp := must(a.LoginStamp(t.Context(), "dora", testClient))
	named, _, err := a.IssueNamedToken(TokenSpec{Name: "deploy", User: "dora", Scope: ScopeAll, Lifetime: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	for source, want := range map[string]error{"192.0.2.1:2": nil, "198.51.100.1:2": errPAMRefused} {
		for _, token := range []string{login, named} {
			if _, err := a.Authenticate(t.Context(), token, source); !errors.Is(err, want) {
				t.Errorf("Authenticate from %s = %v, want %v", source, err, want)
			}
		}
		if _, err := a.ValidateLogin(t.Context(), "dora", stamp, source); !errors.Is(err, want) {
			t.Errorf("ValidateLogin from %s = %v, want %v", source, err, want)
		}
	}
}
