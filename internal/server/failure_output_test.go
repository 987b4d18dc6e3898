package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

const quotedLogLine = "client 192.0.2.7 requested /private"

// failureRecords returns a failed start of web, and its incident. Both quote the service's log.
func failureRecords(incident api.Incident) []history.Record {
	return []history.Record{
		{ID: "t1.1.1", At: incident.BeganMS, Kind: history.Action, Node: "n1", Text: "start of web failed",
			Result: &history.Result{Resource: "web", Operation: "start", Output: incident.Output}},
		{ID: incident.ID, At: incident.BeganMS, Kind: history.Incident, Text: "the incident of web",
			Incident: &history.IncidentEntry{ID: incident.ID, State: &incident}},
	}
}

func TestFailureOutput_NeedsWritePermission(t *testing.T) {
	n := startSampleNode(t, false)
	tokens := n.createUserPerLevel()
	doc, err := cib.Parse([]byte(strings.Replace(sampleCIB, `exit-reason="port in use"/>`,
		`exit-reason="port in use"><gpcs_output id="out" for="8:1699999000" text="`+quotedLogLine+`"/></lrm_rsc_op>`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	incident := api.Incident{ID: "i1", BeganMS: time.Now().UnixMilli() - 5000, Cause: "web failed", Event: "t1.1.1", Output: []string{quotedLogLine}}
	n.cluster.doc, n.cluster.state.Incidents = doc, []api.Incident{incident}
	archive := store.Open(n.root, history.DefaultLimit)
	archive.Add(failureRecords(incident)...)
	done, cancel := context.WithCancel(t.Context())
	cancel()
	archive.Run(done)

	for _, path := range []string{api.PathCIB, api.PathCIB + "?whole=1", api.PathState, api.PathStatus} {
		for _, user := range []string{"write", "read", "write"} { // neither gets the other's cached response
			code, text := n.request("GET", path, nil, tokens[user])
			if got, want := strings.Contains(text, quotedLogLine), user == "write"; code != 200 || got != want {
				t.Errorf("GET %s by %s = %d, quotes the log: %t, want 200 and %t", path, user, code, got, want)
			}
		}
	}
	for _, path := range []string{api.PathHistory, api.PathHistory + "/t1.1.1", "/api/gpcs/v1/why/web"} {
		if code, text := n.request("GET", path, nil, tokens["read"]); code != 200 || strings.Contains(text, quotedLogLine) {
			t.Errorf("GET %s by read = %d %s, want 200 without the log", path, code, text)
		}
	}
}

func TestEvents_OmitFailureOutputWithoutWritePermission(t *testing.T) {
	n := startSampleNode(t, false)
	n.cluster.history = store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	n.cluster.history.Add(lostNode(1))
	n.cluster.history.Add(failureRecords(api.Incident{ID: "i1", BeganMS: time.Now().UnixMilli(), Output: []string{quotedLogLine}})...)
	n.cluster.history.Add(lostNode(2))
	tokens := n.createUserPerLevel()
	for user, want := range map[string]int{"read": 0, "write": 1} {
		frames := await(t, n.follow("?since="+lostNode(1).ID, tokens[user]), "id: "+lostNode(2).ID)
		if text := strings.Join(frames, "\n"); strings.Count(text, quotedLogLine) != want || !strings.Contains(text, "id: t1.1.1") {
			t.Errorf("events for %s = %s, want the failure and %d quotes of the log", user, text, want)
		}
	}
}
