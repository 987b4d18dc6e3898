package main

import (
	"slices"
	"strings"
	"testing"
)

func TestSummarize_PrintsCountsAndOneLinePerPrerequisite(t *testing.T) {
	var out strings.Builder
	summarize(&out, parseResults(`PASS: gpcs/a TestGood
FAIL: gpcs/a TestBad
NOT RUN: gpcs/a TestA: this user may not lock memory: operation not permitted
NOT RUN: gpcs/c TestC/1: whole-node tests need root
NOT RUN: gpcs/c TestRemote: set GPCS_STACK_ROOT to a Debian root directory
NOT RUN: gpcs/root TestShell: zsh is not installed
NOT RUN: gpcs/c TestAlerts: stat /usr/share/pacemaker/alerts: no such file or directory
NOT RUN: gpcs/d TestExit: exit statuses need Linux 6.15
`))
	const want = `FAIL: gpcs/a TestBad
1 passed, 1 failed, 6 skipped
The skipped tests need:
     1  Corosync and Pacemaker (sudo make test-full)
     2  root (sudo make test)
     2  optional programs (sudo make test-full)
     1  other features of the host (see their reasons)
`
	if out.String() != want {
		t.Errorf("summarize printed\n%swant\n%s", &out, want)
	}
}

func TestSummarize_LimitsNamedFailures(t *testing.T) {
	var out strings.Builder
	const line = "FAIL: p TestBad\n"
	summarize(&out, parseResults(strings.Repeat(line, 13)))
	if want := strings.Repeat(line, 10) + "FAIL: 3 more\n0 passed, 13 failed, 0 skipped\n"; out.String() != want {
		t.Errorf("summarize printed\n%swant\n%s", &out, want)
	}
}

func TestCheckRequired_FailsSkippedAndMissingTests(t *testing.T) {
	results := parseResults(`PASS: gpcs/tls TestInterop_OpenSSL
NOT RUN: gpcs/tls TestInterop_GnuTLS/X25519: gnutls-cli is not installed
PASS: gpcs/ipmi TestOff
NOT RUN: gpcs/ipmisim TestOff: no BMC
`)
	for requirement, want := range map[string][]result{
		"gpcs/ipmi":                    nil,
		"gpcs/tls.TestInterop_OpenSSL": nil,
		"gpcs/ipmisim":                 {{failed, "gpcs/ipmisim TestOff", "required, but skipped: no BMC"}},
		"gpcs/tls.TestRenamed":         {{failed, "gpcs/tls.TestRenamed", "required, but no such test ran"}},
		"gpcs/tls.TestInterop_": {
			{failed, "gpcs/tls TestInterop_GnuTLS/X25519", "required, but skipped: gnutls-cli is not installed"}},
	} {
		if got := checkRequired(results, []string{requirement}); !slices.Equal(got, want) {
			t.Errorf("checkRequired(%q) = %q, want %q", requirement, got, want)
		}
	}
}
