package runner

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m)
}

func TestMetadataCache_QueriesAgentOnce(t *testing.T) {
	n := newNode(t)
	n.agent("thing", "exit 0")
	queries := 0
	var fail error
	f := n.NewMetadataCache(func(_ context.Context, name metadata.Name) (metadata.Agent, error) {
		queries++
		return metadata.Agent{Name: name, OCFVersion: "1.1", Actions: []metadata.Action{{Name: "reload-agent"}}}, fail
	})
	rsc := graph.Resource{ID: "r", Class: "ocf", Provider: "test", Type: "thing"}
	for range 3 {
		if a := f.Get(context.Background(), rsc); a.Reload != ophistory.ReloadAgent {
			t.Fatalf("metadata = %+v, want reload-agent support", a)
		}
	}
	if queries != 1 {
		t.Errorf("queried %d times, want 1", queries)
	}
	// An upgraded agent is queried again. If the query fails, its metadata is empty.
	later := time.Now().Add(time.Hour)
	path, _ := n.program(rsc)
	if err := os.Chtimes(path, later, later); err != nil {
		t.Fatal(err)
	}
	fail = errors.New("broken")
	if a := f.Get(context.Background(), rsc); a.Reload != "" || queries != 2 {
		t.Errorf("metadata = %+v after %d queries, want none after 2", a, queries)
	}
	for _, typ := range []string{"nosuch", "../thing"} {
		rsc.Type = typ
		f.Get(context.Background(), rsc)
	}
	f.Get(context.Background(), graph.Resource{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"})
	f.Get(context.Background(), graph.Resource{Class: "systemd", Type: "nginx"})
	if queries != 2 {
		t.Errorf("queried %d times, want 2", queries)
	}
}

// The scheduler requests reload-agent, but agents older than OCF 1.1 call the action reload.
func TestRun_UsesAgentsReloadAction(t *testing.T) {
	n := newNode(t)
	n.agent("old", `[ "$1" = reload ]`)
	n.agent("modern", `[ "$1" = reload-agent ]`)
	n.NewMetadataCache(func(_ context.Context, name metadata.Name) (metadata.Agent, error) {
		if name.Type == "old" {
			return metadata.Agent{Name: name, OCFVersion: "1.0", Actions: []metadata.Action{{Name: "reload"}}}, nil
		}
		return metadata.Agent{Name: name, OCFVersion: "1.1", Actions: []metadata.Action{{Name: "reload"}, {Name: "reload-agent"}}}, nil
	})
	for _, typ := range []string{"old", "modern"} {
		rsc := graph.Resource{ID: typ, Class: "ocf", Provider: "test", Type: typ}
		if out := n.Run(context.Background(), Request{Rsc: rsc, Action: ophistory.ReloadAgent}); out.RC != ophistory.RCOK {
			t.Errorf("%s: reload = %+v, want success", typ, out)
		}
	}
}

// A slow or hanging metadata query delays only the results of that agent's resources, and only once.
func TestMetadataCache_SlowAgentDelaysOnlyItsOwnResults(t *testing.T) {
	n := newNode(t)
	n.agent("slow", "exit 0")
	n.agent("quick", "exit 0")
	response, queries := make(chan error), make(chan string, 9)
	f := n.NewMetadataCache(func(_ context.Context, name metadata.Name) (metadata.Agent, error) {
		queries <- name.Type
		if name.Type == "slow" {
			return metadata.Agent{}, <-response
		}
		return metadata.Agent{Name: name, OCFVersion: "1.1", Actions: []metadata.Action{{Name: "reload-agent"}}}, nil
	})
	of := func(typ string) graph.Resource {
		return graph.Resource{ID: typ, Class: "ocf", Provider: "test", Type: typ}
	}
	done := make(chan string, 9)
	then := func(typ, what string) { f.WhenLoaded(of(typ), func() { done <- what }) }
	then("slow", "start")
	then("slow", "monitor")
	then("quick", "other")
	f.WhenLoaded(graph.Resource{ID: "ip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}, func() { done <- "address" })
	if got := []string{<-done, <-done}; !slices.Contains(got, "other") || !slices.Contains(got, "address") {
		t.Fatalf("first callbacks = %q, want other and address", got)
	}
	if a := f.Cached(of("quick")); a.Reload != ophistory.ReloadAgent {
		t.Errorf("cached metadata = %+v, want reload-agent support", a)
	}
	response <- errors.New("hangs")
	if got := []string{<-done, <-done}; !slices.Equal(got, []string{"start", "monitor"}) {
		t.Errorf("delayed callbacks = %q, want start and then monitor", got)
	}
	then("slow", "stop")
	if got := <-done; got != "stop" || len(queries) != 2 {
		t.Errorf("callback = %q after %d queries, want stop after 2", got, len(queries))
	}
}

func TestReloadFacts(t *testing.T) {
	params := []metadata.Parameter{{Name: "state", UniqueGroup: metadata.ImplicitGroupPrefix + "state"},
		{Name: "fake", Reloadable: true}, {Name: "passwd", Private: true}}
	old := &metadata.Agent{OCFVersion: "1.0", Parameters: params, Actions: []metadata.Action{{Name: "start"}, {Name: "reload"}}}
	modern := &metadata.Agent{OCFVersion: "1.1", Parameters: params, Actions: []metadata.Action{{Name: "reload"}, {Name: "reload-agent"}}}
	none := &metadata.Agent{OCFVersion: "1.1", Parameters: params, Actions: []metadata.Action{{Name: "reload"}}}
	for _, c := range []struct {
		m    *metadata.Agent
		want ophistory.Agent
	}{
		{old, ophistory.Agent{Reload: ophistory.Reload, Restart: []string{"state"}, Private: []string{"passwd"}}},
		{modern, ophistory.Agent{Reload: ophistory.ReloadAgent, Restart: []string{"state", "passwd"}, Private: []string{"passwd"}}},
		{none, ophistory.Agent{Private: []string{"passwd"}}},
		{nil, ophistory.Agent{}},
	} {
		if diff := cmp.Diff(c.want, reloadFacts(c.m)); diff != "" {
			t.Errorf("reloadFacts() mismatch (-want +got):\n%s", diff)
		}
	}
}
