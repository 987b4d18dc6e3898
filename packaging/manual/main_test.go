package main

import (
	"testing"
	"testing/fstest"
)

func TestAdaptLinks(t *testing.T) {
	installed := fstest.MapFS{"docs/sbd.md": {}, "changelog.gz": {}}
	for text, want := range map[string]string{
		"[SBD](sbd.md#timeouts), [above](#a), [Go](https://go.dev)": "[SBD](sbd.md#timeouts), [above](#a), [Go](https://go.dev)",
		"the [complete\nlist](../test/differences.md#fencing)":      "the complete\nlist (`test/differences.md` in the source tree)",
		"[ARCHITECTURE.md](../ARCHITECTURE.md)":                     "`ARCHITECTURE.md` (in the source tree)",
		"[changelog](../CHANGELOG.md#040)":                          "[changelog](../changelog.gz)",
	} {
		if got := adaptLinks(installed, "docs/page.md", text); got != want {
			t.Errorf("adaptLinks(%q) = %q, want %q", text, got, want)
		}
	}
}
