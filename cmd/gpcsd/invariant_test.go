package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-systemd/v22/journal"

	"gpcs/internal/base/invariant"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence/sbd/volume"
)

// replace sets a variable until the end of the test.
func replace[T any](t *testing.T, variable *T, value T) {
	old := *variable
	*variable = value
	t.Cleanup(func() { *variable = old })
}

// tempFile returns a file that stands in for a standard stream.
func tempFile(t *testing.T) *os.File {
	f, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

// main sets the logger before it dispatches any subcommand, so gpcsd-disk stands for gpcsd-watchdog too.
func TestMain_ViolationInHelperProcessGoesToJournal(t *testing.T) {
	defer invariant.LogTo(nil)()
	sent := make(chan string) // unbuffered, so Check would hang if it waited for the journal
	replace(t, &sendToJournal, func(text string, _ journal.Priority, _ map[string]string) error {
		sent <- text
		return nil
	})
	replace(t, &os.Args, []string{"gpcsd-disk", volume.HelperCommand, filepath.Join(t.TempDir(), "missing disk")})
	replace(t, &os.Stdout, tempFile(t))
	main()

	invariant.Check(false, "of the test")
	select {
	case text := <-sent:
		if !strings.Contains(text, invariant.LogMessage) || !strings.Contains(text, "of the test") {
			t.Errorf("journal entry = %q, want the violated invariant", text)
		}
	case <-time.After(time.Minute):
		t.Error("the violation was not sent to the journal")
	}
}

func TestRunQnetd_LogsViolation(t *testing.T) {
	defer invariant.LogTo(nil)()
	t.Setenv(paths.Env, t.TempDir())
	stderr := tempFile(t)
	replace(t, &os.Stderr, stderr)
	if err := runQnetd(t.Context(), false, []string{"-l", "127.0.0.1"}); err == nil {
		t.Fatal("runQnetd() without certificates = nil, want an error before it listens")
	}

	invariant.Check(false, "of the test")
	for !logging.Flush() {
		t.Log("the log is not written yet")
	}
	if text, err := os.ReadFile(stderr.Name()); err != nil || !strings.Contains(string(text), invariant.LogMessage) {
		t.Errorf("log = %q, %v, want the violated invariant", text, err)
	}
}
