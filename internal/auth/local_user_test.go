package auth

import (
	"errors"
	"testing"

	"gpcs/test/testutil/filetest"
)

// The test root has no gpcs-pam, so the test also fails if PAM is called.
func TestValidateLocalUser_RefusesOnlyLockedAndExpiredAccounts(t *testing.T) {
	for _, c := range []struct {
		fields string // shadow fields after the name; empty for no entry
		want   error
	}{
		{"", nil},
		{"$6$s$h:20000::::::", nil},
		{":20000::::::", nil},
		{"!:20000::::::", nil},
		{"!!:0::::::", nil},
		{"!*:20000::::::", nil},
		{"*NP*:20000::::::", nil},
		{"!locked:20000::::::", nil},
		{"$6$s$h:1::90::::", nil},
		{"$6$s$h:0::::::", nil},
		{"!$6$s$h:20000::::::", errLocked},
		{"*LK*$6$s$h:20000::::::", errLocked},
		{"!abcdefghijklm:20000::::::", errLocked},
		{"$6$s$h:20000:::::1:", errExpired},
		{"*:20000:::::1:", errExpired},
	} {
		for _, user := range []string{"joe", "dora"} { // joe is a local user, dora a directory user
			root := newDirectoryRoot(t)
			filetest.Write(t, root.Join("/etc/shadow"), "", 0o600)
			if entry := user + ":" + c.fields; c.fields != "" && user == "joe" {
				filetest.Write(t, root.Join("/etc/shadow"), entry+"\n", 0o600)
			} else if c.fields != "" {
				filetest.Write(t, root.Join("/usr/bin/getent"),
					"#!/bin/sh\n[ \"$*\" = 'shadow -- dora' ] && echo '"+entry+"'\n", 0o755)
			}
			if err := ValidateLocalUser(root, user, today); !errors.Is(err, c.want) {
				t.Errorf("ValidateLocalUser(%s) with shadow entry %q = %v, want %v", user, c.fields, err, c.want)
			}
		}
	}
}
