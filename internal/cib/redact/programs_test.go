package redact

import (
	"strings"
	"testing"
)

func TestArgs_MasksPasswordsOfClients(t *testing.T) {
	for command, isMasked := range map[string]bool{
		"redis-cli -h db -a hunter2x ping":                true,
		"REDISCLI_AUTH=hunter2x redis-cli ping":           true,
		"curl -fsu app:hunter2x http://localhost/":        true,
		"ldapwhoami -x -D cn=app -w hunter2x":             true,
		"/usr/bin/mongosh -u app -p hunter2x":             true,
		"sqlcmd -U sa -P hunter2x":                        true,
		"curl https://hunter2x0123456789@example.com/ok":  true,
		"psql -p hunter2x":                                false,
		"redis-cli ping && ls -a hunter2x":                false,
		"curl https://hunter2x@example.com/ok":            false,
		"curl https://example.com/hunter2x0123456789@top": false,
	} {
		got := strings.Join(Args("pcs", []string{"resource", "follow", "vip", "db", "command=" + command}), " ")
		if strings.Contains(got, "hunter2x") == isMasked {
			t.Errorf("Args(%q) = %q, want masked = %t", command, got, isMasked)
		}
	}
}

func TestIsName_VerdictOfCheckIsPublic(t *testing.T) {
	if name := "gpcs-check-token-service-ok"; IsName(name) {
		t.Errorf("IsName(%q) = true, want false", name)
	}
}
