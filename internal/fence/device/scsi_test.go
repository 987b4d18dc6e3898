package device

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// Adding a disk must not give a fenced host access to it.
func TestDiskUpdate_UnfencesOnlyHostWithAccess(t *testing.T) {
	for _, c := range []struct {
		original, updated, wantFenced, wantUnfenced string
		wantStatusError                             bool
	}{
		{original: "on", updated: "new2 on new1 new2", wantUnfenced: "--devices=new1,new2\n"},
		{original: "on off", updated: "on off new", wantFenced: "off"},
		{original: "on off", updated: "on new", wantUnfenced: "--devices=new\n"},
		{original: "on off", updated: "off"},
		{original: "broken", updated: "broken new", wantStatusError: true},
	} {
		root := paths.Root(t.TempDir())
		filetest.Write(t, root.Join("/usr/sbin/fence_scsi"), `#!/bin/sh
case "$1 $2" in
--action=on*) echo "$2" >>`+root.Join("/unfenced")+`;;
*=off) exit 2;;
*=broken) exit 1;;
esac
`, 0o755)
		update := DiskUpdate{Agent: "fence_scsi", Plug: "n1", Original: strings.Fields(c.original), Updated: strings.Fields(c.updated)}
		fenced, err := update.Unfence(t.Context(), root)
		unfenced, _ := os.ReadFile(root.Join("/unfenced"))
		_, isStatusError := errors.AsType[*DiskStatusError](err)
		if !slices.Equal(fenced, strings.Fields(c.wantFenced)) || string(unfenced) != c.wantUnfenced || isStatusError != c.wantStatusError {
			t.Errorf("%+v: Unfence() = %q, %v after unfencing %q", c, fenced, err, unfenced)
		}
	}
}
