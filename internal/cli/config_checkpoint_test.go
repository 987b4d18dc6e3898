package cli

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/linediff"
)

func TestDiffLines(t *testing.T) {
	for _, test := range []struct {
		a, b string
		want []string
	}{
		{"a b c", "a x c", []string{"  a", "- b", "+ x", "  c"}},
		{"a b", "b c", []string{"- a", "  b", "+ c"}},
		{"", "a", []string{"+ a"}},
		{"a", "a", []string{"  a"}},
		{"", "", nil},
	} {
		if got := linediff.Compare(strings.Fields(test.a), strings.Fields(test.b)); !slices.Equal(got, test.want) {
			t.Errorf("linediff.Compare(%q, %q) = %q, want %q", test.a, test.b, got, test.want)
		}
	}
}
