package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// The tutorial works when it is pasted into a shell. Every command exits with status 0, and the web site responds.
func TestTutorial_Script(t *testing.T) {
	fastTier(t)
	c := newNodes(t, 2)
	script, err := os.ReadFile(filepath.Join(repository(t), "scripts/tutorial.sh"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := c.Command("node1", "bash", "-x")
	cmd.Stdin = bytes.NewReader(script)
	r, err := c.DoCommand("node1", cmd)
	if err != nil {
		t.Fatal(err)
	}
	if r.Code != 0 {
		t.Fatalf("status %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	}
	if node := activeNode(t, c); node != "node1" && node != "node2" {
		t.Errorf("the site responds with %q, want a node name", node)
	}
	if got := sh(t, c, sandbox.Client, "curl -s http://"+failover.VIP+"/"); !strings.HasPrefix(got, "node") {
		t.Errorf("curl on the client printed %q, want a node name", got)
	}
	if got := sh(t, c, activeNode(t, c), "curl -s http://"+failover.VIP+"/"); !strings.HasPrefix(got, "node") {
		t.Errorf("curl on the node printed %q, want a node name", got)
	}
	if got := must(t, c, "node1", "pcs", "config", "export"); strings.Count(got, "\n") > 25 || !strings.Contains(got, "web_server") {
		t.Errorf("pcs config export printed %d lines, want the tutorial's resources in at most 25:\n%s", strings.Count(got, "\n"), got)
	}
}

// The tutorial prints the same output as the real stack, except for times, IDs and versions.
func TestTutorial_MatchesTranscript(t *testing.T) {
	slowTier(t)
	steps := readTranscript(t, "tutorial-2-after-destroy.txt")
	views := readTranscript(t, "tutorial-3-views.txt")
	c := newPristineNodes(t, sandbox.Options{Nodes: 2})
	must(t, c, "node1", "pcs", "host", "auth", "node1", "node2", "-u", "hacluster", "-p", sandbox.Password)
	for _, want := range steps {
		if want.Argv[0] != "pcs" || strings.Contains(want.line(), "destroy") {
			continue
		}
		compareWithTranscript(t, c, want, maskTransient)
	}
	for _, node := range c.Nodes() {
		if err := c.AwaitOnline(stepTimeout, node); err != nil {
			t.Error(err)
		}
	}
	activeNode(t, c)
	if err := c.AwaitSettled(stepTimeout); err != nil { // nginx responds before its start has been recorded
		t.Fatal(err)
	}
	same := func(text string) string { return text }
	for _, want := range views {
		switch want.line() {
		case "pcs status", "pcs status --full", "pcs status resources", "pcs status cluster", "pcs status corosync",
			"pcs status quorum", "pcs status nodes", "pcs status pcsd", "pcs quorum status", "pcs resource status":
			compareWithTranscript(t, c, want, same)
		}
	}
}

// gpcsOnlyWarnings matches the warnings that the real stack does not print.
var gpcsOnlyWarnings = regexp.MustCompile(`(?m)^Warning: (With no-quorum-policy=ignore and no|Without) fencing, both nodes .*\n`)

func compareWithTranscript(t *testing.T, c *failover.Cluster, want recordedCommand, also func(string) string) {
	t.Helper()
	got := runOn(t, c, want.Node, want.Argv...)
	if got.Code != want.RC {
		t.Errorf("%s: status %d, want %d\n%s", want.line(), got.Code, want.RC, got.Stderr)
	}
	stdout := func(r string) string { return also(maskVarying(r)) }
	if strings.HasSuffix(want.line(), "pcsd") { // one line per node, in the order of their responses
		stdout = func(r string) string { return sortedLines(maskVarying(r)) }
	}
	if diff := cmp.Diff(stdout(want.Stdout), stdout(got.Stdout)); diff != "" {
		t.Errorf("%s: stdout (-real +ours)\n%s", want.line(), diff)
	}
	stderr := func(r string) string { return sortedLines(also(maskVarying(gpcsOnlyWarnings.ReplaceAllString(r, "")))) }
	if diff := cmp.Diff(stderr(want.Stderr), stderr(got.Stderr)); diff != "" {
		t.Errorf("%s: stderr (-real +ours)\n%s", want.line(), diff)
	}
}

// Without -p, pcs host auth prompts for the password and does not echo it.
func TestHostAuth_PromptsForPassword(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 2)
	if _, err := os.Stat("/usr/bin/script"); err != nil {
		t.Skip("NOT RUN: script(1), which provides the terminal, is not installed")
	}
	cmd := c.Command("node1", "script", "-qec", "pcs host auth node1 node2 -u hacluster", "/dev/null")
	cmd.Stdin = strings.NewReader(sandbox.Password + "\n")
	r, err := c.DoCommand("node1", cmd)
	if err != nil {
		t.Fatal(err)
	}
	output := strings.ReplaceAll(r.Stdout, "\r", "")
	for _, want := range []string{"Password: ", "node1: Authorized\n", "node2: Authorized\n"} {
		if !strings.Contains(output, want) || r.Code != 0 {
			t.Errorf("status %d, no %q in %q", r.Code, want, output)
		}
	}
	if strings.Contains(output, "Password: "+sandbox.Password) {
		t.Error("the password was echoed")
	}
}
