package cli

import (
	"os"
	"strings"
	"testing"
)

// If a command group has its own package, each subcommand must be in a file of the same name: "pcs resource move" is
// in resource/move.go. A subcommand that two groups share may be in the package of either group.
func TestLayout_EachSubcommandHasItsOwnFile(t *testing.T) {
	packages := map[string][]string{"resource": {"resource"}, "stonith": {"stonith", "resource"}, "constraint": {"constraint"}, "status": {"status", "cluster"}}
	sharedFile := map[string]string{"remove": "delete", "unmanage": "manage"}
	for _, group := range newRoot().Commands() {
		for _, v := range group.Commands() {
			name := v.Name()
			if packages[group.Name()] == nil || v.Hidden {
				continue
			}
			if strings.HasPrefix(name, "debug-") {
				name = "debug"
			}
			if other := sharedFile[name]; other != "" {
				name = other
			}
			found := false
			for _, dir := range packages[group.Name()] {
				_, err := os.Stat(dir + "/" + strings.ReplaceAll(name, "-", "_") + ".go")
				found = found || err == nil
			}
			if !found {
				t.Errorf("pcs %s %s has no file %s.go in %v", group.Name(), v.Name(), name, packages[group.Name()])
			}
		}
	}
}
