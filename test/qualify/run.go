package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

// stateDir holds the table, the state and the logs. It is relative to the repository, and Git ignores it.
const stateDir = "dist/qualify"

// cleanupTimeout is how long an interrupted suite may take to remove its nodes before it is killed.
const cleanupTimeout = 2 * time.Minute

// runner runs suites in a repository.
type runner struct {
	repository string
	suites     []suite
	out        io.Writer
}

func (r runner) path(name string) string { return filepath.Join(r.repository, stateDir, name) }

// run runs the named suites, or else those that remain for the current commit. It returns an error unless all named
// suites have passed. If none is named, all suites must have passed.
func (r runner) run(ctx context.Context, names []string) error {
	for _, name := range names {
		if !slices.ContainsFunc(r.suites, func(s suite) bool { return s.name == name }) {
			return fmt.Errorf("there is no suite %q. Run 'go run ./test/qualify -list' for the names", name)
		}
	}
	commit, err := r.cleanCommit()
	if err != nil {
		return err
	}
	lock, err := r.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	rows, err := r.load()
	if err != nil {
		return err
	}
	err = r.runSuites(ctx, rows, r.selectSuites(rows, commit, names), commit)
	fmt.Fprintf(r.out, "\n%s\nThis table is in %s, next to the logs.\n", r.table(rows), r.path(tableFile))
	if err != nil {
		return err
	}
	var open []string
	for _, s := range r.suites {
		row := rows[s.name]
		if (len(names) == 0 || slices.Contains(names, s.name)) && row.Result != passed {
			open = append(open, s.name)
		}
	}
	if len(open) > 0 {
		return fmt.Errorf("not all suites have passed. Fix the causes, then run: make qualify SUITES='%s'", strings.Join(open, " "))
	}
	return nil
}

// selectSuites returns the named suites, or else those that an interrupted run has left, or else those that have not
// run on the commit.
func (r runner) selectSuites(rows map[string]row, commit string, names []string) []suite {
	var named, queued, missing []suite
	for _, s := range r.suites {
		row := rows[s.name]
		switch {
		case slices.Contains(names, s.name):
			named = append(named, s)
		case row.Commit == commit && row.Queued:
			queued = append(queued, s)
		case row.Commit != commit || !row.Finished:
			missing = append(missing, s)
		}
	}
	switch {
	case len(named) > 0:
		return named
	case len(queued) > 0:
		return queued
	}
	return missing
}

// runSuites runs the suites and updates their rows. It first saves them as not run, so that the table has no obsolete
// result if this process is killed.
func (r runner) runSuites(ctx context.Context, rows map[string]row, suites []suite, commit string) error {
	for _, s := range suites {
		rows[s.name] = row{Commit: commit, Result: notRun, Queued: true, Note: "has not finished"}
	}
	if err := r.save(rows); err != nil {
		return err
	}
	for i, s := range suites {
		fmt.Fprintf(r.out, "%s [%d/%d] %s: %s\n", time.Now().Format(time.TimeOnly), i+1, len(suites), s.name, strings.Join(s.command, " "))
		row, err := r.runSuite(ctx, s, commit)
		if err != nil {
			return err
		}
		rows[s.name] = row
		if err := r.save(rows); err != nil {
			return err
		}
		fmt.Fprintln(r.out, strings.TrimSuffix("    "+string(row.Result)+": "+row.Note, ": "))
	}
	return nil
}

// runSuite runs one suite. It returns an error if the suite has no valid result and the whole run must end.
func (r runner) runSuite(ctx context.Context, s suite, commit string) (row, error) {
	if err := s.checkPrerequisites(); err != nil {
		return row{Commit: commit, Result: notRun, Note: err.Error()}, nil
	}
	env, err := r.environment()
	if err != nil {
		return row{}, err
	}
	logName := s.name + "-" + commit + ".log"
	log, err := os.Create(r.path(logName))
	if err != nil {
		return row{}, err
	}
	defer log.Close()
	fmt.Fprintf(r.out, "    log: %s\n", log.Name())

	cmd := exec.CommandContext(ctx, s.command[0], s.command[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = r.repository, env, log, log
	// The whole process group gets one SIGINT, as from a terminal. The suites then remove their nodes.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cleanupTimeout
	started := time.Now()
	runErr := cmd.Run()
	result := row{Commit: commit, Result: passed, Finished: true, Duration: time.Since(started)}

	if ctx.Err() != nil {
		return row{}, fmt.Errorf("interrupted during %s. Run 'make qualify' to continue", s.name)
	}
	if now, err := r.cleanCommit(); err != nil {
		return row{}, fmt.Errorf("the result of %s is discarded: %w", s.name, err)
	} else if now != commit {
		return row{}, fmt.Errorf("the result of %s is discarded, because the commit changed from %s to %s. Run 'make qualify' again", s.name, commit, now)
	}
	output, err := os.ReadFile(log.Name())
	if err != nil {
		return row{}, err
	}
	if runErr != nil {
		result.Result, result.Note = failed, fmt.Sprintf("%v; see %s", runErr, logName)
	} else if skips := r.findSkips(s, string(output)); len(skips) > 0 {
		result.Result, result.Note = notRun, fmt.Sprintf("nothing failed, but %s reports %d skipped, first: %s", logName, len(skips), skips[0])
	}
	return result, nil
}

var (
	// notRunLine matches the message of a skipped test or check.
	notRunLine = regexp.MustCompile(`(?m)^.*\bNOT RUN\b.*$`)
	// skipLine matches a skipped part in the output of go test -v, test/lab/vmlab/run and test/lab/roles/run.
	skipLine = regexp.MustCompile(`(?m)^(?:[ \t]*--- SKIP:|SKIP|skip) .*$`)
	// referral matches a reason that refers to the command which runs the test.
	referral = regexp.MustCompile(`; run '(make [^']+)'$`)
)

// findSkips returns the lines in the output of s that report a skipped part. It omits the tests that refer to the
// command of another suite, because the row of that suite has their result.
func (r runner) findSkips(s suite, output string) []string {
	skips := slices.DeleteFunc(notRunLine.FindAllString(output, -1), func(line string) bool {
		match := referral.FindStringSubmatch(line)
		return match != nil && slices.ContainsFunc(r.suites, func(other suite) bool {
			return other.name != s.name && strings.Join(other.command, " ") == match[1]
		})
	})
	if len(skips) == 0 {
		skips = skipLine.FindAllString(output, -1)
	}
	for i := range skips {
		skips[i] = strings.TrimSpace(skips[i])
	}
	return skips
}

// makeVariable matches a reference to a variable in the Makefile.
var makeVariable = regexp.MustCompile(`\$\(([A-Z_]+)[):]`)

// environment returns the environment of the suites. It lacks make's flags and the Makefile's variables, because a
// setting such as MUTANTS or ONLY would reduce a suite to a part that then shows as passed.
func (r runner) environment() ([]string, error) {
	makefile, err := os.ReadFile(filepath.Join(r.repository, "Makefile"))
	if err != nil {
		return nil, fmt.Errorf("%w. Run 'make qualify' in the top directory of the repository", err)
	}
	removed := map[string]bool{"MAKEFLAGS": true, "MFLAGS": true, "MAKEOVERRIDES": true, "MAKELEVEL": true}
	for _, match := range makeVariable.FindAllSubmatch(makefile, -1) {
		removed[string(match[1])] = true
	}
	delete(removed, "GO")
	delete(removed, "GPCS_STACK_ROOT")
	env := slices.DeleteFunc(os.Environ(), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return removed[name]
	})
	return append(env, "GPCS_TEST_LIST_SKIPPED=1"), nil
}

// cleanCommit returns the current commit, or an error if the tree differs from it.
func (r runner) cleanCommit() (string, error) {
	changes, err := r.git("status", "--porcelain", "--untracked-files=normal")
	if err != nil {
		return "", err
	}
	if changes != "" {
		return "", fmt.Errorf("the tree has uncommitted changes. Commit or remove them, then run 'make qualify' again:\n%s", changes)
	}
	return r.git("rev-parse", "--short=12", "HEAD")
}

func (r runner) git(args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Stderr = r.repository, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s. Run 'make qualify' in a clone of the repository", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimRight(string(out), "\n"), nil
}

// lock creates the state directory, and excludes other runs until the returned file is closed.
func (r runner) lock() (*os.File, error) {
	if err := os.MkdirAll(r.path(""), 0o755); err != nil {
		return nil, err
	}
	dir, err := os.Open(r.path(""))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		dir.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, errors.New("another 'make qualify' is running in this tree. Wait for it, or interrupt it")
		}
		return nil, fmt.Errorf("lock %s: %w", dir.Name(), err)
	}
	return dir, nil
}
