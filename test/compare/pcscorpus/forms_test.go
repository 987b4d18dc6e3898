package pcscorpus

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
)

// withValue maps each option that takes a value to a harmless value.
var withValue = map[string]string{"-f": "/nonexistent/cib.xml", "--corosync_conf": "/nonexistent/corosync.conf", "--request-timeout": "5",
	"--name": "x", "--output-format": "text", "--group": "x", "--before": "x", "--after": "x", "-u": "x", "-p": "x", "--token": "x",
	"--from": "x", "--to": "x", "--booth-conf": "/nonexistent/booth.conf", "--booth-key": "/nonexistent/booth.key"}

// This test checks that every pcs command has help and accepts all options that pcs accepts for it. It passes those
// options together with an unsupported one, and only that one may be rejected.
func TestCommands_HaveHelpAndAcceptPCSOptions(t *testing.T) {
	data, err := os.ReadFile(filepath.Join(corpusDir(t), "data", "commands.json"))
	if err != nil {
		t.Fatal(err)
	}
	var commands []struct {
		Cmd     string
		Flags   []string
		Removed bool
	}
	if err := json.Unmarshal(data, &commands); err != nil {
		t.Fatal(err)
	}
	root := paths.Root(t.TempDir()) // on a host that has Pacemaker, the CLI is read-only
	for _, c := range commands {
		args := strings.Fields(strings.ReplaceAll(strings.TrimSuffix(c.Cmd, "*"), "<id>", "x"))
		// add-outside, which adds a node to another cluster, is not documented in any pcs usage text.
		if args[len(args)-1] == "help" || c.Removed || c.Cmd == "cluster node add-outside" {
			continue
		}
		if help := runGPCS(append(slices.Clone(args), "--help")); help.status != 0 || help.out == "" {
			t.Errorf("%s: --help exited with status %d, want status 0 and a help text; stderr: %s", c.Cmd, help.status, help.errs)
		}
		if len(c.Flags) == 0 {
			continue
		}
		stray := "--nodesc"
		if slices.Contains(c.Flags, stray) {
			stray = "--brief"
		}
		for _, f := range append(c.Flags, stray) {
			args = append(args, f)
			if v, takes := withValue[f]; takes {
				args = append(args, v)
			}
		}
		if got, want := runGPCSBelow(root, args).errs, fmt.Sprintf("Error: Specified option '%s' is not supported in this command\n", stray); !strings.HasSuffix(got, want) {
			t.Errorf("%q: stderr = %q, want suffix %q", args, got, want)
		}
	}
}
