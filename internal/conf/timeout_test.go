package conf

import (
	"testing"
	"time"
)

func TestCorosync_SilenceTimeout(t *testing.T) {
	const node = "node {\nring0_addr: a\n}\n"
	for text, want := range map[string]time.Duration{
		"totem {\n}\nnodelist {\n" + node + node + "}\n":                              3000 * time.Millisecond,
		"totem {\n}\nnodelist {\n" + node + node + node + "}\n":                       3650 * time.Millisecond,
		"totem {\ntoken_coefficient: 0\n}\nnodelist {\n" + node + node + node + "}\n": 3000 * time.Millisecond,
		"totem {\ntoken: 500\n}\nnodelist {\n" + node + node + "}\n":                  500 * time.Millisecond,
	} {
		if got := parse(t, text).SilenceTimeout(); got != want {
			t.Errorf("SilenceTimeout() of %q = %v, want %v", text, got, want)
		}
	}
}
