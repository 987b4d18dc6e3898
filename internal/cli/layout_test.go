package cli

import (
	"os"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
)

// If a command group has its own package, each subcommand is in a file of the same name: "pcs resource config" is
// in resource/config.go. A subcommand that two groups share may be in the package of either group. Subcommands that
// are created from a descriptor have no code here.
func TestLayout_EachSubcommandHasItsOwnFile(t *testing.T) {
	packages := map[string][]string{"resource": {"resource"}, "stonith": {"stonith", "resource"}, "constraint": {"constraint"}, "status": {"status", "cluster"}}
	declared := map[string]bool{}
	for _, d := range command.Commands() {
		if group, _, _ := strings.Cut(d.Name, " "); d.Name != "" {
			declared[d.Name], declared[group+" "+d.Synonym] = true, true
		}
	}
	for _, group := range newRoot().Commands() {
		for _, v := range group.Commands() {
			name := v.Name()
			if packages[group.Name()] == nil || v.Hidden || declared[group.Name()+" "+name] {
				continue
			}
			if strings.HasPrefix(name, "debug-") {
				name = "debug"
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
