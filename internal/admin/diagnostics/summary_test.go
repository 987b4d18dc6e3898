package diagnostics

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
)

func TestAddSummary_MergesNodesAndNamesSilentOnes(t *testing.T) {
	now := time.Now()
	line := func(id, command string) []byte {
		r := history.Record{ID: id, At: now.UnixMilli(), Kind: history.Command, Edit: &history.Edit{Command: command}}
		return r.Line()
	}
	files := map[string][]byte{"n1/" + HistoryFile: line("k1", "pcs first"), "n2/" + HistoryFile: append(line("k1", "pcs first"), line("k2", "<script>")...)}
	if err := AddSummary(files, Summary{Cluster: "lab", To: now, Nodes: []string{"n1", "n2", "n3"}, Findings: "WARNING [x]"}); err != nil {
		t.Fatal(err)
	}
	page, timeline := string(files["summary.html"]), string(files["timeline.txt"])
	for _, want := range []string{"n3 did not respond", "&lt;script&gt;", "WARNING [x]"} {
		if !strings.Contains(page, want) || strings.Contains(page, "<script>") || strings.Contains(page, "n2 did not") {
			t.Errorf("summary.html = %s, want %q, no script, and only n3 as silent", page, want)
		}
	}
	if strings.Count(timeline, "pcs first") != 1 || !strings.Contains(timeline, "<script>") {
		t.Errorf("timeline.txt = %s, want each event once", timeline)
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
