package server

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// recordHistory writes a history in which amy changed the resources ip and hidden, and then web and hidden started.
func (n *node) recordHistory() {
	n.t.Helper()
	now := time.Now().UnixMilli()
	b := store.Open(n.root, history.DefaultLimit)
	var rec history.Recorder
	before := n.cluster.doc.Copy()
	before.SetVersion(cib.Version{Epoch: 3})
	b.SaveCIB(before, now-60_000)
	last := before
	for i, c := range []struct{ id, command string }{{"ip", "pcs resource update ip nic=eth1"}, {"hidden", "pcs resource update hidden password=hunter2!"}} {
		doc := last.Copy()
		e := cib.FindResource(doc, c.id)
		e.CreateAttr("description", "changed")
		doc.SetVersion(cib.Version{Epoch: int64(4 + i)})
		at := now - 50_000 + int64(i)*10_000
		b.Add(rec.Document(last, doc, history.Attribution{At: at, User: "amy", Client: "cibadmin", Origin: "n1", Command: c.command, Reason: "because"})...)
		b.SaveCIB(doc, at)
		last = doc
	}
	started := func(id, resource string) history.Record {
		return history.Record{ID: id, At: now - 5_000, Kind: history.Action, Node: "n1", Text: resource + " started",
			Result: &history.Result{Resource: resource, Operation: "start", OK: true}}
	}
	b.Add(started("t1.1.1", "web"), started("t1.1.2", "hidden"))
	done, end := context.WithCancel(context.Background())
	end()
	b.Run(done)
	n.cluster.doc = last
}

func TestHistory_QueriesAndDetails(t *testing.T) {
	n := startSampleNode(t, false)
	n.recordHistory()
	changes := getJSON[api.HistoryResponse](n, api.PathHistory+"?since=1h&user=&kind=change", n.token)
	if len(changes.Groups) != 2 || changes.Groups[0].Command != "pcs resource update ip nic=eth1" ||
		changes.Groups[0].User != "amy" || changes.Groups[0].Reason != "because" ||
		!changes.Groups[0].Undoable || strings.Join(changes.Groups[0].Resources, " ") != "ip" || len(changes.Groups[0].Events) == 0 {
		t.Errorf("history = %+v, want two changes, the first being amy's undoable update of ip", changes)
	}
	if all := getJSON[api.HistoryResponse](n, api.PathHistory+"?last=20000&kind=change", n.token); len(all.Groups) != len(changes.Groups) {
		t.Errorf("last=20000 returned %d groups, want %d", len(all.Groups), len(changes.Groups))
	}
	if cut := getJSON[api.HistoryResponse](n, api.PathHistory+"?limit=1", n.token); len(cut.Groups) != 1 || len(cut.Gaps) != len(changes.Gaps)+1 {
		t.Errorf("limit=1 returned %d groups and %d gaps, want 1 and %d", len(cut.Groups), len(cut.Gaps), len(changes.Gaps)+1)
	}
	if last := getJSON[api.HistoryResponse](n, api.PathHistory+"?last=1&kind=change", n.token); len(last.Groups) != 1 ||
		last.Groups[0].ID != changes.Groups[1].ID {
		t.Errorf("last=1 returned %+v, want only the newest change", last)
	}
	m := getJSON[api.EventDetail](n, "/api/gpcs/v1/history/c4?config=1", n.token)
	if m.Group.ID != changes.Groups[0].ID || !strings.Contains(strings.Join(m.Diff, "\n"), "changed") ||
		!strings.Contains(strings.Join(m.Config, "\n"), "Resource: ip") {
		t.Errorf("event c4 = %+v, want the first change with its diff and configuration", m)
	}
	if list := getJSON[[]history.BlameEntry](n, api.PathBlame+"?id=ip", n.token); len(list) == 0 || list[0].Option == "" {
		t.Errorf("blame of ip = %+v, want at least one option", list)
	}
	why := getJSON[api.Why](n, "/api/gpcs/v1/why/w%65b", n.token)
	if why.Chain.Resource != "web" || why.Chain.State != "is stopped" || len(why.Chain.Causes) != 2 ||
		why.Chain.Causes[0].Undo != "correct the cause, then run: pcs resource cleanup web" || len(why.Lines) < 3 {
		t.Errorf("why web = %+v, want a stopped resource with two causes", why)
	}
	if then := getJSON[api.Why](n, "/api/gpcs/v1/why/web?at=c4", n.token); then.Chain.State != "is stopped" {
		t.Errorf("why web at c4 = %+v, want a stopped resource", then)
	}
	for path, want := range map[string]int{api.PathHistory + "?since=party": http.StatusBadRequest, "/api/gpcs/v1/history/c99": http.StatusNotFound,
		api.PathBlame + "?id=nobody": http.StatusNotFound, "/api/gpcs/v1/why/nobody": http.StatusNotFound} {
		if code, text := n.request("GET", path, nil, n.token); code != want {
			t.Errorf("GET %s = %d %s, want %d", path, code, text, want)
		}
	}
}

func TestHistory_LongResponseIsStreamed(t *testing.T) {
	const total = 2010
	n := startSampleNode(t, false)
	b, start := store.Open(n.root, history.DefaultLimit), time.Now().Add(-20*time.Hour).UnixMilli()
	for i := range total {
		b.Add(history.Record{ID: fmt.Sprintf("k%04d", i), At: start + int64(i)*30_000, Kind: history.Command, Text: "pcs resource cleanup"})
	}
	done, end := context.WithCancel(context.Background())
	end()
	b.Run(done)
	for query, want := range map[string]struct{ groups, gaps int }{
		"": {total, 0}, "last=2005": {2005, 0}, "limit=2005": {2005, 1}, "limit=3000": {total, 0}, "limit=2000": {2000, 1},
	} {
		got := getJSON[api.HistoryResponse](n, api.PathHistory+"?"+query, n.token)
		if len(got.Groups) != want.groups || len(got.Gaps) != want.gaps || got.Oldest == 0 {
			t.Fatalf("%q: %d groups, gaps %v, oldest %d; want %+v", query, len(got.Groups), got.Gaps, got.Oldest, want)
		}
		for i, group := range got.Groups {
			if id := fmt.Sprintf("k%04d", total-want.groups+i); group.ID != id {
				t.Fatalf("%q: group %d is %s, want %s", query, i, group.ID, id)
			}
		}
	}
}

// History responses contain no secrets and nothing that ACLs hide from the user.
func TestHistory_HidesSecretsAndDeniedResources(t *testing.T) {
	n := startSampleNode(t, true)
	n.recordHistory()
	amy := n.login("amy")
	for _, path := range []string{api.PathHistory, api.PathHistory + "?resource=hidden",
		"/api/gpcs/v1/history/c4?config=1", "/api/gpcs/v1/history/c5?config=1", "/api/gpcs/v1/history/t1.1.2",
		api.PathBlame, api.PathBlame + "?id=hidden", "/api/gpcs/v1/why/ip?at=c5", "/api/gpcs/v1/why/hidden?at=c4"} {
		if _, text := n.request("GET", path, nil, n.token); strings.Contains(text, "hunter2") || !strings.Contains(text, "{") {
			t.Errorf("GET %s by hacluster = %s, want JSON without the password", path, text)
		}
		_, text := n.request("GET", path, nil, amy)
		if count := strings.Count(path, "hidden"); strings.Contains(text, "hunter2") || strings.Count(text, "hidden") > count {
			t.Errorf("GET %s by amy = %s, want neither the password nor the hidden resource", path, text)
		}
	}
}

// The manual of release 0.5.0 shows the parameter.
func TestLegacyParameter_IsAccepted(t *testing.T) {
	n := startSampleNode(t, false)
	b := store.Open(n.root, history.DefaultLimit)
	b.Add(history.Record{ID: "k1", At: time.Now().Add(-time.Minute).UnixMilli(), Kind: history.Command, Text: "pcs resource cleanup"})
	done, end := context.WithCancel(context.Background())
	end()
	b.Run(done)
	for path, want := range map[string]string{
		api.PathStatus:          `"state":"not-allowed"`,
		api.PathHistory:         `"groups":[{`,
		api.PathHistory + "/k1": `"group":{`,
	} {
		if _, body := n.request("GET", path+"?legacy=0", nil, n.token); !strings.Contains(body, want) {
			t.Errorf("GET %s?legacy=0 = %.300s, want %s", path, body, want)
		}
	}
}
