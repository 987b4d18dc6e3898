package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/admin/archive"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
)

func TestExplain_WritesPageOnce(t *testing.T) {
	dir := t.TempDir()
	input, page := filepath.Join(dir, "pe-input-1"), filepath.Join(dir, "page.html")
	if err := os.WriteFile(input, []byte(`<cib validate-with="pacemaker-3.9" epoch="1" have-quorum="1" dc-uuid="1"><configuration><crm_config/>
		<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources/><constraints/></configuration><status>
		<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
		<node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member"/></status></cib>`), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) (int, string) {
		var out bytes.Buffer
		env := console.Env{Stdout: &out, Stderr: &out, Root: paths.Root(t.TempDir())}
		return Main(t.Context(), env, append([]string{"explain", input, "--html", page}, args...)), out.String()
	}
	status, out := run()
	if html, err := os.ReadFile(page); status != 0 || !strings.Contains(out, "n2 was lost") || !bytes.Contains(html, []byte("n2 was lost")) {
		t.Fatalf("explain = %d, %q with the page %q, %v; want the incident in both", status, out, html, err)
	}
	if status, out = run(); status != 1 || !strings.Contains(out, "--overwrite") {
		t.Errorf("explain with an existing page = %d, %q; want a refusal", status, out)
	}
	var got archive.Explanation
	status, out = run("--overwrite", "--output-format", "json")
	if err := json.Unmarshal([]byte(out), &got); status != 0 || err != nil || len(got.Incidents) != 1 {
		t.Errorf("explain --output-format json = %d, %q, %v; want one incident", status, out, err)
	}
}

func TestDoctor_NamesExplainForFile(t *testing.T) {
	var out bytes.Buffer
	env := console.Env{Stdout: &out, Stderr: &out, Root: paths.Root(t.TempDir())}
	if status := Main(t.Context(), env, []string{"doctor", "-f", "cib.xml"}); status == 0 || !strings.Contains(out.String(), "'gpcs explain FILE'") {
		t.Errorf("doctor -f = %d, %q; want a refusal that names explain", status, out.String())
	}
}
