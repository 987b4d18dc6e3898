package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"gpcs/test/testutil/filetest"
)

// testRunner is a runner in a new repository, whose suites are shell commands.
type testRunner struct {
	runner
	t *testing.T
}

// newRunner takes pairs of a suite's name and its script. Each suite appends its name to dist/calls.
func newRunner(t *testing.T, pairs ...string) *testRunner {
	t.Helper()
	r := &testRunner{runner{repository: t.TempDir(), out: io.Discard}, t}
	for i := 0; i < len(pairs); i += 2 {
		r.suites = append(r.suites, suite{name: pairs[i], command: []string{"sh", "-c", "echo " + pairs[i] + " >>dist/calls; " + pairs[i+1]}})
	}
	r.write(".gitignore", "/dist/\n")
	r.write("Makefile", "mutants: ; echo $(MUTANTS)\n")
	r.mustGit("init")
	r.commit()
	return r
}

func (r *testRunner) write(name, text string) {
	filetest.Write(r.t, filepath.Join(r.repository, name), text, 0o644)
}

func (r *testRunner) mustGit(args ...string) string {
	r.t.Helper()
	out, err := r.git(args...)
	if err != nil {
		r.t.Fatal(err)
	}
	return out
}

const commitCommand = "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit --no-verify --allow-empty -m change"

func (r *testRunner) commit() string {
	r.mustGit("add", ".")
	r.mustGit(strings.Fields(commitCommand)...)
	return r.mustGit("rev-parse", "--short=12", "HEAD")
}

// check runs the named suites. It compares the suites that were called, and the error, which must be nil if wantErr is "".
func (r *testRunner) check(ctx context.Context, names, wantCalls, wantErr string) {
	r.t.Helper()
	err := r.run(ctx, strings.Fields(names))
	if (err == nil) != (wantErr == "") || err != nil && !strings.Contains(err.Error(), wantErr) {
		r.t.Errorf("run(%q) = %v, want error %q", names, err, wantErr)
	}
	file := filepath.Join(r.repository, "dist/calls")
	calls, _ := os.ReadFile(file)
	os.Remove(file)
	if got := strings.Join(strings.Fields(string(calls)), " "); got != wantCalls {
		r.t.Errorf("run(%q) called %q, want %q", names, got, wantCalls)
	}
}

// wantRows checks that the saved table has a row that starts with each pattern.
func (r *testRunner) wantRows(patterns ...string) {
	r.t.Helper()
	table, err := os.ReadFile(r.path(tableFile))
	for _, pattern := range patterns {
		if !regexp.MustCompile(`(?m)^\| ` + strings.ReplaceAll(pattern, "|", `\|`)).Match(table) {
			r.t.Errorf("the table lacks the row %q (error %v):\n%s", pattern, err, table)
		}
	}
}

func TestRun_PassesOnlyWhatRanCompletely(t *testing.T) {
	for name, test := range map[string]struct{ script, want string }{
		"success":            {"echo '3 passed; the monitor has not run yet'", `passed | \d+s |  |`},
		"failure":            {"exit 3", `failed | \d+s | exit status 3; see suite-\w+.log`},
		"failure and skip":   {"echo 'NOT RUN: needs root'; exit 1", "failed"},
		"skipped test":       {"echo '  a_test.go:7: NOT RUN: needs root' >&2", `not run | \d+s | .* 1 skipped, first: a_test.go:7: NOT RUN: needs root`},
		"govulncheck":        {"echo 'WARNING: govulncheck DID NOT RUN, so'", "not run"},
		"skip without cause": {"echo '    --- SKIP: TestA/b (0.00s)'", "not run"},
		"vmlab":              {"echo 'SKIP  arm64   0 checks passed'", "not run"},
		"roles":              {"echo 'skip tests_bootc.yml: needs buildah'", "not run"},
		"in another suite":   {`echo "NOT RUN: p TestA: takes minutes; run 'make lab'"`, "passed"},
		"in no other suite":  {`echo "NOT RUN: p TestA: no package; run 'make packages'"`, "not run"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRunner(t, "suite", test.script)
			r.suites = append(r.suites, suite{name: "lab", command: []string{"make", "lab"}})
			wantErr := "SUITES='suite'"
			if strings.HasPrefix(test.want, "passed") {
				wantErr = ""
			}
			r.check(t.Context(), "suite", "suite", wantErr)
			r.wantRows(`suite | \w{12} | `+test.want, "lab |  | not run |  |")
		})
	}
}

func TestFindSkips_KeepsReferralToTheSameSuite(t *testing.T) {
	lab := suite{name: "lab", command: []string{"make", "lab"}}
	if skips := (runner{suites: []suite{lab}}).findSkips(lab, "NOT RUN: takes minutes; run 'make lab'\n"); len(skips) != 1 {
		t.Errorf("findSkips() = %q, want one line", skips)
	}
}

func TestRun_RetriesSuiteWhosePrerequisiteWasMissing(t *testing.T) {
	r := newRunner(t, "a", "true", "b", "true")
	r.suites[0].needs = []func() error{needsPath(filepath.Join(r.repository, "dist/stack"), "Install it")}
	r.check(t.Context(), "", "b", "SUITES='a'")
	r.wantRows(`a | \w+ | not run |  | needs .*stack. Install it`)
	r.write("dist/stack", "")
	r.check(t.Context(), "", "a", "")
}

func TestRun_RepeatsNamedSuitesAfterFix(t *testing.T) {
	r := newRunner(t, "a", "true", "b", "test -e fix", "c", "true")
	first := r.commit()
	r.check(t.Context(), "", "a b c", "SUITES='b'")
	r.check(t.Context(), "", "", "SUITES='b'")
	r.check(t.Context(), "a", "a", "")
	r.check(t.Context(), "a d", "", `no suite "d"`)
	r.write("fix", "")
	r.check(t.Context(), "b", "", "uncommitted changes")
	second := r.commit()
	r.check(t.Context(), "b", "b", "")
	r.wantRows("a | "+first+" | passed", "b | "+second+" | passed", "c | "+first+" | passed")
	r.check(t.Context(), "", "a c", "")
	r.wantRows("a | " + second + " | passed")
}

// interruptAtFIFO returns a context that ends when a suite writes to dist/fifo. It first calls whileRunning.
func (r *testRunner) interruptAtFIFO(whileRunning func()) context.Context {
	fifo := filepath.Join(r.repository, "dist/fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		r.t.Fatal(err)
	}
	// As in main, the handler keeps the suites from inheriting an ignored SIGINT.
	ctx, cancel := signal.NotifyContext(r.t.Context(), os.Interrupt)
	go func() {
		defer cancel()
		os.ReadFile(fifo)
		os.Remove(fifo)
		whileRunning()
	}()
	return ctx
}

func TestRun_ContinuesAfterInterruption(t *testing.T) {
	// The suite exits with status 0 after its cleanup, which must not count as a result.
	const slow = `[ -p dist/fifo ] || exit 0; trap 'echo cleanup >>dist/calls; exit 0' INT; echo >dist/fifo; for i in $(seq 300); do sleep 0.1; done`
	r := newRunner(t, "a", "true", "b", slow, "c", "true", "d", "true")
	r.write("dist/calls", "")
	ctx := r.interruptAtFIFO(func() {
		if err := r.run(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "another 'make qualify'") {
			t.Errorf("a concurrent run returned %v, want a refusal", err)
		}
	})
	r.check(ctx, "", "a b cleanup", "interrupted during b")
	r.wantRows(`a | \w+ | passed`, `b | \w+ | not run`, `c | \w+ | not run`)
	r.check(t.Context(), "", "b c d", "")

	// An interrupted repetition discards the earlier results of its suites, and continues with only those.
	r.commit()
	r.check(r.interruptAtFIFO(func() {}), "b c", "b cleanup", "interrupted during b")
	r.wantRows(`b | \w+ | not run`, `c | \w+ | not run`, `d | \w+ | passed`)
	r.check(t.Context(), "", "b c", "")
}

func TestRun_DiscardsResultIfTreeChanges(t *testing.T) {
	for _, script := range []string{"echo >>Makefile", "git " + commitCommand} {
		r := newRunner(t, "a", script, "b", "true")
		r.check(t.Context(), "", "a", "the result of a is discarded")
		r.wantRows(`a | \w+ | not run`)
	}
}

func TestRun_RemovesSettingsThatReduceSuites(t *testing.T) {
	t.Setenv("MUTANTS", "view-*")
	t.Setenv("MAKEFLAGS", "n")
	t.Setenv("GPCS_RECORDINGS", "/recordings")
	r := newRunner(t, "a", `test "$MUTANTS$MAKEFLAGS$GPCS_RECORDINGS$GPCS_TEST_LIST_SKIPPED" = /recordings1`)
	r.check(t.Context(), "", "a", "")
}

// This test fails if a target is renamed, or if a new nemesis test or benchmark has no suite.
func TestAllSuites_MatchTheMakefile(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	used := map[string]bool{}
	for _, s := range allSuites("/stack", "/roles") {
		for _, arg := range s.command[1:] {
			used[arg] = true
			if !strings.Contains(arg, "=") && !regexp.MustCompile(`(?m)^`+arg+`:.*## `).Match(makefile) {
				t.Errorf("suite %s runs the target %s, which 'make help' does not list", s.name, arg)
			}
		}
	}
	for _, match := range regexp.MustCompile(`(?m)^((?:nemesis|bench|parity|compare|twin|sim)[a-z-]*):.*## `).FindAllSubmatch(makefile, -1) {
		if !used[string(match[1])] {
			t.Errorf("no suite runs 'make %s'; add one to allSuites", match[1])
		}
	}
}
