package main

import (
	"flag"
	"strings"
	"testing"

	"gpcs/internal/base/version"
)

func TestOptions_PrintHelpAndVersions(t *testing.T) {
	for args, want := range map[string][]string{
		"--help":           {"gpcsd [-debug] remote", "gpcsd [-debug] qnetd", "gpcsd unit", "-gpcs-version"},
		"--gpcs-version":   {"gpcsd " + version.Version},
		"--version":        {version.PCS + "\n"},
		"--version --full": {version.PCS + "\n", " pcmk.resource.create "},
		"--debug":          nil,
	} {
		var o options
		var out strings.Builder
		flags := flag.NewFlagSet("gpcsd", flag.ContinueOnError)
		flags.SetOutput(&out)
		o.define(flags)
		exits := flags.Parse(strings.Fields(args)) != nil || o.printVersion(&out)
		if exits != (want != nil) {
			t.Errorf("gpcsd %s exits = %t, want %t", args, exits, want != nil)
		}
		for _, text := range want {
			if !strings.Contains(out.String(), text) {
				t.Errorf("gpcsd %s printed %q, want it to contain %q", args, out.String(), text)
			}
		}
	}
}
