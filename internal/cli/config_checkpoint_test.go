package cli

import (
	"slices"
	"strings"
	"testing"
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
		if got := diffLines(strings.Fields(test.a), strings.Fields(test.b)); !slices.Equal(got, test.want) {
			t.Errorf("diffLines(%q, %q) = %q, want %q", test.a, test.b, got, test.want)
		}
	}
}
