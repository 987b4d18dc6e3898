package runner

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
)

// The agent replaces its cibsecret file with a FIFO, which blocks a reader as a hung disk does.
func TestRun_MasksStashedSecretWithoutReadingItAgain(t *testing.T) {
	n := newNode(t)
	secret := catalog.SecretsDir + "/r-leaks/phrase"
	n.file(secret, "open-sesame\n")
	path := n.root.Join(secret)
	n.agent("leaks", `rm `+path+`; mkfifo `+path+`; echo "ocf-exit-reason:wrong $OCF_RESKEY_phrase" >&2; exit 1`)
	t.Cleanup(func() { // unblocks any reader of the FIFO if the test fails
		if f, err := os.OpenFile(path, os.O_WRONLY|unix.O_NONBLOCK, 0); err == nil {
			f.Close()
		}
	})
	out := n.Run(t.Context(), ocf("leaks", ophistory.Stop, "phrase", redact.StashedValue))
	if want := "wrong " + redact.Mark; out.Reason != want || strings.Contains(out.Stderr, "open-sesame") {
		t.Errorf("Run() has the reason %q and stderr %q, want the reason %q and no secret", out.Reason, out.Stderr, want)
	}
}

// Exit status 0 is a failure if the resource should be stopped or promoted, so its output can reach the CIB too.
func TestRun_MasksOutputOfSuccessfulAction(t *testing.T) {
	n := newNode(t)
	n.file(catalog.SecretsDir+"/r-leaks/phrase", "open-sesame\n")
	n.agent("leaks", `echo "using $OCF_RESKEY_phrase"`)
	out := n.Run(t.Context(), ocf("leaks", ophistory.Monitor, "phrase", redact.StashedValue))
	if want := "using " + redact.Mark + "\n"; out.Stdout != want {
		t.Errorf("Stdout = %q, want %q", out.Stdout, want)
	}
}
