package arch

import (
	"debug/elf"
	"path/filepath"
	"slices"
	"testing"

	"gpcs/test/testutil/testbin"
)

// gpcs and gpcsd are mounted into bundle containers, which may have any C library or none. A single import, such as
// purego, would make them dynamic even without cgo.
func TestPrograms_OnlyGpcsPAMIsLinkedDynamically(t *testing.T) {
	dir := t.TempDir()
	if err := testbin.Install(dir); err != nil {
		t.Fatal(err)
	}
	for program, want := range map[string]bool{"gpcs": false, "gpcsd": false, "gpcs-pam": true} {
		file, err := elf.Open(filepath.Join(dir, program))
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		dynamic := slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool {
			return p.Type == elf.PT_INTERP || p.Type == elf.PT_DYNAMIC
		})
		if dynamic != want {
			t.Errorf("%s is linked dynamically = %v, want %v", program, dynamic, want)
		}
	}
}
