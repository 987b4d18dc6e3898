package cli

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"gpcs/internal/cli/console"
)

func TestMain_ReportsUnknownCommandAfterUsage(t *testing.T) {
	for args, want := range map[string]string{
		"resorce":        "\nError: unknown command 'resorce', did you mean 'resource'?\n",
		"resource creat": "\nError: unknown command 'creat', did you mean 'clear', 'create'?\n",
		"node xyzzy":     "\nError: unknown command 'xyzzy'\n",
	} {
		var out, errs bytes.Buffer
		code := Main(context.Background(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}, strings.Fields(args))
		if code != 1 || out.Len() > 0 || !strings.HasPrefix(errs.String(), "\nUsage: pcs ") || !strings.HasSuffix(errs.String(), want) {
			t.Errorf("%s: status %d, stdout %q, stderr %q; want status 1, the usage and %q", args, code, &out, &errs, want)
		}
		if listed := strings.Contains(errs.String(), "Commands:"); listed == strings.Contains(want, "did you mean") {
			t.Errorf("%s: stderr %q; want either a suggestion or the list of commands", args, &errs)
		}
	}
}
