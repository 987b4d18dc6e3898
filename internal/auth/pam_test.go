package auth

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/testbin"
)

// testClient is the address from which the tests log in.
const testClient = "192.0.2.1:1"

// usePrivatePAM installs gpcs-pam below root. It runs against the system's libpam, in a mount namespace in which
// ROOT/etc/pam.d replaces /etc/pam.d. Every service except pcsd accepts everybody there.
func usePrivatePAM(t *testing.T, root paths.Root) {
	t.Helper()
	probe := exec.Command("unshare", "--map-root-user", "--mount", "--propagation", "private",
		"mount", "--bind", root.Join("/etc"), "/etc/pam.d")
	if out, err := probe.CombinedOutput(); err != nil {
		t.Skipf("NOT RUN: needs mount namespaces and PAM: %v: %s", err, out)
	}
	filetest.Write(t, root.Join("/etc/pam.d/other"), "auth required pam_permit.so\naccount required pam_permit.so\n", 0o644)
	filetest.Write(t, root.Join("/check"), `#!/bin/sh
[ "$PAM_SERVICE $PAM_RHOST" = "pcsd 192.0.2.1" ] && [ "$(tr -d '\0')" = 'right päss' ]
`, 0o755)
	program := root.Join("/gpcs-pam")
	if built := os.Getenv(testbin.Env); built != "" {
		program = filepath.Join(built, "gpcs-pam")
	} else if out, err := exec.Command("go", "build", "-o", program, "gpcs/cmd/gpcs-pam").CombinedOutput(); err != nil {
		t.Fatalf("build gpcs-pam: %v\n%s", err, out)
	}
	filetest.Write(t, root.Join(pamProgram), fmt.Sprintf(`#!/bin/sh
exec unshare --map-root-user --mount --propagation private sh -c 'mount --bind "$0" /etc/pam.d && exec "$1"' '%s' '%s'
`, root.Join("/etc/pam.d"), program), 0o755)
	setPAMAccountRule(t, root, "pam_permit.so")
}

func setPAMAccountRule(t *testing.T, root paths.Root, rule string) {
	t.Helper()
	filetest.Write(t, root.Join("/etc/pam.d/pcsd"),
		"auth required pam_exec.so expose_authtok quiet "+root.Join("/check")+"\naccount required "+rule+"\n", 0o644)
}

func TestPasswords_DirectoryUsersUsePAMServicePcsd(t *testing.T) {
	root := newDirectoryRoot(t)
	usePrivatePAM(t, root)
	for _, c := range []struct {
		user, password string
		want           error
	}{
		{"dora", "right päss", nil},
		{`CORP\jürgen`, "right päss", nil},
		{"dora", "wrong", errPAMRefused},
		{"dora", "right päss\x00x", errWrongPassword},
		{"dora", "", errWrongPassword},
		{"eve", "right päss", errNotInGroup},
		{"5001", "right päss", errUnknownUser},
		{"-dora", "right päss", errUnknownUser},
		{"flo", "Secret.123", errPAMRefused}, // a hash from the name service does not bypass PAM
		{"joe", "right päss", errWrongPassword},
	} {
		if err := passwords(t, root).Check(t.Context(), c.user, c.password, testClient); !errors.Is(err, c.want) {
			t.Errorf("Check(%q, %q) = %v, want %v", c.user, c.password, err, c.want)
		}
	}
}

func TestAuthenticator_PAMAccountRuleInvalidatesTokensAndLogins(t *testing.T) {
	root := newDirectoryRoot(t)
	usePrivatePAM(t, root)
	now := today
	a := NewAuthenticator(root, func() time.Time { return now })
	token, err := a.IssueLoginToken(t.Context(), "dora", testClient)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := a.Authenticate(t.Context(), token, testClient); err != nil {
		t.Fatalf("Authenticate = %v, want nil", err)
	}
	setPAMAccountRule(t, root, "pam_succeed_if.so quiet user != dora")
	now = now.Add(directoryCacheTime)
	if _, err := a.Authenticate(t.Context(), token, testClient); !errors.Is(err, errPAMRefused) {
		t.Errorf("Authenticate = %v, want %v", err, errPAMRefused)
	}
	if err := passwords(t, root).Check(t.Context(), "dora", "right päss", testClient); !errors.Is(err, errPAMRefused) {
		t.Errorf("Check = %v, want %v", err, errPAMRefused)
	}
}

func TestRunPAM_FailsClosed(t *testing.T) {
	for name, script := range map[string]string{
		"no result":             "exit 0",
		"failure after success": "echo " + pamAccepted + "; exit 1",
		"crash":                 "kill -KILL $$",
		"no program":            "",
	} {
		root := newDirectoryRoot(t)
		filetest.Write(t, root.Join(pamProgram), "#!/bin/sh\n"+script+"\n", 0o755)
		if script == "" {
			if err := os.Remove(root.Join(pamProgram)); err != nil {
				t.Fatal(err)
			}
		}
		err := passwords(t, root).Check(t.Context(), "dora", "right päss", testClient)
		if !errors.Is(err, ErrRefused) || strings.Contains(err.Error(), "päss") {
			t.Errorf("%s: Check = %v, want a refusal without the password", name, err)
		}
		if script == "" && !strings.Contains(fmt.Sprint(err), "Reinstall the gpcs package") {
			t.Errorf("%s: Check = %v, want advice on installing the program", name, err)
		}
	}
}
