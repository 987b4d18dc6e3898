package history

import (
	"testing"

	"gpcs/internal/cib/redact"
)

func TestRecorder_KeepsCommandsThatContainAnOrdinaryPassword(t *testing.T) {
	var r Recorder
	r.secrets.LearnParameter("password", "secret")
	for command, want := range map[string]string{
		"cibsecret sync": "cibsecret sync",
		"pcs resource update fs directory=/srv/secret": "pcs resource update fs directory=/srv/secret",
		"pcs stonith update bmc password=secret":       "pcs stonith update bmc password=******",
	} {
		e := r.Command("1", "", Attribution{Command: command, Reason: "it was secret"}).Edit
		if e.Command != want || e.Reason != "it was ******" {
			t.Errorf("Command(%q) is recorded as %q with the reason %q, want %q and a masked reason", command, e.Command, e.Reason, want)
		}
	}
}

// The cleanup after "cibsecret stash" masks records that were written before the value was known to be secret.
func TestRecord_MaskedChangesOnlyTheSecretField(t *testing.T) {
	var s redact.Secrets
	s.AddPrivate("login", "secret")
	for command, want := range map[string]string{
		"cibsecret stash db login":            "cibsecret stash db login",
		"pcs resource update db login=secret": "pcs resource update db login=******",
	} {
		r := Record{Text: "root: " + command, Edit: &Edit{Command: command, Parts: []Part{
			{Old: "/srv/secret", New: "secret"}, {New: `<nvpair id="p" name="login" value="secret"/>`}}}}.Masked(&s)
		if r.Text != "root: "+want || r.Edit.Command != want {
			t.Errorf("Masked() of %q = %q and %q, want %q", command, r.Text, r.Edit.Command, want)
		}
		if p := r.Edit.Parts; p[0].Old != "/srv/secret" || p[0].New != redact.Mark || p[1].New != `<nvpair id="p" name="login" value="******"/>` {
			t.Errorf("Masked() has the parts %+v, want only the values of login masked", p)
		}
	}
}
