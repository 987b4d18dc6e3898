package qnetd

import (
	"slices"
	"strings"
	"testing"
)

// FuzzToolCommand checks that the arguments of a corosync-qnetd-tool command are unchanged after quoting and splitting.
func FuzzToolCommand(f *testing.F) {
	f.Add("status verbose \n")
	f.Add(`list cluster "a \"b\"" c\ d "" \`)
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	f.Fuzz(func(t *testing.T, line string) {
		args, err := split(line)
		if err != nil {
			return
		}
		var quoted strings.Builder
		for _, arg := range args {
			quoted.WriteString(`"` + escape.Replace(arg) + `" `)
		}
		if again, err := split(quoted.String()); err != nil || !slices.Equal(again, args) {
			t.Errorf("split(%q) = %q, %v, want %q", quoted.String(), again, err, args)
		}
	})
}
