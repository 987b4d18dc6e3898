package catalog

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestSecret(t *testing.T) {
	root := paths.Root(t.TempDir())
	store := func(name, text string) { filetest.Write(t, root.Join(SecretsDir+"/"+name), text, 0o600) }
	store("f/password", "hush it\n")
	store("f/password.sign", "4d1a5ea64a07e8e8b5dbd1ac4c1d2b3f\n")
	store("f/login", "admin")
	store("db/key", "open")
	store("db/key.sign", "7cef8a734855777c2a9d0caf42666e69  -\n") // echo -n open | md5sum
	for _, c := range []struct{ resource, parameter, value, want, problem string }{
		{"f", "ip", "10.0.0.1", "10.0.0.1", ""},
		{"f", "login", "lrm://", "admin", ""},
		{"db:3", "key", "lrm://", "open", ""},
		{"f", "password", "lrm://", "", "checksum"},
		{"f", "nothing", "lrm://", "", "is not on this node"},
		{"..", "shadow", "lrm://", "", "not a valid file name"},
		{"f", "../../x", "lrm://", "", "not a valid file name"},
	} {
		got, err := Finder{Root: root}.Secret(c.resource, c.parameter, c.value)
		if got != c.want || (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("Secret(%q, %q) = %q, %v, want %q and an error containing %q", c.resource, c.parameter, got, err, c.want, c.problem)
		}
	}
	env, err := Finder{Root: root}.withSecrets([]string{"OCF_RESKEY_key=lrm://", "OCF_RESOURCE_INSTANCE=db:0", "A=b=c"})
	if want := []string{"OCF_RESKEY_key=open", "OCF_RESOURCE_INSTANCE=db:0", "A=b=c"}; err != nil || !slices.Equal(env, want) {
		t.Errorf("withSecrets() = %q, %v, want %q", env, err, want)
	}
}
