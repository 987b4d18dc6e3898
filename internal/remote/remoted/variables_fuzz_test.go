package remoted

import (
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/fuzztest"
)

// FuzzInitEnvironment checks that each variable of a pcmk-init.env file has a valid name, and parses to the same value
// after it is quoted.
func FuzzInitEnvironment(f *testing.F) {
	f.Add([]byte("# c\nPCMK_debug=yes\n A=\"a b\" # c\nB='\"'\nC=\nexport D=1\r\nE=a#b\nF=\"\n"))
	f.Add([]byte("\xff\xfeA\x00=\x00'\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var variables []variable
		fuzztest.LimitAllocation(t, len(data), func() { variables, _ = parseEnvironment(data) })
		for _, v := range variables {
			if v.name == "" || strings.ContainsAny(v.name, "= \t\x00") || strings.Contains(v.value, "\n") {
				t.Errorf("parseEnvironment(%q) has the variable %q", data, v)
			}
			if strings.ContainsAny(v.value, "'\x00") {
				continue
			}
			line := v.name + "='" + v.value + "'\n"
			if again, bad := parseEnvironment([]byte(line)); len(bad) > 0 || !slices.Equal(again, []variable{v}) {
				t.Errorf("parseEnvironment(%q) = %q, %v, want %q", line, again, bad, v)
			}
		}
	})
}
