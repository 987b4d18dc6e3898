package shebang

import (
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/launch"
	"gpcs/test/testutil/filetest"
)

func TestDiagnose_ExplainsScriptsThatCannotRun(t *testing.T) {
	const text = "#!/bin/sh\necho \"$0 $1\"\n"
	for how, c := range map[string]struct{ text, fault string }{
		"plain":                     {text, ""},
		"without a #! line":         {"echo \"$0 $1\"\n", ""},
		"an empty line first":       {"\n" + text, ""},
		"with a byte-order mark":    {"\xef\xbb\xbf" + text, ""},
		"with Windows line endings": {strings.ReplaceAll(text, "\n", "\r\n"), "Unix line endings"},
		"without its interpreter":   {"#!@SHELL@ -e\n", `"@SHELL@"`},
		"in UTF-16":                 {filetest.EditorVariants(text)["in UTF-16"], "UTF-16"},
	} {
		file := filepath.Join(t.TempDir(), "agent")
		filetest.Write(t, file, c.text, 0o755)
		out, err := launch.Command(file, "start").Output(t.Context())
		if c.fault == "" && (err != nil || string(out) != file+" start\n") {
			t.Errorf("%s: output = %q, %v, want the script's path and argument", how, out, err)
		}
		if fault := Diagnose(file); err == nil && c.fault != "" || !strings.Contains(fault, c.fault) || c.fault == "" && fault != "" {
			t.Errorf("%s: script ran: %v, diagnosis = %q, want %q", how, err == nil, fault, c.fault)
		}
	}
	if fault := Diagnose("/no/such"); fault != "" {
		t.Errorf("Diagnose(/no/such) = %q, want no diagnosis", fault)
	}
}
