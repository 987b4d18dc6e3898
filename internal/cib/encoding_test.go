package cib

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/test/testutil/filetest"
)

const saved = `<?xml version="1.0"?>
<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="Büro"/>
    </nodes>
  </configuration>
</cib>
`

func TestParse_AcceptsEditorEncodings(t *testing.T) {
	want, err := Parse([]byte(saved))
	if err != nil {
		t.Fatal(err)
	}
	forms := filetest.EditorVariants(saved)
	delete(forms, "with empty lines") // the XML declaration must be on line 1
	forms["in Latin-1, with a matching declaration"] = strings.NewReplacer(`"1.0"`, `"1.0" encoding="latin1"`, "ü", "\xfc").Replace(saved)
	for how, text := range forms {
		got, err := Parse([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", how, err)
		} else if diff := cmp.Diff(string(want.Bytes()), string(got.Bytes())); diff != "" {
			t.Errorf("%s:\n%s", how, diff)
		}
	}
}

func TestParse_ErrorsIncludeLineNumber(t *testing.T) {
	for change, line := range map[[2]string]string{
		{"<crm_config/>", "<crm_config>"}: "line 8: element <crm_config> closed by </configuration>",
		{"</cib>\n", ""}:                  "line 9: unexpected EOF",
		{"Büro", "B\xfcro"}:               "line 6: invalid UTF-8",
		{`id="1"`, `id="1`}:               "line 6: ",
		{`id="1"`, `id=1`}:                "line 6: ",
		{"<nodes>", "<nodes>&nix;"}:       "line 5: ",
	} {
		if _, err := Parse([]byte(strings.Replace(saved, change[0], change[1], 1))); err == nil || !strings.Contains(err.Error(), line) {
			t.Errorf("%q: Parse() = %v, want an error containing %q", change, err, line)
		}
	}
}
