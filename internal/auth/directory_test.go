package auth

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// directoryTools are fake getent and id commands for a host with a directory server. The directory puts dora in
// haclient, but not eve. It also adds joe, who has a local account, to haclient.
var directoryTools = map[string]string{
	"getent": `#!/bin/sh
case "$*" in
"passwd -- dora" | "passwd -- 5001") echo 'dora:*:5001:5000:Dora:/home/dora:/bin/sh' ;;
"passwd -- eve") echo 'eve:*:5002:5000:Eve:/home/eve:/bin/sh' ;;
"passwd -- flo") echo 'flo:x:5003:5000:Flo:/:/sbin/nologin' ;;
"shadow -- flo") echo 'flo:BCRYPT:20000::::::' ;;
"passwd -- CORP\\jürgen") printf '%s\n' 'CORP\jürgen:*:5004:5000::/:/bin/sh' ;;
"passwd -- joe") echo 'joe:x:1000:1000::/:/bin/sh' ;;
*) exit 2 ;;
esac
`,
	"id": `#!/bin/sh
case "$*" in
"-Gnz -- dora" | "-Gnz -- joe" | "-Gnz -- flo" | "-Gnz -- CORP\\jürgen") printf 'domain users\0haclient\0' ;;
"-Gnz -- eve") printf 'domain users\0' ;;
*) exit 1 ;;
esac
`,
}

// newDirectoryRoot returns a root whose name service is directoryTools.
func newDirectoryRoot(t *testing.T) paths.Root {
	t.Helper()
	root := newRoot(t, "hacluster:"+bcryptHash+":20000::::::")
	for name, text := range directoryTools {
		filetest.Write(t, root.Join("/usr/bin/"+name), strings.ReplaceAll(text, "BCRYPT", bcryptHash), 0o755)
	}
	return root
}

func TestLookUp_DirectoryUsers(t *testing.T) {
	root := newDirectoryRoot(t)
	name, groups, err := UserByID(root, 5001)
	if err != nil || name != "dora" || !slices.Equal(groups, []string{"domain users", Group}) {
		t.Errorf("UserByID(5001) = %s, %q, %v, want dora with her directory groups", name, groups, err)
	}
	if u, err := LookUp(root, "joe"); err != nil || !slices.Contains(u.Groups, Group) || !slices.Contains(u.Groups, "adm") {
		t.Errorf("LookUp(joe) = %q, %v, want both local and directory groups", u.Groups, err)
	}
}

func TestLookUp_LocalMemberOfHaclientGetsDirectoryGroups(t *testing.T) {
	root := newDirectoryRoot(t)
	filetest.Write(t, root.Join("/etc/group"), "haclient:x:189:joe\n", 0o644)
	filetest.Write(t, root.Join("/etc/nsswitch.conf"), "group: files [SUCCESS=merge] sss\n", 0o644)
	if u, err := LookUp(root, "joe"); err != nil || !slices.Contains(u.Groups, "domain users") {
		t.Errorf("LookUp(joe) = %q, %v, want the group 'domain users'", u.Groups, err)
	}
	filetest.Write(t, root.Join("/usr/bin/id"), "#!/bin/sh\nkill -KILL $$\n", 0o755)
	if u, err := LookUp(root, "joe"); err == nil {
		t.Errorf("LookUp(joe) with a failing name service = %q, want an error", u.Groups)
	}
}
