package diagnostics

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/history"
	"gpcs/internal/status/finding"
)

func TestAddSummary_MergesNodesAndNamesSilentOnes(t *testing.T) {
	now := time.Now()
	line := func(id, command string) []byte {
		r := history.Record{ID: id, At: now.UnixMilli(), Kind: history.Command, Edit: &history.Edit{Command: command}}
		return r.Line()
	}
	files := map[string][]byte{"n1/" + HistoryFile: line("k1", "pcs first"), "n2/" + HistoryFile: append(line("k1", "pcs first"), line("k2", "<script>")...)}
	if err := AddSummary(files, Summary{Cluster: "lab", To: now, Nodes: []string{"n1", "n2", "n3"},
		Findings: []finding.Finding{{Severity: "warning", Summary: "It is <odd>"}}}); err != nil {
		t.Fatal(err)
	}
	page, timeline := string(files["summary.html"]), string(files["timeline.txt"])
	for _, want := range []string{"n3 did not respond", "&lt;script&gt;", "It is &lt;odd&gt;", "services is unknown"} {
		if !strings.Contains(page, want) || strings.Contains(page, "<script>") || strings.Contains(page, "n2 did not") {
			t.Errorf("summary.html = %s, want %q, no script, and only n3 as silent", page, want)
		}
	}
	if strings.Count(timeline, "pcs first") != 1 || !strings.Contains(timeline, "<script>") {
		t.Errorf("timeline.txt = %s, want each event once", timeline)
	}
}

func TestRender_ShowsVerdictFirstAndFoldsTheRest(t *testing.T) {
	services := append([]api.ServiceVerdict{{Name: "web", State: api.ServiceDown}}, slices.Repeat([]api.ServiceVerdict{{Name: "app", State: api.ServiceUp}}, 50)...)
	html, _, err := Page{Verdict: &Verdict{Services: services}, History: &history.History{}, Status: strings.Repeat("status\n", 200),
		Incidents: slices.Repeat([][]string{{"title", "text"}}, 50), Summary: Summary{Findings: make([]finding.Finding, 50)}}.Render()
	visible, innermost := string(html), regexp.MustCompile(`(?s)<details(?:[^<]|<[^d]|<d[^e])*?</details>`)
	for innermost.MatchString(visible) {
		visible = innermost.ReplaceAllString(visible, "(folded)")
	}
	if first := regexp.MustCompile(`<h3>[^<]*`).FindString(visible); err != nil || first != "<h3>web is DOWN" || strings.Contains(visible, "<pre") ||
		strings.Count(visible, "(folded)")+strings.Count(visible, "<h3>") > 25 {
		t.Errorf("Render() = %v and this visible part, want the verdict first, few entries and no terminal text:\n%s", err, visible)
	}
}

func TestNode_KeepsJSONValidAndMasksItsSecrets(t *testing.T) {
	files := Node(t.Context(), Options{Root: paths.Root(t.TempDir()), Extra: map[string][]byte{
		"state.json": []byte(`{"token_ms": 3210, "private": {"db_password": "hunter2x"}}`), "a.log": []byte("token: 3210\nlogin with hunter2x\n")}})
	state, log := string(files.Text["state.json"]), string(files.Text["a.log"])
	if !json.Valid([]byte(state)) || strings.Count(state+log, "3210") != 2 || strings.Contains(state+log, "hunter2x") {
		t.Errorf("files = %q and %q, want valid JSON, the timeout in both, and the password in neither", state, log)
	}
}
