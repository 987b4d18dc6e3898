package auth

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/fuzztest"
)

// overwrite writes a file without the cost of a temporary file or a sync.
func overwrite(t *testing.T, name, content string) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(content), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// FuzzAccountFiles checks that a user is accepted only with entries in passwd and group and an unlocked password.
func FuzzAccountFiles(f *testing.F) {
	const passwd, group = "hacluster:x:189:189::/:/bin/false\namy:x:1001:1001::/:/bin/sh\n", "haclient:x:189:bob,amy\n"
	f.Add(passwd, "amy:$6$s$h:20000:0:99999:7:::\n", group, "group: files [NOTFOUND=return] sss # c\n", "amy")
	f.Add(passwd, "amy:!$6$s$h:9223372036854775807::1:::-1\n", group, "initgroups:\n", "amy")
	f.Add("+::::::\n#amy:x:1:1\n:\namy", "amy\n:x", "haclient:x::\nhaclient\n", ":", "")
	root, now := paths.Root(f.TempDir()), time.Unix(20500*86400, 0)
	f.Fuzz(func(t *testing.T, passwd, shadow, group, nsswitch, user string) {
		for name, content := range map[string]string{"passwd": passwd, "shadow": shadow, "group": group, "nsswitch.conf": nsswitch} {
			overwrite(t, root.Join("/etc/"+name), content)
		}
		_, _, _ = IDs(root)
		if name, _, err := UserByID(root, 1001); err == nil && (name == "" || !strings.Contains(passwd, ":1001")) {
			t.Errorf("UserByID(1001) = %q, want an error", name)
		}
		entry, err := readShadow(root, user)
		if err != nil || entry == nil {
			return
		}
		found, err := localAccount(root, user, entry, now)
		if err != nil {
			return
		}
		hasLine := func(file, prefix string) bool { return strings.Contains("\n"+file, "\n"+prefix) }
		if found.Name != user || !slices.Contains(found.Groups, Group) || !hasLine(passwd, user+":") || !hasLine(group, Group+":") ||
			!hasLine(shadow, user+":"+found.hash) || strings.IndexAny(found.hash+"!", "!*") == 0 {
			t.Errorf("localAccount(%q) = %+v, want an error", user, found)
		}
	})
}

// FuzzTokenFiles checks that pcs_users.conf and gpcs-tokens.json accept no token that they do not list, and that
// revoking all tokens leaves none.
func FuzzTokenFiles(f *testing.F) {
	const logins = `[{"creation_date":"2024-01-02 03:04:05 +0100","token":"t","username":"amy"}]`
	f.Add(logins, "", "t")
	f.Add(logins, `{"format_version":1,"tokens":{"`+digestOf("n")+`":{"name":"a","user":"amy","scope":"metrics"}}}`, "n")
	f.Add("null", `{"format_version":1,"tokens":{"short":{"name":"a"}}}`, "")
	f.Add("\xff\xfe[\x00]\x00", `{"format_version":1,"tokens":null}`, "t")
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, logins, state, token string) {
		overwrite(t, filepath.Join(dir, "pcs_users.conf"), logins)
		overwrite(t, filepath.Join(dir, tokenStateFile), state)
		tokens := NewTokens(filepath.Join(dir, "pcs_users.conf"))
		var set *tokenSet
		var err error
		fuzztest.LimitAllocation(t, len(logins)+len(state), func() { set, err = tokens.read() })
		if err != nil {
			return
		}
		listed := slices.ContainsFunc(set.list(), func(i TokenInfo) bool { return i.describes(token) })
		if _, err := tokens.find(digestOf(token)); (err == nil) != listed {
			t.Errorf("find(%q) = %v, but listed = %t", token, err, listed)
		}
		set.revoke(func(TokenInfo) bool { return true })
		set.dropUnusedRecords(nil)
		if left := set.list(); len(left) > 0 {
			t.Errorf("tokens after revoking all = %+v, want none", left)
		}
		if saved, err := json.Marshal(set.tokenState); err == nil {
			if _, err := parseTokenState(saved); err != nil {
				t.Errorf("parseTokenState(%s) = %v, want no error", saved, err)
			}
		}
	})
}

// FuzzKnownHostsMerge checks that two nodes get the same hosts when each merges the other's known-hosts file.
func FuzzKnownHostsMerge(f *testing.F) {
	const file = `{"data_version":2,"known_hosts":{"a":{"token":"t","gpcs_certificate_sha256":"00"},"b":{"token":"u"}}}`
	f.Add([]byte(file), []byte(`{"data_version":3,"known_hosts":{"a":{"token":"t"}},"gpcs_removed_hosts":{"`+removalKey("b")+`":3}}`))
	f.Add([]byte(file), []byte(`{"data_version":2,"known_hosts":{"a":{"token":"v"}}}`))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		a, errA := ParseKnownHosts(first)
		b, errB := ParseKnownHosts(second)
		if errA != nil || errB != nil {
			return
		}
		if ab, ba := a.Merge([]KnownHosts{b}), b.Merge([]KnownHosts{a}); !ab.SameHosts(ba) || ab.DataVersion != ba.DataVersion {
			t.Errorf("Merge() = %+v in one order and %+v in the other", ab, ba)
		}
	})
}
