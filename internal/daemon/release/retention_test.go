package release

import (
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
)

func TestPolicy_AppliesOnlyConfirmedRetention(t *testing.T) {
	parse := func(inMaintenance, isManaged bool) *cib.Document {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><crm_config><cluster_property_set id="o">
			<nvpair id="m" name="maintenance-mode" value="%t"/></cluster_property_set></crm_config>
			<resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><meta_attributes id="a">
			<nvpair id="i" name="is-managed" value="%t"/></meta_attributes></primitive></resources></configuration><status/></cib>`,
			inMaintenance, isManaged))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	normal, maintenance, unmanaged := parse(false, true), parse(true, true), parse(false, false)
	for name, tc := range map[string]struct {
		confirmed   *cib.Document
		unconfirmed []*cib.Document
		keeps       bool
	}{
		"maintenance begins":              {normal, []*cib.Document{maintenance}, false},
		"resource becomes unmanaged":      {normal, []*cib.Document{unmanaged}, false},
		"maintenance ends and begins":     {maintenance, []*cib.Document{normal, maintenance}, false},
		"other edit in maintenance":       {maintenance, []*cib.Document{maintenance}, true},
		"maintenance replaces unmanaging": {unmanaged, []*cib.Document{maintenance}, true},
		"unmanaging replaces maintenance": {maintenance, []*cib.Document{unmanaged}, true},
	} {
		t.Run(name, func(t *testing.T) {
			root, doc := paths.Root(t.TempDir()), tc.confirmed
			var p *Policy
			var spared map[string]bool
			start := func() {
				p = NewPolicy(root, slog.New(slog.DiscardHandler), "n1", doc, func(ids map[string]bool) { spared = ids })
				p.Update(doc, false)
			}
			expect := func(when string, want bool) {
				t.Helper()
				if got := !p.MustWithdraw() || spared["vip"]; got != want {
					t.Errorf("%s: keeps the address = %v, want %v", when, got, want)
				}
			}
			start()
			p.Update(doc, true)
			for _, doc = range tc.unconfirmed {
				p.Update(doc, false)
			}
			expect("before the confirmation", tc.keeps)
			for range 2 {
				start()
				expect("after a restart", tc.keeps)
			}
			p.Update(doc, true)
			expect("after the confirmation", true)
			start()
			expect("after the confirmation and a restart", true)
		})
	}
}

func TestPolicy_IgnoresQuorumWithoutConfirmation(t *testing.T) {
	parse := func(policy string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="p"
			name="no-quorum-policy" value="` + policy + `"/></cluster_property_set></crm_config></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	for policy, wantWithdrawal := range map[string]bool{"ignore": false, "freeze": true} {
		root, log := paths.Root(t.TempDir()), slog.New(slog.DiscardHandler)
		p := NewPolicy(root, log, "n1", parse("stop"), func(map[string]bool) {})
		p.Update(parse(policy), false)
		restarted := NewPolicy(root, log, "n1", parse(policy), func(map[string]bool) {})
		if p.MustWithdraw() != wantWithdrawal || restarted.MustWithdraw() != wantWithdrawal {
			t.Errorf("%s: MustWithdraw() = %v, and %v after a restart, want %v", policy, p.MustWithdraw(), restarted.MustWithdraw(), wantWithdrawal)
		}
	}
}

func TestPolicy_FailedSaveKeepsNoAddressAfterRestart(t *testing.T) {
	if !isOwnProcess(t) {
		return
	}
	maintenance, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="m"
		name="maintenance-mode" value="true"/></cluster_property_set></crm_config></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	root, log := paths.Root(t.TempDir()), slog.New(slog.DiscardHandler)
	p := NewPolicy(root, log, "n1", cib.New("pacemaker-3.9", "3.19.0"), func(map[string]bool) {})
	withFullDisk(t, func() { p.Update(maintenance, false) })
	if !NewPolicy(root, log, "n1", maintenance, func(map[string]bool) {}).MustWithdraw() {
		t.Error("MustWithdraw() = false after a restart, although the maintenance is unconfirmed")
	}
}

// withFullDisk calls f while this process can create files, but cannot write to them.
func withFullDisk(t *testing.T, f func()) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	f()
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		t.Fatal(err)
	}
}

// isOwnProcess reports whether the test has a process to itself. If not, it runs the test in one. The limit of withFullDisk would
// also break the log that "go test" keeps of the opened files.
func isOwnProcess(t *testing.T) bool {
	if os.Getenv("GPCS_TEST_PROCESS") == t.Name() {
		return true
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "GPCS_TEST_PROCESS="+t.Name())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
	return false
}
