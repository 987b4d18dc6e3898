package redact

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

// In these tables, * in the expected text stands for Mark.
func marked(text string) string { return strings.ReplaceAll(text, "*", Mark) }

func TestValue_MasksAndLearnsEmbeddedSecrets(t *testing.T) {
	for _, c := range []struct{ value, want, learned string }{
		{"username=kim,password=Tulip,vers=3.0", "username=kim,password=*,vers=3.0", "Tulip"},
		{"ro,pass=Tulip,noatime", "ro,pass=*", "Tulip"},
		{"password=Tu,,lip,vers=3", "password=*,vers=3", "Tu,,lip"},
		{"user=kim%Tulip,vers=3", "user=kim%*,vers=3", "Tulip"},
		{"user=repl password=Tulip sslmode=require", "user=repl password=* sslmode=require", "Tulip"},
		{`password = 'red \' tulip' host=a`, `password = '*' host=a`, "red ' tulip"},
		{"Server=a;Pwd=red tulip;Initial Catalog=b", "Server=a;Pwd=*;Initial Catalog=b", "red tulip"},
		{"UID=a;PWD={Tu;lip=1};", "UID=a;PWD={*};", "Tu;lip=1"},
		{"postgres://app:Tu%40lip@db/shop", "postgres://app:*@db/shop", "Tu@lip"},
		{"amqp://app:Tu/l@ip@a,amqp://b", "amqp://app:*@a,amqp://b", "Tu/l@ip"},
		{"redis://:Tulip@db:6379", "redis://:*@db:6379", "Tulip"},
		{"app:Tulip@tcp(db)/shop", "app:*@tcp(db)/shop", "Tulip"},
		{"jdbc:mysql://db/shop?user=a&password=Tulip&ssl=1", "jdbc:mysql://db/shop?user=a&password=*&ssl=1", "Tulip"},
		{"https://a/b?key=Tulip&x=1", "https://a/b?key=*&x=1", "Tulip"},
		{"-Xmx1g -Dssl.keyStorePassword=Tulip -server", "-Xmx1g -Dssl.keyStorePassword=* -server", "Tulip"},
		{`-e "DB_PASS=red tulip" -v /a:/b`, `-e "DB_PASS=*" -v /a:/b`, "red tulip"},
		{"--requirepass Tulip --port 1", "--requirepass * --port 1", "Tulip"},
		{"-s -u kim:Tulip", "-s -u kim:*", "Tulip"},
		{`{"user": "a", "password": "Tulip"}`, `{"user": "a", "password": "*"}`, "Tulip"},
		{"-uroot -pTulip-1", "-uroot -p*", ""},
		{`-H "Authorization: Bearer Tulip"`, `-H "Authorization: Bearer *"`, ""},
	} {
		if got := Value("options", c.value); got != marked(c.want) {
			t.Errorf("Value(%q) = %q, want %q", c.value, got, marked(c.want))
		}
		var s Secrets
		s.LearnParameter("options", c.value)
		if got := s.Text(c.learned); c.learned != "" && got != Mark {
			t.Errorf("after LearnParameter(%q), Text(%q) = %q, want the mask", c.value, c.learned, got)
		}
	}
}

func TestValue_KeepsOrdinaryValues(t *testing.T) {
	for _, value := range []string{"", "rw,noatime,vers=4.1", "https://a:8443/b?to=c@d", "mailto:root@a", "fe80::1", "node1:1;node2:2",
		"nginx:1@sha256:ab", "-p 5432 -p8080:80 -print", "--user 1000:1000", "--password-file /a --no-password b", "token.example.org:443",
		"ssh://git@a:22/b", "password="} {
		if got := Value("options", value); got != value {
			t.Errorf("Value(%q) = %q, want it unchanged", value, got)
		}
	}
}

func TestArgs(t *testing.T) {
	for line, want := range map[string]string{
		"pcs|host|auth|n1|-u|hacluster|-p|hacluster":                "pcs|host|auth|n1|-u|hacluster|-p|*",
		"pcs|resource|create|a|X|opts=a=b password=c d|pw=1":        "pcs|resource|create|a|X|opts=a=b password=*|pw=*",
		"pcs|resource|create|postgres|X|password=postgres":          "pcs|resource|create|postgres|X|password=*",
		"pcs|cluster|reboot|--rolling|--update|apt-get upgrade":     "pcs|cluster|reboot|--rolling|--update|*",
		"pcs|cluster|reboot|--resume|--update=X=1 ./patch":          "pcs|cluster|reboot|--resume|--update=*",
		"pcs|quorum|update|token=3000":                              "pcs|quorum|update|token=3000",
		"pcs|alert|recipient|add|a|value=https://chat/T1/B2":        "pcs|alert|recipient|add|a|value=https://chat/*",
		"crm_resource|-r|a|-p|passwd|-v|abc":                        "crm_resource|-r|a|-p|passwd|-v|*",
		"crm_resource|-r|a|-p|ip|-v|abc":                            "crm_resource|-r|a|-p|ip|-v|abc",
		"crm_attribute|--name=ipmi_password|--update=abc":           "crm_attribute|--name=ipmi_password|--update=*",
		"attrd_updater|-napi_token|-Uabc":                           "attrd_updater|-napi_token|-U*",
		"/usr/sbin/cibsecret|-C|set|a|pin|1":                        "/usr/sbin/cibsecret|-C|set|a|pin|*",
		`cibadmin|-M|-X|<nvpair id="a" name="passwd" value="a b"/>`: `cibadmin|-M|-X|<nvpair id="a" name="passwd" value="*"/>`,
	} {
		argv := strings.Split(line, "|")
		if got := argv[0] + "|" + strings.Join(Args(argv[0], argv[1:]), "|"); got != marked(want) {
			t.Errorf("Args(%s) = %s, want %s", line, got, marked(want))
		}
	}
}

const testCIB = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><resources>
<template id="t" class="ocf" provider="acme" type="safe"/>
<primitive id="postgres" template="t"><instance_attributes id="i">
<nvpair id="i-pin" name="pin" value="4&amp;711"/><nvpair value="77" name="code" id="i-code"/><nvpair id="i-pw" name="passwd" value="postgres"/>
</instance_attributes></primitive>
<primitive id="b" class="ocf" provider="acme" type="lamp"><instance_attributes id="j"><nvpair id="j-pin" name="pin" value="GPIO4"/>
</instance_attributes></primitive></resources></configuration></cib>`

func parseCIB(t *testing.T, text string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestFromCIB_UsesAgentMetadataAndKeepsIdentifiers(t *testing.T) {
	s := FromCIB(parseCIB(t, testCIB), func(_, _, agentType string) []string {
		return map[string][]string{"safe": {"pin", "code"}}[agentType]
	})
	const text = "postgres refused 4&711 with code=77 passwd=postgres at pin=GPIO4"
	if got, want := s.Text(text), marked("postgres refused * with code=* passwd=* at pin=GPIO4"); got != want {
		t.Errorf("Text(%q) = %q, want %q", text, got, want)
	}
}

func TestStash(t *testing.T) {
	want := strings.NewReplacer("4&amp;711", StashedValue, `"77"`, `"`+StashedValue+`"`).Replace(testCIB)
	parameters := StashedIn(parseCIB(t, want))
	if want := []Stashed{{"postgres", "pin", "i-pin"}, {"postgres", "code", "i-code"}}; !slices.Equal(parameters, want) {
		t.Fatalf("StashedIn() = %v, want %v", parameters, want)
	}
	var s Secrets
	if got := string(s.Stash([]byte(testCIB+testCIB), parameters)); got != want+want {
		t.Errorf("Stash() = %s, want twice %s", got, want)
	}
	if got := s.Text("4&711"); got != Mark {
		t.Errorf("after Stash, Text(4&711) = %q, want the mask", got)
	}
}

func TestSentences_MasksACopy(t *testing.T) {
	type response struct {
		ID    string
		Lines []string
		Cells map[string]*response
	}
	build := func(secret string) response {
		return response{ID: "Tulip-1", Lines: []string{}, Cells: map[string]*response{"a": {Lines: []string{"bad " + secret}}}}
	}
	var s Secrets
	s.Add("Tulip-1")
	original := build("Tulip-1")
	if got := Sentences(&s, original); !reflect.DeepEqual(got, build(Mark)) || !reflect.DeepEqual(original, build("Tulip-1")) {
		t.Errorf("Sentences() = %+v with the original %+v, want a masked copy", got.Cells["a"], original.Cells["a"])
	}
}

func FuzzMask(f *testing.F) {
	for _, seed := range []string{`password="a\`, "a://b:c@d -u a:b -pA1b2", `name="pw" value=`, "token: Bearer", "-p"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, mode := range []scanMode{inSentence, inFile, inValue} {
			var s Secrets
			s.learn(text, mode)
			if got := s.mask(text, mode); got != text && !strings.Contains(got, Mark) {
				t.Errorf("mask(%q, %d) = %q, which is changed but has no mask", text, mode, got)
			}
		}
		Args("pcs", strings.Fields(text))
	})
}
