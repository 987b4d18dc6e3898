package cli

import (
	"bytes"
	"context"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/cli/console"
)

func TestSandbox_OptionsEndAtCommand(t *testing.T) {
	tests := []struct {
		args string
		want sandboxCall
		rest string
	}{
		{"exec node1 pcs status --full", sandboxCall{name: "default", nodes: 3}, "exec node1 pcs status --full"},
		{"--name a exec node1 x -n 5 --name b", sandboxCall{name: "a", nodes: 3}, "exec node1 x -n 5 --name b"},
		{"-n 5 --bare up", sandboxCall{name: "default", nodes: 5, bare: true}, "up"},
	}
	for _, tt := range tests {
		c := sandboxCall{name: "default", nodes: 3}
		rest, err := c.parseOptions(strings.Fields(tt.args))
		if err != nil {
			t.Errorf("%s: %v", tt.args, err)
			continue
		}
		if !reflect.DeepEqual(c, tt.want) || strings.Join(rest, " ") != tt.rest {
			t.Errorf("parseOptions(%q) = %+v and %q, want %+v and %q", tt.args, c, rest, tt.want, tt.rest)
		}
	}
}

func TestSandbox_CommandLineErrors(t *testing.T) {
	tests := map[string]string{
		"up -n":            "Error: option -n requires argument\n",
		"up -n x":          "Error: -n takes a number of nodes, not 'x'\n",
		"":                 sandboxUsage,
		"up now":           sandboxUsage,
		"--name ../x down": "Error: invalid sandbox name \"../x\"\n",
		"--name no-such-box kill node1": "Error: no such sandbox: \"no-such-box\". Create one with 'gpcs sandbox up', or list " +
			"existing sandboxes with 'gpcs sandbox list'\n",
	}
	for args, want := range tests {
		var out, errs bytes.Buffer
		argv := append([]string{"sandbox"}, strings.Fields(args)...)
		status := Main(context.Background(), console.Env{Stdout: &out, Stderr: &errs}, argv)
		if os.Geteuid() != 0 && strings.HasSuffix(errs.String(), "permission denied\n") {
			continue // once root has created a sandbox on this machine, only root can tell which sandboxes exist
		}
		if diff := cmp.Diff(want, errs.String()); status != 1 || diff != "" {
			t.Errorf("sandbox %q: status %d, want 1; stderr (-want +got):\n%s", args, status, diff)
		}
	}
}
